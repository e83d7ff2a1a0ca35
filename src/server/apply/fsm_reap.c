// SPDX-License-Identifier: Apache-2.0
/* Forgetting what has ended. What changed since it was judged stays: it may have come to life
 * again. */
#include "server/apply/fsm_volumes.h"
#include "server/apply/fsm_wait.h"
#include "server/apply/references.h"
#include "state/cause_records.h"
#include "state/instances.h"

static bool unchanged(const struct fsm_apply *f, uint64_t modify_index)
{
    return modify_index <= f->cmd->reap.seen_index;
}

static bool is_unused(const struct fsm_apply *f, enum state_table table, const void *object)
{
    return !is_referenced(f->snap, table, object, f->cmd->version, NULL);
}

static void reap_jobs(struct fsm_apply *f)
{
    OBJS_FOR (const struct job_ref, ref, f->cmd->reap.jobs) {
        const struct job *j = state_get_job(f->snap, ref->ns, ref->id);
        if (j && j->status == JOB_DEAD && unchanged(f, j->modify_index) &&
            is_unused(f, TABLE_JOBS, j))
            fsm_delete_job(f, j);
    }
}

/* A node may have reported it since, or its record may have stayed. */
static bool has_disk(const struct fsm_apply *f, const struct allocation *a)
{
    const struct instance *i =
        f->cmd->version >= INSTANCE_FORMAT ? state_instance_of(f->snap, a) : NULL;
    return i && instance_find_disk(i, &a->id);
}

/* An orphan's job may have stayed, and then needs it. */
static void reap_allocs(struct fsm_apply *f, const struct uuids *ids, bool orphans)
{
    for (size_t i = 0; i < ids->n; i++) {
        const struct allocation *a = state_get_alloc(f->snap, &ids->items[i]);
        if (!a || !alloc_client_terminal(a) || !unchanged(f, a->modify_index))
            continue;
        const struct job *j = state_get_job(f->snap, a->ns, a->job_id);
        bool its_job = j && j->create_index == a->job_create_index;
        if (orphans ? !its_job : !j || (unchanged(f, j->job_modify_index) && !has_disk(f, a)))
            state_delete_alloc(f->st, &ids->items[i]);
    }
}

/* A new version of the job may want the instance again. */
static void reap_instances(struct fsm_apply *f)
{
    OBJS_FOR (const struct instance, like, f->cmd->reap.instances) {
        const struct instance *i = state_get_instance(f->snap, like);
        const struct job *j = i ? state_get_job(f->snap, i->ns, i->job_id) : NULL;
        if (j && unchanged(f, i->modify_index) && unchanged(f, j->job_modify_index))
            state_delete_instance(f->st, like);
    }
}

static void reap_kept_disks(struct fsm_apply *f)
{
    OBJS_FOR (const struct instance, like, f->cmd->reap.kept_disks) {
        const struct instance *i = state_get_instance(f->snap, like);
        if (!i || !unchanged(f, i->modify_index))
            continue;
        struct instance *own = model_copy(&instance_schema, f->arena, i);
        if (!own)
            abort();
        instance_drop_disk(own, &like->lost_id);
        state_upsert_instance(f->st, own);
    }
}

static void reap_evals(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->reap.evals.n; i++) {
        const struct uuid *id = &f->cmd->reap.evals.items[i];
        const struct evaluation *e = state_get_eval(f->snap, id);
        struct state_iter allocs;
        state_allocs_by_eval(&allocs, f->snap, id);
        if (e && eval_terminal(e) && unchanged(f, e->modify_index) && !state_next(&allocs))
            state_delete_eval(f->st, id);
    }
}

static void reap_deployments(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->reap.deployments.n; i++) {
        const struct uuid *id = &f->cmd->reap.deployments.items[i];
        const struct deployment *d = state_get_deployment(f->snap, id);
        if (d && deployment_terminal(d) && unchanged(f, d->modify_index) &&
            is_unused(f, TABLE_DEPLOYMENTS, d))
            state_delete_deployment(f->st, id);
    }
}

static void reap_nodes(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->reap.nodes.n; i++) {
        const struct uuid *id = &f->cmd->reap.nodes.items[i];
        const struct node *n = state_get_node(f->snap, id);
        if (n && node_is_away(n) && unchanged(f, n->modify_index) && is_unused(f, TABLE_NODES, n)) {
            fsm_forget_node_volumes(f, n);
            state_delete_node(f->st, id);
        }
    }
}

static void reap_tokens(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->reap.tokens.n; i++) {
        const struct uuid *id = &f->cmd->reap.tokens.items[i];
        const struct acl_token *t = state_get_token(f->snap, id);
        if (t && t->expiration_time && unchanged(f, t->modify_index))
            state_delete_object(f->st, TABLE_ACL_TOKENS, (struct object_key){.id = *id});
    }
}

static void reap_one_time_tokens(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->reap.one_time_tokens.n; i++) {
        const struct uuid *accessor = &f->cmd->reap.one_time_tokens.items[i];
        const struct one_time_token *t = state_get_one_time_token(f->snap, accessor);
        if (t && unchanged(f, t->modify_index))
            state_delete_one_time_token(f->st, accessor);
    }
}

/* A job that was purged since the garbage was searched leaves no record. */
static void update_cause_records(struct fsm_apply *f)
{
    OBJS_FOR (const struct cause_record, r, f->cmd->reap.cause_records) {
        const struct job *j = state_get_job(f->snap, r->ns, r->job_id);
        if (!r->time)
            state_delete_cause_record(f->st, r->ns, r->job_id);
        else if (j && j->create_index == r->job_create_index)
            state_upsert_cause_record(f->st, r);
    }
}

void fsm_reap(struct fsm_apply *f)
{
    update_cause_records(f);
    reap_jobs(f);
    reap_instances(f);
    reap_kept_disks(f);
    reap_allocs(f, &f->cmd->reap.orphans, true);
    reap_allocs(f, &f->cmd->reap.allocs, false);
    reap_evals(f);
    reap_deployments(f);
    reap_nodes(f);
    reap_tokens(f);
    reap_one_time_tokens(f);
}
