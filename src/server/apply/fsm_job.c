// SPDX-License-Identifier: Apache-2.0
/* Applies the commands that register, stop, tag and scale jobs. */
#include <errno.h>

#include "server/apply/fsm_wait.h"
#include "state/cause_records.h"

/* Stores the source text of the version that was just created. */
static void store_submission(struct fsm_apply *f)
{
    struct job_submission *s = f->cmd->job_register.submission;
    const struct job *j = f->cmd->job_register.job, *now = state_get_job(f->snap, j->ns, j->id);
    if (!s)
        return;
    s->ns = now->ns;
    s->job_id = now->id;
    s->version = now->version;
    state_upsert_job_submission(f->st, s);
}

int fsm_check_job_index(uint64_t wanted, uint64_t found, struct err *err)
{
    if (wanted == UINT64_MAX || wanted == found)
        return 0;
    if (!wanted || !found)
        return err_set(err, -ESTALE, "Enforcing job modify index %llu: job %s",
                       (unsigned long long)wanted, found ? "already exists" : "does not exist");
    return err_set(
        err, -ESTALE,
        "Enforcing job modify index %llu: job exists with conflicting job modify index: %llu",
        (unsigned long long)wanted, (unsigned long long)found);
}

/* A version that is made from another one has to become stable by itself. */
static void reset_stability(const struct fsm_apply *f, struct job *j)
{
    if (f->cmd->version < 6)
        return;
    j->stable = false;
    j->status_description = NULL;
}

void fsm_job_register(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    struct job *j = c->job_register.job;
    const struct job *old = state_get_job(f->snap, j->ns, j->id);
    /* The check index is enforced here, where no other write can intervene. */
    if (fsm_check_job_index(c->job_register.job_modify_index, old ? old->job_modify_index : 0,
                            &f->result->err) < 0) {
        f->result->code = 500;
        f->result->outdated = true;
        return;
    }
    struct err err;
    const int waits = c->version >= JOB_WAIT_FORMAT ? fsm_check_dependencies(f->snap, j, &err) : 0;
    const bool has_new_limit = job_awaits_dispatch(j) &&
                               (!old || !old->parameterized ||
                                old->parameterized->max_parallel != j->parameterized->max_parallel);
    if (waits < 0 || fsm_check_namespace(f->snap, j, &err) < 0) {
        fsm_refuse(f, 400, "%s", err.text);
        return;
    }
    /* An unchanged job gets no new version, but it is still evaluated. */
    /* An update that keeps the schedule must not lose a launch that is just due. */
    bool same_times = job_launches_periodically(old) && j->periodic &&
                      model_equal(&periodic_schema, old->periodic, j->periodic, false);
    bool joint = !uuid_is_zero(&c->job_register.joint);
    if (!old || joint || !model_equal(&job_schema, old, j, false)) {
        j->actor = c->actor;
        reset_stability(f, j);
        state_keep_versions(f->st, c->version >= 3 ? c->job_register.versions_kept : 0);
        if (state_upsert_job(f->st, j, JOB_NEW_VERSION) < 0) {
            fsm_refuse(f, 400, "job ID is too long");
            return;
        }
        if (!old)
            state_delete_cause_record(f->st, j->ns, j->id);
        store_submission(f);
        fsm_outdate_deployment(f, j->ns, j->id);
    }
    const struct job *now = state_get_job(f->snap, j->ns, j->id);
    f->result->job_modify_index = now->job_modify_index;
    fsm_adopt_disks(f, now);
    if (waits)
        fsm_await_dependencies(f, now);
    if (has_new_limit)
        fsm_apply_dispatch_limit(f, now);
    if (joint)
        fsm_await_regions(f, now);
    if (c->job_register.event)
        state_add_scaling_event(f->st, j->ns, j->id, c->job_register.event);
    if (c->version >= 5 && job_is_template(now)) {
        if (!same_times)
            fsm_start_clock(f, now);
        return;
    }
    OBJS_FOR (struct evaluation, e, c->evals)
        e->job_modify_index = now->job_modify_index;
    fsm_put_evals(f);
}

/* Clients read the flag when they stop an allocation. */
static void skip_shutdown_delays(struct fsm_apply *f)
{
    struct state_iter it;
    const struct allocation *old;
    state_allocs_by_job(&it, f->snap, f->cmd->job_deregister.ns, f->cmd->job_deregister.job_id);
    while ((old = state_next(&it))) {
        if (alloc_terminal(old))
            continue;
        struct allocation *a = model_copy(&allocation_schema, f->arena, old);
        if (a && !a->desired_transition)
            a->desired_transition = model_new(&desired_transition_schema, f->arena);
        if (!a || !a->desired_transition)
            abort();
        a->desired_transition->no_shutdown_delay = 1;
        state_upsert_alloc(f->st, a);
    }
}

void fsm_job_deregister(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    const struct job *old = state_get_job(f->snap, c->job_deregister.ns, c->job_deregister.job_id);
    if (!old) {
        fsm_refuse(f, 404, "job \"%s\" not found", nonull(c->job_deregister.job_id));
        return;
    }
    if (c->job_deregister.no_shutdown_delay &&
        c->version >= 2) /* Older servers would ignore the field. */
        skip_shutdown_delays(f);
    if (c->job_deregister.purge) {
        fsm_delete_job(f, old);
        state_delete_cause_record(f->st, c->job_deregister.ns, c->job_deregister.job_id);
    } else if (!old->stop) {
        struct job *j = model_copy(&job_schema, f->arena, old);
        if (!j)
            abort();
        j->stop = true;
        j->actor = c->actor;
        reset_stability(f, j);
        state_keep_versions(f->st, c->version >= 3 ? c->job_deregister.versions_kept : 0);
        state_upsert_job(f->st, j, JOB_NEW_VERSION);
    }
    fsm_outdate_deployment(f, c->job_deregister.ns, c->job_deregister.job_id);
    const struct job *now = state_get_job(f->snap, c->job_deregister.ns, c->job_deregister.job_id);
    OBJS_FOR (struct evaluation, e, c->evals)
        if (c->version >= EVAL_DETAILS_FORMAT)
            e->job_modify_index = now ? now->job_modify_index : f->result->index;
    fsm_put_evals(f);
}

void fsm_job_stable(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    if (state_set_job_stable(f->st, c->job_stable.ns, c->job_stable.job_id, c->job_stable.version,
                             c->job_stable.stable) < 0)
        fsm_refuse(f, 404, "job \"%s\" in namespace \"%s\" at version %llu not found",
                   nonull(c->job_stable.job_id), nonull(c->job_stable.ns),
                   (unsigned long long)c->job_stable.version);
}

/* Returns the job version that has the tag, or NULL. */
static const struct job *find_tagged(struct fsm_apply *f, const char *name)
{
    struct state_iter it;
    const struct job *v;
    state_job_versions(&it, f->snap, f->cmd->job_tag.ns, f->cmd->job_tag.job_id);
    while ((v = state_next(&it)) && !(v->tag && streq(v->tag->name, name)))
        ;
    return v;
}

void fsm_job_tag(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    const char *ns = c->job_tag.ns, *id = c->job_tag.job_id;
    const struct version_tag *tag = c->job_tag.tag;
    const struct job *now = state_get_job(f->snap, ns, id);
    const struct job *tagged = find_tagged(f, tag ? tag->name : c->job_tag.name);
    uint64_t version = c->job_tag.latest && now ? now->version : c->job_tag.version;
    const struct job *v = tag ? state_get_job_version(f->snap, ns, id, version) : tagged;
    if (!now)
        fsm_refuse(f, 404, "job \"%s\" not found", nonull(id));
    else if (!v && tag)
        fsm_refuse(f, 404, "job \"%s\" version %llu not found", id, (unsigned long long)version);
    else if (!v)
        fsm_refuse(f, 404, "tag \"%s\" not found on job \"%s\"", nonull(c->job_tag.name), id);
    else if (tag && tagged && tagged->version != version)
        fsm_refuse(f, 400, "tag \"%s\" already exists on a different version of job \"%s\"",
                   tag->name, id);
    else
        state_tag_job_version(f->st, v, tag);
}

void fsm_scaling_event(struct fsm_apply *f)
{
    const char *ns = f->cmd->scaling_event.ns, *id = f->cmd->scaling_event.job_id;
    if (!state_get_job(f->snap, ns, id))
        fsm_refuse(f, 404, "job \"%s\" not found", nonull(id));
    else if (f->cmd->scaling_event.event)
        state_add_scaling_event(f->st, ns, id, f->cmd->scaling_event.event);
}
