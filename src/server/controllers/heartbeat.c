// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/heartbeat.h"

#include "base/hash.h"
#include "base/log.h"

/* Times are monotonic. */
struct beat {
    struct uuid id;
    nsec_t heard;    /* last; 0: not by this leader */
    nsec_t deadline; /* then it is late by the grace */
    bool down;       /* declared down; kept for the window, and as long as it is held */
    bool held;
};

struct heartbeat {
    struct server_env *env;
    struct heartbeat_options o;
    heartbeat_cb cb;
    void *ctx;
    struct map beats;
    size_t active, held;
    nsec_t alarm;            /* when too many were missing last; 0: never */
    nsec_t overdue_at;       /* All live nodes have called this leader by then. It is INT64_MAX
                                afterwards. */
    struct env_timer *timer; /* It is NULL unless this server leads. */
};

struct heartbeat *heartbeat_new(struct server_env *env, const struct heartbeat_options *o,
                                heartbeat_cb cb, void *ctx)
{
    struct heartbeat *h = calloc(1, sizeof(*h));
    if (h)
        *h = (struct heartbeat){.env = env, .o = *o, .cb = cb, .ctx = ctx};
    return h;
}

struct heartbeat *heartbeat_free(struct heartbeat *h)
{
    if (h)
        heartbeat_stop(h);
    free(h);
    return NULL;
}

/* --- too many at once? --- */

static bool is_above(const struct heartbeat *h, size_t missing, size_t there)
{
    return h->o.loss_share > 0 && missing >= LOSS_MIN &&
           (int64_t)missing * 100 > h->o.loss_share * (int64_t)(missing + there);
}

/* Of the nodes that had to call within the grace, how many did? Of a large fleet that is a sample,
 * which tells of a loss long before everybody's time is up. And how many went within the window? */
static bool too_many_are_missing(const struct heartbeat *h, nsec_t now)
{
    size_t i = 0, silent = 0, heard = 0, down = 0;
    struct map_slot *slot;
    while ((slot = map_next(&h->beats, &i))) {
        const struct beat *b = slot->value;
        nsec_t late = now - (b->deadline - h->o.grace);
        silent += b->deadline && late >= 0 && late <= h->o.grace + NSEC_SEC;
        heard += late < 0 && b->heard && now - b->heard <= h->o.grace;
        down += b->down;
    }
    return is_above(h, silent, heard) || is_above(h, down, h->active);
}

/* --- who is late --- */

static void declare_down(struct heartbeat *h, struct beat *b, bool hold)
{
    b->down = true;
    b->held = hold;
    h->active--;
    h->held += hold;
    if (hold && h->held == 1)
        log_error("server",
                  "more than %lld%% of the nodes vanished within a short time: what runs "
                  "there is not moved until they return or are drained",
                  (long long)h->o.loss_share);
    h->cb(h->ctx, &b->id, hold ? NODE_IS_HELD : NODE_IS_LOST);
}

static bool is_late(const struct beat *b, nsec_t now)
{
    return !b->down && b->deadline <= now;
}

static void judge_beat(struct heartbeat *h, struct beat *b, nsec_t now, bool hold)
{
    if (is_late(b, now)) {
        declare_down(h, b, hold);
    } else if (b->held && !hold) {
        b->held = false;
        h->held--;
        h->cb(h->ctx, &b->id, NODE_IS_RELEASED);
    } else if (b->down && !b->held && now - b->deadline > h->o.loss_window) {
        heartbeat_forget(h, &b->id);
    } else if (!b->down && !b->heard && h->overdue_at <= now) {
        h->cb(h->ctx, &b->id, NODE_IS_OVERDUE);
    }
}

static void check(void *ctx)
{
    struct heartbeat *h = ctx;
    nsec_t now = h->env->mono(h->env);
    struct map_slot *slot;
    bool is_any_missing = h->held;
    for (size_t i = 0; !is_any_missing && (slot = map_next(&h->beats, &i));)
        is_any_missing = is_late(slot->value, now);
    h->timer = h->env->timer(h->env, NSEC_SEC, check, h);
    if (is_any_missing && too_many_are_missing(h, now))
        h->alarm = now;
    bool hold = h->alarm && now - h->alarm <= h->o.loss_window;
    if (h->held && !hold)
        log_warn(
            "server",
            "the work of %zu nodes that fell silent together is moved now: the others are there",
            h->held);
    for (size_t i = 0; (slot = map_next(&h->beats, &i));)
        judge_beat(h, slot->value, now, hold);
    if (h->overdue_at <= now)
        h->overdue_at = INT64_MAX;
}

/* --- who is heard of --- */

static struct beat *get_beat(struct heartbeat *h, const struct uuid *id)
{
    struct beat *b = map_get(&h->beats, uuid_key(id));
    if (b)
        return b;
    if (!(b = map_get_or_create_str(&h->beats, uuid_key(id), sizeof(*b))))
        abort();
    *b = (struct beat){*id, .down = true}; /* until its caller says otherwise */
    return b;
}

static void is_alive(struct heartbeat *h, struct beat *b, nsec_t deadline)
{
    h->active += b->down;
    h->held -= b->held;
    b->down = b->held = false;
    b->deadline = deadline;
}

/* A node gets a time to live between this and twice as much. */
static nsec_t shortest_ttl(const struct heartbeat *h)
{
    return MAX(h->o.min_ttl, (nsec_t)h->active * NSEC_SEC / h->o.max_per_second);
}

nsec_t heartbeat_reset(struct heartbeat *h, const struct uuid *node_id)
{
    nsec_t ttl = shortest_ttl(h);
    ttl += (nsec_t)(h->env->random(h->env) % (uint64_t)ttl);
    if (!h->timer)
        return ttl;
    nsec_t now = h->env->mono(h->env);
    struct beat *b = get_beat(h, node_id);
    is_alive(h, b, now + ttl + h->o.grace);
    b->heard = now;
    return ttl;
}

void heartbeat_forget(struct heartbeat *h, const struct uuid *node_id)
{
    struct beat *b = map_del(&h->beats, uuid_key(node_id));
    if (b) {
        h->active -= !b->down;
        h->held -= b->held;
    }
    free(b);
}

void heartbeat_start(struct heartbeat *h, const struct snap *snap)
{
    struct state_iter it;
    const struct node *n;
    nsec_t now = h->env->mono(h->env);
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it))) {
        if (!node_is_away(n)) {
            is_alive(h, get_beat(h, &n->id), now + h->o.failover_ttl);
        } else if (n->held) {
            get_beat(h, &n->id)->held = true;
            h->held++;
        }
    }
    h->overdue_at = now + 2 * shortest_ttl(h) + h->o.grace;
    h->timer = h->env->timer(h->env, NSEC_SEC, check, h);
}

void heartbeat_stop(struct heartbeat *h)
{
    env_cancel_timer(h->env, &h->timer);
    map_free_with_values(&h->beats);
    h->active = h->held = 0;
    h->alarm = 0;
}

size_t heartbeat_active(const struct heartbeat *h)
{
    return h->active;
}
