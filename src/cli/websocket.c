// SPDX-License-Identifier: Apache-2.0
#include "cli/websocket.h"

#include <curl/curl.h>
#include <errno.h>
#include <poll.h>
#include <sys/random.h>
#include <wslay/wslay.h>

#include "base/base64.h"
#include "http/handshake.h"

#define HEAD_MAX 16384
#define ANSWER_MS 30000

struct websocket {
    struct cli *c;
    CURL *h;
    struct curl_slist *headers;
    wslay_event_context_ptr ws;
    void (*on_message)(void *user, struct str message);
    void *user;
    struct buf early; /* came with the answer's head */
    const char *reason;
    bool broken;
};

/* ---- wslay's view of curl ---- */

static ssize_t blocked(wslay_event_context_ptr ws, struct websocket *w, CURLcode r)
{
    w->broken |= r != CURLE_AGAIN;
    wslay_event_set_error(ws, r == CURLE_AGAIN ? WSLAY_ERR_WOULDBLOCK : WSLAY_ERR_CALLBACK_FAILURE);
    return -1;
}

static ssize_t on_recv(wslay_event_context_ptr ws, uint8_t *to, size_t size, int flags, void *user)
{
    struct websocket *w = user;
    size_t n = MIN(size, w->early.n);
    if (n > 0) {
        memcpy(to, w->early.p, n);
        buf_consume(&w->early, n);
        return (ssize_t)n;
    }
    CURLcode r = curl_easy_recv(w->h, to, size, &n);
    return r == CURLE_OK && n > 0 ? (ssize_t)n : blocked(ws, w, r);
}

static ssize_t on_send(wslay_event_context_ptr ws, const uint8_t *p, size_t size, int flags,
                       void *user)
{
    struct websocket *w = user;
    size_t n = 0;
    CURLcode r = curl_easy_send(w->h, p, size, &n);
    return r == CURLE_OK ? (ssize_t)n : blocked(ws, w, r);
}

static int on_mask(wslay_event_context_ptr ws, uint8_t *to, size_t n, void *user)
{
    return getrandom(to, n, 0) == (ssize_t)n ? 0 : -1;
}

static void on_msg(wslay_event_context_ptr ws, const struct wslay_event_on_msg_recv_arg *m,
                   void *user)
{
    struct websocket *w = user;
    struct str text = str_n((const char *)m->msg, m->msg_length);
    if (m->opcode == WSLAY_CONNECTION_CLOSE && text.n > 2)
        w->reason = arena_strndup(w->c->arena, text.p + 2, text.n - 2);
    else if (!wslay_is_ctrl_frame(m->opcode))
        w->on_message(w->user, text);
}

/* ---- the opening handshake ---- */

static bool wait_for(struct websocket *w, short events)
{
    curl_socket_t fd;
    if (curl_easy_getinfo(w->h, CURLINFO_ACTIVESOCKET, &fd) != CURLE_OK)
        return false;
    struct pollfd p = {.fd = fd, .events = events};
    return poll(&p, 1, ANSWER_MS) > 0;
}

static int send_all(struct websocket *w, struct str text)
{
    while (text.n > 0) {
        size_t n = 0;
        CURLcode r = curl_easy_send(w->h, text.p, text.n, &n);
        if (r != CURLE_OK && (r != CURLE_AGAIN || !wait_for(w, POLLOUT)))
            return -EIO;
        text = str_n(text.p + n, text.n - n);
    }
    return 0;
}

/* Up to the blank line, and what came with it. */
static int read_head(struct websocket *w, struct buf *b)
{
    while (!b->n || !strstr(b->p, "\r\n\r\n")) {
        char part[4096];
        size_t n = 0;
        CURLcode r = curl_easy_recv(w->h, part, sizeof(part), &n);
        if ((r == CURLE_AGAIN && wait_for(w, POLLIN)) || (r == CURLE_OK && n > 0))
            buf_add(b, part, n);
        else
            return -EIO;
        if (b->n > HEAD_MAX || b->failed)
            return -EMSGSIZE;
    }
    return 0;
}

static void write_request(struct buf *b, struct cli *c, const char *url, const char *key)
{
    char *host = NULL, *port = NULL, *path = NULL, *query = NULL;
    CURLU *u = curl_url();
    curl_url_set(u, CURLUPART_URL, url, 0);
    curl_url_get(u, CURLUPART_HOST, &host, 0);
    curl_url_get(u, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT);
    curl_url_get(u, CURLUPART_PATH, &path, 0);
    curl_url_get(u, CURLUPART_QUERY, &query, 0);
    buf_printf(b, "GET %s?%s HTTP/1.1\r\nHost: %s:%s\r\n", nonull(path), nonull(query),
               nonull(host), nonull(port));
    buf_addz(b, "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n");
    if (!isempty(c->token))
        buf_printf(b, "X-Nomad-Token: %s\r\n", c->token);
    buf_printf(b, "Sec-WebSocket-Key: %s\r\n\r\n", key);
    char *const texts[] = {host, port, path, query};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        curl_free(texts[i]);
    curl_url_cleanup(u);
}

static int shake_hands(struct websocket *w, const char *url)
{
    cleanup_buf struct buf request = {0}, head = {0}, key = {0}, accept = {0};
    struct uuid random;
    uuid_random(&random);
    base64_encode(&key, str_n((const char *)random.b, sizeof(random.b)));
    write_request(&request, w->c, url, key.p);
    ws_accept(&accept, key.p);
    if (request.failed || accept.failed || send_all(w, buf_str(&request)) < 0 ||
        read_head(w, &head) < 0)
        return err_set(&w->c->err, -EIO, "the agent does not answer");
    const char *space = strchr(head.p, ' ');
    long status = space ? strtol(space, NULL, 10) : 0;
    const char *rest = strstr(head.p, "\r\n\r\n") + 4;
    if (status != 101)
        return api_unexpected(w->c, status,
                              strcasestr(head.p, "content-type: text/html") ? "a web page" : NULL,
                              rest);
    if (!strstr(head.p, accept.p))
        return err_set(&w->c->err, -EIO, "the answer is not a WebSocket's");
    buf_add(&w->early, rest, head.n - (size_t)(rest - head.p));
    return 0;
}

int websocket_open(struct cli *c, const char *path,
                   void (*on_message)(void *user, struct str message), void *user,
                   struct websocket **ret)
{
    static const struct wslay_event_callbacks callbacks = {.recv_callback = on_recv,
                                                           .send_callback = on_send,
                                                           .genmask_callback = on_mask,
                                                           .on_msg_recv_callback = on_msg};
    struct websocket *w = arena_array(c->arena, struct websocket, 1);
    *w = (struct websocket){.c = c, .on_message = on_message, .user = user};
    w->h = api_handle(c, path, &w->headers);
    char *url = NULL;
    curl_easy_setopt(w->h, CURLOPT_CONNECT_ONLY, 1L);
    CURLcode r = curl_easy_perform(w->h);
    curl_easy_getinfo(w->h, CURLINFO_EFFECTIVE_URL, &url);
    int q = r == CURLE_OK ? shake_hands(w, url) : api_no_answer(c, w->h, (int)r, "GET", path);
    if (q == 0 && wslay_event_context_client_init(&w->ws, &callbacks, w) < 0)
        q = -ENOMEM;
    if (q == 0)
        *ret = w;
    else
        websocket_close(w);
    return q;
}

void websocket_close(struct websocket *w)
{
    if (w->ws)
        wslay_event_context_free(w->ws);
    curl_easy_cleanup(w->h);
    curl_slist_free_all(w->headers);
    buf_free(&w->early);
}

void websocket_send(struct websocket *w, struct str message)
{
    const struct wslay_event_msg m = {WSLAY_TEXT_FRAME, (const uint8_t *)message.p, message.n};
    (void)wslay_event_queue_msg(w->ws, &m);
}

size_t websocket_queued(struct websocket *w)
{
    return wslay_event_get_queued_msg_length(w->ws);
}

bool websocket_work(struct websocket *w, int *ret_fd, short *ret_events, const char **ret_reason)
{
    curl_socket_t fd = -1;
    bool ok = wslay_event_recv(w->ws) == 0 && wslay_event_send(w->ws) == 0 && !w->broken &&
              !wslay_event_get_close_received(w->ws);
    curl_easy_getinfo(w->h, CURLINFO_ACTIVESOCKET, &fd);
    *ret_fd = fd;
    *ret_events = (short)(POLLIN | (wslay_event_want_write(w->ws) ? POLLOUT : 0));
    *ret_reason = w->reason ? w->reason : "the connection was lost";
    return ok;
}
