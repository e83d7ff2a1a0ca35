// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/locks.h"

#include <stdio.h>

#include "base/hash.h"
#include "base/log.h"

struct held_lock {
    struct locks *l;
    const struct variable *v; /* A counted reference. */
    struct env_timer *timer;
    bool lost;
};

struct locks {
    struct server_env *env;
    struct state *st;
    struct store_listener listener;
    struct map held;
    lock_expired_cb expired_cb;
    void *ctx;
    bool leading;
};

enum { KEY_SIZE = 1024 };

static const char *format_key(const struct variable *v, char key[KEY_SIZE])
{
    snprintf(key, KEY_SIZE, "%s\n%s", v->ns, v->path);
    return key;
}

static void untrack_lock(struct locks *l, const struct variable *v)
{
    char key[KEY_SIZE];
    struct held_lock *h = map_del(&l->held, str_of(format_key(v, key)));
    if (!h)
        return;
    env_cancel_timer(l->env, &h->timer);
    state_unref(h->v);
    free(h);
}

static void on_lock_timer(void *ctx)
{
    struct held_lock *h = ctx;
    struct locks *l = h->l;
    const struct variable_lock *lock = h->v->lock;
    nsec_t next = NSEC_SEC;
    h->timer = NULL;
    if (!h->lost) {
        h->lost = true;
        next = lock->delay;
        log_info("server", "the lock of variable %s was not renewed", h->v->path);
    } else if (l->expired_cb(l->ctx, h->v)) {
        next = 10 * lock->delay; /* The release cancels this timer. */
    }
    h->timer = l->env->timer(l->env, next, on_lock_timer, h);
}

static void restart_ttl(struct held_lock *h)
{
    env_cancel_timer(h->l->env, &h->timer);
    h->lost = false;
    h->timer = h->l->env->timer(h->l->env, h->v->lock->ttl, on_lock_timer, h);
}

static void track_lock(struct locks *l, const struct variable *v)
{
    char key[KEY_SIZE];
    struct held_lock *h = map_get_or_create(&l->held, format_key(v, key), sizeof(*h));
    if (!h)
        abort(); /* A lock without a timer would be held forever. */
    h->l = l;
    state_unref(h->v);
    h->v = state_ref(v);
    restart_ttl(h);
}

static void on_changes(struct store_listener *listener, const struct store_changes *c)
{
    struct locks *l = container_of(listener, struct locks, listener);
    for (size_t i = 0; l->leading && i < c->n; i++) {
        if (c->items[i].table != TABLE_VARIABLES)
            continue;
        const struct variable *old = state_data(c->items[i].old),
                              *now = state_data(c->items[i].now);
        if (now && now->lock && (!old || old->modify_index != now->modify_index))
            track_lock(l, now);
        else if (old && old->lock && (!now || !now->lock))
            untrack_lock(l, old);
    }
}

bool locks_renew(struct locks *l, const struct variable *v)
{
    char key[KEY_SIZE];
    struct held_lock *h = v->lock ? map_get(&l->held, str_of(format_key(v, key))) : NULL;
    if (!h || h->lost || !streq(h->v->lock->id, v->lock->id))
        return false;
    restart_ttl(h);
    return true;
}

void locks_start(struct locks *l, const struct snap *snap)
{
    struct state_iter it;
    const struct variable *v;
    l->leading = true;
    state_iter_all(&it, snap, TABLE_VARIABLES);
    while ((v = state_next(&it)))
        if (v->lock)
            track_lock(l, v);
}

void locks_stop(struct locks *l)
{
    struct map_slot *slot;
    l->leading = false;
    for (size_t i = 0; (slot = map_next(&l->held, &i));)
        untrack_lock(l, ((struct held_lock *)slot->value)->v);
}

struct locks *locks_new(struct server_env *env, struct state *st, lock_expired_cb cb, void *ctx)
{
    struct locks *l = calloc(1, sizeof(*l));
    if (!l)
        return NULL;
    *l = (struct locks){
        .env = env, .st = st, .expired_cb = cb, .ctx = ctx, .listener.cb = on_changes};
    state_listen(st, &l->listener);
    return l;
}

struct locks *locks_free(struct locks *l)
{
    if (!l)
        return NULL;
    store_unlisten(&l->listener);
    map_free(&l->held);
    free(l);
    return NULL;
}
