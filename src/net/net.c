// SPDX-License-Identifier: Apache-2.0
#include "net/net.h"

#include "net/net_impl.h"

#define SLICE (5 * NSEC_MSEC)
#define LONG_SLICE (25 * NSEC_MSEC)

static void on_tick(uv_timer_t *t)
{
    struct net *n = t->data;
    nsec_t now = now_mono();
    struct list due;
    list_init(&due);
    while (!list_empty(&n->ticks)) {
        struct list *one = n->ticks.next;
        list_del(one);
        list_add_tail(&due, one);
    }
    while (!list_empty(&due)) { /* any of them may go meanwhile */
        struct net_tick *one = list_item(due.next, struct net_tick, link);
        list_del(&one->link);
        list_add_tail(&n->ticks, &one->link);
        one->tick(one, now);
    }
    if (list_empty(&n->ticks))
        uv_timer_stop(t);
}

static void run_first(struct list *queue)
{
    struct net_soon *s = list_item(queue->next, struct net_soon, link);
    list_del(&s->link);
    s->run(s);
}

/* Returns the time that was spent. */
static nsec_t run_slice(struct list *queue)
{
    const nsec_t start = now_mono();
    nsec_t spent = 0;
    for (; spent < SLICE && !list_empty(queue); spent = now_mono() - start)
        run_first(queue);
    return spent;
}

static void on_turn(uv_timer_t *t)
{
    struct net *n = t->data;
    nsec_t spent = run_slice(&n->large);
    spent += run_slice(&n->small);
    if (spent < SLICE && list_empty(&n->large))
        return;
    /* Without a delay, libuv would call this again before it polls. */
    uv_update_time(n->loop);
    uv_timer_start(t, on_turn, spent < LONG_SLICE ? 1 : (uint64_t)(spent / NSEC_MSEC), 0);
}

static void before_sleep(uv_prepare_t *h)
{
    struct net *n = h->data;
    while (!list_empty(&n->soon))
        run_first(&n->soon);
    uv_unref((uv_handle_t *)h);
}

struct net *net_new(uv_loop_t *loop, unsigned tick_ms)
{
    struct net *n = calloc(1, sizeof(*n));
    if (!n)
        return NULL;
    n->loop = loop;
    n->tick_ms = tick_ms ? tick_ms : 1000;
    list_init(&n->soon);
    list_init(&n->small);
    list_init(&n->large);
    list_init(&n->ticks);
    list_init(&n->queries);
    uv_prepare_init(loop, &n->prepare);
    uv_timer_init(loop, &n->timer);
    uv_timer_init(loop, &n->turn);
    n->prepare.data = n->timer.data = n->turn.data = n;
    uv_prepare_start(&n->prepare, before_sleep);
    uv_unref((uv_handle_t *)&n->prepare);
    uv_unref((uv_handle_t *)&n->timer);
    return n;
}

static void on_closed(uv_handle_t *h)
{
    struct net *n = h->data;
    if (++n->closed == 3)
        free(n);
}

static void close_if_idle(struct net *n)
{
    if (!n->freed || n->lingering)
        return;
    list_for_each_safe (it, &n->queries) {
        list_del(it);
        blocking_call_abandon(list_item(it, struct net_query, node)->call);
    }
    assert(list_empty(&n->soon) && list_empty(&n->ticks)); /* a stream was left open */
    uv_close((uv_handle_t *)&n->prepare, on_closed);
    uv_close((uv_handle_t *)&n->timer, on_closed);
    uv_close((uv_handle_t *)&n->turn, on_closed);
}

void net_linger(struct net *n, int change)
{
    n->lingering += change;
    close_if_idle(n);
}

struct net *net_free(struct net *n)
{
    if (!n)
        return NULL;
    n->freed = true;
    close_if_idle(n);
    return NULL;
}

static void enqueue(struct list *queue, struct net_soon *s)
{
    if (!s->link.next)
        list_init(&s->link);
    if (list_empty(&s->link))
        list_add_tail(queue, &s->link);
}

void net_soon(struct net *n, struct net_soon *s)
{
    enqueue(&n->soon, s);
    uv_ref((uv_handle_t *)&n->prepare); /* the loop must not end before */
}

void net_later(struct net *n, struct net_soon *s, size_t bytes)
{
    enqueue(bytes > NET_HIGH ? &n->large : &n->small, s);
    if (!uv_is_active((uv_handle_t *)&n->turn))
        uv_timer_start(&n->turn, on_turn, 0, 0);
}

void net_soon_cancel(struct net_soon *s)
{
    if (s->link.next)
        list_del(&s->link);
}

void net_tick_add(struct net *n, struct net_tick *t)
{
    list_add_tail(&n->ticks, &t->link);
    if (!uv_is_active((uv_handle_t *)&n->timer))
        uv_timer_start(&n->timer, on_tick, n->tick_ms, n->tick_ms);
}

void net_tick_remove(struct net_tick *t)
{
    if (t->link.next)
        list_del(&t->link);
}
