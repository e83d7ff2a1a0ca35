// SPDX-License-Identifier: Apache-2.0
/* Implements Job.Statuses, which returns all that the job list of Nomad's web UI shows in one
 * response. */
#include "diagnosis/diagnosis.h"
#include "model/deployment.h"
#include "rpc/messages_statuses.h"
#include "server/methods/job_endpoint.h"
#include "server/query.h"
#include "server/server_internal.h"

static struct alloc_overview *overview_of_alloc(struct arena *a, const struct allocation *x)
{
    struct alloc_overview *o = arena_new_of(a, struct alloc_overview);
    if (o)
        *o = (struct alloc_overview){
            .id = x->id,
            .node_id = x->node_id,
            .followup_eval_id = x->followup_eval_id,
            .group = x->task_group,
            .client_status = x->client_status,
            .deployment_status = x->deployment_status,
            .job_version = x->job_version,
        };
    for (size_t i = 0; o && i < x->task_states.n; i++) {
        const struct task_state *t = x->task_states.items[i].value;
        o->has_paused_task |= task_is_paused(t);
        o->restarting |= t->state == TASK_PENDING && t->restarts && !task_is_paused(t);
    }
    return o;
}

static struct deployment_overview *overview_of_deployment(struct arena *a,
                                                          const struct deployment *d)
{
    struct deployment_overview *o = arena_new_of(a, struct deployment_overview);
    if (!o)
        return NULL;
    *o = (struct deployment_overview){d->id,
                                      d->job_version,
                                      d->status,
                                      d->status_description,
                                      !deployment_terminal(d),
                                      deployment_runs(d)};
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        o->auto_promotes &= !s->desired_canaries || s->auto_promote;
        o->requires_promotion |= deployment_runs(d) && deployment_waits_for_promotion(s);
    }
    return o;
}

static bool add_children(struct arena *a, const struct snap *snap, struct job_overview *o)
{
    static const struct run_record none;
    const struct job_summary *s = state_get_job_summary(snap, o->ns, o->id);
    struct state_iter it;
    const struct job *j;
    o->runs = s && s->runs ? s->runs : &none;
    state_iter_id_prefix(&it, snap, TABLE_JOBS, o->ns, o->id);
    while ((j = state_next(&it)))
        if (streq(j->parent_id, o->id) && diagnosis_parent_of(snap, j) &&
            strs_add(a, &o->child_statuses, enum_text(&job_status_texts, j->status)) < 0)
            return false;
    return true;
}

static struct job_overview *overview_of(struct arena *a, const struct job *j,
                                        const struct snap *snap)
{
    struct state_iter it;
    const struct allocation *x;
    struct job_overview *o = arena_new_of(a, struct job_overview);
    if (!o)
        return NULL;
    *o = (struct job_overview){
        .id = j->id,
        .ns = j->ns,
        .parent_id = j->parent_id,
        .name = j->name,
        .node_pool = j->node_pool,
        .datacenters = j->datacenters,
        .type = j->type,
        .status = j->status,
        .priority = j->priority,
        .submit_time = j->submit_time,
        .stop = j->stop,
        .is_pack = smap_get(&j->meta, "pack.name"),
        .version = j->version,
        .modify_index = j->modify_index,
    };
    OBJS_FOR (const struct task_group, g, j->task_groups)
        o->count += g->count;
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    if ((d && d->job_create_index == j->create_index &&
         !(o->deployment = overview_of_deployment(a, d))) ||
        (job_is_template(j) && !add_children(a, snap, o)))
        return NULL;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((x = state_next(&it))) {
        struct alloc_overview *one = overview_of_alloc(a, x);
        if (!one || objs_add(a, &o->allocs, one) < 0)
            return NULL;
    }
    return o;
}

/* Jobs that the request names are returned regardless of its namespace. */
static bool matches_request(const struct snap *snap, const struct job_statuses_args *args,
                            const struct job *j)
{
    if (!args->include_children && diagnosis_parent_of(snap, j))
        return false;
    OBJS_FOR (const struct namespaced_id, r, args->jobs)
        if (streq(r->id, j->id) && streq(r->ns, j->ns))
            return true;
    return !args->jobs.n && (streq(args->c.ns, "*") || streq(args->c.ns, j->ns));
}

static int read_statuses(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct state_key *ret_key)
{
    const struct job_statuses_args *args = call->args;
    struct objs *jobs = &((struct job_statuses_reply *)call->reply)->jobs;
    struct state_iter it;
    const struct job *j;
    state_iter_all(&it, snap, TABLE_JOBS);
    *ret_key = read_newer_table(snap, TABLE_ALLOCS, TABLE_JOBS);
    read_skip_unchanged(call, snap, ret_key, &it);
    while ((j = state_next(&it)))
        if (matches_request(snap, args, j) && objs_add(call->arena, jobs, (void *)j) < 0)
            return read_error(call, 503, "out of memory");
    int code = read_page(call, &job_schema, PAGE_BY_CHANGE, jobs);
    for (size_t i = 0; code == 0 && i < jobs->n; i++)
        if (!(jobs->items[i] = overview_of(call->arena, jobs->items[i], snap)))
            return read_error(call, 503, "out of memory");
    return code;
}

void server_job_statuses(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_statuses);
}
