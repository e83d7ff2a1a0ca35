// SPDX-License-Identifier: Apache-2.0
/* Artifacts: download, check, unpack. Runs as a process of its own without privileges. Its only
 * writable place is spec.target, an empty directory; it gets the spec on stdin and answers by lines
 * on stdout:
 *   P <bytes done> <bytes in all or 0>     progress
 *   S <reason>                             a migration has stalled, until the next P line
 *   OK <bytes>                             the last line of success
 *   FAIL <errno> <reason>                  the last line of failure: see fetch_may_go_away()
 * The digest is checked before anything is unpacked. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

enum { FETCH_SPEC_MAX = 1 << 20 }; /* The size of an encoded fetch_spec. */

#define FETCH_STAGED_FILE "archive"

enum fetch_mode { FETCH_ANY, FETCH_FILE, FETCH_DIR };

struct s3_credentials {
    const char *key_id, *secret, *token;
};

/* An object, or a prefix of objects, in an S3-compatible store. */
struct s3_source {
    const char *bucket_url; /* It is empty for other sources, and has no slash at its end. */
    const char *key;        /* The key is not percent-encoded. */
    const char *region, *version;
    struct s3_credentials credentials; /* These are the job's own, if it has any. */
};

struct fetch_spec {
    const char *url;       /* http, https or file; without our own parameters */
    bool git;              /* it is a repository */
    const char *ref;       /* of git: branch, tag or commit; "": the default branch */
    int64_t depth;         /* of git: 0: all of the history */
    const char *subdir;    /* "": all of it; else that part of the archive or repository */
    const char *local;     /* "": download; else a file here that should hold the content */
    const char *target;    /* directory to write to */
    const char *file_name; /* name of a plain file in target */
    int64_t mode;          /* enum fetch_mode */
    const char *digest_type, *digest; /* "sha256", hex; "" none */
    const char *digest_url;           /* "": none; else a file of checksums that has the digest */
    const char *archive; /* "tar.gz", ...; "" by the URL's ending, "false" never unpack */
    struct smap headers;
    struct smap env; /* proxies */
    bool insecure;
    int64_t max_download, max_bytes, max_files; /* download; what is unpacked. 0: no limit */
    nsec_t timeout;                             /* of the download; 0: none */
    int64_t tries;      /* one that got further than the one before does not count */
    nsec_t backoff;     /* the first delay of the retry policy */
    nsec_t max_silence; /* No try begins later than this after the last byte. 0 is no limit. */
    nsec_t stall_time;  /* A migration reports a stall after this time without data. 0 is never. */
    /* Not an artifact, but these directories of an allocation on another node
     * (client/fetch/pack.h): whose files are the user's of tasks there become that user's here. */
    struct strs moved;
    /* The archive of a volume is verified and stored as FETCH_STAGED_FILE, and not unpacked. A
     * later run unpacks it if `local` names that file. */
    bool stages;
    int64_t uid, gid;
    const char *ca, *cert, *key; /* PEM; "": none */
    const char *connect_to;      /* as CURLOPT_CONNECT_TO has it; "": where the URL says */
    const char *other_name_url;  /* replaces `url` if the certificate is not for that host name */
    struct strs allowed_paths;   /* File URLs may lead only into these directories. */
    /* The cache keeps downloads of different scopes apart. Empty for the default namespace in the
     * host's network. */
    const char *scope;
    struct s3_source s3;
    /* The agent's "user:password" for `url` and for `digest_url` (client/fetch/netrc.h). */
    const char *login, *digest_login;
    const char *extra_ca_dir; /* The certificates below it are trusted beside the system's. */
};
extern const struct schema fetch_spec_schema;

static inline bool fetch_is_s3(const struct fetch_spec *s)
{
    return !isempty(s->s3.bucket_url);
}

struct artifact;

/* An artifact block as Nomad reads it: parameters of the source (?checksum=, ?archive=, ...) and
 * `options` decide digest and unpacking. All texts are interpolated. target is left empty.
 * -EINVAL, -EOPNOTSUPP (gcs::, ...) with a text for the job's author. */
int fetch_spec_of(struct arena *a, const struct artifact *art, struct fetch_spec *ret,
                  struct err *err);
/* Returns the path of the node's file that a URL names, or NULL if it is no file URL. */
const char *fetch_local_path(struct arena *a, const char *url);
/* Returns the path in an entry of filesystem_isolation_extra_paths: "f:r:/opt/x" or "/opt/x". */
const char *fetch_extra_path(const char *entry);
/* -EPERM, with the setting that would allow it, unless the path is in one of s->allowed_paths.
 * Links are not followed here; the fetcher checks the file again once it has opened it. */
int fetch_check_path(const struct fetch_spec *s, const char *path, struct err *err);
/* What of an artifact the node may keep: the digest is strong, and the source is remote. */
bool fetch_is_cacheable(const struct fetch_spec *s);
/* The name under which it is kept: "sha256-<digest>-<hash of the request>". A digest vouches only
 * for a request whose answer had it, so URL, headers, `insecure`, the scope, and the version and
 * credentials of an S3 object count. Pure. -ENOMEM. */
#define FETCH_KEPT_NAME_MAX 240
int fetch_kept_name(const struct fetch_spec *s, char ret[FETCH_KEPT_NAME_MAX]);
bool fetch_is_kept_name(const char *name);
/* Worth another try later: nobody answered, the disk was full. All else is final. */
bool fetch_may_go_away(int error);
/* Content from one open file to another: shared by the file system where it can. */
int fetch_copy_file(int from, int to, struct err *err);

/* The process: returns its exit status. */
int fetch_main(int in_fd, int out_fd);
