// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/csi_fit.h"

#include <errno.h>

#include "base/vec.h"

/* The job's own claims and those that are ending only make the new allocation wait on its node. */
static const struct csi_claim *find_rival(const struct snap *snap, const struct csi_volume *v,
                                          const struct csi_claim *c)
{
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *other; (other = state_next(&it));)
        if (!csi_claim_is_ending(other) && !streq(other->job_id, c->job_id) &&
            csi_claims_conflict(v, other, c))
            return other;
    return NULL;
}

static struct csi_misfit check_volume(const struct snap *snap, const struct csi_volume *v,
                                      const struct csi_claim *c)
{
    struct csi_misfit m = {CSI_FITS, c, v};
    if (!v || v->is_deleting)
        m.kind = CSI_NO_VOLUME;
    else if (!c->read_only && !csi_volume_is_writable(v))
        m.kind = CSI_READ_ONLY;
    else if (!state_find_csi_controller(snap, v->plugin_id, NULL) &&
             state_count_csi_instances(snap, v->plugin_id).controller_required)
        m.kind = CSI_NO_CONTROLLER;
    else if ((m.holder = find_rival(snap, v, c)))
        m.kind = CSI_IN_USE;
    return m;
}

int csi_demand_init(struct csi_demand *d, struct arena *a, const struct snap *snap,
                    const struct job *j, const struct task_group *g, const char *alloc_name)
{
    const struct allocation x = {.ns = j->ns, .job_id = j->id, .name = alloc_name};
    *d = (struct csi_demand){snap};
    if (csi_claims_for(a, g, &x, &d->claims) < 0 ||
        !(d->volumes = arena_array(a, const struct csi_volume *, d->claims.n + 1)))
        return -ENOMEM;
    for (size_t i = 0; i < d->claims.n; i++) {
        struct csi_claim *c = d->claims.items[i];
        d->volumes[i] = state_get_csi_volume(snap, c->ns, c->volume_id);
        c->plugin_id = d->volumes[i] ? d->volumes[i]->plugin_id : NULL;
        const struct csi_misfit m = check_volume(snap, d->volumes[i], c);
        if (m.kind && (!d->everywhere.kind || m.kind < d->everywhere.kind))
            d->everywhere = m;
    }
    return 0;
}

enum csi_misfit_kind csi_check_node(const struct csi_volume *v, const struct node *n)
{
    const struct csi_instance *x = n ? omap_get(&n->csi_nodes, nonull(v->plugin_id)) : NULL;
    if (!x)
        return CSI_NO_PLUGIN;
    if (!x->healthy || !x->node)
        return CSI_UNHEALTHY_PLUGIN;
    return csi_volume_is_accessible(v, x->node->topology) ? CSI_FITS : CSI_OTHER_TOPOLOGY;
}

static int compare_volumes(const void *pa, const void *pb)
{
    const struct csi_claim *a = *(void *const *)pa, *b = *(void *const *)pb;
    return strcmp(nonull(a->volume_id), nonull(b->volume_id))
               ?: strcmp(nonull(a->ns), nonull(b->ns));
}

bool csi_claims_exceed(const struct csi_claim **claims, size_t n, int64_t limit)
{
    if (!n || (int64_t)n <= limit)
        return false;
    qsort(claims, n, sizeof(void *), compare_volumes);
    int64_t volumes = 1;
    for (size_t i = 1; i < n; i++)
        volumes += compare_volumes(&claims[i - 1], &claims[i]) != 0;
    return volumes > limit;
}

/* The limit is checked again before a claim is granted, so a lack of memory does no harm here. */
static bool exceeds_limit(const struct csi_demand *d, const struct node *n, struct objs pending,
                          const char *plugin_id)
{
    const struct csi_instance *x = omap_get(&n->csi_nodes, plugin_id);
    const struct objs lists[] = {d->claims, pending};
    cleanup_vec VEC(const struct csi_claim *) all = {0};
    struct state_iter it;
    if (x->node->max_volumes == INT64_MAX)
        return false;
    state_csi_claims_by(&it, d->snap, CSI_CLAIMS_BY_NODE, &n->id);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (streq(c->plugin_id, plugin_id) && !csi_claim_is_ending(c) &&
            !uuid_eq(&c->alloc_id, &d->replaced))
            (void)vec_push(&all, c);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        OBJS_FOR (const struct csi_claim, c, lists[i]) {
            const struct csi_volume *v = state_get_csi_volume(d->snap, c->ns, c->volume_id);
            if (v && streq(v->plugin_id, plugin_id))
                (void)vec_push(&all, c);
        }
    return csi_claims_exceed(all.items, all.n, x->node->max_volumes);
}

struct csi_misfit csi_demand_check(const struct csi_demand *d, const struct node *n,
                                   struct objs pending)
{
    for (size_t i = 0; d->everywhere.kind != CSI_NO_VOLUME && i < d->claims.n; i++) {
        const struct csi_volume *v = d->volumes[i];
        const bool is_counted = i && streq(v->plugin_id, d->volumes[i - 1]->plugin_id);
        struct csi_misfit m = {csi_check_node(v, n), d->claims.items[i], v};
        if ((m.kind == CSI_NO_PLUGIN || m.kind == CSI_UNHEALTHY_PLUGIN) &&
            group_runs_csi_plugin(d->arriving, v->plugin_id, CSI_NODE))
            continue;
        if (!m.kind && !is_counted && exceeds_limit(d, n, pending, nonull(v->plugin_id)))
            m.kind = CSI_TOO_MANY_VOLUMES;
        if (m.kind)
            return m;
    }
    return d->everywhere;
}
