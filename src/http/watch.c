// SPDX-License-Identifier: Apache-2.0
/* The library does not see the end of a suspended connection, so the loop looks for it: through one
 * epoll set for all of them. A connection stays there until the library closes it, which takes it
 * out; so the end of a wait costs no system call, and waiting no second descriptor. */
#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>

#include "base/vec.h"
#include "http/caller.h"
#include "http/exchange.h"

struct http_watches {
    uv_poll_t poll;
    int epoll_fd;
    struct http_server *server;
    VEC(struct http_exchange *) by_fd; /* (lock) until the library is done with the request */
};

static void hangup_posted(void *arg)
{
    struct http_exchange *x = arg;
    pthread_mutex_lock(&x->server->lock);
    bool streams = x->is_stream && !x->ended && (!x->finished || x->call->code == 0);
    bool matters = !x->finished || streams;
    pthread_mutex_unlock(&x->server->lock);
    if (matters)
        exchange_gone(x);
    exchange_unref(x);
}

/* The event may be of an earlier connection with this number. As a message, because the call may
 * still be on its way to the loop. */
static void check(struct http_watches *w, int fd)
{
    struct pollfd p = {fd, POLLRDHUP};
    pthread_mutex_lock(&w->server->lock);
    struct http_exchange *x = w->by_fd.items[fd];
    if (x && poll(&p, 1, 0) > 0)
        exchange_post(x, hangup_posted);
    pthread_mutex_unlock(&w->server->lock);
}

static void on_events(uv_poll_t *handle, int status, int events)
{
    struct http_watches *w = handle->data;
    struct epoll_event ended[64];
    int n = epoll_wait(w->epoll_fd, ended, ARRAY_LEN(ended), 0);
    for (int i = 0; i < n; i++)
        check(w, ended[i].data.fd);
}

static void on_closed(uv_handle_t *h)
{
    struct http_watches *w = h->data;
    close(w->epoll_fd);
    vec_free(&w->by_fd);
    free(w);
}

struct http_watches *http_watches_new(struct http_server *s)
{
    cleanup_fd int fd = epoll_create1(EPOLL_CLOEXEC);
    cleanup_free struct http_watches *w = fd < 0 ? NULL : calloc(1, sizeof(*w));
    if (!w || uv_poll_init(s->loop, &w->poll, fd) < 0)
        return NULL;
    w->epoll_fd = take_fd(&fd);
    w->server = s;
    w->poll.data = w;
    uv_unref((uv_handle_t *)&w->poll);
    uv_poll_start(&w->poll, UV_READABLE, on_events);
    return take_ptr(w);
}

struct http_watches *http_watches_free(struct http_watches *w)
{
    if (w)
        uv_close((uv_handle_t *)&w->poll, on_closed);
    return NULL;
}

static bool make_room(struct http_watches *w, size_t fd)
{
    while (w->by_fd.n <= fd)
        if (vec_push(&w->by_fd, NULL) < 0)
            return false;
    return true;
}

/* Where that fails, the deadline ends the wait. */
void exchange_watch(struct http_exchange *x)
{
    struct http_watches *w = x->server->watches;
    int fd = http_fd_of(x->conn);
    pthread_mutex_lock(&x->server->lock);
    if (fd >= 0 && make_room(w, (size_t)fd))
        w->by_fd.items[x->watched_fd = fd] = x;
    pthread_mutex_unlock(&x->server->lock);
    struct epoll_event e = {EPOLLRDHUP | EPOLLONESHOT, {.fd = fd}};
    if (x->watched_fd >= 0 && epoll_ctl(w->epoll_fd, EPOLL_CTL_MOD, fd, &e) < 0 && errno == ENOENT)
        epoll_ctl(w->epoll_fd, EPOLL_CTL_ADD, fd, &e);
}

void exchange_unwatch(struct http_exchange *x)
{
    if (x->watched_fd >= 0 && x->server->watches->by_fd.items[x->watched_fd] == x)
        x->server->watches->by_fd.items[x->watched_fd] = NULL;
}

void exchange_gone(struct http_exchange *x)
{
    pthread_mutex_lock(&x->server->lock);
    bool runs = x->call && !x->finished;
    x->gone = true;
    exchange_resume(x);
    pthread_mutex_unlock(&x->server->lock);
    if (runs)
        rpc_cancel(x->call);
    stream_cancel(x);
}
