// SPDX-License-Identifier: Apache-2.0
/* The agent's side of the nomad-helper protocol (message.h): sends a request and receives its
 * response, with retries. */
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/retry.h"
#include "helper/message.h"
#include "relay/fd_pass.h"

#define RESPONSE_TIMEOUT (30 * NSEC_SEC) /* CNI plugins may take most of it. */

/* The helper may end during any request, and its socket may be starting at this moment. These
 * attempts cover about three seconds. */
enum { ATTEMPTS = 16 };
static const struct retry_policy retry = {20 * NSEC_MSEC, 350 * NSEC_MSEC};

static int connect_helper(const char *run_dir, int *ret, struct err *err)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (snprintf(to.sun_path, sizeof(to.sun_path), "%s/" HELPER_SOCKET, run_dir) >=
        (int)sizeof(to.sun_path))
        return err_set(err, -ENAMETOOLONG, "%s/" HELPER_SOCKET, run_dir);
    cleanup_fd int s = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (s < 0)
        return err_errno(err, -errno, "socket");
    if (connect(s, (const struct sockaddr *)&to, sizeof(to)) < 0)
        return err_set(err, -ENOTCONN, "nomad-helper cannot be reached at %s: %s", to.sun_path,
                       strerror(errno));
    *ret = take_fd(&s);
    return 0;
}

static int send_request(struct helper_call *c, struct err *err)
{
    cleanup_buf struct buf request = {0};
    cleanup_fd int s = -1;
    model_encode(&helper_request_schema, c->request, &request);
    const int r = request.failed ? err_errno(err, -ENOMEM, "nomad-helper")
                                 : connect_helper(c->run_dir, &s, err);
    if (r < 0)
        return r;
    const int sent =
        fd_pass_send_bytes(s, NULL, request.p, request.n,
                           c->request->verb == HELPER_FILTER_SOCKET ? c->socket_fd : -1);
    if (sent < 0)
        return err_set(err, -ENOTCONN, "asking nomad-helper: %s", strerror(-sent));
    c->fd = take_fd(&s);
    c->is_sent = true;
    c->deadline = now_mono() + RESPONSE_TIMEOUT;
    return HELPER_CALL_WAITS;
}

static int receive_response(struct helper_call *c, struct buf *response, struct err *err)
{
    char *p = buf_reserve(response, HELPER_MESSAGE_MAX);
    if (!p)
        return err_errno(err, -ENOMEM, "nomad-helper");
    const ssize_t n = recv(c->fd, p, HELPER_MESSAGE_MAX, 0);
    const int error = n < 0 ? errno : 0;
    if (error == EAGAIN && now_mono() < c->deadline)
        return HELPER_CALL_WAITS;
    if (n <= 0)
        return err_set(err, -ENOTCONN, "nomad-helper gave no answer: %s",
                       error ? strerror(error == EAGAIN ? ETIMEDOUT : error)
                             : "it ended, see journalctl -u nomad-helper");
    response->n = (size_t)n;
    return 0;
}

int helper_call_step(struct helper_call *c, struct helper_response **ret, struct err *err)
{
    cleanup_buf struct buf response = {0};
    struct err why = {0};
    void *got = NULL;
    int r = c->is_sent ? receive_response(c, &response, &why) : send_request(c, &why);
    if (r == HELPER_CALL_WAITS)
        return r;
    helper_call_close(c);
    if (r == -ENOTCONN && c->failures + 1 < ATTEMPTS) {
        c->fd = -1;
        c->deadline = now_mono() + retry_delay(&retry, &c->failures);
        return HELPER_CALL_WAITS;
    }
    if (r < 0)
        return err_set(err, r, "%s", why.text);
    struct reader in = reader_of(response.p, response.n);
    r = model_decode(&helper_response_schema, c->a, &in, &got);
    if (r < 0)
        return err_errno(err, r, "answer of nomad-helper");
    const struct helper_response *x = got;
    if (x->error < 0)
        return err_set(err, (int)x->error, "%s", nonull(x->text));
    *ret = got;
    return 0;
}
