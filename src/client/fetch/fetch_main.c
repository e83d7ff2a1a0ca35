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

static int read_checksums(struct fetch_run *r, struct buf *b, struct err *err)
{
    const char *url = r->s->digest_url;
    const char *here = fetch_local_path(r->a, url);
    char real[PATH_MAX];
    struct fetch_spec small = *r->s;
    small.max_download = CHECKSUMS_MAX;
    cleanup_fd int fd =
        here ? fetch_open_local(r->s, here, real, err) : memfd_create("checksums", MFD_CLOEXEC);
    if (fd < 0)
        return here ? fd : err_errno(err, -errno, "%s", url);
    int e = here ? 0 : fetch_download(&small, url, fd, NULL, NULL, err);
    if (e < 0)
        return err_wrap(err, e, "%s", url);
    if (lseek(fd, 0, SEEK_SET) < 0 || read_all(fd, CHECKSUMS_MAX, b) < 0)
        return err_set(err, -EINVAL, "%s cannot be read", url);
    return 0;
}

static int check(struct fetch_run *r, int fd, struct err *err)
{
    cleanup_buf struct buf b = {0};
    const char *url = strrchr(r->s->url, '/'), *name = url ? url + 1 : r->s->url;
    int e = 0;
    if (!isempty(r->s->digest_url)) {
        name = fetch_unescape(r->a, str_n(name, strcspn(name, "?#")));
        e = name ? read_checksums(r, &b, err) : -ENOMEM;
        if (e == 0)
            e = fetch_digest_find(r->a, nonull(b.p), name, r->s, err);
    }
    if (e < 0 || isempty(r->s->digest_type))
        return e;
    return fetch_digest_check(fd, r->s->digest_type, r->s->digest, err);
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

static int download_body(struct fetch_run *r, int fd, struct err *err)
{
    const struct fetch_spec *s = r->s;
    if (!fetch_is_s3(s))
        return fetch_download(s, s->url, fd, on_progress, r, err);
    const char *url = s3_object_url(r->a, s->s3.bucket_url, s->s3.key, s->s3.version);
    return url ? fetch_download_s3(&r->s3, url, fd, s->max_download, on_progress, r, err) : -ENOMEM;
}

static int fetch_body(struct fetch_run *r, const struct fetch_limits *l, struct err *err)
{
    const struct fetch_spec *s = r->s;
    bool archive = fetch_is_archive(s);
    struct stat st;
    if (s->mode == FETCH_DIR && !archive)
        return err_set(err, -EINVAL, "mode is \"dir\", but the source is no archive");
    cleanup_fd int fd = open_body(r, err);
    int e = fd < 0 ? fd : 0;
    if (e == 0 && isempty(s->local))
        e = download_body(r, fd, err);
    if (e == 0)
        e = check(r, fd, err);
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
        return fetch_move(s, r->dir_fd, on_progress, r, err);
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
