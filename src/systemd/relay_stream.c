// SPDX-License-Identifier: Apache-2.0
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "relay/descriptor.h"
#include "systemd/relay_dir.h"
#include "systemd/relay_unit.h"

#define PIPE_SIZE (256 * 1024) /* what a task may print while the relay restarts */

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
    *d = (struct descriptor){
        .max_files = s->max_files, .max_file_size = s->max_file_size, .journal = s->journal};
    if (snprintf(d->dir, sizeof(d->dir), "%s", nonull(s->target_dir)) >= (int)sizeof(d->dir) ||
        snprintf(d->prefix, sizeof(d->prefix), "%s", nonull(s->prefix)) >= (int)sizeof(d->prefix))
        return err_set(err, -ENAMETOOLONG, "log directory or prefix: too long");
    return descriptor_check(d, err);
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
    cleanup_buf struct buf text = {0};
    cleanup_fd int dir_fd = -1, read_fd = -1, write_fd = -1;
    int fds[2] = {-1, -1}, r = describe(s, &d, err);
    if (r < 0)
        return r;
    r = relay_dir_open(s->dir, true, &dir_fd);
    if (r < 0)
        return err_errno(err, r, "log relay: %s", s->dir ? s->dir : RELAY_DIR);
    descriptor_print(&d, &text);
    if (text.failed)
        return err_errno(err, -ENOMEM, "log relay");
    r = relay_dir_add(dir_fd, "stream", buf_str(&text), out.id);
    if (r >= 0)
        r = make_fifo(dir_fd, out.id, s, fds);
    read_fd = fds[0];
    write_fd = fds[1];
    r = r < 0 ? err_errno(err, r, "log relay: stream for %s", d.prefix)
              : relay_send(s->dir, out.id, read_fd, err, NULL);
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
    DIR *d = relay_dir_open(dir, false, &fd) < 0 ? NULL : fdopendir(fd);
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
    if (relay_dir_open(dir, false, &dir_fd) < 0)
        return 0;
    cleanup_fd int fd =
        openat(dir_fd, names_of(id, "dropped").shown, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    ssize_t r = fd < 0 ? -1 : read(fd, text, sizeof(text));
    if (r > 0)
        parse_u64(str_n(text, (size_t)r), &n);
    return n;
}
