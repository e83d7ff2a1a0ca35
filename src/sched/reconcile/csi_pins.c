// SPDX-License-Identifier: Apache-2.0
/* Directs the placements of a service job's CSI node plugin to the nodes that have claims on
 * its volumes. Only the plugin on that node can mount and release them. */
#include "model/migration.h"
#include "sched/rules/csi_claims.h"
#include "sched/reconcile/reconcile_impl.h"

bool is_needed_plugin(const struct reconciler *r, const struct allocation *x)
{
    const struct node *n = job_has_csi_plugin(x->job) ? node_of(r, x) : NULL;
    return n && (csi_node_need(r->in->snap, n, x->job, job_find_group(x->job, x->task_group)) ||
                 csi_plugin_is_held(r->in->snap, n, x, r->in->now));
}

/* A canary takes over from the allocation that has its name. */
static bool succeeds(const struct reconciler *r, const struct place_request *p,
                     const struct allocation *x)
{
    if (p->canary)
        return streq(x->ns, r->in->eval->ns) && streq(x->job_id, r->in->eval->job_id) &&
               streq(x->name, p->name);
    return p->previous && uuid_eq(&p->previous->id, &x->id);
}

static bool is_leaving(const struct reconciler *r, const struct allocation *x)
{
    for (size_t i = 0; i < r->out->n_stop; i++)
        if (uuid_eq(&r->out->stop[i].alloc->id, &x->id))
            return true;
    if (alloc_is_handing_over(x) && is_needed_plugin(r, x))
        return false;
    for (size_t i = 0; i < r->out->n_place; i++)
        if (succeeds(r, &r->out->place[i], x))
            return true;
    return alloc_terminal(x);
}

/* Returns whether each node plugin of the group has an instance that stays on the node. */
static bool is_served(const struct reconciler *r, const struct task_group *g, struct objs residents)
{
    OBJS_FOR (const struct task, t, g->tasks) {
        bool stays = !csi_config_has_role(t->csi_plugin, CSI_NODE);
        OBJS_FOR (const struct allocation, x, residents)
            stays = stays || (group_runs_csi_plugin(job_find_group(x->job, x->task_group),
                                                    t->csi_plugin->id, CSI_NODE) &&
                              !is_leaving(r, x));
        if (!stays)
            return false;
    }
    return true;
}

static bool comes_from(const struct reconciler *r, const struct place_request *p,
                       const struct node *n, struct objs residents)
{
    OBJS_FOR (const struct allocation, x, residents)
        if (alloc_holds_resources(x) && succeeds(r, p, x))
            return true;
    return p->previous && uuid_eq(&p->previous->node_id, &n->id);
}

/* Directs a request of the group to the node, and returns whether there was one. Unless `residents`
 * is NULL, it has to come from there. An update that lacks the capacity there waits, and its
 * predecessor keeps running. Any other request may go elsewhere. */
static bool direct_request(struct reconciler *r, const struct task_group *g, const struct node *n,
                           const struct objs *residents)
{
    for (struct place_request *p = r->out->place; p < r->out->place + r->out->n_place; p++) {
        if (p->node || p->first_choice || !streq(p->group->name, g->name) ||
            (residents && !comes_from(r, p, n, *residents)))
            continue;
        const bool stays = p->stop_reason == STOP_UPDATING &&
                           uuid_eq(&p->previous->node_id, &n->id) && !p->job && !p->terms &&
                           group_fits(r, p->group, n);
        *(stays ? &p->node : &p->first_choice) = n;
        return true;
    }
    return false;
}

/* Only the reschedule of a failed instance may try its node again. */
static bool has_failed_on(const struct reconciler *r, const struct task_group *g,
                          const struct node *n)
{
    OBJS_FOR (const struct allocation, x, r->allocs)
        if (x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN &&
            uuid_eq(&x->node_id, &n->id) && streq(x->task_group, g->name))
            return true;
    return false;
}

/* Each node with this need first gets the successor of its own instance, and then any request. The
 * nodes for which none is left are added to `unserved`. A drain without time left would stop the
 * plugin again. */
static void serve_nodes(struct reconciler *r, const struct task_group *g, enum csi_need need,
                        struct objs *unserved)
{
    struct objs waiting = {0};
    struct state_iter it;
    OBJS_FOR (const struct node, n, r->in->nodes) {
        struct objs residents = {0};
        if (!budget_step(&r->budget, 2) || (n->drain && drain_is_expired(n->drain, r->in->now)) ||
            csi_node_need(r->in->snap, n, r->in->job, g) != need)
            continue;
        state_allocs_by_node(&it, r->in->snap, &n->id);
        r->is_out_of_memory |= state_collect(&it, r->a, &residents) < 0;
        const size_t steps = residents.n * (g->tasks.n + r->out->n_place + r->out->n_stop);
        if (budget_step(&r->budget, r->allocs.n + steps) && !is_served(r, g, residents) &&
            !direct_request(r, g, n, &residents) && !has_failed_on(r, g, n))
            add_object(r, &waiting, n);
    }
    OBJS_FOR (const struct node, n, waiting)
        if (!direct_request(r, g, n, NULL))
            add_object(r, unserved, n);
}

void pin_csi_plugins(struct reconciler *r)
{
    if (is_everywhere(r) || !r->out->n_place)
        return;
    OBJS_FOR (const struct task_group, g, r->in->job->task_groups) {
        struct objs *unserved =
            group_has_csi_plugin(g) ? check_oom(r, arena_new_of(r->a, struct objs)) : NULL;
        if (!unserved)
            continue;
        serve_nodes(r, g, CSI_NEED_MOUNTED, unserved);
        serve_nodes(r, g, CSI_NEED_PENDING, unserved);
        for (struct place_request *p = r->out->place; p < r->out->place + r->out->n_place; p++)
            if (p->first_choice && streq(p->group->name, g->name))
                p->other_choices = unserved;
    }
}
