// SPDX-License-Identifier: Apache-2.0
/* The parts of the fetcher. */
#pragma once
#include <limits.h>

#include "client/fetch/fetch.h"
#include "client/fetch/fetch_response.h"

/* "tar.gz" for ".../x.tgz"; NULL: no archive. Pure. */
const char *fetch_archive_of(const char *path);
/* A word of the `archive` option in the same form; NULL: not known. More kinds than an URL's ending
 * stands for. */
const char *fetch_archive_named(const char *kind);
const char *fetch_archive_nearest(const char *kind);
struct archive;
/* What the library needs to read it. < 0: it cannot. */
int fetch_format_choose(struct archive *in, int fd, const char *kind, bool *ret_single_file);

/* Where a source is: scheme, detours ("git::", "github.com/..."), "//subdir". Fills url, git, s3
 * and subdir. */
int fetch_locate(struct arena *a, const char *source, struct fetch_spec *s, struct err *err);
/* Moves "//subdir" from the URL to s->subdir, for a source that an option has made an archive. */
int fetch_split_subdir(struct arena *a, struct fetch_spec *s, struct err *err);

/* Returns the value of one of the job's headers, whose names ignore case, or NULL. */
const char *fetch_header(const struct fetch_spec *s, const char *name);
/* Returns -EINVAL if HTTP cannot carry the header. The error does not quote the value. */
int fetch_check_header(const char *name, const char *value, struct err *err);
/* Returns the proxy for a URL, or "" for a direct connection. */
const char *fetch_proxy_for(const struct fetch_spec *s, const char *url);

static inline bool fetch_is_archive(const struct fetch_spec *s)
{
    return !isempty(s->archive) && !streq(s->archive, "false");
}
static inline bool fetch_has_checksum(const struct fetch_spec *s)
{
    return !isempty(s->digest_type) || !isempty(s->digest_url);
}

/* "a%20b" -> "a b". */
const char *fetch_unescape(struct arena *a, struct str s);
/* Returns the decoded path of a URL, or NULL if memory is short. */
const char *fetch_path_of(struct arena *a, const char *url);
/* Opens the regular file or directory of a file URL, if its links stay in s->allowed_paths.
 * ret_path gets its path without links. */
int fetch_open_local(const struct fetch_spec *s, const char *path, char ret_path[PATH_MAX],
                     struct err *err);

/* "sha256:<hex>", "<hex>" or "file:<url>". -EINVAL. */
int fetch_digest_parse(struct arena *a, const char *text, struct fetch_spec *s, struct err *err);
/* Finds the digest of the file with that URL path in the list from s->digest_url. A line is
 * `<hex>  <name>` or `SHA256 (<name>) = <hex>`, or the list is a bare digest. Among the lines with
 * the file's base name, the one whose directories fit best is taken. -ENOENT. */
int fetch_digest_find(struct arena *a, const char *text, const char *path, struct fetch_spec *s,
                      struct err *err);
/* Checks a file against a digest from a response header, if this node has the algorithm. */
int fetch_check_server_digest(int fd, const struct server_digest *digest, struct err *err);
/* The whole content of fd. -EBADMSG names both digests. */
int fetch_digest_check(int fd, const char *type, const char *want, struct err *err);

/* -ENOSPC says what is needed and what is free. */
int fetch_need_space(int fd, uint64_t bytes, struct err *err);

/* What fetch_decode_body() needs to know about a download. */
struct fetch_encoding {
    enum content_coding coding;
    struct server_digest digest; /* It is set if it does not match the encoded bytes. */
    bool has_gzip_name;          /* This refers to the URL after all redirects. */
};
/* Returns whether the path of a URL ends with ".gz" or ".tgz". */
bool fetch_has_gzip_name(const char *url);

typedef void (*fetch_progress_cb)(void *user, int64_t done, int64_t total);
/* Downloads exactly one whole version of s->url into an open, empty file. If `ret->coding` is not
 * the identity, pass the file to fetch_decode_body(). Returns -EHOSTUNREACH for a failure that may
 * be temporary, and otherwise -EFBIG, -ENOSPC, -EBADMSG, -EINVAL or -EREMOTEIO. */
int fetch_download(const struct fetch_spec *s, int fd, fetch_progress_cb progress, void *user,
                   struct fetch_encoding *ret, struct err *err);
/* Returns 1 after writing the decoded content of `from` to the empty file `to`, and 0 if the job
 * wants the encoded bytes. The job's digest, if it has one, must be known by now. */
int fetch_decode_body(const struct fetch_spec *s, const struct fetch_encoding *encoding, int from,
                      int to, struct err *err);
/* Reports that a stream has had no data for s->stall_time, although it is still being tried. The
 * next byte that arrives is reported as progress. */
typedef void (*fetch_stall_cb)(void *user, const char *why);
/* Into a pipe, each byte once: after a broken connection the source is asked for `offset=N`. */
int fetch_stream(const struct fetch_spec *s, int fd, fetch_progress_cb progress,
                 fetch_stall_cb stalled, void *user, struct err *err);
/* Directories of an allocation on another node, into this one: s->moved. -EBADMSG: the copy is not
 * what was sent. */
int fetch_move(const struct fetch_spec *s, int dir, fetch_progress_cb progress,
               fetch_stall_cb stalled, void *user, struct err *err);
/* The same of an archive that is here, without the comparison. */
int fetch_move_from(const struct fetch_spec *s, int fd, int dir, struct err *err);
/* A clone without its way to the server, into the directory. */
int fetch_git(const struct fetch_spec *s, const char *dir, struct err *err);

/* A directory that is being filled with files whose paths are not trusted. */
struct fetch_tree {
    int dir_fd;
    int64_t max_files; /* It also bounds `implied`; 0 is no limit. */
    int64_t implied;   /* These directories were made for paths, without entries of their own. */
};
/* Creates a new file and the directories above it, and returns its descriptor. The path is checked
 * like that of an archive's entry. */
int fetch_tree_create_file(struct fetch_tree *tree, const char *path, struct err *err);

struct fetch_limits {
    int64_t max_bytes, max_files; /* 0: none */
};
/* Archive at fd (from its start) into the directory; `kind` as fetch_archive_of() names it. Refuses
 * with -EPERM: absolute paths, "..", links that lead out, devices, more than the limits. What was
 * unpacked before the refusal is left for the caller to remove. `name` is that of a single
 * compressed file ("gz"), and, with `single`, of the one file an archive may hold. */
int fetch_unpack(int fd, const char *kind, int dir_fd, const char *name, bool single,
                 const struct fetch_limits *limits, struct err *err);
/* This is what unpacking has seen of a compressed file or a tar archive. */
struct fetch_unpacked {
    bool is_compressed, is_gzip, is_tar;
    int64_t max_bytes;  /* It limits the decompressed size unless it is 0. */
    int64_t size;       /* The decompressed data must have this size, unless it is -1. */
    int64_t zeros_from; /* Only zeros may follow this offset of that data, unless it is -1. */
};
/* Reads the file to its end, so that all of its check values are verified. Other data may follow
 * the end marker of a tar archive. Returns -EBADMSG for a damaged file. */
int fetch_verify_stream(int fd, const struct fetch_unpacked *seen, struct err *err);
/* A directory of this machine, judged like an archive. */
int fetch_copy_tree(const char *path, int dir_fd, const struct fetch_limits *limits,
                    struct err *err);
