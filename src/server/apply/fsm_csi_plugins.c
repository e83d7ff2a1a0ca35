// SPDX-License-Identifier: Apache-2.0
/* Keeps the records of CSI plugins in step with the nodes and jobs that have them. */
#include "model/move.h"
#include "sched/rules/csi_claims.h"
#include "server/apply/fsm_csi.h"

static bool requests_volume(const struct job *j, const char *volume_id)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        for (size_t i = 0; i < g->volumes.n; i++) {
            const struct volume_request *q = g->volumes.items[i].value;
            if (volume_is_csi(q) && (!volume_id || streq(q->source, volume_id)))
                return true;
        }
    return false;
}

static struct objs collect_all(struct fsm_apply *f, struct state_iter *it)
{
    struct objs all = {0};
    if (state_collect(it, f->arena, &all) < 0)
        abort();
    return all;
}

void fsm_evaluate_csi_users(struct fsm_apply *f, const char *ns, const char *volume_id)
{
    struct state_iter it;
    state_jobs_everywhere(&it, f->snap);
    const struct objs jobs = collect_all(f, &it);
    OBJS_FOR (const struct job, j, jobs)
        if ((!ns || streq(j->ns, ns)) && requests_volume(j, volume_id))
            fsm_add_eval(f, j, TRIGGER_NODE_UPDATE, NULL);
}

void fsm_evaluate_needed_plugins(struct fsm_apply *f, const struct node *n)
{
    struct state_iter it;
    state_jobs_with_csi_plugins(&it, f->snap);
    const struct objs jobs = collect_all(f, &it);
    OBJS_FOR (const struct job, j, jobs)
        if (!j->stop && csi_node_need(f->snap, n, j, NULL))
            fsm_add_eval(f, j, TRIGGER_NODE_UPDATE, n);
}

void fsm_evaluate_pinned_plugins(struct fsm_apply *f)
{
    struct state_iter it;
    state_jobs_with_csi_plugins(&it, f->snap);
    const struct objs jobs = collect_all(f, &it);
    OBJS_FOR (const struct job, j, jobs)
        if (!j->stop && j->type == JOB_SERVICE && state_job_awaits_placement(f->snap, j))
            fsm_add_eval(f, j, TRIGGER_NODE_UPDATE, NULL);
}

void fsm_evaluate_surplus_plugins(struct fsm_apply *f, const struct uuid *node_id)
{
    const struct node *n = state_get_node(f->snap, node_id);
    struct state_iter it;
    if (!n || f->cmd->version < MOVE_FORMAT)
        return;
    state_jobs_with_csi_plugins(&it, f->snap);
    const struct objs jobs = collect_all(f, &it);
    OBJS_FOR (const struct job, j, jobs) {
        const struct job_stats *s = state_get_job_stats(f->snap, j->ns, j->id);
        int64_t surplus = s && j->type == JOB_SERVICE && !j->stop ? s->live_allocs : 0;
        OBJS_FOR (const struct task_group, g, j->task_groups)
            surplus -= g->count;
        if (surplus > 0 && !csi_node_need(f->snap, n, j, NULL))
            fsm_add_eval(f, j, TRIGGER_NODE_UPDATE, n);
    }
}

/* Creates the record or raises its index. `x` may be NULL. */
static void touch_plugin(struct fsm_apply *f, const char *id, const struct csi_instance *x)
{
    const struct csi_plugin *old = state_get_csi_plugin(f->snap, id);
    struct csi_plugin p = {.id = id, .create_time = f->cmd->now};
    if (old)
        p = *old;
    if (x) {
        p.provider = x->provider;
        p.version = x->version;
    }
    if (x && x->controller) {
        p.controller = x->controller;
        p.has_controller_service = x->has_controller_service;
    }
    p.modify_time = f->cmd->now;
    state_upsert_csi_plugin(f->st, &p);
}

/* --- nodes --- */

/* A controller is sent the secrets of volumes, so a node cannot appoint itself. */
static void keep_provided(const struct fsm_apply *f, const struct node *n, enum csi_role role,
                          struct omap *instances)
{
    size_t kept = 0;
    for (size_t i = 0; f->cmd->version >= CSI_FORMAT && i < instances->n; i++) {
        struct csi_instance *x = instances->items[i].value;
        const struct allocation *a = x ? state_get_alloc(f->snap, &x->alloc_id) : NULL;
        if (!a || !uuid_eq(&a->node_id, &n->id) ||
            !group_runs_csi_plugin(job_find_group(a->job, a->task_group), instances->items[i].key,
                                   role))
            continue;
        if (role == CSI_NODE)
            x->controller = NULL;
        instances->items[kept++] = instances->items[i];
    }
    instances->n = kept;
}

void fsm_verify_csi_instances(struct fsm_apply *f, struct node *n)
{
    keep_provided(f, n, CSI_NODE, &n->csi_nodes);
    keep_provided(f, n, CSI_CONTROLLER, &n->csi_controllers);
}

static const struct csi_instance *instance_of(const struct node *n, enum csi_role role,
                                              const char *id)
{
    return n && !node_is_away(n) ? omap_get(node_csi_instances(n, role), id) : NULL;
}

static void update_role(struct fsm_apply *f, const struct node *old, const struct node *n,
                        enum csi_role role, const struct omap *ids)
{
    for (size_t i = 0; i < ids->n; i++) {
        const char *id = ids->items[i].key;
        const struct csi_instance *healthy = node_healthy_csi_instance(n, role, id);
        if (model_equal(&csi_instance_schema, instance_of(old, role, id), instance_of(n, role, id),
                        true))
            continue;
        touch_plugin(f, id, healthy);
        if (healthy)
            fsm_evaluate_csi_users(f, NULL, NULL);
    }
}

void fsm_update_node_plugins(struct fsm_apply *f, const struct node *old, const struct node *n)
{
    for (enum csi_role role = 0; role < CSI_ROLES; role++) {
        update_role(f, old, n, role, node_csi_instances(n, role));
        if (old)
            update_role(f, old, n, role, node_csi_instances(old, role));
    }
}

/* --- jobs --- */

static bool is_used(const struct snap *snap, const char *id)
{
    struct state_iter it;
    state_jobs_with_csi_plugins(&it, snap);
    for (const struct job *j; (j = state_next(&it));)
        OBJS_FOR (const struct task_group, g, j->task_groups)
            if (!j->stop && group_runs_csi_plugin(g, id, CSI_ROLES))
                return true;
    state_nodes_with_csi_plugins(&it, snap);
    for (const struct node *n; (n = state_next(&it));)
        if (instance_of(n, CSI_NODE, id) || instance_of(n, CSI_CONTROLLER, id))
            return true;
    return false;
}

static void touch_plugins_of(struct fsm_apply *f, const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            if (t->csi_plugin)
                touch_plugin(f, t->csi_plugin->id, NULL);
}

static bool has_changed(const struct fsm_apply *f, enum state_table table)
{
    const struct state_key key = state_key_table(table);
    return state_key_index(f->snap, &key) == f->result->index;
}

void fsm_update_job_plugins(struct fsm_apply *f)
{
    struct state_iter it;
    if (f->cmd->version < CSI_FORMAT)
        return;
    state_jobs_with_csi_plugins(&it, f->snap);
    for (const struct job *j; (j = state_next(&it));) {
        const struct job_summary *s = state_get_job_summary(f->snap, j->ns, j->id);
        if (j->modify_index == f->result->index || (s && s->modify_index == f->result->index))
            touch_plugins_of(f, j);
    }
    if (!snap_count(f->snap, TABLE_CSI_PLUGINS) ||
        (!has_changed(f, TABLE_JOBS) && !has_changed(f, TABLE_CSI_PLUGINS)))
        return;
    state_iter_all(&it, f->snap, TABLE_CSI_PLUGINS);
    const struct objs plugins = collect_all(f, &it);
    OBJS_FOR (const struct csi_plugin, p, plugins)
        if (!is_used(f->snap, nonull(p->id)))
            state_delete_csi_plugin(f->st, p->id);
        else if (f->cmd->type == CMD_JOB_DEREGISTER && f->cmd->job_deregister.purge)
            touch_plugin(f, p->id, NULL); /* The purged job may have been one of its own. */
}
