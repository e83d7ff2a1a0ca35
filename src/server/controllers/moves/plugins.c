// SPDX-License-Identifier: Apache-2.0
/* Keeps the CSI node plugin of a service job and its users together. A node whose claims cannot
 * advance without the plugin gets an instance that is needed less urgently where it is. In a drain,
 * the plugin goes ahead of the users that have no other node. */
#include "sched/rules/csi_claims.h"
#include "server/controllers/moves/features.h"
#include "server/controllers/moves/limits.h"
#include "server/controllers/moves/targets.h"
#include "state/csi.h"

/* An instance that was placed for the claim stays for this long. */
#define MOVE_INTERVAL NSEC_MIN

/* If the plugin has failed on the node for good, each further instance would be lost there too. */
static const struct allocation *find_spare(const struct snap *snap, const struct job *j,
                                           const struct csi_claim *c)
{
    struct state_iter it;
    const struct allocation *spare = NULL;
    enum csi_need least = csi_claim_need(snap, c);
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct task_group *g = job_find_group(j, x->task_group);
        const struct node *own = state_get_node(snap, &x->node_id);
        if (!own || node_is_away(own) || !group_runs_csi_plugin(g, c->plugin_id, CSI_NODE))
            continue;
        if (alloc_terminal(x)
                ? x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN &&
                      uuid_eq(&x->node_id, &c->node_id)
                : alloc_should_migrate(x))
            return NULL;
        const enum csi_need need = csi_node_need(snap, own, j, g);
        if (need < least && !alloc_terminal(x) && !alloc_is_canary(x)) {
            spare = x;
            least = need;
        }
    }
    return spare;
}

/* Returns whether an instance of the job is to move to the claim's node. */
static bool want_spare(struct move_pass *p, const struct job *j, const struct csi_claim *c,
                       const struct node *n)
{
    const struct allocation *x = find_spare(p->snap, j, c);
    if (!x || map_get(&p->owners, uuid_key(&x->id)) || job_facts_of(p, j)->is_evaluated)
        return false;
    if (x->create_index > MAX(c->step_index, n->modify_index) &&
        !pass_has_come(p, x->create_time + MOVE_INTERVAL))
        return false;
    struct move *m = move_of_alloc(p->a, x, MOVE_CSI_PLUGIN);
    if (m)
        m->target_id = n->id;
    return pass_want(p, m);
}

void plugins_want_moves(struct move_pass *p)
{
    cleanup_map struct map served = {0};
    struct state_iter claims, jobs;
    if (csi_awaits_reports(p->snap, p->now) && snap_count(p->snap, TABLE_CSI_CLAIMS)) {
        pass_wake_at(p, p->now + 5 * NSEC_SEC);
        return;
    }
    state_iter_all(&claims, p->snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&claims)); p->out->visited++) {
        const struct node *n = state_get_node(p->snap, &c->node_id);
        if (map_get(&served, uuid_key(&c->node_id)) ||
            !state_node_lacks_plugin(p->snap, n, c->plugin_id, p->now))
            continue;
        p->out->busy = true;
        state_jobs_with_csi_plugins(&jobs, p->snap);
        for (const struct job *j; !map_get(&served, uuid_key(&n->id)) && (j = state_next(&jobs));)
            if (j->type == JOB_SERVICE && !j->stop && want_spare(p, j, c, n))
                pass_add_id(p, &served, &n->id, n);
    }
}

/* --- drains --- */

/* Returns the moves that have found no node for an allocation that the plugin serves. */
static struct objs list_stuck_users(struct move_pass *p, const struct active_move *am,
                                    const struct task_group *plugin)
{
    struct objs users = {0};
    struct state_iter it;
    OBJS_FOR (struct active_move, other, p->moves) {
        const struct csi_claim *c = NULL;
        if (other->source != am->source || other->m.wait != MOVE_WAIT_ROOM ||
            other->m.leaves_volumes || other == am)
            continue;
        state_csi_claims_by(&it, p->snap, CSI_CLAIMS_BY_NODE, &am->m.source_id);
        while ((c = state_next(&it)) && !(move_has_alloc(&other->m, &c->alloc_id) &&
                                          group_runs_csi_plugin(plugin, c->plugin_id, CSI_NODE)))
            ;
        if (c)
            pass_append(p, &users, other);
    }
    return users;
}

/* Asks for a node that takes all these users, and the plugin unless that is under way already. */
static const struct node *find_common_node(struct move_pass *p, struct active_move *am,
                                           const struct task_group *plugin, struct objs users)
{
    const bool is_planned = am->m.step == MOVE_PLANNED;
    const struct allocation *next = member_successor(p, am, am->members);
    struct move all = am->m;
    all.instances = (struct objs){0};
    if (!(member_starts_first(p, am, am->members) || pass_is_forced(p, am->source)) ||
        (next && !alloc_awaits_verdict(p, next)))
        return NULL;
    if (is_planned)
        pass_append(p, &all.instances, am->m.instances.items[0]);
    OBJS_FOR (const struct active_move, user, users) {
        OBJS_FOR (struct move_instance, i, user->m.instances)
            pass_append(p, &all.instances, i);
        OBJS_FOR (struct move_volume, v, user->m.volumes)
            pass_append(p, &all.volumes, v);
    }
    struct active_move *query = p->error ? NULL : pass_prepare(p, &all);
    if (!query)
        return NULL;
    query->plugin = plugin;
    if (!is_planned)
        return target_find(p, query, pass_node(p, &all.target_id));
    target_forget(p, am);
    const struct node *n = target_find(p, query, NULL);
    am->members->found = query->members->found;
    return n;
}

/* Only a running plugin can tell whether a node can access the volumes, so it starts first. Its
 * users then get reservations as usual. */
void plugins_lead_users(struct move_pass *p)
{
    for (size_t i = 0; snap_count(p->snap, TABLE_CSI_CLAIMS) && i < p->moves.n; i++) {
        struct active_move *am = p->moves.items[i];
        const struct member *x = am->members;
        if (am->m.cause != MOVE_DRAIN || !am->is_wanted || move_has_ended(&am->m) || !x->job ||
            !member_runs(x) || !csi_plugin_is_held(p->snap, am->source, x->alloc, p->now))
            continue;
        const struct task_group *plugin = job_find_group(x->alloc->job, x->alloc->task_group);
        const struct objs users = list_stuck_users(p, am, plugin);
        const struct node *n = users.n ? find_common_node(p, am, plugin, users) : NULL;
        if (users.n && am->m.wait == MOVE_WAIT_CLAIMS) {
            move_set_target(&am->m, n);
            if ((am->leads_users = n))
                move_advance(p, am);
        }
        for (size_t k = 0; n && k < users.n; k++) {
            struct move *user = &((struct active_move *)users.items[k])->m;
            move_set_target(user, n);
            move_set_wait(user, MOVE_WAIT_TURN, "its CSI plugin has to start there first");
        }
    }
}
