// SPDX-License-Identifier: Apache-2.0
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/uuid.h"
#include "base/write.h"
#include "relay/descriptor.h"
#include "relay/fd_pass.h"
#include "systemd/relay_unit.h"

#define PIPE_SIZE (256 * 1024) /* what a task may print while the relay restarts */

static int open_dir(const char *dir, bool make, int *ret)
{
    const char *path = isempty(dir) ? RELAY_DIR : dir;
    if (make && mkdir(path, 0700) < 0 && errno == ENOENT) {
        char parent[4096];
        snprintf(parent, sizeof(parent), "%.*s", (int)(strrchr(path, '/') - path), path);
        if (mkdir(parent, 0755) < 0 || mkdir(path, 0700) < 0)
            return -errno;
    }
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    *ret = fd;
    return 0;
}

struct names {
    char hidden[32], shown[32];
};

static struct names names_of(const char *id, const char *suffix)
{
    struct names n;
    snprintf(n.hidden, sizeof(n.hidden), ".%.*s.%s", RELAY_ID_LEN, id, suffix);
    snprintf(n.shown, sizeof(n.shown), "%s", n.hidden + 1);
    return n;
}

static int write_descriptor(int dir_fd, const char *id, const struct descriptor *d)
{
    cleanup_buf struct buf b = {0};
    struct names n = names_of(id, "stream");
    descriptor_print(d, &b);
    const struct atomic_write how = {n.hidden, O_EXCL | O_NOFOLLOW, RENAME_NOREPLACE};
    return b.failed ? -ENOMEM : write_file_atomic(dir_fd, n.shown, buf_str(&b), &how);
}

/* The FIFO has its first writer before the relay can see it, else it would look ended. The writing
 * end blocks: the task shares the flag. */
static int open_ends(int dir_fd, const char *name, const struct relay_stream_spec *s, int fds[2])
{
    cleanup_fd int both = openat(dir_fd, name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (both < 0)
        return -errno;
    cleanup_fd int in = openat(dir_fd, name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    if (in < 0)
        return -errno;
    if ((s->uid || s->gid) && fchown(both, s->uid, s->gid) < 0)
        return -errno;
    (void)fcntl(both, F_SETPIPE_SZ, PIPE_SIZE);
    fds[0] = take_fd(&in);
    fds[1] = take_fd(&both);
    return 0;
}

/* fds: reading and writing end, the caller's to close in every case. */
static int make_fifo(int dir_fd, const char *id, const struct relay_stream_spec *s, int fds[2])
{
    struct names n = names_of(id, "fifo");
    if (mkfifoat(dir_fd, n.hidden, 0600) < 0)
        return -errno;
    int r = open_ends(dir_fd, n.hidden, s, fds);
    if (r >= 0 && renameat2(dir_fd, n.hidden, dir_fd, n.shown, RENAME_NOREPLACE) < 0)
        r = -errno;
    if (r < 0)
        unlinkat(dir_fd, n.hidden, 0);
    return r;
}

static int describe(const struct relay_stream_spec *s, struct descriptor *d, struct err *err)
{
    *d = (struct descriptor){.max_files = s->max_files, .max_file_size = s->max_file_size};
    if (snprintf(d->dir, sizeof(d->dir), "%s", nonull(s->target_dir)) >= (int)sizeof(d->dir) ||
        snprintf(d->prefix, sizeof(d->prefix), "%s", nonull(s->prefix)) >= (int)sizeof(d->prefix))
        return err_set(err, -ENAMETOOLONG, "log directory or prefix: too long");
    return descriptor_check(d, err);
}

/* From here on systemd has it open. */
static int hand_over(const char *dir, const char *id, int read_fd, struct err *err)
{
    char path[PATH_MAX];
    struct fd_address to;
    snprintf(path, sizeof(path), "%s/%s", isempty(dir) ? RELAY_DIR : dir, RELAY_SOCKET);
    int r = fd_pass_address(path, &to);
    if (r < 0)
        return err_errno(err, r, "log relay: %s", path);
    cleanup_fd int s = fd_pass_connect(&to);
    r = s < 0 ? s : fd_pass_send(s, NULL, id, read_fd);
    if (r == -ENOENT || r == -ECONNREFUSED || r == -EAGAIN)
        return err_set(err, -ENOTCONN, "log relay: %s takes no streams%s", RELAY_SOCKET_UNIT,
                       r == -EAGAIN ? ", too many wait for the relay" : "");
    return r < 0 ? err_errno(err, r, "log relay: %s", path) : 0;
}

static void remove_files(int dir_fd, const char *id)
{
    unlinkat(dir_fd, names_of(id, "fifo").shown, 0);
    unlinkat(dir_fd, names_of(id, "stream").shown, 0);
}

int relay_stream_register(const struct relay_stream_spec *s, struct err *err,
                          struct relay_stream *ret)
{
    struct descriptor d;
    struct relay_stream out;
    struct uuid random;
    cleanup_fd int dir_fd = -1, read_fd = -1, write_fd = -1;
    int fds[2] = {-1, -1}, r = describe(s, &d, err);
    if (r < 0)
        return r;
    r = open_dir(s->dir, true, &dir_fd);
    if (r < 0)
        return err_errno(err, r, "log relay: %s", s->dir ? s->dir : RELAY_DIR);
    do {
        uuid_random(&random);
        snprintf(out.id, sizeof(out.id), "%.*s", RELAY_ID_LEN, UUID_Z(&random));
        r = write_descriptor(dir_fd, out.id, &d);
    } while (r == -EEXIST);
    if (r >= 0)
        r = make_fifo(dir_fd, out.id, s, fds);
    read_fd = fds[0];
    write_fd = fds[1];
    r = r < 0 ? err_errno(err, r, "log relay: stream for %s", d.prefix)
              : hand_over(s->dir, out.id, read_fd, err);
    if (r < 0) {
        remove_files(dir_fd, out.id);
        return r;
    }
    out.write_fd = take_fd(&write_fd);
    *ret = out;
    return 0;
}

static bool is_stream_of(int dir_fd, const char *fifo, const char *target_dir, const char *prefix)
{
    char text[RELAY_DESCRIPTOR_MAX];
    struct descriptor d;
    if (fifo[0] == '.' || !has_suffix(fifo, ".fifo"))
        return false;
    if (!target_dir)
        return true;
    cleanup_fd int fd =
        openat(dir_fd, names_of(fifo, "stream").shown, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text));
    return n > 0 && descriptor_parse(str_n(text, (size_t)n), &d, NULL) == 0 &&
           streq(d.dir, target_dir) && (!prefix || streq(d.prefix, prefix));
}

bool relay_is_writing(const char *dir, const char *target_dir, const char *prefix)
{
    cleanup_fd int fd = -1;
    DIR *d = open_dir(dir, false, &fd) < 0 ? NULL : fdopendir(fd);
    if (!d)
        return false;
    take_fd(&fd);
    bool found = false;
    struct dirent *e;
    while (!found && (e = readdir(d)))
        found = is_stream_of(dirfd(d), e->d_name, target_dir, prefix);
    closedir(d);
    return found;
}

uint64_t relay_stream_dropped(const char *dir, const char *id)
{
    cleanup_fd int dir_fd = -1;
    char text[32];
    uint64_t n = 0;
    if (open_dir(dir, false, &dir_fd) < 0)
        return 0;
    cleanup_fd int fd =
        openat(dir_fd, names_of(id, "dropped").shown, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    ssize_t r = fd < 0 ? -1 : read(fd, text, sizeof(text));
    if (r > 0)
        parse_u64(str_n(text, (size_t)r), &n);
    return n;
}
