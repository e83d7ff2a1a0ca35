// SPDX-License-Identifier: Apache-2.0
/* Who leaves on purpose: Serf's join and leave messages, ordered by Lamport's clock. */
#include <errno.h>

#include "gossip/pool_impl.h"

enum { LEAVING_S = 5 }; /* for each of the two messages to get around */

void pool_witness(uint64_t *clock, uint64_t seen)
{
    /* A clock at its end could not go on. */
    if (seen >= *clock && seen < UINT64_MAX / 2)
        *clock = seen + 1;
}

/* News about somebody who is not known yet may be a step ahead of him. */
static bool keep_intent(struct pool *p, const struct serf_intent *i, bool leave)
{
    size_t at = 0;
    if (strlen(nonull(i->node)) > NAME_MAX_BYTES)
        return false;
    while (at < p->n_intents && !streq(p->intents[at].name, i->node))
        at++;
    if (at == p->n_intents) {
        char *name = strdup(nonull(i->node));
        if (!name)
            return false;
        if (p->n_intents == INTENTS) {
            at = (size_t)pool_random(p, INTENTS);
            free(p->intents[at].name);
        } else {
            p->n_intents++;
        }
        p->intents[at] = (struct pool_intent){.name = name};
    }
    if (i->time <= p->intents[at].time)
        return false;
    p->intents[at].time = i->time;
    p->intents[at].leave = leave;
    return true;
}

void pool_recall_intent(struct pool *p, struct pool_member *m)
{
    for (size_t i = 0; i < p->n_intents; i++)
        if (streq(p->intents[i].name, m->m.name)) {
            if (p->intents[i].time > m->status_time) {
                m->status_time = p->intents[i].time;
                m->m.status = p->intents[i].leave ? MEMBER_LEAVING : MEMBER_ALIVE;
            }
            free(p->intents[i].name);
            p->intents[i] = p->intents[--p->n_intents];
            return;
        }
}

bool pool_join_intent(struct pool *p, const struct serf_intent *i)
{
    struct pool_member *m = pool_find(p, i->node);
    pool_witness(&p->clock, i->time);
    if (!m)
        return keep_intent(p, i, false);
    if (i->time <= m->status_time)
        return false;
    m->status_time = i->time;
    if (m->m.status == MEMBER_LEAVING) {
        m->m.status = MEMBER_ALIVE;
        m->news = true;
    }
    return true;
}

static void say_joined(struct pool *p)
{
    p->self->status_time = p->clock++;
    pool_tell_intent(p, SERF_JOIN,
                     &(struct serf_intent){.time = p->self->status_time, .node = p->self->m.name});
}

bool pool_leave_intent(struct pool *p, nsec_t now, const struct serf_intent *i)
{
    struct pool_member *m = pool_find(p, i->node);
    pool_witness(&p->clock, i->time);
    if (!m)
        return keep_intent(p, i, true);
    if (i->time <= m->status_time)
        return false;
    if (m == p->self && p->phase == POOL_MEMBER) {
        say_joined(p); /* a rumour from before */
        return false;
    }
    m->status_time = i->time;
    if (m->m.status == MEMBER_ALIVE)
        m->m.status = MEMBER_LEAVING;
    else if (m->m.status == MEMBER_FAILED) {
        m->m.status = MEMBER_LEFT;
        m->since = now;
    }
    m->news = true;
    m->m.is_pruned = i->prune;
    if (i->prune && m->state >= SWIM_DEAD && m != p->self)
        pool_forget(p, m);
    return true;
}

void pool_joined(struct pool *p)
{
    if (p->phase == POOL_MEMBER) /* a join that ends during our leave must not cancel it */
        say_joined(p);
}

int pool_force_leave(struct pool *p, nsec_t now, const char *name, bool prune)
{
    struct serf_intent i = {.time = p->clock, .node = name, .prune = prune};
    const struct pool_member *m = pool_find(p, name);
    if (!m)
        return -ENOENT;
    /* The copy: pruning frees the member's own name, which may be the one given. */
    cleanup_free char *copy = strdup(name);
    if (!copy)
        return -ENOMEM;
    i.node = copy;
    if (pool_leave_intent(p, now, &i))
        pool_tell_intent(p, SERF_LEAVE, &i);
    return 0;
}

/* ---- leaving ourselves: first that it is on purpose, then that we are gone ---- */

void pool_leave(struct pool *p, nsec_t now)
{
    struct serf_intent i = {.time = p->clock, .node = p->self->m.name};
    if (p->phase != POOL_MEMBER)
        return;
    p->phase = POOL_SAYING_SO;
    p->phase_ends = now + LEAVING_S * NSEC_SEC;
    if (pool_leave_intent(p, now, &i))
        pool_tell_intent(p, SERF_LEAVE, &i);
}

void pool_leave_tick(struct pool *p, nsec_t now)
{
    bool told = p->queue.n == 0 || pool_n_alive(p) == 0 || now >= p->phase_ends;
    if (p->phase == POOL_MEMBER || !told)
        return;
    if (p->phase == POOL_GOING) {
        p->phase = POOL_LEFT;
        return;
    }
    const char *me = p->self->m.name;
    p->phase = POOL_GOING;
    p->phase_ends = now + LEAVING_S * NSEC_SEC;
    pool_dead(p, now, &(struct gossip_accusation){p->self->incarnation, me, me});
}

bool pool_left(const struct pool *p)
{
    return p->phase == POOL_LEFT;
}
