// SPDX-License-Identifier: Apache-2.0
/* The agent's end. */
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "helper/message.h"

/* Others may be before us; the helper itself takes milliseconds. */
static const struct timeval patience = {.tv_sec = 30};

#define TRIES 30 /* it may end over any request, and its socket be started at this moment */
#define PAUSE_USEC 100000

static int dial(const char *run_dir, int *ret, struct err *err)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (snprintf(to.sun_path, sizeof(to.sun_path), "%s/" HELPER_SOCKET, run_dir) >=
        (int)sizeof(to.sun_path))
        return err_set(err, -ENAMETOOLONG, "%s/" HELPER_SOCKET, run_dir);
    cleanup_fd int s = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (s < 0 || setsockopt(s, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) < 0 ||
        setsockopt(s, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) < 0)
        return err_errno(err, -errno, "socket");
    if (connect(s, (const struct sockaddr *)&to, sizeof(to)) < 0)
        return err_set(err, -ENOTCONN, "nomad-helper cannot be reached at %s: %s", to.sun_path,
                       strerror(errno));
    *ret = take_fd(&s);
    return 0;
}

static int exchange(int s, const struct buf *q, struct buf *answer, struct err *err)
{
    char *room = buf_reserve(answer, HELPER_MESSAGE_MAX);
    if (q->failed || !room)
        return err_errno(err, -ENOMEM, "nomad-helper");
    if (send(s, q->p, q->n, MSG_NOSIGNAL) < 0)
        return err_set(err, -ENOTCONN, "asking nomad-helper: %s", strerror(errno));
    ssize_t n = recv(s, room, HELPER_MESSAGE_MAX, 0);
    if (n <= 0)
        return err_set(err, -ENOTCONN, "nomad-helper gave no answer: %s",
                       n < 0 ? strerror(errno) : "it ended, see journalctl -u nomad-helper");
    answer->n += (size_t)n;
    return 0;
}

static int try_once(const char *run_dir, const struct buf *q, struct buf *answer, struct err *err)
{
    cleanup_fd int s = -1;
    int r = dial(run_dir, &s, err);
    return r < 0 ? r : exchange(s, q, answer, err);
}

int helper_ask(const char *run_dir, const struct helper_request *q, struct arena *a,
               struct helper_answer **ret, struct err *err)
{
    cleanup_buf struct buf request = {0}, answer = {0};
    void *got = NULL;
    model_encode(&helper_request_schema, q, &request);
    int r = try_once(run_dir, &request, &answer, err);
    for (int i = 1; r == -ENOTCONN && i < TRIES; i++) {
        usleep(PAUSE_USEC);
        r = try_once(run_dir, &request, &answer, err);
    }
    if (r < 0)
        return r;
    struct reader in = reader_of(answer.p, answer.n);
    r = model_decode(&helper_answer_schema, a, &in, &got);
    if (r < 0)
        return err_errno(err, r, "answer of nomad-helper");
    const struct helper_answer *x = got;
    if (x->error < 0)
        return err_set(err, (int)x->error, "%s", nonull(x->text));
    *ret = got;
    return 0;
}
