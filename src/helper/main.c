// SPDX-License-Identifier: Apache-2.0
/* nomad-helper: does for the node's agent what takes more rights than that has. It is in the host's
 * mount namespace, so what it mounts is there for everybody, and it has no state: systemd starts it
 * when somebody asks, and it ends when nobody has for a while. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/log.h"
#include "helper/memory.h"
#include "helper/network.h"
#include "helper/volume.h"
#include "helper/workers.h"

#define IDLE_MS 60000
#define LISTEN_FD 3 /* systemd's first */

struct helper {
    const char *dir;
    struct networks *networks;
    struct list workers;
};

static void send_answer(int to, struct helper_answer *x, int r, struct err *err)
{
    cleanup_buf struct buf out = {0};
    if (r < 0 && !*err->text)
        err_errno(err, r, "nomad-helper");
    x->answered = true;
    x->error = r;
    x->text = err->text;
    model_encode(&helper_answer_schema, x, &out);
    if (!out.failed && send(to, out.p, out.n, MSG_NOSIGNAL) < 0)
        log_warn("helper", "an answer was not taken: %s", strerror(errno));
}

/* Returns the request's allocation if it needs a worker, and otherwise NULL. */
static const struct uuid *find_plugin_work(const struct helper *h, const struct helper_request *q)
{
    if (q->verb != HELPER_ADD && q->verb != HELPER_REMOVE)
        return NULL;
    const struct uuid *alloc = &((const struct helper_network *)q->networks.items[0])->alloc;
    const bool has_plugins = q->plugins || workers_are_busy_with(&h->workers, alloc) ||
                             networks_have_plugins(h->networks, alloc);
    return has_plugins ? alloc : NULL;
}

static void answer(struct helper *h, struct str bytes, int to)
{
    struct err err = {0};
    struct helper_request *q;
    cleanup_arena struct arena *a = arena_new(0);
    struct helper_answer *x = a ? model_new(&helper_answer_schema, a) : NULL;
    if (!x)
        return;
    int r = helper_request_read(a, bytes, &q, &err);
    const struct uuid *alloc = r == 0 ? find_plugin_work(h, q) : NULL;
    if (alloc)
        r = workers_fork(&h->workers, alloc);
    if (r > 0)
        return;
    const bool is_worker = alloc && r == 0;
    if (is_worker) /* It must not share the netlink sockets. */
        r = networks_new(h->dir, &h->networks, &err);
    if (r == 0)
        r = q->verb == HELPER_LIMIT ? volume_limit(q->volume, &x->used, &err)
            : q->directories.n      ? memory_do(q, &err)
                                    : networks_do(h->networks, q, a, x, &err);
    send_answer(to, x, r, &err);
    if (is_worker)
        _exit(0);
}

/* Only root can connect; one that then stalls may not hold up the others. */
static void serve(struct helper *h, int from, char *room)
{
    static const struct timeval patience = {.tv_sec = 1};
    (void)setsockopt(from, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    (void)setsockopt(from, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    ssize_t got = recv(from, room, HELPER_MESSAGE_MAX, 0);
    if (got > 0)
        answer(h, str_n(room, (size_t)got), from);
}

/* Returns false when the helper has been idle for long enough to end. */
static bool await_request(struct helper *h)
{
    for (;;) {
        const int ready = poll(&(struct pollfd){.fd = LISTEN_FD, .events = POLLIN}, 1, IDLE_MS);
        if (!workers_reap(&h->workers) || ready != 0)
            return ready > 0;
    }
}

static int check_socket(void)
{
    int type;
    socklen_t n = sizeof(type);
    return getenv("LISTEN_FDS") && getsockopt(LISTEN_FD, SOL_SOCKET, SO_TYPE, &type, &n) == 0 &&
                   type == SOCK_SEQPACKET && fcntl(LISTEN_FD, F_SETFD, FD_CLOEXEC) == 0
               ? 0
               : -ENOTCONN;
}

int main(int argc, char **argv)
{
    struct err err;
    struct helper h = {.dir = argc == 3 && streq(argv[1], "--dir") ? argv[2] : "/run/nomad"};
    list_init(&h.workers);
    if (argc != 1 && argc != 3) {
        fprintf(stderr, "usage: nomad-helper [--dir DIRECTORY]\n");
        return 2;
    }
    if (check_socket() < 0) {
        log_error("helper", "no socket: nomad-helper.socket starts this program");
        return 1;
    }
    if (networks_new(h.dir, &h.networks, &err) < 0) {
        log_error("helper", "%s", err.text);
        return 1;
    }
    char *room = malloc(HELPER_MESSAGE_MAX);
    while (room && await_request(&h)) {
        cleanup_fd int from = accept4(LISTEN_FD, NULL, NULL, SOCK_CLOEXEC);
        if (from >= 0)
            serve(&h, from, room);
    }
    free(room);
    networks_free(h.networks);
}
