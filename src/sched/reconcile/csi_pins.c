// SPDX-License-Identifier: Apache-2.0
/* Directs the placements of a service job's CSI node plugin to the nodes that have claims on
 * its volumes. Only the plugin on that node can mount and release them. */
#include "model/migration.h"
#include "sched/rules/csi_claims.h"
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/state.h"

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

static bool is_undirected(const struct place_request *p, const struct task_group *g)
{
    return !p->node && !p->first_choice && streq(p->group->name, g->name);
}

static bool comes_from(const struct reconciler *r, const struct place_request *p,
                       const struct node *n, struct objs residents)
{
    OBJS_FOR (const struct allocation, x, residents)
        if (succeeds(r, p, x))
            return true;
    return p->previous && uuid_eq(&p->previous->node_id, &n->id);
}

/* An update that lacks the capacity there waits, and its predecessor keeps running. Any other
 * request may go elsewhere. */
static void direct_request(struct reconciler *r, struct place_request *p, const struct node *n)
{
    if (p->stop_reason == STOP_UPDATING && uuid_eq(&p->previous->node_id, &n->id) && !p->job &&
        !p->terms && job_targets(r->in->job, n) && group_fits(r, p->group, n))
        p->node = n;
    else
        p->first_choice = n;
}

static bool has_received_request(const struct reconciler *r, const struct task_group *g,
                                 const struct node *n)
{
    for (const struct place_request *p = r->out->place; p < r->out->place + r->out->n_place; p++)
        if ((p->node == n || p->first_choice == n) && streq(p->group->name, g->name))
            return true;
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

/* Directs a request to the node if that has this need. With `unserved`, any request will do, and
 * the node is added to that list if none is left. A drain without time left would stop the plugin
 * again. */
static void serve_node(struct reconciler *r, const struct task_group *g, const struct node *n,
                       enum csi_need need, struct objs *unserved)
{
    const struct reconcile_input *in = r->in;
    struct objs residents = {0};
    if ((n->drain && drain_is_expired(n->drain, in->now)) ||
        csi_node_need(in->snap, n, in->job, g) != need)
        return;
    struct state_iter it;
    state_allocs_by_node(&it, in->snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (alloc_holds_resources(x))
            add_object(r, &residents, x);
    const size_t steps =
        r->allocs.n + residents.n * (g->tasks.n + r->out->n_place + r->out->n_stop);
    if (!budget_step(&r->budget, steps) || is_served(r, g, residents) ||
        has_received_request(r, g, n) || (unserved && has_failed_on(r, g, n)))
        return;
    for (struct place_request *p = r->out->place; p < r->out->place + r->out->n_place; p++)
        if (is_undirected(p, g) && (unserved || comes_from(r, p, n, residents))) {
            direct_request(r, p, n);
            return;
        }
    if (unserved)
        add_object(r, unserved, n);
}

/* Nodes with a mount come first. Among equals, each first gets the successor of its own instance.
 */
static void pin_group(struct reconciler *r, const struct task_group *g)
{
    struct objs *unserved = check_oom(r, arena_new_of(r->a, struct objs));
    for (int pass = 0; unserved && pass < 4; pass++)
        for (size_t i = 0; i < r->in->nodes.n && budget_step(&r->budget, 1); i++)
            serve_node(r, g, r->in->nodes.items[i], pass < 2 ? CSI_NEED_MOUNTED : CSI_NEED_PENDING,
                       pass % 2 ? unserved : NULL);
    for (struct place_request *p = r->out->place; p < r->out->place + r->out->n_place; p++)
        if (p->first_choice && streq(p->group->name, g->name))
            p->other_choices = unserved;
}

void pin_csi_plugins(struct reconciler *r)
{
    const struct reconcile_input *in = r->in;
    if (is_everywhere(r) || !r->out->n_place || !in->nodes.n)
        return;
    OBJS_FOR (const struct task_group, g, in->job->task_groups)
        if (group_has_csi_plugin(g) && !has_aborted(r))
            pin_group(r, g);
}
