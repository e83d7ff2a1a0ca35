// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/engine.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "drivers/docker/dial.h"
#include "model/json.h"

#define ANSWER_MAX ((size_t)16 << 20)
#define CONNECT_MS 10000

bool engine_is_away(int r)
{
    return r == -ECONNREFUSED || r == -ECONNRESET || r == -EPIPE || r == -ETIMEDOUT || r == -EAGAIN;
}

bool engine_is_podman(const struct engine *e)
{
    return has_prefix(e->socket, DIAL_PODMAN);
}

const char *engine_name(const struct engine *e)
{
    return engine_is_podman(e) ? "podman" : "dockerd";
}

/* ---- bytes ---- */

/* Signals do not count: whoever handles them has done so. */
static int wait_for(const struct engine *e, int fd, short events)
{
    nsec_t end = e->timeout ? now_mono() + e->timeout : 0;
    for (;;) {
        nsec_t left = e->timeout ? end - now_mono() : 0;
        struct pollfd p[] = {{.fd = fd, .events = events},
                             {.fd = e->stop_fd ? e->stop_fd : -1, .events = POLLIN}};
        int r = poll(p, 2, e->timeout ? (int)(MAX(left, 0) / NSEC_MSEC) : -1);
        if (r > 0)
            return p[1].revents ? -ECANCELED : 0;
        if (r == 0)
            return -ETIMEDOUT;
        if (errno != EINTR)
            return -errno;
    }
}

static int connect_to(const struct engine *e)
{
    return dial(e->socket, e->timeout ? (int)MIN(e->timeout / NSEC_MSEC, CONNECT_MS) : CONNECT_MS);
}

static int send_all(const struct engine *e, int fd, struct str s)
{
    while (s.n > 0) {
        ssize_t n = send(fd, s.p, s.n, MSG_NOSIGNAL);
        if (n < 0 && errno != EAGAIN && errno != EINTR)
            return -errno;
        int r = n < 0 ? wait_for(e, fd, POLLOUT) : 0;
        if (r < 0)
            return r;
        s = n < 0 ? s : str_n(s.p + n, s.n - (size_t)n);
    }
    return 0;
}

/* A file that grows meanwhile is sent only up to the announced size. */
static int send_file(const struct engine *e, int fd, int file, int64_t size)
{
    char piece[16384];
    while (size > 0) {
        const ssize_t n = read(file, piece, (size_t)MIN(size, (int64_t)sizeof(piece)));
        const int r = n < 0 ? -errno : n == 0 ? -ENODATA : send_all(e, fd, str_n(piece, (size_t)n));
        if (r < 0)
            return r;
        size -= n;
    }
    return 0;
}

static int send_chunks(const struct engine *e, int fd, int pipe)
{
    char piece[16384], head[24];
    for (;;) {
        int r = wait_for(e, pipe, POLLIN);
        const ssize_t n = r < 0 ? 0 : read(pipe, piece, sizeof(piece));
        if (r < 0 || n < 0)
            return r < 0 ? r : -errno;
        snprintf(head, sizeof(head), "%zx\r\n", (size_t)n);
        const struct str parts[] = {str_of(head), str_n(piece, (size_t)n), str_of("\r\n")};
        for (size_t i = 0; r == 0 && i < ARRAY_LEN(parts); i++)
            r = send_all(e, fd, parts[i]);
        if (r < 0 || n == 0)
            return r;
    }
}

static int receive(const struct engine *e, struct engine_stream *s)
{
    for (;;) {
        ssize_t n = recv(s->fd, s->in, sizeof(s->in), 0);
        if (n >= 0) {
            s->left = str_n(s->in, (size_t)n);
            return n > 0;
        }
        if (errno != EAGAIN && errno != EINTR)
            return -errno;
        int r = wait_for(e, s->fd, POLLIN);
        if (r < 0)
            return r;
    }
}

/* ---- requests ---- */

/* Returns -1 for a pipe. */
static int64_t body_size(const struct engine_request *q)
{
    struct stat st;
    if (!q->has_fd)
        return (int64_t)q->body.n;
    return fstat(q->body_fd, &st) < 0 ? 0 : S_ISFIFO(st.st_mode) ? -1 : (int64_t)st.st_size;
}

static int send_request(const struct engine *e, int fd, const struct engine_request *q)
{
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "%s ", q->method);
    if (has_prefix(q->path, "/libpod/"))
        buf_addz(&b, "/v4.0.0");
    else if (e->api && !has_prefix(q->path, ENGINE_LIBPOD_V3))
        buf_printf(&b, "/v1.%d", e->api);
    const int64_t size = body_size(q);
    buf_printf(&b, "%s HTTP/1.1\r\nHost: docker\r\n", q->path);
    if (size < 0)
        buf_addz(&b, "Transfer-Encoding: chunked\r\n");
    else
        buf_printf(&b, "Content-Length: %lld\r\n", (long long)size);
    buf_printf(&b, "Content-Type: %s\r\n", q->type ? q->type : "application/json");
    if (q->auth)
        buf_printf(&b, "X-Registry-Auth: %s\r\n", q->auth);
    buf_addz(&b, q->upgrade ? "Connection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
                            : "Connection: close\r\n\r\n");
    buf_add_str(&b, q->body);
    int r = b.failed ? -ENOMEM : send_all(e, fd, buf_str(&b));
    if (r < 0 || !q->has_fd)
        return r;
    return size < 0 ? send_chunks(e, fd, q->body_fd) : send_file(e, fd, q->body_fd, size);
}

/* {"message":"..."} */
static void take_message(const struct buf *b, struct err *err, int status)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val v = val_null();
    if (a)
        (void)val_from_json(a, buf_str(b), &v, NULL);
    const char *text = val_text_at(v, "message");
    if (*text)
        err_set(err, 0, "%s", text);
    else
        err_set(err, 0, "the container engine answered with status %d", status);
}

static int read_rest(struct engine *e, struct engine_stream *s, struct buf *to)
{
    struct str piece;
    int r;
    while ((r = engine_read(e, s, &piece)) > 0) {
        if (to && to->n + piece.n > ANSWER_MAX)
            return -EMSGSIZE;
        if (to)
            buf_add_str(to, piece);
    }
    return r < 0 ? r : to && to->failed ? -ENOMEM : 0;
}

static int read_head(struct engine *e, struct engine_stream *s)
{
    struct str none = {0};
    while (!http_has_head(&s->answer)) {
        int r = s->left.n > 0 ? 1 : receive(e, s);
        if (r <= 0)
            return r < 0 ? r : -ECONNRESET;
        /* A line at a time, so that nothing of the body is taken. */
        const char *end = memchr(s->left.p, '\n', s->left.n);
        struct str line = str_n(s->left.p, end ? (size_t)(end - s->left.p) + 1 : s->left.n);
        s->left = str_n(s->left.p + line.n, s->left.n - line.n);
        r = http_feed(&s->answer, &line, &none);
        if (r < 0)
            return r;
    }
    return 0;
}

static int open_stream(struct engine *e, const struct engine_request *q, struct engine_stream *s,
                       struct err *err)
{
    char at[300];
    *s = (struct engine_stream){.fd = connect_to(e)};
    int r = s->fd >= 0 && engine_is_podman(e) ? dial_peer_user(s->fd, &e->user) : MIN(s->fd, 0);
    if (r == 0)
        r = send_request(e, s->fd, q);
    if (s->fd >= 0 && (r == 0 || r == -EPIPE || r == -ECONNRESET)) {
        int e2 = read_head(e, s); /* who refuses a body may say why before it has come */
        r = r == 0 || e2 == 0 ? e2 : r;
    }
    if (r < 0) {
        engine_close(s);
        return err_errno(err, r, "%s at %s", engine_name(e), dial_name(e->socket, at, sizeof(at)));
    }
    if (s->answer.status >= 400) {
        cleanup_buf struct buf b = {0};
        (void)read_rest(e, s, &b);
        take_message(&b, err, s->answer.status);
    }
    return s->answer.status;
}

/* Both sides know it: the older of their newest. */
int engine_greet(struct engine *e, struct err *err)
{
    struct engine_stream s;
    int major = 0, minor = 0;
    int r = open_stream(e, &(struct engine_request){.method = "GET", .path = "/_ping"}, &s, err);
    if (r < 0)
        return r;
    engine_close(&s);
    if (r != 200)
        return -EIO;
    if (sscanf(s.answer.api_version, "%d.%d", &major, &minor) != 2 || major != 1 ||
        minor < ENGINE_API_MIN)
        return err_set(err, -EPROTONOSUPPORT,
                       "dockerd speaks version %s of its API, 1.%d or newer is needed (Docker "
                       "20.10)",
                       *s.answer.api_version ? s.answer.api_version : "?", ENGINE_API_MIN);
    e->api = MIN(minor, ENGINE_API_MAX);
    return 0;
}

int engine_open(struct engine *e, const struct engine_request *q, struct engine_stream *ret,
                struct err *err)
{
    int r = e->api || engine_is_podman(e) ? 0 : engine_greet(e, err);
    ret->fd = -1;
    return r < 0 ? r : open_stream(e, q, ret, err);
}

int engine_read(struct engine *e, struct engine_stream *s, struct str *ret)
{
    for (;;) {
        int r = http_feed(&s->answer, &s->left, ret);
        if (r != 0)
            return r;
        if (http_is_done(&s->answer))
            return 0;
        r = receive(e, s);
        if (r <= 0)
            return r < 0 ? r : s->answer.state == HTTP_UNTIL_END ? 0 : -ECONNRESET;
    }
}

void engine_close(struct engine_stream *s)
{
    if (s->fd >= 0)
        close(s->fd);
    s->fd = -1;
}

int engine_send(struct engine *e, const struct engine_request *q, struct buf *answer,
                struct err *err)
{
    char at[300];
    struct engine_stream s;
    int status = engine_open(e, q, &s, err);
    int r = status < 0 || status >= 400 ? status : read_rest(e, &s, answer);
    engine_close(&s);
    return r < 0 ? status < 0 ? r
                              : err_errno(err, r, "%s at %s", engine_name(e),
                                          dial_name(e->socket, at, sizeof(at)))
                 : status;
}

int engine_call(struct engine *e, const char *method, const char *path, struct str body,
                struct buf *answer, struct err *err)
{
    const struct engine_request q = {.method = method, .path = path, .body = body};
    return engine_send(e, &q, answer, err);
}

int engine_request_json(struct engine *e, const struct engine_request *q, struct arena *a,
                        struct val *ret, struct err *err)
{
    cleanup_buf struct buf b = {0};
    const int status = q->path ? engine_send(e, q, &b, err) : -ENOMEM;
    if (status != 200 && status != 201)
        return status < 0 ? status : status == 404 ? -ENOENT : -EIO;
    const int r = val_from_json_exact(a, buf_str(&b), ret, err);
    return r < 0 || ret->type == VAL_MAP
               ? r
               : err_set(err, -EBADMSG, "%s's response to %s is no object", engine_name(e),
                         q->path);
}

int engine_get_json(struct engine *e, const char *path, struct arena *a, struct val *ret,
                    struct err *err)
{
    return engine_request_json(e, &(struct engine_request){.method = "GET", .path = path}, a, ret,
                               err);
}
