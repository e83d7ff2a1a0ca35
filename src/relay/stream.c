// SPDX-License-Identifier: Apache-2.0
#include "relay/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include "base/log.h"
#include "relay/journal_writer.h"
#include "relay/notify_fd.h"
#include "relay/peek.h"

#define SHARE ((size_t)1 << 20) /* bytes a stream moves before the others get their turn */

bool stream_id_is_valid(const char *id)
{
    return strlen(id) == RELAY_ID_LEN && strspn(id, "0123456789abcdef") == RELAY_ID_LEN;
}

static int read_descriptor(struct streams *all, const char *id, char text[RELAY_DESCRIPTOR_MAX],
                           struct descriptor *ret, struct err *err)
{
    const struct relay_file file = relay_file(id, "stream");
    cleanup_fd int fd = openat(all->dir_fd, file.name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, -errno, "%s", file.name);
    ssize_t n = read(fd, text, RELAY_DESCRIPTOR_MAX);
    if (n < 0)
        return err_errno(err, -errno, "%s", file.name);
    return descriptor_parse(str_n(text, (size_t)n), ret, err);
}

static uint64_t read_dropped(struct streams *all, const char *id)
{
    char text[32];
    uint64_t n = 0;
    const struct relay_file file = relay_file(id, "dropped");
    cleanup_fd int fd = openat(all->dir_fd, file.name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    ssize_t r = fd < 0 ? -1 : read(fd, text, sizeof(text));
    if (r > 0)
        parse_u64(str_n(text, (size_t)r), &n);
    return n;
}

static void write_dropped(struct stream *s)
{
    char text[32];
    const struct relay_file file = relay_file(s->id, "dropped");
    int n = snprintf(text, sizeof(text), "%llu", (unsigned long long)s->dropped);
    cleanup_fd int fd =
        openat(s->all->dir_fd, file.name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0 && pwrite(fd, text, (size_t)n, 0) < 0)
        log_debug("relay", "%s: %s", file.name, strerror(errno));
}

/* A FIFO without its descriptor has ended. */
static void remove_files(struct streams *all, const char *id)
{
    static const char *const suffixes[] = {"stream", "dropped", "fifo"};
    for (size_t i = 0; i < ARRAY_LEN(suffixes); i++) {
        const struct relay_file file = relay_file(id, suffixes[i]);
        unlinkat(all->dir_fd, file.name, 0);
    }
}

static int open_fifo(struct streams *all, const char *id)
{
    struct stat st;
    const struct relay_file file = relay_file(id, "fifo");
    cleanup_fd int fd =
        openat(all->dir_fd, file.name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0)
        return -errno;
    return S_ISFIFO(st.st_mode) ? take_fd(&fd) : -EINVAL;
}

static bool is_known(struct streams *all, const char *id)
{
    pthread_mutex_lock(&all->lock);
    const bool known = map_get(&all->by_id, str_of(id));
    pthread_mutex_unlock(&all->lock);
    return known;
}

static int add_to_streams(struct stream *s, const struct descriptor *d)
{
    pthread_mutex_lock(&s->all->lock);
    int r = target_get(&s->all->targets, d, &s->target);
    if (r == 0)
        r = map_put(&s->all->by_id, str_of(s->id), s, NULL);
    pthread_mutex_unlock(&s->all->lock);
    return r;
}

static void handle_event(struct event_source *source)
{
    (void)stream_ready(container_of(source, struct stream, source));
}

static int fail_open(int fd, const char *id, int r, const struct err *err)
{
    if (fd >= 0)
        close(fd);
    log_error("relay", "stream %s: %s", id, err->text);
    return r;
}

int stream_open(struct streams *all, const char *id, int fd, bool stored)
{
    char text[RELAY_DESCRIPTOR_MAX];
    struct descriptor d;
    struct err err;
    if (is_known(all, id)) {
        if (fd >= 0)
            close(fd);
        return 0;
    }
    int r = read_descriptor(all, id, text, &d, &err);
    if (r < 0 && stored)
        notify_fd_remove(id);
    if (r == -ENOENT) {
        remove_files(all, id);
        if (fd >= 0)
            close(fd);
        return 0;
    }
    if (r < 0)
        return fail_open(fd, id, r, &err);
    if (fd < 0 && (fd = open_fifo(all, id)) < 0)
        return fail_open(-1, id, fd, (err_errno(&err, fd, "fifo"), &err));
    struct stream *s = malloc(sizeof(*s));
    if (!s)
        return fail_open(fd, id, -ENOMEM, (err_errno(&err, -ENOMEM, "stream"), &err));
    *s = (struct stream){.source = {handle_event},
                         .all = all,
                         .fd = fd,
                         .first_turn_fd = eventfd(1, EFD_CLOEXEC),
                         .is_new = !stored,
                         .max_files = d.max_files,
                         .max_file_size = d.max_file_size,
                         .dropped = read_dropped(all, id)};
    strcpy(s->id, id);
    if (d.journal.fields.n && !(s->journal = journal_writer_open(&d.journal)))
        log_error("relay", "%s/%s: cannot copy it to the journal: out of resources", d.dir,
                  d.prefix);
    r = s->first_turn_fd < 0 ? -EMFILE : add_to_streams(s, &d);
    if (r == 0 && !stored)
        notify_fd_store(id, fd);
    if (r == 0)
        r = event_source_await(&s->source, all->epoll_fd, EPOLL_CTL_ADD, s->first_turn_fd);
    if (r == 0)
        return 0;
    stream_leave(s);
    return fail_open(-1, id, r, (err_errno(&err, r, "stream"), &err));
}

void stream_leave(struct stream *s)
{
    pthread_mutex_lock(&s->all->lock);
    map_del(&s->all->by_id, str_of(s->id));
    target_unref(s->target);
    pthread_mutex_unlock(&s->all->lock);
    journal_writer_close(s->journal);
    /* Closing alone would leave the registration: the fd store holds the same open file. */
    epoll_ctl(s->all->epoll_fd, EPOLL_CTL_DEL, s->fd, NULL);
    close(s->fd);
    if (s->first_turn_fd >= 0)
        close(s->first_turn_fd);
    free(s);
}

static void end_stream(struct stream *s)
{
    if (s->dropped)
        log_warn("relay", "%s/%s: %llu bytes were dropped in all", s->target->d.dir,
                 s->target->d.prefix, (unsigned long long)s->dropped);
    remove_files(s->all, s->id);
    notify_fd_remove(s->id);
    stream_leave(s);
}

/* The journal still gets the output that the files cannot take. */
static ssize_t discard_output(struct stream *s)
{
    const char *data;
    if (!s->journal)
        return peek_discard(s->fd, SHARE);
    const ssize_t n = peek_data(s->fd, &data);
    if (n <= 0)
        return n;
    journal_writer_add(s->journal, str_n(data, (size_t)n));
    return peek_discard(s->fd, (size_t)n);
}

static void drop(struct stream *s, int reason)
{
    ssize_t n = discard_output(s);
    if (n <= 0)
        return;
    if (!s->dropping)
        log_error("relay", "%s/%s: dropping output: %s", s->target->d.dir, s->target->d.prefix,
                  strerror(-reason));
    s->dropping = true;
    s->dropped += (uint64_t)n;
    s->target->gap += (uint64_t)n;
    write_dropped(s);
}

/* The limits of the newest stream hold for all streams of a target. */
static void take_first_turn(struct stream *s)
{
    close(take_fd(&s->first_turn_fd));
    s->target->d.max_files = s->max_files;
    s->target->d.max_file_size = s->max_file_size;
    if (s->is_new)
        target_begin(s->target);
}

/* Returns false at the end of the stream. */
static bool move_share(struct stream *s)
{
    s->target->journal = s->journal;
    ssize_t n = target_move(s->target, s->fd, SHARE);
    if (n == -EAGAIN || n == -EINTR)
        return true;
    if (n < 0) {
        drop(s, (int)n);
        n = peek_any(s->fd);
    } else {
        s->dropping = false;
    }
    return n != 0;
}

bool stream_ready(struct stream *s)
{
    const bool is_first = s->first_turn_fd >= 0;
    pthread_mutex_lock(&s->target->lock);
    if (is_first)
        take_first_turn(s);
    const bool goes_on = move_share(s);
    pthread_mutex_unlock(&s->target->lock);
    if (!goes_on) {
        end_stream(s);
        return false;
    }
    int r = event_source_await(&s->source, s->all->epoll_fd,
                               is_first ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, s->fd);
    if (r < 0)
        log_error("relay", "stream %s: epoll: %s", s->id, strerror(-r));
    return true;
}
