// SPDX-License-Identifier: Apache-2.0
/* Tracks each quota's usage for the placer: the usage committed to the Raft log, plus the
 * placements claimed since. */
#include <errno.h>

#include "sched/ledger_impl.h"

struct quota_member {
    struct quota_room *room;
    char ns[];
};

void quotas_clear(struct ledger *l)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->quota_members, &i));)
        free(s->value);
    for (size_t i = 0; (s = map_next(&l->quotas, &i));) {
        struct quota_room *r = s->value;
        arena_free(r->arena);
        free(r);
    }
    map_free(&l->quota_members);
    map_free(&l->quotas);
}

static struct quota_room *get_or_add_entry(struct ledger *l, const char *name)
{
    struct quota_room *r = map_get(&l->quotas, str_of(name));
    size_t n = strlen(name) + 1;
    if (r || !(r = calloc(1, sizeof(*r) + n)))
        return r;
    memcpy(r->name, name, n);
    if (map_put(&l->quotas, str_of(r->name), r, NULL) == 0)
        return r;
    free(r);
    return NULL;
}

/* Frees the entry if its quota has been deleted and nothing refers to it. */
static void free_unused_entry(struct ledger *l, struct quota_room *r)
{
    if (r->quota || r->users)
        return;
    map_del(&l->quotas, str_of(r->name));
    free(r);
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
    size_t n = strlen(name) + 1;
    struct quota_room *r = get_or_add_entry(l, quota);
    if (!r || !(m = malloc(sizeof(*m) + n)))
        return -ENOMEM;
    memcpy(m->ns, name, n);
    m->room = r;
    if (map_put(&l->quota_members, str_of(m->ns), m, NULL) < 0) {
        free(m);
        return -ENOMEM;
    }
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

struct quota_room *ledger_quota_room(const struct ledger *l, const char *ns)
{
    const struct quota_member *m =
        l->quota_members.n ? map_get(&l->quota_members, str_of(nonull(ns))) : NULL;
    return m ? m->room : NULL;
}

struct quota_question quota_question(const struct quota_room *r, const struct allocation *a,
                                     const struct allocation *replaced)
{
    struct quota_question q = {.growth = quota_use_of(r->quota, a),
                               .used = quota_use_of(r->quota, replaced)};
    if (r->quota)
        q.limits = quota_limits(r->quota, a->job->region);
    quota_use_add(&q.growth, &q.used, -1);
    quota_use_add(&q.used, &r->used, 1);
    quota_use_add(&q.used, &r->claimed, 1);
    return q;
}

void quota_claim(struct ledger *l, struct quota_claim *c, const struct allocation *x, int sign)
{
    if (!(c->room = ledger_quota_room(l, x->ns)))
        return;
    struct quota_use u = quota_use_of(c->room->quota, x);
    quota_use_add(&c->use, &u, sign);
    quota_use_add(&c->room->claimed, &c->use, 1);
    c->room->users++;
}

void quota_claim_growth(struct ledger *l, struct quota_claim *c, const char *ns,
                        const struct quota_use *growth)
{
    if (!(c->room = ledger_quota_room(l, ns)))
        return;
    c->use = *growth;
    quota_use_add(&c->room->claimed, growth, 1);
    c->room->users++;
}

void quota_unclaim(struct ledger *l, struct quota_claim *c)
{
    if (!c->room)
        return;
    quota_use_add(&c->room->claimed, &c->use, -1);
    c->room->users--;
    free_unused_entry(l, c->room);
}
