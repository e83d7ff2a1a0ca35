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

#define IDLE_MS 60000
#define LISTEN_FD 3 /* systemd's first */

static void answer(struct networks *n, struct str bytes, struct buf *out)
{
    struct err err = {0};
    struct helper_request *q;
    cleanup_arena struct arena *a = arena_new(0);
    struct helper_answer *x = a ? model_new(&helper_answer_schema, a) : NULL;
    if (!x)
        return;
    int r = helper_request_read(a, bytes, &q, &err);
    if (r == 0)
        r = q->verb == HELPER_LIMIT ? volume_limit(q->volume, &x->used, &err)
            : q->directories.n      ? memory_do(q, &err)
                                    : networks_do(n, q, a, x, &err);
    if (r < 0 && !*err.text)
        err_errno(&err, r, "nomad-helper");
    x->answered = true;
    x->error = r;
    x->text = err.text;
    model_encode(&helper_answer_schema, x, out);
}

/* Only root can connect; one that then stalls may not hold up the others. */
static void serve(struct networks *n, int from, char *room)
{
    static const struct timeval patience = {.tv_sec = 1};
    cleanup_buf struct buf out = {0};
    (void)setsockopt(from, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    (void)setsockopt(from, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    ssize_t got = recv(from, room, HELPER_MESSAGE_MAX, 0);
    if (got > 0)
        answer(n, str_n(room, (size_t)got), &out);
    if (out.n && !out.failed && send(from, out.p, out.n, MSG_NOSIGNAL) < 0)
        log_warn("helper", "an answer was not taken: %s", strerror(errno));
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
    struct networks *n;
    const char *dir = argc == 3 && streq(argv[1], "--dir") ? argv[2] : "/run/nomad";
    if (argc != 1 && argc != 3) {
        fprintf(stderr, "usage: nomad-helper [--dir DIRECTORY]\n");
        return 2;
    }
    if (check_socket() < 0) {
        log_error("helper", "no socket: nomad-helper.socket starts this program");
        return 1;
    }
    if (networks_new(dir, &n, &err) < 0) {
        log_error("helper", "%s", err.text);
        return 1;
    }
    struct pollfd ready = {.fd = LISTEN_FD, .events = POLLIN};
    char *room = malloc(HELPER_MESSAGE_MAX);
    while (room && poll(&ready, 1, IDLE_MS) > 0) {
        cleanup_fd int from = accept4(LISTEN_FD, NULL, NULL, SOCK_CLOEXEC);
        if (from >= 0)
            serve(n, from, room);
    }
    free(room);
    networks_free(n);
}
