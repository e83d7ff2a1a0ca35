// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/pack.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/budget.h"
#include "base/dir.h"
#include "base/hash.h"
#include "base/hex.h"
#include "base/plain_file.h"
#include "base/vec.h"
#include "client/fetch/xattrs.h"

#define CHUNK 65536
#define PART (1024 * 1024) /* The amount that one pack_read() processes. */

enum { MEMORY_MIB = 256, BYTES_PER_NAME = 64 };

struct linked_file {
    uint64_t inode[2]; /* The device and the number. */
    nlink_t names_left;
    char path[];
};

struct level {
    size_t bytes; /* The memory charged for its names. */
    char **names; /* Sorted. */
    size_t n, at;
    size_t path_len; /* The length of the directory's path. */
};

struct pack {
    int dir;
    struct pack_owner tasks;
    struct archive *out;
    struct map links;     /* A linked_file for each inode that has names left to pack. */
    struct budget memory; /* It counts `links` and the names in `levels`. */
    EVP_MD_CTX *digest;
    VEC(struct level) levels; /* The first level holds the roots. */
    struct buf path;
    int file; /* The file whose content is being packed, or -1. */
    int64_t file_left;
    int64_t position, skip;
    struct buf *into; /* NULL outside of pack_read(). */
    bool is_volume;
    char chunk[CHUNK];
};

/* ---- bytes ---- */

static void emit_bytes(struct pack *p, const void *bytes, size_t n)
{
    int64_t hidden = MIN(MAX(p->skip - p->position, 0), (int64_t)n);
    p->position += (int64_t)n;
    buf_add(p->into, (const char *)bytes + hidden, n - (size_t)hidden);
}

static la_ssize_t on_bytes(struct archive *a unused_arg, void *user, const void *bytes, size_t n)
{
    struct pack *p = user;
    /* When an archive is abandoned, libarchive would pad the rest of the current file. */
    if (!p->into || !EVP_DigestUpdate(p->digest, bytes, n))
        return -1;
    emit_bytes(p, bytes, n);
    return p->into->failed ? -1 : (la_ssize_t)n;
}

static int pack_error(const struct pack *p, struct err *err)
{
    int e = archive_errno(p->out);
    return err_set(err, e > 0 ? -e : -EIO, "cannot pack \"%s\": %s", nonull(p->path.p),
                   nonull(archive_error_string(p->out)));
}

/* ---- directories ---- */

static int open_below(const struct pack *p, const char *path, uint64_t flags)
{
    struct open_how how = {.flags = flags | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV};
    int fd = (int)syscall(SYS_openat2, p->dir, path, &how, sizeof(how));
    return fd < 0 ? -errno : fd;
}

static void level_free(struct level *l)
{
    for (size_t i = 0; i < l->n; i++)
        free(l->names[i]);
    free(l->names);
}

static int read_names(DIR *d, struct budget *memory, struct level *ret)
{
    VEC(char *) names = {0};
    struct dirent *e;
    int r = 0;
    while (r == 0 && (errno = 0, e = readdir(d))) {
        if (streq(e->d_name, ".") || streq(e->d_name, ".."))
            continue;
        const size_t bytes = BYTES_PER_NAME + strlen(e->d_name);
        char *name = budget_hold(memory, bytes) ? strdup(e->d_name) : NULL;
        ret->bytes += bytes;
        r = name ? vec_push(&names, name) : -ENOMEM;
        if (r < 0)
            free(name);
    }
    ret->names = names.items;
    ret->n = names.n;
    if (names.n)
        qsort(names.items, names.n, sizeof(*names.items), compare_string_pointers);
    return r < 0 ? r : -errno;
}

/* Enters the directory at p->path. */
static int enter_directory(struct pack *p, struct err *err)
{
    struct level l = {.path_len = p->path.n};
    int fd = open_below(p, p->path.p, O_RDONLY | O_DIRECTORY);
    cleanup_dir DIR *d = dir_from_fd(fd);
    int r = fd < 0 ? fd : d ? read_names(d, &p->memory, &l) : -errno;
    if (r == 0)
        r = vec_push(&p->levels, l);
    if (r == 0)
        return 0;
    level_free(&l);
    return err_errno(err, r, "%s", p->path.p);
}

/* ---- entries ---- */

static const struct pack_literal *literal_ids(const struct pack *p)
{
    return p->tasks.literal ? map_get(p->tasks.literal, buf_str(&p->path)) : NULL;
}

static void set_owner(const struct pack *p, struct archive_entry *e, const struct stat *st)
{
    const struct pack_literal *literal = literal_ids(p);
    if (st->st_uid == p->tasks.uid && !(literal && literal->uid)) {
        archive_entry_set_uid(e, PACK_NOBODY);
        archive_entry_set_uname(e, PACK_TASK_USER);
    }
    if (st->st_gid == p->tasks.gid && !(literal && literal->gid)) {
        archive_entry_set_gid(e, PACK_NOBODY);
        archive_entry_set_gname(e, PACK_TASK_USER);
    }
}

static int set_link(const struct pack *p, int fd, struct archive_entry *e)
{
    char to[4097];
    ssize_t n = readlinkat(fd, "", to, sizeof(to) - 1);
    if (n < 0)
        return -errno;
    to[n] = 0;
    archive_entry_set_symlink(e, to);
    return 0;
}

/* Clears the fields that would differ in another copy. */
static void normalize_entry(struct archive_entry *e, const struct stat *st)
{
    archive_entry_unset_atime(e);
    archive_entry_unset_ctime(e);
    archive_entry_unset_birthtime(e);
    archive_entry_set_dev(e, 0);
    archive_entry_set_ino64(e, 0);
    archive_entry_set_nlink(e, 1);
    archive_entry_set_perm(e, st->st_mode & (S_ISDIR(st->st_mode) ? 07777 : 0777));
}

/* libarchive's resolver does the same, but keeps a whole entry for each file and has no limit. */
static int resolve_hard_link(struct pack *p, struct archive_entry *e, const struct stat *st)
{
    const uint64_t inode[2] = {st->st_dev, st->st_ino};
    const struct str key = str_n((const char *)inode, sizeof(inode));
    struct linked_file *f = map_get(&p->links, key);
    if (f) {
        archive_entry_unset_size(e);
        archive_entry_copy_hardlink(e, f->path);
        if (--f->names_left == 0) {
            p->memory.held -= BYTES_PER_NAME + strlen(f->path);
            free(map_del(&p->links, key));
        }
        return 0;
    }
    if (!budget_hold(&p->memory, BYTES_PER_NAME + p->path.n) ||
        !(f = malloc(sizeof(*f) + p->path.n + 1)))
        return -ENOMEM;
    *f = (struct linked_file){{inode[0], inode[1]}, st->st_nlink - 1};
    memcpy(f->path, p->path.p, p->path.n + 1);
    int r = map_put(&p->links, str_n((const char *)f->inode, key.n), f, NULL);
    if (r < 0)
        free(f);
    return r;
}

static int write_entry(struct pack *p, int fd, const struct stat *st, struct err *err)
{
    struct archive_entry *e = archive_entry_new();
    if (!e)
        return -ENOMEM;
    archive_entry_copy_stat(e, st);
    archive_entry_set_pathname(e, p->path.p);
    set_owner(p, e, st);
    int r = S_ISLNK(st->st_mode) ? set_link(p, fd, e) : 0;
    if (r == 0 && st->st_nlink > 1 && !S_ISDIR(st->st_mode))
        r = resolve_hard_link(p, e, st);
    normalize_entry(e, st);
    if (r == 0 && p->is_volume && !S_ISLNK(st->st_mode) && !archive_entry_hardlink(e))
        r = xattrs_pack(fd, &p->tasks, literal_ids(p), e);
    if (r < 0)
        err_errno(err, r, "%s", p->path.p);
    else if (archive_write_header(p->out, e) < ARCHIVE_WARN)
        r = pack_error(p, err);
    p->file_left = S_ISREG(st->st_mode) && !archive_entry_hardlink(e) ? st->st_size : 0;
    archive_entry_free(e);
    return r;
}

/* Starts the entry for p->path. */
static int begin_entry(struct pack *p, struct err *err)
{
    struct stat st;
    cleanup_fd int fd = open_below(p, p->path.p, O_PATH | O_NOFOLLOW);
    if (fd == -EXDEV || (fd == -ENOENT && p->levels.n == 1))
        return 0;
    if (fd == -ENAMETOOLONG)
        return err_errno(err, fd, "%.200s…", p->path.p);
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, fd < 0 ? fd : -errno, "%s", p->path.p);
    if (p->levels.n == 1 && !S_ISDIR(st.st_mode)) /* A task has replaced one of the roots. */
        return 0;
    if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode) && !S_ISLNK(st.st_mode) &&
        !S_ISFIFO(st.st_mode))
        return 0;
    int r = write_entry(p, fd, &st, err);
    if (r == 0 && S_ISDIR(st.st_mode))
        return enter_directory(p, err);
    if (r == 0 && p->file_left) {
        p->file = plain_file_open(fd, &st);
        r = p->file < 0 ? err_errno(err, p->file, "%s", p->path.p) : 0;
    }
    return r;
}

static int pack_file_chunk(struct pack *p, struct err *err)
{
    ssize_t n = read(p->file, p->chunk, (size_t)MIN(p->file_left, CHUNK));
    if (n <= 0)
        return n < 0 ? err_errno(err, -errno, "%s", p->path.p)
                     : err_set(err, -ESTALE, "%s became shorter while it was read", p->path.p);
    if (archive_write_data(p->out, p->chunk, (size_t)n) < n)
        return pack_error(p, err);
    p->file_left -= n;
    if (p->file_left == 0) {
        close(p->file);
        p->file = -1;
    }
    return 0;
}

static int finish_archive(struct pack *p, struct err *err)
{
    unsigned char sum[EVP_MAX_MD_SIZE];
    char hex[PACK_DIGEST_LEN + 1];
    if (archive_write_close(p->out) < ARCHIVE_WARN)
        return pack_error(p, err);
    if (!EVP_DigestFinal_ex(p->digest, sum, NULL))
        return err_set(err, -EIO, "no digest");
    hex_format(sum, PACK_DIGEST_LEN / 2, hex);
    if (p->skip == PACK_NO_BYTES)
        p->skip = 0;
    emit_bytes(p, hex, PACK_DIGEST_LEN);
    return 0;
}

/* Returns 1 if there is more to pack. */
static int pack_next(struct pack *p, struct err *err)
{
    int r;
    if (p->file >= 0) {
        r = pack_file_chunk(p, err);
        return r < 0 ? r : 1;
    }
    if (p->levels.n == 0)
        return finish_archive(p, err);
    struct level *l = &p->levels.items[p->levels.n - 1];
    p->path.n = l->path_len;
    if (l->at == l->n) {
        p->memory.held -= l->bytes;
        level_free(l);
        p->levels.n--;
        return 1;
    }
    if (p->path.n)
        buf_addc(&p->path, '/');
    buf_addz(&p->path, l->names[l->at++]);
    r = p->path.failed ? -ENOMEM : begin_entry(p, err);
    return r < 0 ? r : 1;
}

int pack_read(struct pack *p, struct buf *out, struct err *err)
{
    int64_t until = p->position + PART;
    int r = 1;
    p->into = out;
    while (r == 1 && p->position < until)
        r = pack_next(p, err);
    p->into = NULL;
    if (p->memory.state)
        return budget_error(&p->memory, err, -E2BIG);
    return out->failed ? -ENOMEM : r;
}

int64_t pack_position(const struct pack *p)
{
    return p->position;
}

/* An entry has a header, and usually two blocks of extended header for its exact time. The names of
 * a file share its content. */
int64_t pack_entry_size(const struct stat *st)
{
    enum { BLOCK = 512, HEADER_BLOCKS = 3 };
    const int64_t size = S_ISREG(st->st_mode) ? MIN(st->st_size, INT64_MAX / 2) : 0;
    const int64_t blocks = (size + BLOCK - 1) / BLOCK / MAX((int64_t)st->st_nlink, (int64_t)1);
    return (HEADER_BLOCKS + blocks) * BLOCK;
}

/* ---- creating and freeing ---- */

static bool open_archive(struct pack *p, const struct strs *roots)
{
    struct level top = {.names = calloc(roots->n + 1, sizeof(*top.names))};
    for (size_t i = 0; top.names && i < roots->n; i++)
        if ((top.names[top.n] = strdup(roots->items[i])))
            top.n++;
    if (!top.names || top.n < roots->n || vec_push(&p->levels, top) < 0) {
        level_free(&top);
        return false;
    }
    qsort(top.names, top.n, sizeof(*top.names), compare_string_pointers);
    return EVP_DigestInit_ex(p->digest, EVP_sha256(), NULL) &&
           archive_write_set_format_pax(p->out) == ARCHIVE_OK &&
           archive_write_set_options(p->out, "xattrheader=LIBARCHIVE") == ARCHIVE_OK &&
           archive_write_set_bytes_per_block(p->out, 0) == ARCHIVE_OK &&
           archive_write_open(p->out, p, NULL, on_bytes, NULL) == ARCHIVE_OK;
}

struct pack *pack_new(int dir, const struct strs *roots, const struct pack_owner *tasks,
                      int64_t skip)
{
    struct pack *p = calloc(1, sizeof(*p));
    if (!p)
        return NULL;
    p->file = -1;
    p->dir = fcntl(dir, F_DUPFD_CLOEXEC, 3);
    p->tasks = *tasks;
    p->skip = skip;
    p->is_volume = pack_is_volume(roots);
    p->out = archive_write_new();
    p->memory = budget_make(
        (struct budget_limits){"listing the directories and hard links", .bytes = MEMORY_MIB << 20},
        NULL);
    p->digest = EVP_MD_CTX_new();
    return p->dir >= 0 && p->out && p->digest && open_archive(p, roots) ? p : pack_free(p);
}

struct pack *pack_free(struct pack *p)
{
    if (!p)
        return NULL;
    if (p->out)
        archive_write_free(p->out);
    map_free_with_values(&p->links);
    EVP_MD_CTX_free(p->digest);
    for (size_t i = 0; i < p->levels.n; i++)
        level_free(&p->levels.items[i]);
    vec_free(&p->levels);
    buf_free(&p->path);
    if (p->file >= 0)
        close(p->file);
    if (p->dir >= 0)
        close(p->dir);
    free(p);
    return NULL;
}

int pack_digest(int dir, const struct strs *roots, const struct pack_owner *tasks,
                char ret[PACK_DIGEST_LEN + 1], struct err *err)
{
    struct pack *p = pack_new(dir, roots, tasks, PACK_NO_BYTES);
    cleanup_buf struct buf digest = {0};
    int r = p ? 1 : -ENOMEM;
    while (r == 1)
        r = pack_read(p, &digest, err);
    if (r == 0)
        snprintf(ret, PACK_DIGEST_LEN + 1, "%s", digest.p);
    pack_free(p);
    return r;
}
