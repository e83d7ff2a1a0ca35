// SPDX-License-Identifier: Apache-2.0
/* Defines the countable resource of quotas. Their limits and stored usage are read from
 * ledger.snap, so the ledger itself has only the sums of the claims. */
#include "sched/place/run.h"
#include "state/moves.h"

struct quota_claims {
    struct quota_use use;
    size_t n;
    char name[];
};

struct quota_receipt {
    struct quota_claims *sum;
    struct quota_use use;
};

static void quotas_clear(struct ledger *l)
{
    map_free_with_values(&l->quotas);
}

static int quotas_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt)
{
    const struct quota *q = state_quota_of(l->snap, terms->alloc->ns);
    if (!q || terms->kind == CLAIM_MEMBER)
        return 0;
    struct quota_claims *sum =
        map_get_or_create(&l->quotas, q->name, offsetof(struct quota_claims, name));
    struct quota_receipt *c = *ret_receipt = sum ? calloc(1, sizeof(*c)) : NULL;
    if (!c)
        return -ENOMEM;
    const struct quota_use use =
        terms->kind == CLAIM_GROWTH ? *terms->growth : quota_use_of(q, terms->alloc);
    quota_use_add(&c->use, &use, terms->kind == CLAIM_STOP ? -1 : 1);
    quota_use_add(&sum->use, &c->use, 1);
    sum->n++;
    c->sum = sum;
    return 0;
}

static void quotas_unclaim(struct ledger *l, const struct uuid *alloc_id unused_arg, void *receipt)
{
    const struct quota_receipt *c = receipt;
    quota_use_add(&c->sum->use, &c->use, -1);
    if (--c->sum->n == 0)
        free(map_del(&l->quotas, str_of(c->sum->name)));
}

static int quotas_begin(struct run *r)
{
    r->demands[COUNTABLE_QUOTAS] = (void *)state_quota_of(r->l->snap, r->in->job->ns);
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
    const struct quota *q = r->demands[COUNTABLE_QUOTAS];
    const struct quota_claims *claims = map_get(&r->l->quotas, str_of(q->name));
    const struct quota_resources *limits = quota_limits(q, a->job->region);
    const struct quota_use share = share_of(q, a, replaced, r->reserved);
    struct quota_use growth = quota_use_of(q, a), used = state_quota_used(r->l->snap, q->name);
    quota_use_add(&growth, &share, -1);
    quota_use_add(&used, &share, 1);
    if (claims)
        quota_use_add(&used, &claims->use, 1);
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
        x->format >= MOVE_FORMAT ? state_any_reservation_of(x->snap, x->job, x->alloc) : NULL;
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
