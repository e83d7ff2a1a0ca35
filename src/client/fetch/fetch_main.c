// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/core_dump.h"
#include "base/read.h"
#include "client/fetch/s3.h"

#define CHECKSUMS_MAX (1 << 20)
#define TMP_NAME ".nomad-artifact.part"
#define DECODED_NAME ".nomad-artifact.decoded"

struct fetch_run {
    struct arena *a;
    struct fetch_spec *s;
    int out_fd, dir_fd;
    int source_fd; /* The file that a file URL names, until it is taken; otherwise -1. */
    int64_t bytes;
    struct s3_session s3;
};

static void say(const struct fetch_run *r, const char *fmt, ...) printf_like(2, 3);
static void say(const struct fetch_run *r, const char *fmt, ...)
{
    char line[ERR_TEXT_MAX + 64];
    va_list ap;
    va_start(ap, fmt);
    int n = vsnprintf(line, sizeof(line) - 1, fmt, ap);
    va_end(ap);
    n = MIN(n, (int)sizeof(line) - 2);
    for (int i = 0; i < n; i++)
        if (line[i] == '\n')
            line[i] = ' ';
    line[n] = '\n';
    ssize_t w = write(r->out_fd, line, (size_t)n + 1);
    (void)w;
}

static void on_progress(void *user, int64_t done, int64_t total)
{
    say(user, "P %lld %lld", (long long)done, (long long)total);
}

static void on_stall(void *user, const char *why)
{
    say(user, "S %s", why);
}

static int read_spec(int fd, struct fetch_run *r, struct err *err)
{
    cleanup_buf struct buf b = {0};
    void *obj = NULL;
    int e = read_all(fd, FETCH_SPEC_MAX, &b);
    struct reader rd = reader_of(b.p, b.n);
    if (e == 0)
        e = model_decode(&fetch_spec_schema, r->a, &rd, &obj);
    r->s = obj;
    for (size_t i = 0; e == 0 && i < r->s->env.n; i++)
        setenv(r->s->env.items[i].key, nonull(r->s->env.items[i].value), 1);
    return e < 0 ? err_errno(err, e, "cannot read the order") : 0;
}

/* ---- the digest ---- */

/* Returns a descriptor of the list's content. Its digest headers are ignored, because `small` has a
 * digest_url. A damaged list can only make the download fail. */
static int download_checksums(const struct fetch_run *r, struct err *err)
{
    struct fetch_encoding encoding;
    struct fetch_spec small = *r->s;
    small.url = r->s->digest_url;
    small.login = r->s->digest_login;
    small.archive = small.file_name = NULL;
    small.max_download = CHECKSUMS_MAX;
    cleanup_fd int fd = memfd_create("checksums", MFD_CLOEXEC);
    cleanup_fd int decoded = memfd_create("checksums", MFD_CLOEXEC);
    int e = fd < 0 || decoded < 0 ? -errno : fetch_download(&small, fd, NULL, NULL, &encoding, err);
    small.headers = (struct smap){0}; /* The list is decoded even if the artifact is not. */
    if (e == 0 && encoding.coding != CODING_IDENTITY)
        e = fetch_decode_body(&small, &encoding, fd, decoded, err);
    return e < 0 ? err_wrap(err, e, "%s", small.url) : take_fd(e > 0 ? &decoded : &fd);
}

static int look_up_digest(struct fetch_run *r, struct err *err)
{
    cleanup_buf struct buf b = {0};
    const char *url = r->s->digest_url;
    const char *here = fetch_local_path(r->a, url), *path = fetch_path_of(r->a, r->s->url);
    char real[PATH_MAX];
    cleanup_fd int fd = here ? fetch_open_local(r->s, here, real, err) : download_checksums(r, err);
    if (fd < 0)
        return fd;
    if (lseek(fd, 0, SEEK_SET) < 0 || read_all(fd, CHECKSUMS_MAX, &b) < 0)
        return err_set(err, -EINVAL, "%s cannot be read", url);
    return path ? fetch_digest_find(r->a, nonull(b.p), path, r->s, err) : -ENOMEM;
}

/* ---- what is made of it ---- */

/* "x.gz" -> "x" */
static const char *unpacked_name(struct arena *a, const struct fetch_spec *s)
{
    size_t n = strlen(s->file_name), k = strlen(s->archive) + 1;
    return n > k && s->mode != FETCH_FILE && streq(s->file_name + n - k + 1, s->archive)
               ? arena_strndup(a, s->file_name, n - k)
               : s->file_name;
}

static int place(struct fetch_run *r, int fd, struct err *err)
{
    if (isempty(r->s->local))
        return renameat(r->dir_fd, TMP_NAME, r->dir_fd, r->s->file_name) < 0
                   ? err_errno(err, -errno, "cannot place \"%s\"", r->s->file_name)
                   : 0;
    cleanup_fd int to = openat(r->dir_fd, r->s->file_name,
                               O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    return to < 0 ? err_errno(err, -errno, "cannot place \"%s\"", r->s->file_name)
                  : fetch_copy_file(fd, to, err);
}

static int open_body(struct fetch_run *r, struct err *err)
{
    bool here = !isempty(r->s->local);
    if (r->source_fd >= 0)
        return take_fd(&r->source_fd);
    int fd = here ? open(r->s->local, O_RDONLY | O_CLOEXEC)
                  : openat(r->dir_fd, TMP_NAME, O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
                           0644);
    return fd < 0 ? err_errno(err, -errno,
                              here ? "cannot read the cached download"
                                   : "cannot write to the target directory")
                  : fd;
}

/* An S3 object is stored as it was uploaded, whatever its Content-Encoding says. */
static int download_body(struct fetch_run *r, int fd, struct fetch_encoding *ret, struct err *err)
{
    const struct fetch_spec *s = r->s;
    if (!fetch_is_s3(s))
        return fetch_download(s, fd, on_progress, r, ret, err);
    const char *url = s3_object_url(r->a, s->s3.bucket_url, s->s3.key, s->s3.version);
    return url ? fetch_download_s3(&r->s3, url, fd, s->max_download, 0, on_progress, r, err)
               : -ENOMEM;
}

/* Replaces the temporary file and its descriptor with the decoded content, if that is wanted. */
static int decode_body(struct fetch_run *r, const struct fetch_encoding *encoding, int fd,
                       struct err *err)
{
    cleanup_fd int to =
        openat(r->dir_fd, DECODED_NAME, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    int e = to < 0 ? err_errno(err, -errno, "cannot write to the target directory")
                   : fetch_decode_body(r->s, encoding, fd, to, err);
    if (e > 0 &&
        (renameat(r->dir_fd, DECODED_NAME, r->dir_fd, TMP_NAME) < 0 || dup3(to, fd, O_CLOEXEC) < 0))
        e = err_errno(err, -errno, "cannot store it");
    (void)unlinkat(r->dir_fd, DECODED_NAME, 0);
    return MIN(e, 0);
}

static int fetch_body(struct fetch_run *r, const struct fetch_limits *l, struct err *err)
{
    const struct fetch_spec *s = r->s;
    bool archive = fetch_is_archive(s);
    struct fetch_encoding encoding = {0};
    struct stat st;
    if (s->mode == FETCH_DIR && !archive)
        return err_set(err, -EINVAL, "mode is \"dir\", but the source is no archive");
    cleanup_fd int fd = open_body(r, err);
    int e = fd < 0 ? fd : 0;
    if (e == 0 && isempty(s->local))
        e = download_body(r, fd, &encoding, err);
    if (e == 0 && !isempty(s->digest_url))
        e = look_up_digest(r, err);
    if (e == 0 && encoding.coding != CODING_IDENTITY)
        e = decode_body(r, &encoding, fd, err);
    if (e == 0 && !isempty(s->digest_type))
        e = fetch_digest_check(fd, s->digest_type, s->digest, err);
    if (e == 0 && fstat(fd, &st) == 0)
        r->bytes = st.st_size;
    if (isempty(s->local) && (e < 0 || archive))
        (void)unlinkat(r->dir_fd, TMP_NAME, 0);
    if (e < 0)
        return e;
    return archive ? fetch_unpack(fd, s->archive, r->dir_fd, unpacked_name(r->a, s),
                                  s->mode == FETCH_FILE, l, err)
                   : place(r, fd, err);
}

static int fetch_local(struct fetch_run *r, const struct fetch_limits *l, struct err *err)
{
    char real[PATH_MAX];
    struct stat st;
    r->source_fd = fetch_open_local(r->s, nonull(r->s->local), real, err);
    if (r->source_fd < 0)
        return r->source_fd;
    if (fstat(r->source_fd, &st) < 0 || !S_ISDIR(st.st_mode))
        return fetch_body(r, l, err);
    return r->s->mode == FETCH_FILE
               ? err_set(err, -EINVAL, "mode is \"file\", but the source is a directory")
               : fetch_copy_tree(real, r->dir_fd, l, err);
}

/* The object is tried before the prefix, so that it needs no permission to list the bucket. */
static int fetch_s3(struct fetch_run *r, const struct fetch_limits *l, struct err *err)
{
    int e = s3_session_open(r->s, &r->s3, err);
    if (e < 0)
        return e;
    if (r->s->mode == FETCH_DIR && !fetch_is_archive(r->s))
        return s3_download_prefix(&r->s3, r->dir_fd, on_progress, r, &r->bytes, err);
    e = fetch_body(r, l, err);
    if (e == 0 || !s3_may_be_prefix(&r->s3))
        return e;
    const struct err of_object = *err;
    e = s3_download_prefix(&r->s3, r->dir_fd, on_progress, r, &r->bytes, err);
    return e == -ENOENT ? err_wrap(err, e, "%s; as a directory", of_object.text) : e;
}

static int fetch(struct fetch_run *r, struct err *err)
{
    const struct fetch_spec *s = r->s;
    const struct fetch_limits l = {s->max_bytes, s->max_files};
    if (s->moved.n)
        return fetch_move(s, r->dir_fd, on_progress, on_stall, r, err);
    if (s->git)
        return fetch_git(s, s->target, err);
    if (fetch_is_s3(s))
        return fetch_s3(r, &l, err);
    return fetch_local_path(r->a, s->url) ? fetch_local(r, &l, err) : fetch_body(r, &l, err);
}

int fetch_main(int in_fd, int out_fd)
{
    struct err err = {0};
    cleanup_arena struct arena *a = arena_new(0);
    struct fetch_run r = {.a = a, .out_fd = out_fd, .dir_fd = -1, .source_fd = -1};
    umask(022);
    disable_core_dumps();
    int e = a ? read_spec(in_fd, &r, &err) : -ENOMEM;
    if (e == 0) {
        r.dir_fd = open(r.s->target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        e = r.dir_fd < 0 ? err_errno(&err, -errno, "target directory") : fetch(&r, &err);
    }
    s3_session_close(&r.s3);
    if (r.dir_fd >= 0)
        close(r.dir_fd);
    if (r.source_fd >= 0)
        close(r.source_fd);
    if (e == 0)
        say(&r, "OK %lld", (long long)r.bytes);
    else
        say(&r, "FAIL %d %s", -e, isempty(err.text) ? strerror(-e) : err.text);
    return e == 0 ? 0 : 1;
}
