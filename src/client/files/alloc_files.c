// SPDX-License-Identifier: Apache-2.0
#include "client/files/alloc_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/plain_file.h"
#include "base/vec.h"

void file_mode_text(uint32_t mode, char ret[16])
{
    static const char letters[] = "rwxrwxrwx";
    char *p = ret;
    if (S_ISDIR(mode))
        *p++ = 'd';
    if (S_ISLNK(mode))
        *p++ = 'L';
    if (S_ISFIFO(mode))
        *p++ = 'p';
    if (S_ISSOCK(mode))
        *p++ = 'S';
    if (S_ISCHR(mode) || S_ISBLK(mode))
        *p++ = 'D';
    if (p == ret)
        *p++ = '-';
    for (int i = 0; i < 9; i++)
        *p++ = mode & (1U << (8 - i)) ? letters[i] : '-';
    *p = 0;
}

static bool is_below(const char *real, const char *dir)
{
    cleanup_free char *resolved = dir ? realpath(dir, NULL) : NULL;
    size_t n = strlen(nonull(resolved));
    return n && strncmp(real, resolved, n) == 0 && real[n] == '/';
}

/* Where the descriptor really is, as a path below the allocation: <task>/secrets is off limits
 * however it was reached. */
static int refuse_secrets(const struct alloc_dir *d, int fd, const char *path, struct err *err)
{
    char link[64], real[8192], base[4200];
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, real, sizeof(real) - 1);
    if (n < 0)
        return err_errno(err, -errno, "path \"%s\"", path);
    real[n] = 0;
    char *resolved = realpath(d->path, NULL);
    snprintf(base, sizeof(base), "%s/", resolved ? resolved : d->path);
    free(resolved);
    const char *rest = has_prefix(real, base) ? real + strlen(base) : "";
    const char *second = strchr(rest, '/');
    if (is_below(real, d->secrets) ||
        (second && (streq(second + 1, "secrets") || has_prefix(second + 1, "secrets/"))))
        return err_set(err, -EPERM, "Reading secret file prohibited: %s", path);
    return 0;
}

/* flags: O_PATH or O_DIRECTORY, which open nothing that reacts to it. */
static int open_checked(const struct alloc_dir *d, const char *path, int flags, struct err *err)
{
    cleanup_fd int fd = alloc_dir_open(d, path, flags, 0, err);
    if (fd < 0)
        return fd;
    int r = refuse_secrets(d, fd, path, err);
    return r < 0 ? r : take_fd(&fd);
}

static struct file_info *info_of(struct arena *a, const char *name, const struct stat *st)
{
    struct file_info *i = model_new(&file_info_schema, a);
    char mode[16];
    if (!i)
        return NULL;
    file_mode_text(st->st_mode, mode);
    i->name = arena_strdup(a, name);
    i->file_mode = arena_strdup(a, mode);
    i->is_dir = S_ISDIR(st->st_mode);
    i->size = st->st_size;
    i->mod_time = st->st_mtim.tv_sec * NSEC_SEC + st->st_mtim.tv_nsec;
    return i->name && i->file_mode ? i : NULL;
}

/* By the first bytes, as browsers do; the few kinds that allocation directories hold. */
static const char *content_type(const char *name, const char *p, size_t n)
{
    static const struct {
        const char *magic, *type;
    } kinds[] = {
        {"\x1f\x8b\x08", "application/x-gzip"}, {"PK\x03\x04", "application/zip"},
        {"%PDF-", "application/pdf"},           {"\x89PNG\r\n\x1a\n", "image/png"},
        {"\xff\xd8\xff", "image/jpeg"},         {"GIF8", "image/gif"},
        {"<?xml", "text/xml; charset=utf-8"},   {"<!DOCTYPE", "text/html; charset=utf-8"},
    };
    if (has_suffix(name, ".json"))
        return "application/json";
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        if (n >= strlen(kinds[i].magic) && memcmp(p, kinds[i].magic, strlen(kinds[i].magic)) == 0)
            return kinds[i].type;
    for (size_t i = 0; i < n; i++)
        if ((unsigned char)p[i] < ' ' && !strchr("\t\n\f\r\x1b", p[i]))
            return "application/octet-stream";
    return "text/plain; charset=utf-8";
}

static const char *type_of(int path_fd, const char *name)
{
    char head[512];
    struct stat st;
    cleanup_fd int fd = plain_file_open(path_fd, &st);
    ssize_t n = fd < 0 ? -1 : read(fd, head, sizeof(head));
    return n < 0 ? "application/octet-stream" : content_type(name, head, (size_t)n);
}

int alloc_files_stat(const struct alloc_dir *d, struct arena *a, const char *path,
                     struct file_info **ret, struct err *err)
{
    struct stat st;
    cleanup_fd int fd = open_checked(d, path, O_PATH, err);
    if (fd < 0)
        return fd;
    if (fstat(fd, &st) < 0)
        return err_errno(err, -errno, "path \"%s\"", path);
    const char *slash = strrchr(path, '/');
    *ret = info_of(a, slash && slash[1] ? slash + 1 : path, &st);
    if (!*ret)
        return -ENOMEM;
    (*ret)->content_type = type_of(fd, path);
    return 0;
}

/* Secrets in memory are a link on disk, and the directory that they are to who looks. */
static int stat_entry(const struct alloc_dir *d, const char *path, int dir, const char *name,
                      struct stat *ret)
{
    char rel[4096];
    if (fstatat(dir, name, ret, AT_SYMLINK_NOFOLLOW) < 0)
        return -1;
    if (!S_ISLNK(ret->st_mode) || !streq(name, "secrets"))
        return 0;
    snprintf(rel, sizeof(rel), "%s/%s", path, name);
    cleanup_fd int fd = alloc_dir_open(d, rel, O_PATH | O_DIRECTORY | O_NOFOLLOW, 0, NULL);
    return fd < 0 ? 0 : fstat(fd, ret);
}

enum { LISTED_MAX = 100000 }; /* A directory is listed on the event loop. */

static int by_name(const void *x, const void *y)
{
    const struct file_info *const *a = x, *const *b = y;
    return strcmp((*a)->name, (*b)->name);
}

int alloc_files_list(const struct alloc_dir *d, struct arena *a, const char *path,
                     struct objs *ret_infos, struct err *err)
{
    int fd = open_checked(d, path, O_RDONLY | O_DIRECTORY, err);
    cleanup_dir DIR *dir = dir_from_fd(fd);
    if (!dir)
        return fd < 0 ? fd : err_errno(err, -errno, "path \"%s\"", path);
    struct dirent *e;
    struct objs list = {0};
    int r = 0;
    while (r == 0 && (e = dir_next(dir))) {
        struct stat st;
        if (list.n > LISTED_MAX) {
            r = err_set(err, -EINVAL, "\"%s\" has too many entries (the limit is %d)", path,
                        LISTED_MAX);
            break;
        }
        if (stat_entry(d, path, dirfd(dir), e->d_name, &st) < 0)
            continue;
        struct file_info *i = info_of(a, e->d_name, &st);
        r = i ? objs_add(a, &list, i) : -ENOMEM;
    }
    if (r == 0 && list.n > 1)
        qsort(list.items, list.n, sizeof(*list.items), by_name);
    if (r == 0)
        *ret_infos = list;
    return r;
}

int alloc_files_open(const struct alloc_dir *d, const char *path, int64_t *ret_size,
                     struct err *err)
{
    struct stat st;
    cleanup_fd int at = open_checked(d, path, O_PATH, err);
    if (at < 0)
        return at;
    int fd = plain_file_open(at, &st);
    if (fd == -EINVAL && fstat(at, &st) == 0 && S_ISDIR(st.st_mode))
        return err_set(err, -EISDIR, "file \"%s\" is a directory", path);
    if (fd == -EINVAL)
        return err_set(err, fd, "\"%s\" is no plain file", path);
    if (fd < 0)
        return err_errno(err, fd, "path \"%s\"", path);
    *ret_size = st.st_size;
    return fd;
}
