// SPDX-License-Identifier: Apache-2.0
/* The parts of the fetcher. */
#pragma once
#include <limits.h>

#include "client/fetch/fetch.h"

/* "tar.gz" for ".../x.tgz"; NULL: no archive. Pure. */
const char *fetch_archive_of(const char *path);
/* A word of the `archive` option in the same form; NULL: not known. More kinds than an URL's ending
 * stands for. */
const char *fetch_archive_named(const char *kind);
const char *fetch_archive_nearest(const char *kind);
struct archive;
/* What the library needs to read it. < 0: it cannot. */
int fetch_format_choose(struct archive *in, const char *kind, bool *ret_single_file);

/* Where a source is: scheme, detours ("git::", "github.com/..."), "//subdir". Fills url, git, s3
 * and subdir. */
int fetch_locate(struct arena *a, const char *source, struct fetch_spec *s, struct err *err);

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
/* Opens the regular file or directory of a file URL, if its links stay in s->allowed_paths.
 * ret_path gets its path without links. */
int fetch_open_local(const struct fetch_spec *s, const char *path, char ret_path[PATH_MAX],
                     struct err *err);

/* "sha256:<hex>", "<hex>" or "file:<url>". -EINVAL. */
int fetch_digest_parse(struct arena *a, const char *text, struct fetch_spec *s, struct err *err);
/* The digest of `name` in a file of checksums: `<hex>  <name>`, `SHA256 (<name>) = <hex>`, or
 * nothing but the digest. -ENOENT. */
int fetch_digest_find(struct arena *a, const char *text, const char *name, struct fetch_spec *s,
                      struct err *err);
/* The whole content of fd. -EBADMSG names both digests. */
int fetch_digest_check(int fd, const char *type, const char *want, struct err *err);

/* -ENOSPC says what is needed and what is free. */
int fetch_need_space(int fd, uint64_t bytes, struct err *err);

typedef void (*fetch_progress_cb)(void *user, int64_t done, int64_t total);
/* Into an open, empty file. After a broken connection it goes on where it was if the server can.
 * -EHOSTUNREACH: nobody answers or the server is at fault; -EFBIG, -ENOSPC, -EREMOTEIO. */
int fetch_download(const struct fetch_spec *s, const char *url, int fd, fetch_progress_cb progress,
                   void *user, struct err *err);
/* Into a pipe, each byte once: after a broken connection the source is asked for `offset=N`. */
int fetch_stream(const struct fetch_spec *s, int fd, fetch_progress_cb progress, void *user,
                 struct err *err);
/* Directories of an allocation on another node, into this one: s->moved. -EBADMSG: the copy is not
 * what was sent. */
int fetch_move(const struct fetch_spec *s, int dir, fetch_progress_cb progress, void *user,
               struct err *err);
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
/* A directory of this machine, judged like an archive. */
int fetch_copy_tree(const char *path, int dir_fd, const struct fetch_limits *limits,
                    struct err *err);
