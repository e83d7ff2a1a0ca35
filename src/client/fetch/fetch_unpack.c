// SPDX-License-Identifier: Apache-2.0
/* Unpacking what strangers packed. Paths and links are judged by their text first and by openat2()
 * beneath the target when they are used; sizes are counted as bytes arrive, since headers lie. */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <locale.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/vec.h"
#include "client/fetch/parts.h"
#include "client/fetch/zip_data.h"

#define PATH_LEN_MAX 4000
#define CHUNK 65536
#define PADDING_MAX (INT64_C(64) << 20)

struct directory_time {
    char *path;
    struct timespec modified;
};

struct unpack {
    struct archive *in;
    struct fetch_tree tree;
    const struct fetch_limits *limits;
    int64_t bytes, files;
    const char *raw_name; /* the one file of a "gz" and its like */
    bool raw_is_empty, has_only;
    const char *only; /* the one file that is wanted; its name */
    size_t skip;      /* of each path: where a tree on disk begins */
    bool lacks_holes; /* The current entry is known not to be sparse. */
    bool keeps_times; /* As in Nomad, only tar archives do. */
    VEC(struct directory_time) directories;
};

static int refuse(struct err *err, const char *entry, const char *why)
{
    return err_set(err, -EPERM, "entry \"%s\" %s", entry, why);
}

/* "./a//b/" -> "a/b"; -EPERM for absolute paths and "..". "" is the target itself. */
static int clean_path(const char *path, char ret[PATH_LEN_MAX + 1], struct err *err)
{
    size_t n = 0;
    if (*path == '/')
        return refuse(err, path, "has an absolute path");
    if (strlen(path) > PATH_LEN_MAX)
        return refuse(err, "...", "has a path that is too long");
    for (const char *p = path; *(p += strspn(p, "/"));) {
        size_t k = strcspn(p, "/");
        if (k == 2 && p[0] == '.' && p[1] == '.')
            return refuse(err, path, "leads out of the directory");
        if (!(k == 1 && *p == '.')) {
            if (n)
                ret[n++] = '/';
            memcpy(ret + n, p, k);
            n += k;
        }
        p += k;
    }
    ret[n] = 0;
    return 0;
}

/* A symbolic link's target, seen from the link's directory, must stay inside. ".." counts only in
 * front: behind another part it would be taken from wherever that part, a link perhaps, leads. */
static bool link_stays_inside(const char *link, const char *target)
{
    int depth = 0;
    bool down = false;
    if (*target == '/' || !*target)
        return false;
    for (const char *p = link; (p = strchr(p, '/')); p++)
        depth++;
    for (const char *p = target; *(p += strspn(p, "/"));) {
        size_t k = strcspn(p, "/");
        if (k == 2 && p[0] == '.' && p[1] == '.')
            depth--;
        else if (!(k == 1 && *p == '.'))
            down = true;
        if (depth < 0 || (down && k == 2 && p[0] == '.' && p[1] == '.'))
            return false;
        p += k;
    }
    return true;
}

static int open_beneath(int dir, const char *path, uint64_t flags, mode_t mode)
{
    /* No links at all on the way: the archive could have made them a moment ago. */
    struct open_how how = {
        .flags = flags | O_CLOEXEC, .mode = mode, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    int fd = (int)syscall(SYS_openat2, dir, path, &how, sizeof(how));
    return fd < 0 ? -errno : fd;
}

static int count_implied(struct fetch_tree *tree, struct err *err)
{
    enum { PER_FILE = 4 };
    const int64_t max_files = tree->max_files;
    if (max_files <= 0 || tree->implied++ / PER_FILE < max_files)
        return 0;
    return err_set(err, -EPERM,
                   "its paths imply more than %lld directories (see "
                   "client.artifact.decompression_file_count_limit)",
                   (long long)max_files * PER_FILE);
}

/* Makes the directories above `path`; returns a descriptor of the last and where the name starts.
 */
static int open_parent(struct fetch_tree *tree, const char *path, const char **ret_name,
                       struct err *err)
{
    cleanup_fd int at = openat(tree->dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const char *p = path;
    for (const char *slash; at >= 0 && (slash = strchr(p, '/')); p = slash + 1) {
        char part[PATH_LEN_MAX + 1];
        snprintf(part, sizeof(part), "%.*s", (int)(slash - p), p);
        const bool made = mkdirat(at, part, 0755) == 0;
        if (!made && errno != EEXIST)
            return err_errno(err, -errno, "cannot make \"%s\"", path);
        if (made && count_implied(tree, err) < 0)
            return -EPERM;
        int next = open_beneath(at, part, O_RDONLY | O_DIRECTORY, 0);
        if (next == -ELOOP || next == -ENOTDIR)
            return refuse(err, path, "goes through a link or file");
        close(at);
        at = next;
    }
    if (at < 0)
        return err_errno(err, at, "cannot open \"%s\"", path);
    *ret_name = p;
    return take_fd(&at);
}

int fetch_tree_create_file(struct fetch_tree *tree, const char *path, struct err *err)
{
    char clean[PATH_LEN_MAX + 1];
    const char *name = "";
    int r = clean_path(path, clean, err);
    if (r < 0)
        return r;
    if (!*clean)
        return refuse(err, path, "has no name");
    cleanup_fd int parent = open_parent(tree, clean, &name, err);
    if (parent < 0)
        return parent;
    int fd = open_beneath(parent, name, O_RDWR | O_CREAT | O_EXCL, 0644);
    return fd < 0 ? err_errno(err, fd, "cannot write \"%s\"", clean) : fd;
}

static int count_bytes(struct unpack *u, int64_t n, struct err *err)
{
    u->bytes += n;
    return u->limits->max_bytes > 0 && u->bytes > u->limits->max_bytes
               ? err_set(err, -EPERM, "it unpacks to more than %lld bytes",
                         (long long)u->limits->max_bytes)
               : 0;
}

static int write_at(int fd, const char *p, size_t n, off_t at)
{
    while (n > 0) {
        ssize_t w = pwrite(fd, p, n, at);
        if (w < 0)
            return -errno;
        p += w;
        n -= (size_t)w;
        at += w;
    }
    return 0;
}

/* Holes stay holes; of one at the end only the last offset tells. */
static int copy_data(struct unpack *u, int fd, const char *path, struct err *err)
{
    la_int64_t at = 0, end = 0;
    const void *data;
    size_t n;
    int a, r = 0;
    while ((a = archive_read_data_block(u->in, &data, &n, &at)) != ARCHIVE_EOF) {
        if (a < ARCHIVE_OK || at < end)
            return err_set(err, -EBADMSG, "archive is damaged: %s",
                           archive_error_string(u->in) ?: "it ends too early");
        r = count_bytes(u, at + (la_int64_t)n - end, err);
        if (r < 0)
            return r;
        r = write_at(fd, data, n, at);
        if (r < 0)
            return err_errno(err, r, "cannot write \"%s\"", path);
        end = at + (la_int64_t)n;
    }
    if (at <= end || u->lacks_holes)
        return 0;
    r = count_bytes(u, at - end, err);
    return r == 0 && ftruncate(fd, at) < 0 ? err_errno(err, -errno, "cannot write \"%s\"", path)
                                           : r;
}

static int make_file(struct unpack *u, const char *path, mode_t mode, struct err *err)
{
    const char *name;
    cleanup_fd int parent = open_parent(&u->tree, path, &name, err);
    if (parent < 0)
        return parent;
    if (unlinkat(parent, name, 0) < 0 && errno != ENOENT)
        return err_errno(err, -errno, "cannot replace \"%s\"", path);
    cleanup_fd int fd =
        openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, -errno, "cannot write \"%s\"", path);
    int r = u->raw_is_empty ? 0 : copy_data(u, fd, path, err);
    if (r == 0 && fchmod(fd, (mode & 0777) | 0400) < 0) /* no setuid, setgid, sticky */
        r = err_errno(err, -errno, "cannot write \"%s\"", path);
    return r;
}

static int make_directory(struct unpack *u, const char *path, mode_t mode, struct err *err)
{
    const char *name;
    if (!*path)
        return 0;
    cleanup_fd int parent = open_parent(&u->tree, path, &name, err);
    if (parent < 0)
        return parent;
    if (mkdirat(parent, name, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make \"%s\"", path);
    cleanup_fd int fd = open_beneath(parent, name, O_RDONLY | O_DIRECTORY, 0);
    if (fd == -ELOOP || fd == -ENOTDIR)
        return refuse(err, path, "is a directory where a link or file is");
    if (fd < 0)
        return err_errno(err, fd, "cannot open \"%s\"", path);
    return fchmod(fd, (mode & 0777) | 0700) < 0 ? err_errno(err, -errno, "\"%s\"", path) : 0;
}

static int make_symlink(struct unpack *u, const char *path, const char *target, struct err *err)
{
    const char *name;
    if (!target || !link_stays_inside(path, target))
        return refuse(err, path,
                      "is a link that leads out of the directory, or has \"..\" after a name");
    cleanup_fd int parent = open_parent(&u->tree, path, &name, err);
    if (parent < 0)
        return parent;
    (void)unlinkat(parent, name, 0);
    return symlinkat(target, parent, name) < 0 ? err_errno(err, -errno, "cannot link \"%s\"", path)
                                               : 0;
}

/* A cpio archive has the content of a file with the last of its names. */
static int fill_link(struct unpack *u, int from, const char *path, mode_t mode, struct err *err)
{
    char proc[64];
    snprintf(proc, sizeof(proc), "/proc/self/fd/%d", from);
    cleanup_fd int fd = fchmod(from, 0600) < 0 ? -1 : open(proc, O_WRONLY | O_TRUNC | O_CLOEXEC);
    int r = fd < 0 ? -errno : copy_data(u, fd, path, err);
    if (fd < 0 || (r == 0 && fchmod(fd, (mode & 0777) | 0400) < 0))
        r = err_errno(err, -errno, "cannot write \"%s\"", path);
    return r;
}

static int make_hardlink(struct unpack *u, const char *path, struct archive_entry *e,
                         struct err *err)
{
    char clean[PATH_LEN_MAX + 1], proc[64], text[PATH_LEN_MAX + 1] = "";
    const char *name;
    int r = clean_path(archive_entry_hardlink(e), clean, err);
    if (r < 0)
        return r;
    /* A link's other name may lie where the same words lead elsewhere. */
    cleanup_fd int link = open_beneath(u->tree.dir_fd, clean, O_PATH | O_NOFOLLOW, 0);
    if (link >= 0 && readlinkat(link, "", text, sizeof(text) - 1) > 0)
        return make_symlink(u, path, text, err);
    cleanup_fd int from =
        open_beneath(u->tree.dir_fd, clean, O_RDONLY | O_NOFOLLOW | O_NONBLOCK, 0);
    cleanup_fd int parent = open_parent(&u->tree, path, &name, err);
    struct stat st;
    if (parent < 0)
        return parent;
    if (from < 0 || fstat(from, &st) < 0 || !S_ISREG(st.st_mode))
        return refuse(err, path, "is a hard link to something that is no file of the archive");
    snprintf(proc, sizeof(proc), "/proc/self/fd/%d", from);
    if (!streq(path, clean)) {
        (void)unlinkat(parent, name, 0);
        if (linkat(AT_FDCWD, proc, parent, name, AT_SYMLINK_FOLLOW) < 0)
            return err_errno(err, -errno, "cannot link \"%s\"", path);
    }
    return archive_entry_size(e) > 0 ? fill_link(u, from, path, archive_entry_perm(e), err) : 0;
}

static int set_time(const struct unpack *u, const char *path, struct timespec modified,
                    struct err *err)
{
    /* The entry has just been made beneath the target, and no later one can replace a directory. */
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, modified};
    return utimensat(u->tree.dir_fd, path, times, AT_SYMLINK_NOFOLLOW) < 0
               ? err_errno(err, -errno, "cannot set the time of \"%s\"", path)
               : 0;
}

/* A directory gets its time at the end, because each new entry changes it. */
static int keep_time(struct unpack *u, struct archive_entry *e, struct err *err)
{
    char path[PATH_LEN_MAX + 1];
    const struct timespec modified = {archive_entry_mtime(e), archive_entry_mtime_nsec(e)};
    const bool is_directory = archive_entry_filetype(e) == AE_IFDIR;
    if (!u->keeps_times || modified.tv_sec <= 0 || (u->only && is_directory))
        return 0;
    const int r = clean_path(u->only ? u->only : archive_entry_pathname(e), path, err);
    if (r < 0 || !*path)
        return r;
    if (!is_directory)
        return set_time(u, path, modified, err);
    const struct directory_time later = {strdup(path), modified};
    if (later.path && vec_push(&u->directories, later) == 0)
        return 0;
    free(later.path);
    return -ENOMEM;
}

/* Frees the list, and sets the times unless `result` is an error. Returns the new result. */
static int finish_directories(struct unpack *u, int result, struct err *err)
{
    for (size_t i = 0; i < u->directories.n; i++) {
        const struct directory_time *d = &u->directories.items[i];
        if (result == 0)
            result = set_time(u, d->path, d->modified, err);
        free(d->path);
    }
    vec_free(&u->directories);
    return result;
}

static int unpack_only(struct unpack *u, struct archive_entry *e, struct err *err)
{
    if (archive_entry_filetype(e) == AE_IFDIR)
        return 0;
    if (archive_entry_filetype(e) != AE_IFREG || archive_entry_hardlink(e) || u->has_only)
        return err_set(err, -EINVAL, "mode is \"file\", but the archive holds more than one file");
    u->has_only = true;
    return make_file(u, u->only, archive_entry_perm(e), err);
}

static int unpack_entry(struct unpack *u, struct archive_entry *e, struct err *err)
{
    char path[PATH_LEN_MAX + 1];
    const char *raw = u->raw_name ? u->raw_name : archive_entry_pathname(e);
    if (++u->files > u->limits->max_files && u->limits->max_files > 0)
        return err_set(err, -EPERM, "it holds more than %lld files",
                       (long long)u->limits->max_files);
    if (!raw)
        return refuse(err, "?", "has a name that cannot be read");
    /* libarchive takes stray bytes in any GNU header for the size of a sparse file. */
    u->lacks_holes = u->in && archive_format(u->in) == ARCHIVE_FORMAT_TAR_GNUTAR &&
                     !archive_entry_sparse_count(e);
    if (archive_entry_size_is_set(e) && archive_entry_size(e) > 0 &&
        !archive_entry_sparse_count(e) &&
        fetch_need_space(u->tree.dir_fd, (uint64_t)archive_entry_size(e), err) < 0)
        return -ENOSPC;
    if (u->only)
        return unpack_only(u, e, err);
    int r = clean_path(raw + MIN(u->skip, strlen(raw)), path, err);
    if (r < 0)
        return r;
    if (archive_entry_hardlink(e))
        return make_hardlink(u, path, e, err);
    mode_t mode = u->raw_name ? 0644 : archive_entry_perm(e);
    switch (u->raw_name ? AE_IFREG : archive_entry_filetype(e)) {
    case AE_IFREG:
        return *path ? make_file(u, path, mode, err) : refuse(err, raw, "has no name");
    case AE_IFDIR:
        return make_directory(u, path, mode, err);
    case AE_IFLNK:
        return make_symlink(u, path, archive_entry_symlink(e), err);
    case AE_IFCHR:
    case AE_IFBLK:
        return refuse(err, raw, "is a device");
    default:
        return refuse(err, raw, "is neither file, directory nor link");
    }
}

static int unpack_all(struct unpack *u, struct err *err)
{
    struct archive_entry *e;
    for (;;) {
        int a = archive_read_next_header(u->in, &e);
        bool plain = u->raw_name && archive_filter_code(u->in, 0) == ARCHIVE_FILTER_NONE;
        u->raw_is_empty = a == ARCHIVE_EOF && u->raw_name && !u->files && !plain;
        if (u->raw_is_empty)
            return make_file(u, u->raw_name, 0644, err);
        if (a == ARCHIVE_EOF)
            return u->files > 0 ? 0 : err_set(err, -EBADMSG, "archive is empty");
        if (a < ARCHIVE_WARN)
            return err_set(err, -EBADMSG, "archive is damaged: %s",
                           archive_error_string(u->in) ?: "it ends too early");
        if (plain)
            return err_set(err, -EBADMSG, "archive is damaged: it is not compressed");
        int r = unpack_entry(u, e, err);
        if (r == 0)
            r = keep_time(u, e, err);
        if (r == 0 && u->skip && archive_entry_filetype(e) == AE_IFDIR)
            archive_read_disk_descend(u->in);
        if (r < 0)
            return r == -EPERM ? err_wrap(err, r, "archive refused") : r;
    }
}

static int unpack_zip(struct unpack *u, int fd, struct err *err)
{
    struct zip_directory directory;
    struct zip_entry entry;
    int r = zip_directory_open(fd, &directory, err);
    while (r == 0 && (r = zip_directory_next(&directory, &entry, err)) == 1) {
        struct zip_data data;
        r = zip_data_open(fd, &entry, &data, err);
        u->in = data.in;
        if (r == 0)
            r = unpack_entry(u, data.entry, err);
        u->in = NULL;
        zip_data_close(&data);
    }
    return r == -EPERM ? err_wrap(err, r, "archive refused") : r;
}

/* 7z and iso have names in Unicode, which the library gives in the characters of the locale.
 * In the others names are bytes, which it would change with one. NULL: there is none. */
static locale_t use_names_of(const char *kind)
{
    bool unicode = streq(kind, "7z") || streq(kind, "iso");
    locale_t l = unicode ? newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL) : NULL;
    return l ? uselocale(l) : NULL;
}

static void restore_names(locale_t before)
{
    if (before)
        freelocale(uselocale(before));
}

/* The last filter reads the file, and the one before it is the outermost compression. */
static int verify_stream(const struct unpack *u, int fd, const char *kind, struct err *err)
{
    enum { TAR_BLOCK = 512 };
    const int filters = archive_filter_count(u->in);
    const int outer = MAX(filters - 2, 0);
    const int64_t end = archive_filter_bytes(u->in, 0);
    const int64_t read = MAX(end, archive_filter_bytes(u->in, outer));
    const bool is_tar = has_prefix(kind, "tar");
    /* libarchive takes one block of zeros for the end marker, which has two. */
    const bool has_half_marker =
        is_tar && filters <= 2 && end - archive_read_header_position(u->in) == TAR_BLOCK;
    const struct fetch_unpacked seen = {
        .is_compressed = filters >= 2,
        .is_gzip = archive_filter_code(u->in, outer) == ARCHIVE_FILTER_GZIP,
        .is_tar = is_tar,
        .max_bytes = u->limits->max_bytes > 0 ? read + PADDING_MAX : 0,
        .size = u->raw_name ? u->bytes : -1,
        .zeros_from = has_half_marker ? end : -1};
    return fetch_verify_stream(fd, &seen, err);
}

int fetch_unpack(int fd, const char *kind, int dir_fd, const char *name, bool single,
                 const struct fetch_limits *limits, struct err *err)
{
    struct unpack u = {
        .tree = {dir_fd, limits->max_files}, .limits = limits, .only = single ? name : NULL};
    if (streq(kind, "zip"))
        return unpack_zip(&u, fd, err);
    locale_t before = use_names_of(kind);
    bool raw = false;
    u.in = archive_read_new();
    u.keeps_times = has_prefix(kind, "tar");
    int r = !u.in                                                     ? -ENOMEM
            : fetch_format_choose(u.in, fd, kind, &raw) == ARCHIVE_OK ? 0
                                                                      : -EOPNOTSUPP;
    if (raw) {
        u.raw_name = name;
        u.only = NULL;
    }
    if (r == 0 && lseek(fd, 0, SEEK_SET) < 0)
        r = -errno;
    if (r < 0)
        err_errno(err, r, "archive type \"%s\"", kind);
    else if (archive_read_open_fd(u.in, fd, CHUNK) != ARCHIVE_OK)
        r = err_set(err, -EBADMSG, "not a %s archive: %s", kind, archive_error_string(u.in));
    else
        r = finish_directories(&u, unpack_all(&u, err), err);
    if (r == 0)
        r = verify_stream(&u, fd, kind, err);
    archive_read_free(u.in);
    restore_names(before);
    return r;
}

int fetch_copy_tree(const char *path, int dir_fd, const struct fetch_limits *limits,
                    struct err *err)
{
    struct unpack u = {.in = archive_read_disk_new(),
                       .tree = {dir_fd, limits->max_files},
                       .limits = limits,
                       .skip = strlen(path) + !has_suffix(path, "/")};
    if (!u.in)
        return -ENOMEM;
    archive_read_disk_set_symlink_physical(u.in);
    int r = archive_read_disk_open(u.in, path) == ARCHIVE_OK
                ? unpack_all(&u, err)
                : err_set(err, -ENOENT, "%s", archive_error_string(u.in));
    archive_read_free(u.in);
    return r;
}
