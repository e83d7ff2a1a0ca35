// SPDX-License-Identifier: Apache-2.0
/* Job.*: changes of a job that is there: another version, another count, another look at it. */
#include <errno.h>

#include "model/deployment.h"
#include "rpc/messages_job.h"
#include "rpc/messages_resize.h"
#include "server/apply/fsm_namespace.h"
#include "server/follow.h"
#include "server/methods/job_endpoint.h"
#include "server/methods/job_submitted.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

static void no_memory(struct rpc_call *call)
{
    rpc_fail(call, 503, "out of memory");
}

static void no_job(struct rpc_call *call, const char *job_id)
{
    rpc_fail(call, 404, "job \"%s\" not found", nonull(job_id));
}

/* --- revert --- */

static bool may_revert(struct rpc_call *call, const struct job *now, const struct job *old)
{
    const struct job_revert_args *args = call->args;
    if (!now)
        no_job(call, args->job_id);
    else if (args->job_version == now->version)
        rpc_fail(call, 400, "can't revert to current version");
    else if (!old)
        rpc_fail(call, 404, "job \"%s\" in namespace \"%s\" at version %llu not found",
                 args->job_id, args->c.ns, (unsigned long long)args->job_version);
    else if (args->enforce_prior_version != INT_UNSET &&
             args->enforce_prior_version != (int64_t)now->version)
        rpc_fail(call, 400, "Current job has version %llu; enforcing version %lld",
                 (unsigned long long)now->version, (long long)args->enforce_prior_version);
    else
        return true;
    return false;
}

/* The old version's content becomes the newest version. */
static void handle_revert(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct job_revert_args *args = call->args;
    struct registration how = {.trigger = TRIGGER_JOB_REGISTER};
    struct snap *snap = state_pin(s->state);
    const struct job *now = state_get_job(snap, args->c.ns, args->job_id);
    const struct job *old =
        state_get_job_version(snap, args->c.ns, args->job_id, args->job_version);
    bool ok = may_revert(call, now, old);
    struct job *j = ok ? model_copy(&job_schema, call->arena, old) : NULL;
    const struct job_submission *source =
        ok ? state_get_job_submission(snap, args->c.ns, args->job_id, args->job_version) : NULL;
    how.submission = source ? model_copy(&job_submission_schema, call->arena, source) : NULL;
    how.job_modify_index = ok ? now->job_modify_index : 0;
    how.derived = true;
    if (j && server_note_revert(s, snap, call->arena, j, now) < 0)
        j = NULL;
    state_unpin(snap);
    if (!ok)
        return;
    if (!j) {
        no_memory(call);
        return;
    }
    j->stable = false;
    j->resized_from_index = 0;
    if (job_allows_mounts(call, j)) { /* The gate cannot know the volumes of a stored version. */
        server_register_job(s, call, j, &how);
        return;
    }
    call->code = 403;
    rpc_finish(call);
}

/* Returns whether the caller could submit the stored version, or false with the reason. */
static bool may_restore(struct rpc_call *call, const struct snap *snap, const struct job *old)
{
    struct err why = {"out of memory"};
    if (!job_allows_mounts(call, old))
        why = call->err;
    else if (fsm_check_old_version(snap, call->arena, old, &why) == 0 &&
             server_authorize_follows(snap, call, old, &why) == 0)
        return true;
    rpc_fail(call, 403, "Permission denied: auto_revert could then restore version %llu: %s",
             (unsigned long long)old->version, why.text);
    return false;
}

/* The newest stable version is what auto_revert restores. Clearing a mark exposes every older
 * stable version and not only the next one, because other calls may clear theirs at the same time.
 * Returns false after failing the call. */
static bool may_change_stability(struct server *s, struct rpc_call *call)
{
    enum { EXPOSED_MAX = 32 };
    const struct job_stable_args *args = call->args;
    if (!call->acl || acl_is_management(call->acl))
        return true;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *now = state_get_job(snap, args->c.ns, args->job_id);
    if (args->stable && now && now->version == args->job_version)
        return true; /* A successful deployment marks the current version too. */
    struct state_iter it;
    size_t exposed = 0;
    state_job_versions(&it, snap, args->c.ns, args->job_id);
    for (const struct job *v; (v = state_next(&it));) {
        if (args->stable ? v->version != args->job_version
                         : !v->stable || v->version >= args->job_version)
            continue;
        if (++exposed > EXPOSED_MAX) {
            rpc_fail(call, 400,
                     "the job has too many older stable versions (the limit is %d): "
                     "mark the oldest ones as unstable first",
                     EXPOSED_MAX);
            return false;
        }
        if (!may_restore(call, snap, v))
            return false;
    }
    return true;
}

static void handle_stable(void *impl, struct rpc_call *call)
{
    const struct job_stable_args *args = call->args;
    if (!may_change_stability(impl, call))
        return;
    struct command *c = server_command(impl, call, CMD_JOB_STABLE);
    if (!c)
        return;
    c->job_stable.ns = args->c.ns;
    c->job_stable.job_id = args->job_id;
    c->job_stable.version = args->job_version;
    c->job_stable.stable = args->stable;
    server_write(impl, call, c, NULL);
}

static void handle_tag(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct job_tag_args *args = call->args;
    struct job_tag_reply *reply;
    struct command *c = NULL;
    if (args->latest && args->version)
        rpc_fail(call, 400, "version must be zero when tagging latest, got: %llu",
                 (unsigned long long)args->version);
    else if (isempty(args->tag ? args->tag->name : args->name))
        rpc_fail(call, 400, "a tag needs a name");
    else if (args->tag && strlen(args->tag->name) > 512)
        rpc_fail(call, 400, "a tag's name is too long (the limit is 512 bytes)");
    else if (args->tag && strlen(nonull(args->tag->description)) > 1000)
        rpc_fail(call, 400, "a tag's description has at most 1000 characters");
    else if (s->env->command_version < 5)
        rpc_fail(call, 501, "tags need all servers to be upgraded");
    else
        c = server_command(s, call, CMD_JOB_TAG);
    if (!c)
        return;
    c->job_tag.ns = args->c.ns;
    c->job_tag.job_id = args->job_id;
    c->job_tag.version = args->version;
    c->job_tag.latest = args->latest;
    c->job_tag.tag = args->tag;
    c->job_tag.name = args->name;
    if (args->tag) {
        args->tag->time = c->now;
        reply = call->reply;
        reply->name = args->tag->name;
        reply->description = args->tag->description;
        reply->time = args->tag->time;
    }
    server_write(s, call, c, NULL);
}

/* --- scale --- */

/* Each group keeps its last events. */
static bool event_is_too_large(const struct job_scale_args *args)
{
    cleanup_buf struct buf b = {0};
    model_encode(&scaling_event_schema,
                 &(struct scaling_event){.message = args->message, .meta = args->meta}, &b);
    return b.failed || b.n > 64 << 10;
}

static bool may_set_count(struct rpc_call *call, const struct job *j,
                          const struct scaling_policy *p)
{
    const struct job_scale_args *args = call->args;
    if (args->count < 0)
        rpc_fail(call, 400, "scaling action count can't be negative");
    else if (args->error)
        rpc_fail(call, 400, "scaling action should not contain count if error is true");
    else if (j->type == JOB_SYSTEM && args->count > 1)
        rpc_fail(call, 400,
                 "jobs of type \"system\" can only be scaled between 0 and 1: every node gets one");
    else if (p && args->count < p->min)
        rpc_fail(call, 400, "group count was less than scaling policy minimum: %lld < %lld",
                 (long long)args->count, (long long)p->min);
    else if (p && args->count > p->max)
        rpc_fail(call, 400, "group count was greater than scaling policy maximum: %lld > %lld",
                 (long long)args->count, (long long)p->max);
    else
        return true;
    return false;
}

static bool may_scale(struct rpc_call *call, const struct job *j, const struct task_group *g)
{
    const struct job_scale_args *args = call->args;
    if (isempty(smap_get(&args->target, "Group")))
        rpc_fail(call, 400, "missing task group name for scaling action");
    else if (!j)
        no_job(call, args->job_id);
    else if (!g)
        rpc_fail(call, 400, "task group \"%s\" specified for scaling does not exist in job",
                 nonull(smap_get(&args->target, "Group")));
    else if (event_is_too_large(args))
        rpc_fail(call, 400, "the message and the metadata are too large (the limit is 64 KiB)");
    else
        return args->count == INT_UNSET || may_set_count(call, j, g->scaling);
    return false;
}

static struct scaling_event *event_of(struct server *s, struct rpc_call *call,
                                      const struct task_group *g)
{
    const struct job_scale_args *args = call->args;
    struct scaling_event *e = arena_new_of(call->arena, struct scaling_event);
    if (e)
        *e = (struct scaling_event){
            .time = server_stamp(s),
            .count = args->count,
            .previous_count = g->count,
            .message = nonull(args->message),
            .error = args->error,
            .meta = args->meta,
            .task_group = smap_get(&args->target, "Group"),
        };
    return e;
}

/* What an autoscaler wants to be seen, such as why it did nothing. */
static void note_event(struct server *s, struct rpc_call *call, struct scaling_event *e,
                       uint64_t job_modify_index)
{
    const struct job_scale_args *args = call->args;
    struct job_register_reply *reply = rpc_reply(call);
    struct command *c = command_new(call->arena, CMD_SCALING_EVENT);
    if (s->env->command_version < 3) {
        rpc_fail(call, 501, "scaling events without a count need all servers to be upgraded");
        return;
    }
    if (!reply || !c) {
        no_memory(call);
        return;
    }
    c->now = e->time;
    c->scaling_event.ns = args->c.ns;
    c->scaling_event.job_id = args->job_id;
    c->scaling_event.event = e;
    reply->job_modify_index = job_modify_index;
    server_write(s, call, c, NULL);
}

static bool allows_scale_override(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    return allows_policy_override(call,
                                  ((const struct job_scale_args *)call->args)->policy_override);
}

static void handle_scale(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct job_scale_args *args = call->args;
    const char *group = smap_get(&args->target, "Group");
    struct registration how = {.trigger = TRIGGER_SCALING, .derived = !args->job_modify_index};
    struct snap *snap = state_pin(s->state);
    const struct job *now = state_get_job(snap, args->c.ns, args->job_id);
    const struct task_group *g = now ? job_find_group(now, group) : NULL;
    bool ok = may_scale(call, now, g);
    struct job *j = ok ? model_copy(&job_schema, call->arena, now) : NULL;
    how.event = ok ? event_of(s, call, g) : NULL;
    if (ok) /* else the call is gone */
        how.job_modify_index =
            args->job_modify_index ? args->job_modify_index : now->job_modify_index;
    state_unpin(snap);
    if (!ok)
        return;
    if (!j || !how.event) {
        no_memory(call);
    } else if (args->count == INT_UNSET) {
        note_event(s, call, how.event, j->job_modify_index);
    } else {
        job_find_group(j, group)->count = args->count;
        server_register_job(s, call, j, &how);
    }
}

static int fill_group(struct rpc_call *call, const struct task_group *g,
                      const struct job_scaling *past, struct omap *ret)
{
    struct group_scale_status *st = model_new(&group_scale_status_schema, call->arena);
    if (!st)
        return -ENOMEM;
    st->desired = g->count;
    OBJS_FOR (struct scaling_event, e, past ? past->events : (struct objs){0})
        if (streq(e->task_group, g->name) && objs_add(call->arena, &st->events, e) < 0)
            return -ENOMEM;
    return omap_push(call->arena, ret, g->name, st);
}

static void count_allocs(const struct snap *snap, const struct job *j, struct omap *groups)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it))) {
        struct group_scale_status *st = omap_get(groups, a->task_group);
        const int8_t health = deployment_health_of(a);
        if (!st || alloc_terminal(a))
            continue;
        st->placed++;
        st->running += a->client_status == ALLOC_RUNNING;
        st->healthy += health == 1;
        st->unhealthy += health == 0;
    }
}

static int read_scale(struct server *s, struct rpc_call *call, const struct snap *snap,
                      struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    const struct job_scaling *past = state_get_job_scaling(snap, args->c.ns, args->job_id);
    struct state_key events =
        state_key_text(TABLE_JOB_SCALING, STATE_BY_ID, args->c.ns, args->job_id);
    *ret_key = state_key_text(TABLE_JOB_SUMMARIES, STATE_BY_ID, args->c.ns, args->job_id);
    if (past && state_key_index(snap, &events) > state_key_index(snap, ret_key))
        *ret_key = events;
    if (!j)
        return 0;
    struct job_scale_status *st = model_new(&job_scale_status_schema, call->arena);
    if (!st)
        return read_error(call, 503, "out of memory");
    st->job_id = j->id;
    st->ns = j->ns;
    st->job_create_index = j->create_index;
    st->job_modify_index = j->job_modify_index;
    st->job_stopped = j->stop;
    OBJS_FOR (struct task_group, g, j->task_groups)
        if (fill_group(call, g, past, &st->task_groups) < 0)
            return read_error(call, 503, "out of memory");
    if (map_sort(call->arena, &st->task_groups) < 0)
        return read_error(call, 503, "out of memory");
    count_allocs(snap, j, &st->task_groups);
    ((struct job_scale_reply *)call->reply)->status = st;
    return 0;
}

static void handle_scale_status(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_scale);
}

/* --- evaluate --- */

static void evaluated(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    ((struct job_register_reply *)call->reply)->eval_create_index = res->index;
}

/* Failed allocations that wait for their time, or have none left, are to be replaced now. */
static int force_reschedule(struct rpc_call *call, const struct snap *snap, const struct job *j,
                            struct command *c)
{
    struct state_iter it;
    const struct allocation *a;
    if (!(c->alloc_transition.transition = model_new(&desired_transition_schema, call->arena)))
        return -ENOMEM;
    c->alloc_transition.transition->force_reschedule = 1;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((a = state_next(&it)))
        if (a->client_status == ALLOC_FAILED && uuid_is_zero(&a->next_allocation) &&
            a->job_create_index == j->create_index &&
            uuids_add(call->arena, &c->alloc_transition.ids, &a->id) < 0)
            return -ENOMEM;
    return 0;
}

static bool forces(const struct job_evaluate_args *args)
{
    return args->options && args->options->force_reschedule;
}

static int fill_evaluate(struct server *s, struct rpc_call *call, const struct snap *snap,
                         const struct job *j, struct command *c)
{
    const struct job_evaluate_args *args = call->args;
    struct job_register_reply *reply = call->reply;
    struct evaluation *e = server_new_eval(s, call->arena, args->c.ns, args->job_id, j->type,
                                           j->priority, TRIGGER_JOB_REGISTER);
    if (!e || objs_add(call->arena, &c->evals, e) < 0)
        return -ENOMEM;
    reply->eval_id = e->id;
    reply->job_modify_index = j->job_modify_index;
    return forces(args) ? force_reschedule(call, snap, j, c) : 0;
}

static void handle_evaluate(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct job_evaluate_args *args = call->args;
    struct command *c =
        server_command(s, call, forces(args) ? CMD_ALLOC_TRANSITION : CMD_EVAL_UPDATE);
    if (!c)
        return;
    struct snap *snap = state_pin(s->state);
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    int r = !j ? -ENOENT : job_is_template(j) ? -EINVAL : fill_evaluate(s, call, snap, j, c);
    state_unpin(snap);
    if (r == -ENOENT)
        rpc_fail(call, 404, "job not found");
    else if (r == -EINVAL)
        rpc_fail(call, 400, "can't evaluate periodic or parameterized job");
    else if (r < 0)
        no_memory(call);
    else
        server_write(s, call, c, evaluated);
}

static const struct rpc_method methods[] = {
    {"Job.Revert", &job_revert_args_schema, &job_register_reply_schema, RPC_WRITE, CAP_REVERT_JOB,
     handle_revert, ON(NAMESPACE)},
    {"Job.Stable", &job_stable_args_schema, &index_reply_schema, RPC_WRITE, CAP_STABLE_JOB,
     handle_stable, ON(NAMESPACE)},
    {"Job.TagVersion", &job_tag_args_schema, &job_tag_reply_schema, RPC_WRITE, CAP_TAG_JOB_VERSION,
     handle_tag, ON(NAMESPACE)},
    {"Job.Scale", &job_scale_args_schema, &job_register_reply_schema, RPC_WRITE, CAP_SCALE_JOB,
     handle_scale, ON(NAMESPACE), .also = allows_scale_override},
    {"Job.Resize", &job_resize_args_schema, &job_register_reply_schema, RPC_WRITE, CAP_REGISTER_JOB,
     server_job_resize, ON(NAMESPACE)},
    {"Job.ScaleStatus", &job_args_schema, &job_scale_reply_schema, RPC_READ, CAP_READ_JOB_SCALING,
     handle_scale_status, ON(NAMESPACE)},
    {"Job.Evaluate", &job_evaluate_args_schema, &job_register_reply_schema, RPC_WRITE,
     CAP_EVALUATE_JOB, handle_evaluate, ON(NAMESPACE)},
};
const struct rpc_endpoint job_change_endpoint = {methods, ARRAY_LEN(methods)};
