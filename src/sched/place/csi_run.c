// SPDX-License-Identifier: Apache-2.0
/* Defines the countable resource of CSI volumes. Volumes and claims are read from ledger.snap, so
 * the ledger itself has only the claims of placements that the log has not applied yet. */
#include <errno.h>

#include "sched/rules/csi_fit.h"
#include "sched/place/run.h"

/* --- the ledger --- */

struct pending_claims {
    struct arena *arena; /* It is freed with the last claim. */
    struct objs claims;
};

static struct pending_claims *pending_of(const struct ledger *l, uint32_t slot)
{
    return (struct pending_claims *)l->rows[COUNTABLE_CSI] + slot;
}

static void csi_clear_slot(struct ledger *l, uint32_t slot)
{
    arena_free(pending_of(l, slot)->arena);
    *pending_of(l, slot) = (struct pending_claims){0};
}

/* The receipt is the slot. */
static int csi_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt)
{
    const struct allocation *x = terms->alloc;
    const struct task_group *g =
        terms->kind == CLAIM_PLACEMENT ? job_find_group(x->job, x->task_group) : NULL;
    if (!group_has_csi_volume(g))
        return 0;
    cleanup_arena struct arena *scratch = arena_new(0);
    struct objs claims = {0};
    uint32_t *slot = *ret_receipt = malloc(sizeof(*slot));
    if (!slot)
        return -ENOMEM;
    *slot = ledger_slot(l, &x->node_id);
    struct pending_claims *p = pending_of(l, *slot);
    if (!scratch || (!p->arena && !(p->arena = arena_new(0))) ||
        csi_claims_for(scratch, g, x, &claims) < 0)
        return -ENOMEM;
    OBJS_FOR (struct csi_claim, c, claims) {
        struct csi_claim *copy = model_copy(&csi_claim_schema, p->arena, c);
        if (!copy || objs_add(p->arena, &p->claims, copy) < 0)
            return -ENOMEM;
    }
    return 0;
}

static void csi_unclaim(struct ledger *l, const struct uuid *alloc_id, void *receipt)
{
    const uint32_t slot = *(const uint32_t *)receipt;
    struct objs *claims = &pending_of(l, slot)->claims;
    size_t kept = 0;
    OBJS_FOR (struct csi_claim, c, *claims)
        if (!uuid_eq(&c->alloc_id, alloc_id))
            claims->items[kept++] = c;
    claims->n = kept;
    if (!kept)
        csi_clear_slot(l, slot);
}

/* --- the placer --- */

static int csi_begin(struct run *r)
{
    enum { VOLUME_STEPS = 64 };
    if (!r->group->volumes.n || !group_has_csi_volume(r->group))
        return 0;
    r->request_steps += VOLUME_STEPS * r->group->volumes.n;
    r->node_steps += r->group->volumes.n;
    r->demands[COUNTABLE_CSI] = arena_new_of(r->f->arena, struct csi_demand);
    return r->demands[COUNTABLE_CSI] ? USES_REQUEST | USES_CHECK : -ENOMEM;
}

/* A service that has stopped for its move has no claim, but its reservation keeps the volume. */
static struct csi_misfit find_reserved(const struct ledger *l, const struct csi_demand *d)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->holds, &i));) {
        const uint32_t slot = ledger_slot(l, &((struct hold *)s->value)->reservation->node_id);
        for (size_t k = 0; slot != SLOT_NONE && k < d->claims.n; k++) {
            const struct csi_claim *c = d->claims.items[k];
            OBJS_FOR (const struct csi_claim, other, pending_of(l, slot)->claims)
                if (streq(other->ns, c->ns) && streq(other->volume_id, c->volume_id) &&
                    !streq(other->job_id, c->job_id) &&
                    csi_claims_conflict(d->volumes[k], other, c))
                    return (struct csi_misfit){CSI_IN_USE, c, d->volumes[k], other};
        }
    }
    return (struct csi_misfit){CSI_FITS};
}

static int csi_prepare(struct run *r, const struct place_request *q)
{
    struct csi_demand *d = r->demands[COUNTABLE_CSI];
    if ((!d->claims.n || group_is_indexed(r->group)) &&
        csi_demand_init(d, r->f->arena, r->l->snap, r->in->job, r->group, q->name) < 0)
        return -ENOMEM;
    if (!d->everywhere.kind && budget_step(&r->x->budget, r->l->holds.n))
        d->everywhere = find_reserved(r->l, d);
    d->arriving = r->in->arriving_plugin;
    d->replaced = q->previous ? q->previous->id : (struct uuid){{0}};
    return 0;
}

static struct csi_misfit check_slot(const struct run *r, uint32_t slot)
{
    const struct csi_demand *d = r->demands[COUNTABLE_CSI];
    if (!budget_step(&r->x->budget, d->claims.n))
        return (struct csi_misfit){CSI_FITS};
    return csi_demand_check(d, r->l->nodes[slot], pending_of(r->l, slot)->claims);
}

static bool csi_has_enough(const struct run *r, uint32_t slot,
                           const struct allocation *previous unused_arg)
{
    return !check_slot(r, slot).kind;
}

/* These are Nomad's texts. In a large cluster they name no node, so that the metric stays small. */
static const char *csi_describe(const struct run *r, uint32_t slot)
{
    enum { NAMED_NODES_MAX = 32 };
    static const char *const of_plugin[] = {[CSI_NO_PLUGIN] = "is missing from",
                                            [CSI_UNHEALTHY_PLUGIN] = "is unhealthy on",
                                            [CSI_TOO_MANY_VOLUMES] =
                                                "has the maximum number of volumes on"};
    const struct csi_misfit m = check_slot(r, slot);
    const bool names_node = r->l->n_nodes <= NAMED_NODES_MAX;
    if (!m.kind)
        return NULL;
    if (m.kind == CSI_NO_VOLUME)
        return arena_printf(r->a, "missing CSI volume(s) %s", m.claim->volume_id);
    if (m.kind == CSI_OTHER_TOPOLOGY)
        return "did not meet topology requirement";
    if (m.kind <= CSI_TOO_MANY_VOLUMES)
        return arena_printf(r->a, "CSI plugin %s %s client%s%s", m.volume->plugin_id,
                            of_plugin[m.kind], names_node ? " " : "",
                            names_node ? UUID_Z(&r->l->ids[slot]) : "");
    return arena_printf(r->a, "CSI volume %s %s", m.claim->volume_id,
                        m.claim->read_only
                            ? "is unschedulable or has exhausted its available reader claims"
                        : m.holder ? "has exhausted its available writer claims"
                                   : "is unschedulable or is read-only");
}

/* All other conditions are checked again before the claim is granted. */
static bool csi_admits(const struct admission *x)
{
    const struct task_group *g =
        x->format >= CSI_FORMAT ? job_find_group(x->job, x->alloc->task_group) : NULL;
    for (size_t i = 0; g && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (!volume_is_csi(q))
            continue;
        const struct csi_volume *v = state_get_csi_volume(
            x->snap, x->job->ns, volume_source_or_abort(x->arena, q, x->alloc->name));
        if (!v || v->is_deleting)
            return false;
    }
    return true;
}

const struct countable csi_countable = {
    .is_filter = true,
    .slot_size = sizeof(struct pending_claims),
    .clear_slot = csi_clear_slot,
    .claim = csi_claim,
    .unclaim = csi_unclaim,
    .begin = csi_begin,
    .prepare = csi_prepare,
    .has_enough = csi_has_enough,
    .shortage = "CSI volumes are unavailable",
    .describe = csi_describe,
    .admits = csi_admits,
};
