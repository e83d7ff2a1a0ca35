// SPDX-License-Identifier: Apache-2.0
#include "client/files/log_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/plain_file.h"
#include "base/vec.h"
#include "client/env/alloc_dir.h"

#define BLOCK 65536 /* looked at in one step back */

static int by_number(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return x < y ? -1 : x > y;
}

/* The numbers N of files <prefix>.<N>, ascending. */
static int list_files(struct log_reader *r)
{
    struct log_files *ret = &r->files;
    const int fd = openat(r->dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_dir DIR *dir = dir_from_fd(fd);
    if (!dir)
        return -errno;
    size_t n = strlen(r->prefix);
    int e = 0;
    struct dirent *d;
    ret->n = 0;
    for (size_t seen = 0; e == 0 && (d = readdir(dir)); seen++) {
        int64_t number;
        if (seen > LOG_ENTRIES_MAX)
            e = -E2BIG;
        else if (strncmp(d->d_name, r->prefix, n) == 0 && d->d_name[n] == '.' &&
                 parse_i64(str_of(d->d_name + n + 1), &number) == 0 && number >= 0)
            e = vec_push(ret, number);
    }
    if (ret->n > 1)
        qsort(ret->items, ret->n, sizeof(*ret->items), by_number);
    return e;
}

int log_reader_check(int dir_fd, struct err *err)
{
    struct log_reader r = {.dir_fd = dir_fd};
    const int e = list_files(&r);
    vec_free(&r.files);
    return e == -E2BIG ? err_set(err, e, "alloc/logs has too many entries (the limit is %d)",
                                 LOG_ENTRIES_MAX)
                       : 0;
}

static int open_file(const struct log_reader *r, int64_t number, int64_t *ret_size)
{
    char name[340];
    struct stat st;
    snprintf(name, sizeof(name), "%s.%lld", r->prefix, (long long)number);
    /* The directory is writable for the task: no links, nothing but plain files. */
    cleanup_fd int path = openat(r->dir_fd, name, O_PATH | O_CLOEXEC | O_NOFOLLOW);
    if (path < 0)
        return -errno;
    int fd = plain_file_open(path, &st);
    if (fd < 0)
        return -ENOENT;
    *ret_size = st.st_size;
    return fd;
}

static void use_file(struct log_reader *r, int fd, int64_t number, int64_t offset)
{
    if (r->fd >= 0)
        close(r->fd);
    r->fd = fd;
    r->number = number;
    r->offset = offset;
}

static int seek_start(struct log_reader *r, const struct log_files *f, int64_t offset)
{
    for (size_t i = 0; i < f->n; i++) {
        int64_t size;
        int fd = open_file(r, f->items[i], &size);
        if (fd < 0)
            continue;
        bool last = i + 1 == f->n;
        use_file(r, fd, f->items[i], last ? MIN(offset, size) : offset);
        if (offset < size || last)
            return 0;
        offset -= size;
    }
    return 0;
}

/* Returns the position of the first listed file whose number is above `number`. */
static size_t first_above(const struct log_files *f, int64_t number)
{
    size_t low = 0;
    for (size_t high = f->n; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (f->items[middle] > number)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

static int seek_file(struct log_reader *r, const struct log_files *f, int64_t number,
                     int64_t offset)
{
    const size_t first = first_above(f, number - 1);
    if (first == f->n)
        return 0;
    const struct log_files rest = {f->items + first, f->n - first};
    return seek_start(r, &rest, *rest.items == number ? offset : 0);
}

static int seek_end(struct log_reader *r, const struct log_files *f, int64_t offset)
{
    for (size_t i = f->n; i-- > 0;) {
        int64_t size;
        int fd = open_file(r, f->items[i], &size);
        if (fd < 0)
            continue;
        use_file(r, fd, f->items[i], MAX(size - offset, 0));
        if (offset <= size)
            return 0;
        offset -= size;
    }
    return 0;
}

/* Where the log ends now. */
static void bound(struct log_reader *r, const struct log_files *f)
{
    r->bounded = true;
    r->last_number = -1;
    for (size_t i = f->n; i-- > 0;) {
        cleanup_fd int fd = open_file(r, f->items[i], &r->last_offset);
        if (fd < 0)
            continue;
        r->last_number = f->items[i];
        return;
    }
}

int log_reader_open(int dir_fd, const char *prefix, const struct log_place *place,
                    struct log_reader *ret)
{
    struct log_reader r = {.dir_fd = dir_fd, .fd = -1, .number = -1, .lines = -1};
    snprintf(r.prefix, sizeof(r.prefix), "%s", prefix);
    int e = list_files(&r);
    const struct log_files f = r.files;
    if (e == 0 && !place->follow)
        bound(&r, &f);
    if (e == 0 && place->lines > 0) {
        r.lines = place->lines;
        r.at_last_byte = true;
        e = seek_end(&r, &f, 0);
    } else if (e == 0 && place->has_file && !place->from_end) {
        e = seek_file(&r, &f, place->file, MAX(place->offset, 0));
    } else if (e == 0) {
        int64_t offset = MAX(place->offset, 0);
        e = place->from_end ? seek_end(&r, &f, offset) : seek_start(&r, &f, offset);
    }
    if (e < 0) {
        log_reader_close(&r);
        return e;
    }
    *ret = r;
    return 0;
}

void log_reader_close(struct log_reader *r)
{
    if (r->fd >= 0)
        close(r->fd);
    if (r->dir_fd >= 0)
        close(r->dir_fd);
    r->fd = r->dir_fd = -1;
    vec_free(&r->files);
}

/* Returns false if no higher file can be opened. The list then has none either. */
static bool next_file(struct log_reader *r)
{
    const size_t first = first_above(&r->files, r->number);
    for (size_t i = first; i < r->files.n; i++) {
        int64_t size;
        int fd = open_file(r, r->files.items[i], &size);
        if (fd < 0)
            continue;
        use_file(r, fd, r->files.items[i], 0);
        return true;
    }
    r->files.n = first;
    return false;
}

/* 1: at the end of the file before, 0: there is none. */
static int previous_file(struct log_reader *r)
{
    for (size_t i = first_above(&r->files, r->number - 1); i-- > 0;) {
        int64_t size;
        int fd = open_file(r, r->files.items[i], &size);
        if (fd < 0)
            continue;
        use_file(r, fd, r->files.items[i], size);
        return 1;
    }
    return 0;
}

/* Looks at the block before the current place. 1: go on, 0: in place, -errno. */
static int go_back(struct log_reader *r)
{
    char block[BLOCK];
    if (r->offset == 0)
        return r->fd < 0 ? 0 : previous_file(r);
    int64_t start = MAX(r->offset - BLOCK, 0);
    ssize_t n = pread(r->fd, block, (size_t)(r->offset - start), start);
    if (n < 0)
        return -errno;
    r->offset = start;
    if (n > 0 && r->at_last_byte) {
        r->at_last_byte = false;
        r->lines -= block[n - 1] != '\n'; /* the last line may have no end yet */
    }
    while (n-- > 0)
        if (block[n] == '\n' && r->lines-- == 0) {
            r->offset = start + n + 1;
            return 0;
        }
    return 1;
}

static bool was_truncated(const struct log_reader *r)
{
    struct stat st;
    return r->fd >= 0 && fstat(r->fd, &st) == 0 && st.st_size < r->offset;
}

/* Of n bytes at the current place. */
static size_t wanted(const struct log_reader *r, size_t n)
{
    if (!r->bounded || r->number < r->last_number)
        return n;
    int64_t left = r->number == r->last_number ? r->last_offset - r->offset : 0;
    return (size_t)MIN((int64_t)n, MAX(left, 0));
}

static ssize_t read_here(struct log_reader *r, void *buf, size_t n, int64_t *ret_number,
                         int64_t *ret_offset)
{
    n = wanted(r, n);
    ssize_t got = r->fd < 0 ? 0 : pread(r->fd, buf, n, r->offset);
    if (got == 0 && n > 0 && was_truncated(r)) { /* what comes is written from its beginning */
        r->offset = 0;
        got = pread(r->fd, buf, n, 0);
    }
    if (got < 0)
        return -errno;
    *ret_number = r->number;
    *ret_offset = r->offset;
    r->offset += got;
    return got;
}

static bool lists_higher(const struct log_reader *r)
{
    return first_above(&r->files, r->number) < r->files.n;
}

ssize_t log_reader_read(struct log_reader *r, void *buf, size_t n, int64_t *ret_number,
                        int64_t *ret_offset)
{
    if (r->lines >= 0) {
        int e = go_back(r);
        if (e != 0)
            return e < 0 ? e : -EAGAIN;
        r->lines = -1;
    }
    ssize_t got = read_here(r, buf, n, ret_number, ret_offset);
    if (got != 0 || wanted(r, n) == 0)
        return got;
    const bool was_listed = lists_higher(r);
    int e = was_listed ? 0 : list_files(r);
    if (e < 0 || !lists_higher(r))
        return e;
    /* The writer is past this file now: what it wrote last is there. */
    got = read_here(r, buf, n, ret_number, ret_offset);
    if (got != 0)
        return got;
    return next_file(r) || was_listed ? -EAGAIN : 0;
}
