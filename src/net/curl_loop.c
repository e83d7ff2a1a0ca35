// SPDX-License-Identifier: Apache-2.0
#include "net/curl_loop.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macros.h"

/* Sockets that are still ready after this time are served in the next iteration of the event loop.
 */
#define TIME_SLICE (5 * NSEC_MSEC)

/* The sockets are in a private epoll set, and libuv watches only that set. Watching each socket
 * with libuv takes seven system calls per request instead of three, which would dominate the cost
 * of a health check. */
struct curl_loop {
    uv_poll_t poll;
    uv_timer_t timer;
    int set; /* The epoll descriptor. */
    int closed;
    CURLM *multi;
    struct system_ca ca;
};

struct curl_transfer {
    struct curl_loop *loop;
    CURL *h;
    curl_loop_done_cb done;
    void *user;
};

/* ---- finished transfers ---- */

/* The callbacks may start and cancel other transfers. */
static void complete_transfers(struct curl_loop *l)
{
    int left;
    for (const CURLMsg *m; (m = curl_multi_info_read(l->multi, &left));) {
        struct curl_transfer *t = NULL;
        CURL *h = m->easy_handle;
        CURLcode r = m->data.result;
        if (m->msg != CURLMSG_DONE)
            continue;
        curl_easy_getinfo(h, CURLINFO_PRIVATE, (char **)&t);
        struct curl_transfer copy = *t;
        curl_transfer_cancel(t);
        copy.done(copy.user, h, r);
    }
}

/* ---- socket and timer events ---- */

static void on_ready(uv_poll_t *p, int status unused_arg, int what unused_arg)
{
    struct curl_loop *l = container_of(p, struct curl_loop, poll);
    struct epoll_event ready[64];
    int running, n = epoll_wait(l->set, ready, ARRAY_LEN(ready), 0);
    const uint64_t end = uv_hrtime() + TIME_SLICE;
    for (int i = 0; i < n && uv_hrtime() < end; i++) {
        uint32_t e = ready[i].events;
        curl_multi_socket_action(l->multi, ready[i].data.fd,
                                 (e & EPOLLIN ? CURL_CSELECT_IN : 0) |
                                     (e & EPOLLOUT ? CURL_CSELECT_OUT : 0) |
                                     (e & (EPOLLERR | EPOLLHUP) ? CURL_CSELECT_ERR : 0),
                                 &running);
    }
    complete_transfers(l);
}

static void on_timer(uv_timer_t *t)
{
    struct curl_loop *l = container_of(t, struct curl_loop, timer);
    int running;
    curl_multi_socket_action(l->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    complete_transfers(l);
}

static int set_timer(CURLM *multi unused_arg, long ms, void *user)
{
    struct curl_loop *l = user;
    if (ms < 0)
        uv_timer_stop(&l->timer);
    else
        uv_timer_start(&l->timer, on_timer, (uint64_t)ms, 0);
    return 0;
}

/* `known` is non-NULL once the socket is in the epoll set. */
static int set_socket(CURL *h unused_arg, curl_socket_t fd, int what, void *user, void *known)
{
    const struct curl_loop *l = user;
    struct epoll_event e = {.events = (what & CURL_POLL_IN ? EPOLLIN : 0U) |
                                      (what & CURL_POLL_OUT ? EPOLLOUT : 0U),
                            .data.fd = fd};
    if (what == CURL_POLL_REMOVE) {
        (void)epoll_ctl(l->set, EPOLL_CTL_DEL, fd, NULL); /* it may be closed already */
        return 0;
    }
    if (!known)
        curl_multi_assign(l->multi, fd, user);
    return epoll_ctl(l->set, known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &e) < 0 ? -1 : 0;
}

/* ---- public functions ---- */

static void on_closed(uv_handle_t *h)
{
    struct curl_loop *l = h->data;
    if (++l->closed < 2)
        return;
    close(l->set);
    free(l);
}

struct curl_loop *curl_loop_new(uv_loop_t *loop)
{
    struct curl_loop *l = calloc(1, sizeof(*l));
    if (!l)
        return NULL;
    l->multi = curl_multi_init();
    l->set = epoll_create1(EPOLL_CLOEXEC);
    if (!l->multi || l->set < 0 || uv_poll_init(loop, &l->poll, l->set) < 0) {
        curl_multi_cleanup(l->multi);
        if (l->set >= 0)
            close(l->set);
        free(l);
        return NULL;
    }
    uv_timer_init(loop, &l->timer);
    l->poll.data = l->timer.data = l;
    uv_poll_start(&l->poll, UV_READABLE, on_ready);
    curl_multi_setopt(l->multi, CURLMOPT_SOCKETFUNCTION, set_socket);
    curl_multi_setopt(l->multi, CURLMOPT_SOCKETDATA, l);
    curl_multi_setopt(l->multi, CURLMOPT_TIMERFUNCTION, set_timer);
    curl_multi_setopt(l->multi, CURLMOPT_TIMERDATA, l);
    return l;
}

struct curl_loop *curl_loop_free(struct curl_loop *l)
{
    if (!l)
        return NULL;
    curl_multi_cleanup(l->multi);
    system_ca_clear(&l->ca);
    uv_close((uv_handle_t *)&l->timer, on_closed);
    uv_close((uv_handle_t *)&l->poll, on_closed);
    return NULL;
}

struct system_ca *curl_loop_system_ca(struct curl_loop *l)
{
    return &l->ca;
}

int curl_loop_start(struct curl_loop *l, CURL *h, curl_loop_done_cb done, void *user,
                    struct curl_transfer **ret)
{
    struct curl_transfer *t = malloc(sizeof(*t));
    if (!t)
        return -ENOMEM;
    *t = (struct curl_transfer){l, h, done, user};
    curl_easy_setopt(h, CURLOPT_PRIVATE, t);
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    /* Otherwise libcurl waits for its resolver thread when a transfer ends during a lookup. */
    curl_easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);
    if (curl_multi_add_handle(l->multi, h) != CURLM_OK) {
        free(t);
        return -ENOMEM;
    }
    *ret = t;
    return 0;
}

struct curl_transfer *curl_transfer_cancel(struct curl_transfer *t)
{
    if (!t)
        return NULL;
    curl_multi_remove_handle(t->loop->multi, t->h);
    free(t);
    return NULL;
}
