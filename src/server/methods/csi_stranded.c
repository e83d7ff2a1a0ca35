// SPDX-License-Identifier: Apache-2.0
#include "server/methods/csi_stranded.h"

#include <errno.h>

#include "sched/rules/csi_claims.h"
#include "sched/rules/feasible.h"

struct plugin_change {
    const struct snap *snap;
    const struct job *stored, *next;
    struct budget budget;
};

static bool group_fits(struct plugin_change *ch, const struct task_group *g, const struct node *n)
{
    struct feasible *f = NULL;
    const bool fits = feasible_new(ch->next, g, &ch->budget, NULL, &f) < 0 || feasible_here(f, n);
    feasible_free(f);
    return fits || ch->budget.state;
}

/* `n` is NULL for a controller, which may run anywhere. */
static bool asks_for_plugin(struct plugin_change *ch, const struct job *j, const char *plugin_id,
                            const struct node *n)
{
    for (size_t i = 0; j && !j->stop && i < j->task_groups.n; i++) {
        const struct task_group *g = j->task_groups.items[i];
        if (g->count > 0 && group_runs_csi_plugin(g, plugin_id, n ? CSI_NODE : CSI_CONTROLLER) &&
            (!n || group_fits(ch, g, n)))
            return true;
    }
    return false;
}

static bool is_of_job(const struct allocation *x, const struct job *j)
{
    return streq(x->job_id, j->id) && streq(x->ns, j->ns);
}

/* Scaling down may stop any of the group's allocations, and a canary may not fit beside the one
 * that it replaces. */
static bool may_leave_node(const struct plugin_change *ch, const struct allocation *x)
{
    const struct task_group *before = job_find_group(ch->stored, x->task_group),
                            *after = job_find_group(ch->next, x->task_group);
    return before && after &&
           (after->count < before->count ||
            (ch->next->type == JOB_SERVICE && after->update && after->update->canary > 0));
}

static bool loses_node_plugin(struct plugin_change *ch, const struct csi_claim *c)
{
    const struct node *n = state_get_node(ch->snap, &c->node_id);
    const struct csi_instance *used = n ? omap_get(&n->csi_nodes, nonull(c->plugin_id)) : NULL;
    const struct allocation *x = used ? state_get_alloc(ch->snap, &used->alloc_id) : NULL;
    struct state_iter it;
    if (!x || !is_of_job(x, ch->stored) ||
        (asks_for_plugin(ch, ch->next, c->plugin_id, n) && !may_leave_node(ch, x)))
        return false;
    state_allocs_by_node(&it, ch->snap, &c->node_id);
    while ((x = state_next(&it)))
        if (!alloc_terminal(x) && !is_of_job(x, ch->stored) &&
            group_runs_csi_plugin(job_find_group(x->job, x->task_group), c->plugin_id, CSI_NODE))
            return false;
    return true;
}

static bool loses_controller(struct plugin_change *ch, const struct csi_claim *c)
{
    struct state_iter it;
    if (!c->may_be_attached || !asks_for_plugin(ch, ch->stored, c->plugin_id, NULL))
        return false;
    state_jobs_with_csi_plugins(&it, ch->snap);
    for (const struct job *j; (j = state_next(&it));)
        if (asks_for_plugin(ch, j == ch->stored ? ch->next : j, c->plugin_id, NULL))
            return false;
    return true;
}

/* The text names no volume, because the caller may not be allowed to read it. */
int csi_warn_of_stranded_claims(const struct snap *snap, struct arena *a, const struct job *stored,
                                const struct job *next, struct strs *warnings)
{
    if (!stored || !job_has_csi_plugin(stored))
        return 0;
    struct plugin_change ch = {snap, stored, next,
                               constraint_budget(snap_count(snap, TABLE_NODES))};
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&it));) {
        const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
        if (c->step == CSI_WAITING || !x || alloc_terminal(x) ||
            (!loses_node_plugin(&ch, c) && !loses_controller(&ch, c)))
            continue;
        const char *text = arena_printf(
            a,
            "This can stop CSI plugin \"%s\" while its volumes are in use, for example on node "
            "%.8s. "
            "They cannot be released or moved until the plugin runs again. To remove a plugin, "
            "first stop its users or drain their nodes.",
            nonull(c->plugin_id), UUID_Z(&c->node_id));
        return text ? strs_add(a, warnings, text) : -ENOMEM;
    }
    return 0;
}
