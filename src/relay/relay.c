// SPDX-License-Identifier: Apache-2.0
/* nomad-relay: moves the output of all tasks of a node from FIFOs into rotated files and the
 * journal, and holds their sockets (sockets.h). It keeps no state of its own: FIFOs and files say
 * everything, so it may be killed and started at any time. What a FIFO holds lives as long as
 * somebody has it open. The task may be dead and the agent too, so systemd always has a read end:
 * in the queue of our socket until we take it, then in the fd store, and in the queue again when we
 * are stopped, which empties the store. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/err.h"
#include "base/log.h"
#include "base/vec.h"
#include "relay/fd_pass.h"
#include "relay/journal_writer.h"
#include "relay/notify_fd.h"
#include "relay/sockets.h"
#include "relay/stream.h"
#include "relay/workers.h"

struct relay {
    struct event_source source; /* For `socket_fd`. */
    struct streams streams;
    struct sockets sockets;
    int socket_fd;
};

static bool fifo_id(const char *name, char id[RELAY_ID_LEN + 1])
{
    if (strlen(name) != RELAY_ID_LEN + strlen(".fifo") || !has_suffix(name, ".fifo"))
        return false;
    memcpy(id, name, RELAY_ID_LEN);
    id[RELAY_ID_LEN] = '\0';
    return stream_id_is_valid(id);
}

static void scan(struct relay *r)
{
    char id[RELAY_ID_LEN + 1];
    int fd = openat(r->streams.dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_dir DIR *dir = dir_from_fd(fd);
    if (!dir)
        return;
    struct dirent *e;
    while ((e = dir_next(dir)))
        if (fifo_id(e->d_name, id))
            stream_open(&r->streams, id, -1, false);
}

static void take_descriptor(struct relay *r, const char *id, int fd, bool stored)
{
    struct stat st;
    if (fstat(fd, &st) == 0 && S_ISSOCK(st.st_mode))
        sockets_add(&r->sockets, id, fd, stored);
    else
        stream_open(&r->streams, id, fd, stored);
}

/* What systemd kept for us, the socket and read ends, are descriptors 3, 4, ... */
static void adopt(struct relay *r)
{
    const char *names = "";
    int n = notify_fd_received(&names);
    for (int fd = 3; fd < 3 + n; fd++) {
        size_t len = strcspn(names, ":");
        bool is_socket = str_eqz(str_n(names, len), RELAY_SOCKET_UNIT);
        char id[RELAY_ID_LEN + 1] = "";
        if (len == RELAY_ID_LEN)
            memcpy(id, names, len);
        names += len + (names[len] == ':');
        if (fcntl(fd, F_SETFD, FD_CLOEXEC) < 0)
            continue;
        if (stream_id_is_valid(id))
            take_descriptor(r, id, fd, true);
        else if (is_socket && r->socket_fd < 0)
            r->socket_fd = fd;
        else
            close(fd);
    }
}

struct request {
    int connection;
    char text[RELAY_ID_LEN + 2];
};

/* Takes the descriptors of a connection. Returns true if it has a request instead. */
static bool read_connection(struct relay *r, struct request *q)
{
    int fd;
    while (fd_pass_receive(q->connection, q->text, sizeof(q->text), &fd) > 0) {
        if (stream_id_is_valid(q->text) && fd >= 0)
            take_descriptor(r, q->text, fd, false);
        else if (fd >= 0)
            close(fd);
        else if (*q->text == RELAY_GET || *q->text == RELAY_CLOSE)
            return true;
    }
    return false;
}

/* Only root can connect; one that then stalls may not hold up the others. Requests are served last,
 * because a socket that the previous relay has handed back may be behind them in the queue. */
static void take_handed(struct relay *r)
{
    static const struct timeval patience = {.tv_sec = 1};
    cleanup_vec VEC(struct request) requests = {0};
    struct request q;
    while ((q.connection = accept4(r->socket_fd, NULL, NULL, SOCK_CLOEXEC)) >= 0) {
        (void)setsockopt(q.connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
        if (!read_connection(r, &q) || vec_push(&requests, q) < 0)
            close(q.connection);
    }
    for (size_t i = 0; i < requests.n; i++) {
        sockets_respond(&r->sockets, requests.items[i].text, requests.items[i].connection);
        close(requests.items[i].connection);
    }
}

static int make_dir(const char *path)
{
    char parent[4096];
    const char *slash = strrchr(path, '/');
    if (mkdir(path, 0700) == 0 || errno == EEXIST)
        return 0;
    if (errno != ENOENT || !slash || slash == path)
        return -errno;
    snprintf(parent, sizeof(parent), "%.*s", (int)(slash - path), path);
    if ((mkdir(parent, 0755) < 0 && errno != EEXIST) || (mkdir(path, 0700) < 0 && errno != EEXIST))
        return -errno;
    return 0;
}

/* Whoever can write here could point a stream anywhere. */
static int open_dir(const char *path, int *ret, struct err *err)
{
    struct stat st;
    int r = make_dir(path);
    if (r < 0)
        return err_errno(err, r, "%s", path);
    cleanup_fd int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, -errno, "%s", path);
    if (st.st_uid != geteuid() || (st.st_mode & 077))
        return err_set(err, -EPERM, "%s: must be ours alone (mode 0700)", path);
    *ret = take_fd(&fd);
    return 0;
}

static int await_socket(struct relay *r, int operation)
{
    return event_source_await(&r->source, r->streams.epoll_fd, operation, r->socket_fd);
}

static int set_up(struct relay *r, const char *path, struct err *err)
{
    int e = open_dir(path, &r->streams.dir_fd, err);
    if (e < 0)
        return e;
    r->streams.epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (r->streams.epoll_fd < 0)
        return err_errno(err, -errno, "epoll");
    r->sockets = (struct sockets){r->streams.dir_fd, r->streams.epoll_fd};
    adopt(r);
    if (r->socket_fd < 0)
        return err_set(err, -ENOTCONN, "no socket: %s starts this program", RELAY_SOCKET_UNIT);
    if (fcntl(r->socket_fd, F_SETFL, O_NONBLOCK) < 0 || await_socket(r, EPOLL_CTL_ADD) < 0)
        return err_errno(err, -errno, "socket");
    scan(r);
    return 0;
}

/* Whoever stops us gets the streams back, so SIGTERM is blocked from the first moment on. */
static sigset_t hold_stop(void)
{
    sigset_t term;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, NULL);
    return term;
}

static void on_connection(struct event_source *source)
{
    struct relay *r = container_of(source, struct relay, source);
    take_handed(r);
    (void)await_socket(r, EPOLL_CTL_MOD);
}

/* Many fit into one connection; a full one is followed by the next. */
static int hand_back(const struct fd_address *to, int *connection, const char *id, int held)
{
    if (*connection >= 0 && fd_pass_send(*connection, NULL, id, held) == 0)
        return 0;
    if (*connection >= 0)
        close(take_fd(connection));
    int fd = fd_pass_connect(to);
    if (fd < 0)
        return fd;
    *connection = fd;
    return fd_pass_send(fd, NULL, id, held);
}

static void hand_back_all(struct relay *r)
{
    struct fd_address to = {.len = sizeof(to.un)};
    cleanup_fd int connection = -1;
    struct map_slot *slot;
    size_t lost = 0;
    (void)getsockname(r->socket_fd, (struct sockaddr *)&to.un, &to.len);
    for (size_t i = 0; (slot = map_next(&r->streams.by_id, &i));) {
        struct stream *s = slot->value;
        if (!stream_ready(s))
            continue;
        lost += hand_back(&to, &connection, s->id, s->fd) < 0;
        stream_leave(s);
    }
    map_free(&r->streams.by_id);
    for (size_t i = 0; (slot = map_next(&r->sockets.by_id, &i));) {
        const struct held_socket *s = slot->value;
        (void)hand_back(&to, &connection, s->id, s->fd);
    }
    map_free_with_values(&r->sockets.by_id);
    if (lost)
        log_warn("relay",
                 "%s is stopped: nobody keeps the output of %zu streams for the next relay",
                 RELAY_SOCKET_UNIT, lost);
}

static void raise_descriptor_limit(void)
{
    struct rlimit l;
    if (getrlimit(RLIMIT_NOFILE, &l) == 0) {
        l.rlim_cur = l.rlim_max;
        setrlimit(RLIMIT_NOFILE, &l);
    }
}

int main(int argc, char **argv)
{
    struct relay r = {.source = {on_connection},
                      .streams = {.dir_fd = -1, .lock = PTHREAD_MUTEX_INITIALIZER},
                      .socket_fd = -1};
    struct err err;
    const char *dir = RELAY_DIR;
    if (argc == 3 && streq(argv[1], "--dir"))
        dir = argv[2];
    else if (argc != 1) {
        fprintf(stderr, "usage: nomad-relay [--dir DIRECTORY]\n");
        return 2;
    }
    const sigset_t stop_signals = hold_stop();
    list_init(&r.streams.targets);
    signal(SIGPIPE, SIG_IGN);
    raise_descriptor_limit();
    if (set_up(&r, dir, &err) < 0) {
        log_error("relay", "%s", err.text);
        return 1;
    }
    notify_fd_text("READY=1\nSTATUS=" RELAY_STATUS);
    int e = workers_run(r.streams.epoll_fd, &stop_signals);
    if (e < 0)
        log_error("relay", "cannot start a worker: %s", strerror(-e));
    hand_back_all(&r);
    journal_writer_stop();
    return e < 0;
}
