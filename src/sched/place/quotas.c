// SPDX-License-Identifier: Apache-2.0
/* Tracks each quota's usage for the placer: the usage committed to the Raft log, plus the
 * placements claimed since. */
#include <errno.h>

#include "sched/place/run.h"
#include "state/moves.h"

/* A quota, and what is used of it. */
struct quota_room {
    struct arena *arena;   /* of `quota` */
    struct quota *quota;   /* NULL: there is none of that name (any more) */
    struct quota_use used; /* says the log */
    struct quota_use claimed;
    size_t users; /* namespaces and claims */
    char name[];
};
struct quota_claim {
    struct quota_room *room;
    struct quota_use use;
};

struct quota_member {
    struct quota_room *room;
    char ns[];
};

static void quotas_clear(struct ledger *l)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->quotas, &i));)
        arena_free(((struct quota_room *)s->value)->arena);
    map_free_with_values(&l->quota_members);
    map_free_with_values(&l->quotas);
}

static struct quota_room *get_or_add_entry(struct ledger *l, const char *name)
{
    return map_get_or_create(&l->quotas, name, offsetof(struct quota_room, name));
}

/* Frees the entry if its quota has been deleted and nothing refers to it. */
static void free_unused_entry(struct ledger *l, struct quota_room *r)
{
    if (!r->quota && !r->users)
        free(map_del(&l->quotas, str_of(r->name)));
}

int ledger_namespace(struct ledger *l, const char *name, const char *quota)
{
    struct quota_member *m = map_del(&l->quota_members, str_of(name));
    if (m) {
        m->room->users--;
        free_unused_entry(l, m->room);
        free(m);
    }
    if (isempty(quota))
        return 0;
    struct quota_room *r = get_or_add_entry(l, quota);
    if (!r || !(m = map_get_or_create(&l->quota_members, name, offsetof(struct quota_member, ns))))
        return -ENOMEM;
    m->room = r;
    r->users++;
    return 0;
}

int ledger_quota(struct ledger *l, const char *name, const struct quota *quota)
{
    struct quota_room *r = get_or_add_entry(l, name);
    struct arena *a = quota ? arena_new(0) : NULL;
    if (!r || (quota && !a))
        return -ENOMEM;
    arena_free(r->arena);
    r->arena = a;
    r->quota = a ? model_copy(&quota_schema, a, quota) : NULL;
    if (quota && !r->quota)
        return -ENOMEM;
    free_unused_entry(l, r);
    return 0;
}

int ledger_quota_used(struct ledger *l, const char *name, const struct quota_use *used)
{
    struct quota_room *r = get_or_add_entry(l, name);
    if (!r)
        return -ENOMEM;
    r->used = *used;
    free_unused_entry(l, r);
    return 0;
}

static struct quota_room *quota_of_namespace(const struct ledger *l, const char *ns)
{
    const struct quota_member *m =
        l->quota_members.n ? map_get(&l->quota_members, str_of(nonull(ns))) : NULL;
    return m ? m->room : NULL;
}

const char *ledger_quota_name(const struct ledger *l, const char *ns)
{
    const struct quota_room *room = quota_of_namespace(l, ns);
    return room ? room->name : NULL;
}

static int quotas_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt)
{
    struct quota_room *room = quota_of_namespace(l, terms->alloc->ns);
    struct quota_claim *c = room ? calloc(1, sizeof(*c)) : NULL;
    if (!c)
        return room ? -ENOMEM : 0;
    const struct quota_use use =
        terms->kind == CLAIM_GROWTH ? *terms->growth : quota_use_of(room->quota, terms->alloc);
    c->room = room;
    quota_use_add(&c->use, &use, terms->kind == CLAIM_STOP ? -1 : 1);
    quota_use_add(&room->claimed, &c->use, 1);
    room->users++;
    *ret_receipt = c;
    return 0;
}

static void quotas_unclaim(struct ledger *l, const struct uuid *alloc_id unused_arg, void *receipt)
{
    const struct quota_claim *c = receipt;
    quota_use_add(&c->room->claimed, &c->use, -1);
    c->room->users--;
    free_unused_entry(l, c->room);
}

static int quotas_begin(struct run *r)
{
    r->demands[COUNTABLE_QUOTAS] = quota_of_namespace(r->l, r->in->job->ns);
    return r->demands[COUNTABLE_QUOTAS] ? USES_APPROVAL : 0;
}

/* A reservation keeps the share of an instance that has stopped for its move, so that instance
 * starts again even if the limit is below the usage. */
static struct quota_use share_of(const struct quota *q, const struct allocation *placed,
                                 const struct allocation *replaced, const struct reservation *r)
{
    if ((replaced && !alloc_terminal(replaced)) || !r || r->replaces_running)
        return quota_use_of(q, replaced);
    struct allocation reserved = *placed;
    reserved.resources = r->resources;
    return quota_use_of(q, &reserved);
}

/* The stop of the replaced allocation has been claimed already, and the hold is lifted. */
static int quotas_approves(struct run *r, const struct allocation *a,
                           const struct allocation *replaced, struct alloc_metric *m)
{
    const struct quota_room *room = r->demands[COUNTABLE_QUOTAS];
    const struct quota_resources *limits =
        room->quota ? quota_limits(room->quota, a->job->region) : NULL;
    struct quota_use growth = quota_use_of(room->quota, a),
                     used = share_of(room->quota, a, replaced, r->reserved);
    quota_use_add(&growth, &used, -1);
    quota_use_add(&used, &room->used, 1);
    quota_use_add(&used, &room->claimed, 1);
    if (quota_allows(limits, &used, &growth))
        return 1;
    return m && !m->quota_exhausted.n
               ? quota_reasons(r->a, limits, &used, &growth, &m->quota_exhausted)
               : 0;
}

static bool quotas_admits(const struct admission *x)
{
    const struct quota *q = state_quota_of(x->snap, x->job->ns);
    if (!q)
        return true;
    struct allocation with_job = *x->alloc;
    with_job.job = (struct job *)(uintptr_t)x->job;
    const struct reservation *r =
        x->format >= MOVE_FORMAT ? state_reservation_of(x->snap, x->job, x->alloc) : NULL;
    struct quota_use used = state_quota_used(x->snap, q->name), growth = quota_use_of(q, &with_job),
                     back = share_of(q, &with_job, x->replaced, r);
    quota_use_add(&growth, &back, -1);
    return quota_allows(quota_limits(q, x->job->region), &used, &growth);
}

const struct countable quotas_countable = {
    .claim = quotas_claim,
    .unclaim = quotas_unclaim,
    .clear = quotas_clear,
    .begin = quotas_begin,
    .approves = quotas_approves,
    .admits = quotas_admits,
};
