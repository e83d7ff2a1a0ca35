// SPDX-License-Identifier: Apache-2.0
#include "net/curl_loop.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macros.h"
#include "base/list.h"

/* Sockets that are still ready after this time are served in the next iteration of the event loop.
 */
#define TIME_SLICE (5 * NSEC_MSEC)

/* CURLOPT_QUICK_EXIT is preferred to abandoning transfers, which suspends the timeouts during a
 * lookup. libcurl then cannot divide the time among the addresses that this lookup returns. */
#define HAS_QUICK_EXIT CURL_AT_LEAST_VERSION(7, 87, 0)

/* The sockets are in a private epoll set, and libuv watches only that set. Watching each socket
 * with libuv takes seven system calls per request instead of three, which would dominate the cost
 * of a health check. */
struct curl_loop {
    uv_poll_t poll;
    uv_timer_t timer, lookup_timer;
    int set; /* The epoll descriptor. */
    int closed;
    CURLM *multi;
    struct system_ca ca;
    struct list lookups;   /* The transfers that wait for the resolver. */
    struct list abandoned; /* Those that still do, but have ended for their callers. */
};

struct curl_transfer {
    struct curl_loop *loop;
    CURL *h;
    struct curl_transfer_options options;
    enum { TRANSFER_RUNNING, TRANSFER_RESOLVING, TRANSFER_ABANDONED } state;
    struct list node;  /* In `lookups` or `abandoned`, unless the transfer is running. */
    uint64_t deadline; /* In the milliseconds of uv_now(). */
};

/* ---- finished transfers ---- */

static void remove_transfer(struct curl_transfer *t)
{
    curl_multi_remove_handle(t->loop->multi, t->h);
    curl_easy_setopt(t->h, CURLOPT_PRIVATE, NULL);
    if (t->state != TRANSFER_RUNNING)
        list_del(&t->node);
    if (t->state == TRANSFER_ABANDONED)
        curl_easy_cleanup(t->h);
    free(t);
}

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
        remove_transfer(t);
        if (copy.state != TRANSFER_ABANDONED)
            copy.options.done(copy.options.user, h, r);
    }
}

/* ---- lookups ---- */

/* The handle will get no socket, so only these options could still reach the caller's memory. */
static void abandon_transfer(struct curl_transfer *t)
{
    curl_easy_setopt(t->h, CURLOPT_ERRORBUFFER, NULL);
    curl_easy_setopt(t->h, CURLOPT_NOPROGRESS, 1L);
    curl_easy_setopt(t->h, CURLOPT_HTTPHEADER, NULL);
    curl_easy_setopt(t->h, CURLOPT_CONNECT_TO, NULL);
    t->state = TRANSFER_ABANDONED;
    list_del(&t->node);
    list_add_tail(&t->loop->abandoned, &t->node);
}

static struct curl_transfer *find_earliest_lookup(struct curl_loop *l)
{
    struct curl_transfer *earliest = NULL;
    for (struct list *i = l->lookups.next; i != &l->lookups; i = i->next) {
        struct curl_transfer *t = list_item(i, struct curl_transfer, node);
        if (!earliest || t->deadline < earliest->deadline)
            earliest = t;
    }
    return earliest;
}

static void expire_lookups_cb(uv_timer_t *timer)
{
    struct curl_transfer *t;
    while ((t = find_earliest_lookup(timer->data)) && t->deadline <= uv_now(timer->loop)) {
        abandon_transfer(t);
        t->options.done(t->options.user, t->h, CURLE_OPERATION_TIMEDOUT);
    }
    if (t)
        uv_timer_start(timer, expire_lookups_cb, t->deadline - uv_now(timer->loop), 0);
}

static void set_timeouts(const struct curl_transfer *t)
{
    const bool applies = t->state == TRANSFER_RUNNING;
    curl_easy_setopt(t->h, CURLOPT_TIMEOUT_MS,
                     applies ? (long)MAX(t->options.timeout / NSEC_MSEC, (nsec_t)1) : 0L);
    curl_easy_setopt(t->h, CURLOPT_CONNECTTIMEOUT_MS,
                     applies ? (long)(t->options.connect_timeout / NSEC_MSEC) : (long)INT_MAX);
}

static int begin_lookup_cb(void *resolver, void *reserved, void *user)
{
    struct curl_transfer *t = user;
    if (t->state == TRANSFER_ABANDONED ||
        (t->options.begin_lookup && t->options.begin_lookup(resolver, reserved, t->options.user)))
        return 1;
    if (HAS_QUICK_EXIT)
        return 0;
    if (t->state == TRANSFER_RUNNING)
        list_add_tail(&t->loop->lookups, &t->node);
    t->state = TRANSFER_RESOLVING;
    set_timeouts(t);
    uv_timer_start(&t->loop->lookup_timer, expire_lookups_cb, 0, 0);
    return 0;
}

static curl_socket_t open_socket_cb(void *user, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct curl_transfer *t = user;
    if (t->state == TRANSFER_ABANDONED)
        return CURL_SOCKET_BAD;
    if (t->state == TRANSFER_RESOLVING) {
        t->state = TRANSFER_RUNNING;
        list_del(&t->node);
        set_timeouts(t);
    }
    return t->options.open_socket ? t->options.open_socket(t->options.user, purpose, to)
                                  : socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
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

/* This blocks until the abandoned lookups are over. */
static void *destroy_loop(void *arg)
{
    struct curl_loop *l = arg;
    for (struct list *i = l->abandoned.next, *next; i != &l->abandoned; i = next) {
        next = i->next;
        remove_transfer(list_item(i, struct curl_transfer, node));
    }
    curl_multi_cleanup(l->multi);
    system_ca_clear(&l->ca);
    close(l->set);
    free(l);
    return NULL;
}

static void on_closed(uv_handle_t *h)
{
    struct curl_loop *l = h->data;
    pthread_t thread;
    if (++l->closed < 3)
        return;
    if (!list_empty(&l->abandoned) && pthread_create(&thread, NULL, destroy_loop, l) == 0)
        pthread_detach(thread);
    else
        destroy_loop(l);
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
    uv_timer_init(loop, &l->lookup_timer);
    list_init(&l->lookups);
    list_init(&l->abandoned);
    l->poll.data = l->timer.data = l->lookup_timer.data = l;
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
    curl_multi_setopt(l->multi, CURLMOPT_TIMERFUNCTION, NULL);
    uv_close((uv_handle_t *)&l->lookup_timer, on_closed);
    uv_close((uv_handle_t *)&l->timer, on_closed);
    uv_close((uv_handle_t *)&l->poll, on_closed);
    return NULL;
}

struct system_ca *curl_loop_system_ca(struct curl_loop *l)
{
    return &l->ca;
}

int curl_loop_start(struct curl_loop *l, CURL *h, const struct curl_transfer_options *options,
                    struct curl_transfer **ret)
{
    struct curl_transfer *t = malloc(sizeof(*t));
    if (!t)
        return -ENOMEM;
    uv_update_time(l->timer.loop);
    *t = (struct curl_transfer){l, h, *options,
                                .deadline = uv_now(l->timer.loop) +
                                            (uint64_t)(options->timeout / NSEC_MSEC)};
    set_timeouts(t);
    curl_easy_setopt(h, CURLOPT_PRIVATE, t);
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
#if HAS_QUICK_EXIT
    curl_easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);
#endif
    curl_easy_setopt(h, CURLOPT_RESOLVER_START_FUNCTION, begin_lookup_cb);
    curl_easy_setopt(h, CURLOPT_RESOLVER_START_DATA, t);
    curl_easy_setopt(h, CURLOPT_OPENSOCKETFUNCTION, open_socket_cb);
    curl_easy_setopt(h, CURLOPT_OPENSOCKETDATA, t);
    if (curl_multi_add_handle(l->multi, h) != CURLM_OK) {
        curl_easy_setopt(h, CURLOPT_PRIVATE, NULL);
        free(t);
        return -ENOMEM;
    }
    *ret = t;
    return 0;
}

struct curl_transfer *curl_transfer_cancel(struct curl_transfer *t)
{
    if (t && t->state == TRANSFER_RESOLVING)
        abandon_transfer(t);
    else if (t)
        remove_transfer(t);
    return NULL;
}

void curl_loop_free_handle(CURL *h)
{
    char *abandoned = NULL;
    curl_easy_getinfo(h, CURLINFO_PRIVATE, &abandoned);
    if (!abandoned)
        curl_easy_cleanup(h);
}
