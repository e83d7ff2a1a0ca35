// SPDX-License-Identifier: Apache-2.0
/* Reads: from a pinned snapshot on the caller's thread; a blocking one waits on the loop for its
 * key and pins nothing meanwhile. One change may wake thousands: each looks again in its turn, so
 * that whoever wants something else of the loop is heard in between. */
#include <errno.h>
#include <stdio.h>

#include "base/zalloc.h"
#include "rpc/authorize.h"
#include "rpc/messages_scaling.h"
#include "rpc/route.h"
#include "server/await.h"
#include "server/keys/signing.h"
#include "server/write.h"

struct queries {
    struct list waiting;
    nsec_t leader_heard; /* Access is atomic. */
    nsec_t dismiss_at;   /* It is 0 while this server keeps up with a leader. */
    /* The state has every write that was acknowledged before this time. Access is atomic. The wall
     * clock is kept too, because the monotonic one stands still while a machine is suspended. */
    nsec_t confirmed_mono, confirmed_wall;
};

struct queries *queries_new(struct arena *a)
{
    struct queries *self = arena_new_of(a, struct queries);
    if (self)
        list_init(&self->waiting);
    return self;
}

enum { WAIT_MAX_S = 300, KEY_WAIT_S = 10 };

struct waiting {
    struct list link;
    struct server *s;
    struct rpc_call *call; /* NULL: answered, and freed when its turn comes */
    server_read_cb read;
    server_digest_cb digest; /* NULL: every change of the key is news */
    uint64_t seen;           /* its value when the wait began */
    struct state_key key;
    struct store_watch watch;
    struct env_timer *timer;
    bool is_ahead; /* It fails, because this server is cut off and has an older state. */
    bool woken;    /* its turn will come */
    void (*again)(void *server, struct rpc_call *call); /* no read: see server/await.h */
};

int read_error(struct rpc_call *call, int code, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    err_vset(&call->err, code, fmt, ap);
    va_end(ap);
    return code;
}

/* How old the answer may be. */
static void fill_contact(const struct server *s, struct rpc_meta *m)
{
    nsec_t heard = __atomic_load_n(&s->queries->leader_heard, __ATOMIC_RELAXED);
    bool leads = __atomic_load_n(&s->leader, __ATOMIC_ACQUIRE);
    m->known_leader = leads || heard;
    m->last_contact = leads || !heard ? 0 : MAX(s->env->mono(s->env) - heard, 0);
}

static const bool starts_at_zero[STATE_TABLE_MAX] = {
    [TABLE_NODES] = true,  [TABLE_JOBS] = true,  [TABLE_JOB_SUMMARIES] = true,
    [TABLE_ALLOCS] = true, [TABLE_EVALS] = true, [TABLE_DEPLOYMENTS] = true,
};

/* Of what was never written Nomad's index is 0, and a watcher that goes on from there is answered
 * at once, for ever. So who waits gets 1, which no change has; and always where Nomad says 1, too:
 * of the allocations of a node, and of all tables but those of jobs, nodes and their parts. */
static uint64_t index_of(struct rpc_call *call, const struct snap *snap,
                         const struct state_key *key)
{
    const struct rpc_common *c = rpc_common_of(call);
    struct state_key table = state_key_table(key->table);
    bool waits = c->min_query_index || c->max_query_time;
    bool from_one = (key->table == TABLE_ALLOCS && key->index == ALLOCS_BY_NODE) ||
                    !starts_at_zero[key->table] ||
                    call->method->reply == &scaling_list_reply_schema;
    uint64_t index = state_key_index(snap, key);
    return !index && (waits || from_one || state_key_index(snap, &table)) ? 1 : index;
}

static bool has_to_wait(struct rpc_call *call, uint64_t index)
{
    uint64_t min = rpc_common_of(call)->min_query_index;
    return call->may_wait && min && index <= min;
}

void read_skip_unchanged(struct rpc_call *call, const struct snap *snap,
                         const struct state_key *key, struct state_iter *it)
{
    if (has_to_wait(call, index_of(call, snap, key)))
        state_iter_none(it);
}

struct state_key read_newer_table(const struct snap *snap, enum state_table one,
                                  enum state_table other)
{
    struct state_key a = state_key_table(one), b = state_key_table(other);
    return state_key_index(snap, &b) > state_key_index(snap, &a) ? b : a;
}

struct worker_read {
    struct server *s;
    struct rpc_call *call;
    server_read_cb read;
};

/* A simulation runs its workers on the event loop's thread. */
static _Thread_local bool is_worker;

bool read_may_sign(const struct server *s)
{
    return is_worker || !rpc_on_loop(s->rpc) || s->closing;
}

static void run_worker_read(void *ctx)
{
    const struct worker_read *w = ctx;
    is_worker = true;
    server_read(w->s, w->call, w->read);
    is_worker = false;
}

static void end_worker_read(void *ctx)
{
    cleanup_free struct worker_read *w = ctx;
    signer_add_pending(w->s->signer, -1);
}

static void read_on_worker(struct server *s, struct rpc_call *call, server_read_cb read)
{
    struct worker_read *w = malloc(sizeof(*w));
    if (!w) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    *w = (struct worker_read){s, call, read};
    if (!call->may_wait) /* A query that has been woken must not block again. */
        rpc_common_of(call)->min_query_index = 0;
    signer_add_pending(s->signer, 1);
    s->env->work(s->env, run_worker_read, end_worker_read, w);
}

/* One look at the state. Finishes the call unless it asks to wait and there is nothing new. */
static bool answer(struct server *s, struct rpc_call *call, server_read_cb read, bool may_wait,
                   struct state_key *ret_key)
{
    struct snap *snap = state_pin(s->state);
    call->may_wait = may_wait;
    if (!rpc_reply(call)) {
        state_unpin(snap);
        rpc_fail(call, 503, "out of memory");
        return true;
    }
    if (call->subject_missing &&
        !rpc_still_allowed(s->rpc, call)) { /* This snapshot may have the subject. */
        state_unpin(snap);
        rpc_finish(call);
        return true;
    }
    call->shared = state_msgpack;
    call->version = state_index(snap);
    uint64_t known = call->known ? call->known(call) : 0;
    int code = known ? 0 : read(s, call, snap, ret_key);
    if (code == READ_ON_WORKER) {
        state_unpin(snap);
        read_on_worker(s, call, read);
        return true;
    }
    if (code) {
        state_unpin(snap);
        call->code = code;
        rpc_finish(call);
        return true;
    }
    struct rpc_meta *meta = rpc_meta_of(call);
    meta->index = known ? known : index_of(call, snap, ret_key);
    fill_contact(s, meta);
    if (has_to_wait(call, meta->index)) {
        call->version = 0;
        state_unpin(snap);
        return false;
    }
    server_pin_reply(call, snap);
    rpc_finish(call);
    return true;
}

/* The call is its owner's again, and `w` is gone. */
static struct rpc_call *stop_waiting(struct waiting *w)
{
    struct rpc_call *call = take_ptr(w->call);
    store_watch_cancel(&w->watch);
    list_del(&w->link);
    call->cancel = NULL;
    if (w->timer)
        w->s->env->cancel(w->s->env, w->timer);
    if (!w->woken)
        free(w);
    return call;
}

/* rpc_cancel(): the caller is gone. */
static void give_up(struct rpc_call *call)
{
    rpc_fail(stop_waiting(call->waiter), 503, "agent is shutting down");
}

static void look_again(struct waiting *w)
{
    struct state_key key;
    struct server *s = w->s;
    server_read_cb read = w->read;
    void (*again)(void *, struct rpc_call *) = w->again;
    struct rpc_call *call = stop_waiting(w);
    if (!rpc_still_allowed(s->rpc, call)) /* Tokens end and policies change during a wait. */
        rpc_finish(call);
    else if (again)
        again(s, call);
    else
        answer(s, call, read, false, &key);
}

/* Nothing the caller asks for is different: goes on waiting. */
static bool is_old_news(struct waiting *w)
{
    struct server *s = w->s;
    if (!w->digest)
        return false;
    cleanup_snap struct snap *snap = state_pin(s->state);
    return w->digest(w->call, snap) == w->seen &&
           state_watch(s->state, &w->watch, &w->key, state_key_index(snap, &w->key)) == 0;
}

static void on_turn(void *arg)
{
    struct waiting *w = arg;
    w->woken = false;
    if (!w->call)
        free(w);
    else if (w->is_ahead)
        rpc_fail(stop_waiting(w), 500, "No cluster leader");
    else if (!is_old_news(w))
        look_again(w);
}

static void wake(struct waiting *w)
{
    store_watch_cancel(&w->watch);
    w->woken = w->woken || rpc_post_for(w->s->rpc, w->call, on_turn, w) == 0;
    if (!w->woken)
        look_again(w);
}

static void on_change(struct store_watch *watch, uint64_t index unused_arg)
{
    wake(container_of(watch, struct waiting, watch));
}

static void on_deadline(void *ctx)
{
    struct waiting *w = ctx;
    w->timer = NULL;
    w->digest = NULL; /* It is answered even if nothing has changed. */
    wake(w);
}

void server_cancel_queries(struct server *s)
{
    while (!list_empty(&s->queries->waiting))
        give_up(list_item(s->queries->waiting.next, struct waiting, link)->call);
}

static nsec_t wait_time(struct server *s, const struct rpc_common *c)
{
    nsec_t max = WAIT_MAX_S * NSEC_SEC, t = c->max_query_time;
    if (t <= 0 || t > max)
        t = max;
    return t + (nsec_t)(s->env->random(s->env) % (uint64_t)(t / 16 + 1));
}

/* On the loop: from here on no change can be missed. */
static void start_waiting(void *arg)
{
    struct waiting *w = arg;
    struct server *s = w->s;
    uint64_t min = rpc_common_of(w->call)->min_query_index;
    if (s->closing || w->call->cancelled) {
        rpc_fail(w->call, 503, "agent is shutting down");
        free(w);
        return;
    }
    int r = state_watch(s->state, &w->watch, &w->key, min);
    list_add_tail(&s->queries->waiting, &w->link);
    if (r == 0) {
        w->call->waiter = w;
        w->call->cancel = give_up;
        w->timer = s->env->timer(s->env, wait_time(s, rpc_common_of(w->call)), on_deadline, w);
        return;
    }
    if (r < 0)
        log_warn("server", "no memory for a blocking query");
    look_again(w);
}

static void on_no_key(void *ctx)
{
    struct waiting *w = ctx;
    w->timer = NULL;
    rpc_fail(stop_waiting(w), 500, "the region has no root key yet: its leader makes it");
}

static void hold(struct waiting how, nsec_t timeout, void (*timeout_cb)(void *ctx))
{
    struct server *s = how.s;
    struct waiting *w = s->closing ? NULL : malloc(sizeof(*w));
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (!w) {
        rpc_fail(how.call, 503, s->closing ? "agent is shutting down" : "out of memory");
        return;
    }
    *w = how;
    w->watch.cb = on_change;
    list_add_tail(&s->queries->waiting, &w->link);
    w->call->waiter = w;
    w->call->cancel = give_up;
    w->timer = s->env->timer(s->env, timeout, timeout_cb, w);
    if (state_watch(s->state, &w->watch, &w->key, state_key_index(snap, &w->key)) != 0)
        rpc_fail(stop_waiting(w), 503, "out of memory");
}

void server_await_root_key(struct server *s, struct rpc_call *call,
                           void (*again)(void *server, struct rpc_call *call))
{
    const struct waiting how = {
        .s = s, .call = call, .key = state_key_table(TABLE_ROOT_KEYS), .again = again};
    hold(how, KEY_WAIT_S * NSEC_SEC, on_no_key);
}

static uint64_t digest_now(struct server *s, struct rpc_call *call, server_digest_cb digest)
{
    cleanup_snap struct snap *snap = digest ? state_pin(s->state) : NULL;
    return digest ? digest(call, snap) : 0;
}

void server_await(struct server *s, struct rpc_call *call, enum state_table table,
                  server_digest_cb is_blocked, nsec_t timeout,
                  void (*next)(void *server, struct rpc_call *call))
{
    const struct waiting how = {.s = s,
                                .call = call,
                                .key = state_key_table(table),
                                .digest = is_blocked,
                                .seen = 1,
                                .again = next};
    if (digest_now(s, call, is_blocked))
        hold(how, timeout, on_deadline);
    else
        next(s, call);
}

/* ---- confirming the leadership ---- */

struct confirming {
    struct server *s;
    struct rpc_call *call;
    server_read_cb read;
    server_digest_cb digest;
    nsec_t began_mono, began_wall;
};

static void read_or_wait(struct server *s, struct rpc_call *call, server_read_cb read,
                         server_digest_cb digest);

static void on_confirmed(void *ctx, int r)
{
    struct confirming q = *(struct confirming *)ctx;
    free(ctx);
    if (r == 0) {
        rpc_common_of(q.call)->consistent = false;
        __atomic_store_n(&q.s->queries->confirmed_mono, q.began_mono, __ATOMIC_RELEASE);
        __atomic_store_n(&q.s->queries->confirmed_wall, q.began_wall, __ATOMIC_RELEASE);
        read_or_wait(q.s, q.call, q.read, q.digest);
    } else if (r == -ENOTCONN || r == -ECANCELED) {
        rpc_invoke(q.s->rpc, q.call); /* to whoever leads now */
    } else {
        server_refuse(q.call, r);
    }
}

static void start_confirming(void *arg)
{
    struct confirming *q = arg;
    q->began_mono = q->s->env->mono(q->s->env);
    q->began_wall = q->s->env->now(q->s->env);
    int r = q->s->closing ? -ESHUTDOWN : q->s->env->confirm(q->s->env, on_confirmed, q);
    if (r < 0)
        on_confirmed(q, r);
}

static void confirm(struct server *s, struct rpc_call *call, server_read_cb read,
                    server_digest_cb digest)
{
    struct confirming *q = malloc(sizeof(*q));
    if (q)
        *q = (struct confirming){s, call, read, digest};
    if (q && rpc_on_loop(s->rpc)) {
        start_confirming(q);
    } else if (!q || rpc_post(s->rpc, start_confirming, q) < 0) {
        free(q);
        rpc_fail(call, 503, "out of memory");
    }
}

/* A leader that was paused does not know yet that it has been replaced. So a default read relies on
 * the clock, and only on a confirmation that began within the last second. */
static bool needs_confirmation(const struct server *s, struct rpc_call *call)
{
    const struct rpc_common *c = rpc_common_of(call);
    const nsec_t mono = __atomic_load_n(&s->queries->confirmed_mono, __ATOMIC_ACQUIRE),
                 wall = __atomic_load_n(&s->queries->confirmed_wall, __ATOMIC_ACQUIRE);
    if (c->allow_stale || !s->env->confirm)
        return false;
    return c->consistent ||
           (!(call->method->flags & (RPC_SELF | RPC_AGENT)) &&
            __atomic_load_n(&s->leader, __ATOMIC_ACQUIRE) &&
            (s->env->mono(s->env) - mono >= NSEC_SEC || s->env->now(s->env) - wall >= NSEC_SEC));
}

static void read_or_wait(struct server *s, struct rpc_call *call, server_read_cb read,
                         server_digest_cb digest)
{
    struct state_key key;
    bool may_wait = call->method->flags & RPC_BLOCKING;
    uint64_t seen = may_wait && rpc_common_of(call)->min_query_index
                        ? digest_now(s, call, digest) /* before the look that finds nothing new */
                        : 0;
    if (answer(s, call, read, may_wait, &key))
        return;
    struct waiting *w = zalloc(sizeof(*w));
    if (w)
        *w = (struct waiting){.s = s,
                              .call = call,
                              .read = read,
                              .digest = digest,
                              .seen = seen,
                              .key = key,
                              .watch.cb = on_change};
    if (!w || (!rpc_on_loop(s->rpc) && rpc_post(s->rpc, start_waiting, w) < 0)) {
        free(w);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (rpc_on_loop(s->rpc))
        start_waiting(w);
}

void server_read_digest(struct server *s, struct rpc_call *call, server_read_cb read,
                        server_digest_cb digest)
{
    if (needs_confirmation(s, call))
        confirm(s, call, read, digest);
    else
        read_or_wait(s, call, read, digest);
}

void server_read(struct server *s, struct rpc_call *call, server_read_cb read)
{
    server_read_digest(s, call, read, NULL);
}

/* A caller that has seen a newer state must not be taken back to this one. */
static void dismiss_query(struct waiting *w, uint64_t index)
{
    w->digest = NULL;
    w->is_ahead = rpc_common_of(w->call)->min_query_index > index;
    wake(w);
}

void queries_set_leader_contact(struct server *s, nsec_t when, bool lacks_entries)
{
    struct queries *q = s->queries;
    const nsec_t now = s->env->mono(s->env);
    const bool is_current = when && !lacks_entries;
    const bool is_due = !is_current && q->dismiss_at && q->dismiss_at <= now;
    __atomic_store_n(&q->leader_heard, when, __ATOMIC_RELAXED);
    if (is_current || is_due || !q->dismiss_at)
        q->dismiss_at = is_current ? 0 : now + RPC_HOLD;
    if (!is_due)
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    list_for_each_safe (it, &q->waiting)
        if (list_item(it, struct waiting, link)->read)
            dismiss_query(list_item(it, struct waiting, link), state_index(snap));
}
