// SPDX-License-Identifier: Apache-2.0
/* Implements the Job.* methods that register, stop, validate and read jobs. */
#include <errno.h>

#include "jobspec/jobspec.h"
#include "jobspec/round_trip.h"
#include "model/device.h"
#include "model/diff.h"
#include "model/job_wait.h"
#include "model/resize.h"
#include "model/work.h"
#include "rpc/authorize.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_eval.h"
#include "rpc/messages_job.h"
#include "rpc/messages_plan.h"
#include "rpc/messages_statuses.h"
#include "server/apply/fsm_namespace.h"
#include "server/follow.h"
#include "server/methods/csi_stranded.h"
#include "server/methods/alloc_endpoint.h"
#include "server/methods/job_endpoint.h"
#include "server/methods/job_regions.h"
#include "server/methods/job_submitted.h"
#include "server/methods/job_view.h"
#include "server/methods/plan_endpoint.h"
#include "server/server_internal.h"
#include "server/volumes/volume_names.h"
#include "server/write.h"

/* --- writes --- */

/* A job cannot change its type, because one scheduler cannot manage another's allocations. */
static int check_type(struct server *s, struct arena *a, const struct job *j, struct strs *errors)
{
    struct snap *snap = state_pin(s->state);
    const struct job *old = j->id ? state_get_job(snap, j->ns, j->id) : NULL;
    int32_t before = old ? old->type : j->type;
    state_unpin(snap);
    if (before == j->type)
        return 0;
    const char *text = arena_printf(
        a, "cannot update job from type \"%s\" to \"%s\" (job stop -purge removes the old job)",
        enum_text(&job_type_texts, before), enum_text(&job_type_texts, j->type));
    return text ? strs_add(a, errors, text) : -ENOMEM;
}

/* If a plain job became periodic or parameterized, nothing would manage its allocations. */
static int check_launches(struct server *s, struct arena *a, const struct job *j,
                          struct strs *errors)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *old = j->id ? state_get_job(snap, j->ns, j->id) : NULL;
    if ((j->depends_on.n || (j->parameterized && j->parameterized->max_parallel)) &&
        s->env->command_version < JOB_WAIT_FORMAT)
        return strs_add(a, errors, "dependencies and queues need all servers to be upgraded");
    if ((job_launches_periodically(j) || job_awaits_dispatch(j)) && s->env->command_version < 5)
        return strs_add(a, errors,
                        "periodic and parameterized jobs need all servers to be upgraded");
    if (old && job_is_template(j) && !job_is_template(old))
        return strs_add(a, errors,
                        "cannot update a plain job to being periodic or parameterized (job stop "
                        "-purge removes the old job)");
    return 0;
}

static int check_regions(const struct server *s, struct arena *a, const struct job *j,
                         struct strs *errors)
{
    if (j->multiregion && s->env->command_version < 5)
        return strs_add(a, errors, "multiregion needs all servers to be upgraded");
    if (job_spans_regions(j) && s->o->acl && isempty(s->o->replication_token))
        return strs_add(a, errors,
                        "multiregion needs acl.replication_token on the servers of each region: "
                        "they read each other's deployments with it");
    return 0;
}

static int check_resources(const struct server *s, struct arena *a, const struct job *j,
                           struct strs *errors)
{
    bool is_used = j->resized_from_index;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            is_used |= t->resources && !isempty(t->resources->resize);
    if (is_used && s->env->command_version < RESIZE_FORMAT)
        return strs_add(a, errors, "resizing in place needs all servers to be upgraded");
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (s->env->command_version < DEVICES_FORMAT && group_count_device_blocks(g))
            return strs_add(a, errors, "device blocks need all servers to be upgraded");
    return 0;
}

static bool ever_outlasted_deadline(const struct snap *snap, const struct job *j, const char *group)
{
    struct state_iter it;
    const struct job *v = NULL;
    if (j->id) {
        state_job_versions(&it, snap, j->ns, j->id);
        while ((v = state_next(&it)) && !group_outlasts_deadline(job_find_group(v, group)))
            ;
    }
    return v;
}

/* Earlier releases accepted such a kill_timeout, and those jobs can still be changed. */
static int check_updates(struct server *s, struct arena *a, const struct job *j,
                         struct strs *errors, struct strs *warnings)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        if (group_starts_first(g) && s->env->command_version < 6)
            return strs_add(a, errors, "migrate.start_first needs all servers to be upgraded");
        if (!group_outlasts_deadline(g))
            continue;
        const char *text = arena_printf(
            a,
            "Group \"%.256s\" has a kill timeout longer than the group's progress deadline, so "
            "its updates can fail: lower kill_timeout or raise update.progress_deadline",
            nonull(g->name));
        if (!text ||
            strs_add(a, ever_outlasted_deadline(snap, j, g->name) ? warnings : errors, text) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* The job's own update block makes a new version only through the groups that inherit it. */
static int warn_unused_update(const struct snap *snap, struct arena *a, const struct job *j,
                              struct strs *warnings)
{
    const struct job *old = j->id ? state_get_job(snap, j->ns, j->id) : NULL;
    if (!old || !old->update || !j->update ||
        (old->update->max_parallel == j->update->max_parallel &&
         old->update->stagger == j->update->stagger) ||
        !model_equal(&job_schema, old, j, false))
        return 0;
    return strs_add(a, warnings,
                    "the change of the job's own update block has no effect and is not stored, "
                    "because every group overrides it");
}

static int choose_pool(struct server *s, struct arena *a, struct job *j)
{
    if (!isempty(j->node_pool))
        return 0;
    cleanup_snap struct snap *snap = state_pin(s->state);
    return (j->node_pool = arena_strdup(a, fsm_default_pool(snap, j->ns))) ? 0 : -ENOMEM;
}

static int check_cost(struct arena *a, const struct job *j, struct strs *errors)
{
    struct err err;
    if (job_check_cost(j, &err) == 0)
        return 0;
    const char *text = arena_strdup(a, err.text);
    return text ? strs_add(a, errors, text) : -ENOMEM;
}

/* The canaries of a system job are a percentage. */
static int check_canaries(struct arena *a, const struct job *j, int64_t max, struct strs *errors)
{
    double canaries = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        canaries += g->update ? (double)g->update->canary : 0;
    if (max == 0 || job_runs_everywhere(j) || canaries <= (double)max)
        return 0;
    const char *text =
        arena_printf(a, "the job has more canaries than job_max_count allows (the limit is %lld)",
                     (long long)max);
    return text ? strs_add(a, errors, text) : -ENOMEM;
}

int server_check_job(struct server *s, struct rpc_call *call, struct job *j,
                     struct strs *ret_errors, struct strs *ret_warnings)
{
    struct arena *a = call->arena;
    int64_t count = 0, max = s->settings->job_max_count;
    struct strs missing = {0}; /* Kept apart, because job_validate() resets the error list. */
    if (!j->priority)
        j->priority =
            s->settings->job_default_priority ? s->settings->job_default_priority : JOB_PRIORITY;
    if (server_resolve_follows(s, call, j, &missing) < 0 || choose_pool(s, a, j) < 0 ||
        job_canonicalize(a, j) < 0 || job_validate(a, j, ret_errors) < 0 ||
        job_check_priority(
            a, j, s->settings->job_max_priority ? s->settings->job_max_priority : JOB_PRIORITY_MAX,
            ret_errors) < 0 ||
        job_warnings(a, j, ret_warnings) < 0 ||
        server_prepare_services(s, a, j, ret_warnings) < 0 || server_prepare_consul(s, a, j) < 0 ||
        server_prepare_vault(s, a, j, ret_errors) < 0 || server_prepare_secrets(a, j) < 0 ||
        server_prepare_systemd(s, a, j, ret_errors) < 0 ||
        server_prepare_csi(s, a, j, ret_errors) < 0 ||
        server_prepare_disks(s, a, j, ret_errors) < 0 || check_type(s, a, j, ret_errors) < 0 ||
        check_regions(s, a, j, ret_errors) < 0 || check_launches(s, a, j, ret_errors) < 0 ||
        check_resources(s, a, j, ret_errors) < 0 ||
        check_updates(s, a, j, ret_errors, ret_warnings) < 0 ||
        (s->o->check_job && s->o->check_job(a, j, ret_errors, ret_warnings) < 0))
        return -ENOMEM;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *stored = ret_errors->n ? NULL : state_get_job(snap, j->ns, j->id);
    if ((stored && job_adopt_spelling(a, j, stored) < 0) ||
        fsm_check_leader_rules(snap, a, j, ret_errors) < 0 || check_cost(a, j, ret_errors) < 0 ||
        check_canaries(a, j, max, ret_errors) < 0 ||
        warn_unused_update(snap, a, j, ret_warnings) < 0 ||
        (!ret_errors->n && volume_warn_of_unsticky_writers(snap, a, j, ret_warnings) < 0) ||
        (!ret_errors->n && csi_warn_of_stranded_claims(snap, a, stored, j, ret_warnings) < 0))
        return -ENOMEM;
    if (j->update && !(j->update = job_update_summary(a, j)))
        return -ENOMEM;
    for (size_t i = 0; i < missing.n; i++)
        if (strs_add(a, ret_errors, missing.items[i]) < 0)
            return -ENOMEM;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        count += ret_errors->n ? 0 : g->count;
    if (max == 0 || count <= max)
        return 0;
    const char *text =
        arena_printf(a, "total count was greater than configured job_max_count: %lld > %lld",
                     (long long)count, (long long)max);
    return text ? strs_add(a, ret_errors, text) : -ENOMEM;
}

/* Canonicalizes and validates the job. On error, fails the call and returns false. */
static bool prepare_job(struct server *s, struct rpc_call *call, struct job *j,
                        const char **ret_warnings)
{
    struct strs errors = {0}, warnings = {0};
    if (server_check_job(s, call, j, &errors, &warnings) < 0) {
        rpc_fail(call, 503, "out of memory");
        return false;
    }
    if (errors.n) {
        rpc_fail(call, 400, "%s", job_errors_summary(call->arena, &errors));
        return false;
    }
    *ret_warnings = nonull(job_warnings_text(call->arena, &warnings));
    return true;
}

static void on_registered(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct job_register_reply *reply = call->reply;
    reply->job_modify_index = res->job_modify_index;
    reply->eval_create_index = uuid_is_zero(&reply->eval_id) ? 0 : res->index;
}

bool server_accepts_jobs(struct server *s, struct rpc_call *call)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (!state_scheduler_config(snap)->reject_job_registration ||
        (call->acl && acl_is_management(call->acl)))
        return true;
    rpc_fail(call, 403,
             "Job registration, dispatch, and scale are disabled by the scheduler configuration");
    return false;
}

/* What was taken from the stored job, or allowed because of it, holds only while that job stays as
 * it is. So the entry must not name a later index, and a job with fields that only the servers set
 * always names one. Returns false after failing the call. */
static bool bind_to_stored(struct server *s, struct rpc_call *call, struct job *j,
                           struct registration *how)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *stored = state_get_job(snap, j->ns, j->id);
    const uint64_t index = stored ? stored->job_modify_index : 0;
    struct err err;
    if (fsm_check_job_index(how->job_modify_index, index, &err) < 0) {
        rpc_fail(call, 500, "%s", err.text);
        return false;
    }
    job_compare_work(j, stored, s->env->command_version);
    if (how->job_modify_index == UINT64_MAX &&
        (j->follows.n || j->type == JOB_SYSBATCH || !isempty(j->parent_id) || j->dispatched)) {
        how->job_modify_index = index;
        how->derived = true;
    }
    return true;
}

void server_register_job(struct server *s, struct rpc_call *call, struct job *j,
                         const struct registration *how)
{
    struct registration bound = *how;
    struct job_register_reply *reply = rpc_reply(call);
    struct command *c = command_new(call->arena, CMD_JOB_REGISTER);
    const uint64_t followed_until = j->follows_index;
    const char *warnings;
    if (!reply || !c) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (!server_accepts_jobs(s, call) || !prepare_job(s, call, j, &warnings) ||
        !bind_to_stored(s, call, j, &bound))
        return;
    /* Scaling and resizing keep the old values, so a pending variable change must still be
     * followed. */
    if (how->event || j->resized_from_index)
        j->follows_index = followed_until;
    if (s->env->command_version < 6) /* Older servers would take it for a change of the job. */
        j->update = NULL;
    j->submit_time = server_stamp(s);
    struct evaluation *e =
        server_new_eval(s, call->arena, j->ns, j->id, j->type,
                        how->eval_priority ? how->eval_priority : j->priority, how->trigger);
    if (!e || (!job_is_template(j) && objs_add(call->arena, &c->evals, e) < 0)) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (c->evals.n)
        reply->eval_id = e->id;
    c->now = j->submit_time;
    c->job_register.job = j;
    c->job_register.versions_kept = (uint64_t)s->settings->job_tracked_versions;
    c->job_register.job_modify_index = bound.job_modify_index;
    if (how->joint && j->multiregion && !j->stop &&
        (j->type == JOB_SERVICE || j->type == JOB_SYSTEM))
        env_uuid(s->env, &c->job_register.joint);
    if (s->env->command_version >= 3) { /* Older servers cannot read these fields. */
        c->job_register.submission = how->submission;
        c->job_register.event = how->event;
        if (how->event)
            how->event->eval_id = reply->eval_id;
    }
    reply->warnings =
        how->warning ? job_warnings_add(call->arena, warnings, how->warning) : warnings;
    (bound.derived ? server_write_derived : server_write)(s, call, c, on_registered);
}

/* A priority of 0 selects the job's. */
static bool check_eval_priority(struct rpc_call *call, int64_t priority)
{
    if (priority < 0 || priority > 100)
        rpc_fail(call, 400, "the priority of an evaluation is a number from 1 to 100");
    return priority >= 0 && priority <= 100;
}

/* Copies counts and resources from the stored job, so that a deploy does not undo scaling. */
static int preserve_stored(struct server *s, struct rpc_call *call, struct job *j,
                           struct registration *how)
{
    const struct job_register_args *args = call->args;
    struct snap *snap = state_pin(s->state);
    const struct job *old = j->id ? state_get_job(snap, j->ns, j->id) : NULL;
    int r = old ? job_preserve(call->arena, j, old, args->preserve_counts, args->preserve_resources)
                : 0;
    if (!args->enforce_index) {
        how->job_modify_index = old ? old->job_modify_index : 0;
        how->derived = true;
    }
    state_unpin(snap);
    return r;
}

static size_t source_size(const struct job_submission *s)
{
    size_t n = strlen(nonull(s->source)) + strlen(nonull(s->variables));
    for (size_t i = 0; i < s->variable_flags.n; i++)
        n += strlen(s->variable_flags.items[i].key) +
             strlen(nonull(s->variable_flags.items[i].value));
    return n;
}

/* Returns a size as Nomad prints it: "512 B", "2.0 MB", "15 MB". */
static const char *decimal_size(struct arena *a, double bytes)
{
    static const char *const units[] = {"B", "kB", "MB", "GB"};
    size_t unit = 0;
    for (; bytes >= 1000 && unit + 1 < ARRAY_LEN(units); unit++)
        bytes /= 1000;
    return nonull(arena_printf(a, "%.*f %s", unit && bytes < 9.95, bytes, units[unit]));
}

/* An oversized source file is dropped instead of failing the job. */
static void drop_large_source(struct server *s, struct rpc_call *call, struct registration *how)
{
    size_t n = how->submission ? source_size(how->submission) : 0;
    if ((int64_t)n <= s->o->job_max_source_size)
        return;
    how->submission = NULL;
    if (s->o->job_max_source_size > 0)
        how->warning =
            arena_printf(call->arena,
                         "job source size of %s exceeds maximum of %s and will be discarded: the "
                         "job file is not kept (server.job_max_source_size)",
                         decimal_size(call->arena, (double)n),
                         decimal_size(call->arena, (double)s->o->job_max_source_size));
}

static void handle_register(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct job_register_args *args = call->args;
    struct job *j =
        check_eval_priority(call, args->eval_priority) ? job_copy_submitted(s, call) : NULL;
    if (!j)
        return;
    if (!job_spans_regions(j) || !args->this_region)
        j->version = 0; /* Only the server that registers a job in all regions chooses one. */
    if (job_spans_regions(j) && !args->this_region) {
        args->job = j;
        register_in_regions(s, call);
        return;
    }
    if (j->version > INT64_MAX / 2) { /* Later versions must not wrap around. */
        rpc_fail(call, 400, "another region reports an impossible version of the job");
        return;
    }
    if (job_spans_regions(j) && multiregion_find(j->multiregion, s->o->region) < 0) {
        rpc_fail(call, 400, "the job's multiregion block does not list region \"%s\"",
                 s->o->region);
        return;
    }
    struct registration how = {
        .job_modify_index = args->enforce_index ? args->job_modify_index : UINT64_MAX,
        .eval_priority = args->eval_priority,
        .trigger = TRIGGER_JOB_REGISTER,
        .submission = args->submission,
        .joint = args->joint && args->this_region,
    };
    drop_large_source(impl, call, &how);
    if (job_apply_region(call->arena, j, s->o->region) < 0 ||
        ((args->preserve_counts || args->preserve_resources) &&
         preserve_stored(s, call, j, &how) < 0))
        rpc_fail(call, 503, "out of memory");
    else
        server_register_job(s, call, j, &how);
}

static bool allows_purge(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    const struct job_deregister_args *args = call->args;
    return !args->purge || caller_require(call, CAP_PURGE_JOB, args->c.ns, NULL);
}

static void on_deregistered(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct job_register_reply *reply = call->reply;
    reply->job_modify_index = reply->eval_create_index = res->index;
}

static void handle_deregister(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct job_deregister_args *args = call->args;
    if (!check_eval_priority(call, args->eval_priority))
        return;
    struct job_register_reply *reply = rpc_reply(call);
    struct command *c = command_new(call->arena, CMD_JOB_DEREGISTER);
    struct snap *snap = state_pin(s->state);
    const struct job *j = state_get_job(snap, rpc_common_of(call)->ns, args->job_id);
    if (j && j->multiregion && args->global) {
        stop_in_regions(s, call, j->multiregion);
        state_unpin(snap);
        return;
    }
    struct evaluation *e =
        j && reply && c
            ? server_new_eval(s, call->arena, rpc_common_of(call)->ns, args->job_id, j->type,
                              args->eval_priority ? args->eval_priority : j->priority,
                              TRIGGER_JOB_DEREGISTER)
            : NULL;
    uint64_t index = state_index(snap);
    struct strs warnings = {0};
    if (e && csi_warn_of_stranded_claims(snap, call->arena, j, NULL, &warnings) == 0)
        reply->warnings = job_warnings_text(call->arena, &warnings);
    state_unpin(snap);
    if (!j && reply) { /* As in Nomad, a missing job is not an error. */
        rpc_meta_of(call)->index = index;
        rpc_finish(call);
        return;
    }
    if (!e || objs_add(call->arena, &c->evals, e) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    c->now = server_stamp(s);
    c->job_deregister.ns = rpc_common_of(call)->ns;
    c->job_deregister.job_id = args->job_id;
    c->job_deregister.purge = args->purge;
    c->job_deregister.no_shutdown_delay = args->no_shutdown_delay;
    c->job_deregister.versions_kept = (uint64_t)s->settings->job_tracked_versions;
    reply->eval_id = e->id;
    server_write(s, call, c, on_deregistered);
}

static void handle_validate(void *impl, struct rpc_call *call)
{
    struct job_validate_args *args = call->args;
    struct job_validate_reply *reply = rpc_reply(call);
    struct strs warnings = {0};
    struct job *j = job_copy_submitted(impl, call);
    if (!j)
        return;
    if (!reply || job_apply_region(call->arena, j, args->c.region) < 0 ||
        server_check_job(impl, call, j, &reply->validation_errors, &warnings) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->driver_config_validated = true; /* Nomad sets this whenever a server has validated. */
    reply->error = nonull(job_errors_text(call->arena, &reply->validation_errors));
    reply->warnings = nonull(job_warnings_text(call->arena, &warnings));
    rpc_finish(call);
}

/* --- reads --- */

static void *build_job_row(struct rpc_call *call, const void *job, const void *summary,
                           const void *ctx)
{
    const struct job *j = job;
    const struct job_stub_fields *more = ctx;
    struct job_stub *b = arena_new_of(call->arena, struct job_stub);
    if (!b)
        return NULL;
    *b = job_stub_of(j);
    b->summary = summary;
    if (more && more->meta)
        b->meta = j->meta;
    return b;
}

/* Iterates in key order. */
static void list_jobs(struct state_iter *it, const struct snap *snap, enum state_table table,
                      const struct rpc_common *c)
{
    if (streq(c->ns, "*"))
        state_iter_all(it, snap, table);
    else
        state_iter_id_prefix(it, snap, table, c->ns, c->prefix);
}

static int summary_cmp(const struct job_summary *s, const struct job *j)
{
    return strcmp(s->ns, j->ns) ?: strcmp(s->job_id, j->id);
}

/* Both tables have the same order, so a merge join works and allows prefetching. */
static int find_summaries(struct rpc_call *call, const struct snap *snap, const struct objs *jobs,
                          struct objs *ret)
{
    const struct rpc_common *c = rpc_common_of(call);
    struct objs all = {0};
    struct state_iter it;
    if (!jobs->n)
        return 0;
    list_jobs(&it, snap, TABLE_JOB_SUMMARIES, c);
    *ret = (struct objs){arena_array(call->arena, void *, jobs->n), jobs->n};
    if (!ret->items || state_collect(&it, call->arena, &all) < 0)
        return -ENOMEM;
    for (size_t n = 0, k = 0; n < jobs->n && k < all.n;) {
        size_t i = c->reverse ? jobs->n - 1 - n : n;
        objs_fetch_ahead(&all, k, sizeof(struct job_summary), 1); /* Prefetch its strings. */
        objs_fetch_ahead(jobs, i, 0, 1);
        objs_fetch_ahead(jobs, i, sizeof(struct job), 1);
        int order = summary_cmp(all.items[k], jobs->items[i]);
        ret->items[i] = order ? NULL : all.items[k];
        n += order >= 0;
        k += order <= 0;
    }
    return 0;
}

static void filter_jobs(struct objs *jobs, const struct job_list_args *args)
{
    size_t kept = 0;
    if (isempty(args->c.prefix) && isempty(args->node_pool))
        return;
    for (size_t i = 0; i < jobs->n; i++) {
        const struct job *j = jobs->items[i];
        objs_fetch_ahead(jobs, i, sizeof(*j), 1); /* Prefetch its strings. */
        if (has_prefix(j->id, nonull(args->c.prefix)) &&
            (isempty(args->node_pool) || streq(j->node_pool, args->node_pool)))
            jobs->items[kept++] = jobs->items[i];
    }
    jobs->n = kept;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct job_list_reply *reply = call->reply;
    const struct job_list_args *args = call->args;
    const char *pool = args->node_pool;
    struct state_iter it;
    if (!isempty(pool) && !state_get_node_pool(snap, pool))
        return read_error(call, 404, "node pool not found");
    list_jobs(&it, snap, TABLE_JOBS, &args->c);
    /* A list shows the summaries too, which change with every allocation. */
    *ret_key = read_newer_table(snap, TABLE_JOB_SUMMARIES, TABLE_JOBS);
    read_skip_unchanged(call, snap, ret_key, &it);
    if (state_collect(&it, call->arena, &reply->jobs) < 0)
        return read_error(call, 503, "out of memory");
    filter_jobs(&reply->jobs, args);
    int code = read_page(call, &job_schema, PAGE_BY_NAMESPACE, &reply->jobs);
    struct objs summaries = {0};
    if (!code && find_summaries(call, snap, &reply->jobs, &summaries) < 0)
        return read_error(call, 503, "out of memory");
    return code
               ?: read_rows(call, &job_schema, &reply->jobs,
                            (struct row_builder){build_job_row, args->fields, &summaries});
}

static int read_job(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    struct job_args *args = call->args;
    *ret_key = state_key_text(TABLE_JOBS, STATE_BY_ID, args->c.ns, args->job_id);
    struct job_reply *reply = call->reply;
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    call->shared = NULL; /* That cache knows only stored objects. */
    reply->job = j ? job_view(call->arena, j) : NULL;
    return j && !reply->job ? read_error(call, 503, "out of memory") : 0;
}

static int read_allocations(struct server *s, struct rpc_call *call, const struct snap *snap,
                            struct state_key *ret_key)
{
    struct job_args *args = call->args;
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    struct state_iter it;
    *ret_key = state_key_text(TABLE_ALLOCS, ALLOCS_BY_JOB, args->c.ns, args->job_id);
    state_allocs_by_job(&it, snap, args->c.ns, args->job_id);
    read_skip_unchanged(call, snap, ret_key, &it);
    /* Allocations of a purged job of the same name are shown only on request. */
    const struct alloc_listing l = {.job_create_index = j ? j->create_index : 0,
                                    .with_ending = args->all};
    return read_alloc_stubs(call, &it, l);
}

static int read_evaluations(struct server *s, struct rpc_call *call, const struct snap *snap,
                            struct state_key *ret_key)
{
    struct job_args *args = call->args;
    struct evals_reply *reply = call->reply;
    struct state_iter it;
    const struct evaluation *e;
    *ret_key = state_key_text(TABLE_EVALS, EVALS_BY_JOB, args->c.ns, args->job_id);
    state_evals_by_job(&it, snap, args->c.ns, args->job_id);
    while ((e = state_next(&it)))
        if (objs_add(call->arena, &reply->evaluations, (void *)e) < 0)
            return read_error(call, 503, "out of memory");
    return 0;
}

static int read_summary(struct server *s, struct rpc_call *call, const struct snap *snap,
                        struct state_key *ret_key)
{
    struct job_args *args = call->args;
    *ret_key = state_key_text(TABLE_JOB_SUMMARIES, STATE_BY_ID, args->c.ns, args->job_id);
    ((struct job_summary_reply *)call->reply)->summary =
        (struct job_summary *)state_get_job_summary(snap, args->c.ns, args->job_id);
    return 0;
}

static const struct job *find_diff_base(const struct job_args *args, const struct objs *versions)
{
    OBJS_FOR (const struct job, v, *versions)
        if (isempty(args->diff_tag) ? (int64_t)v->version == args->diff_version
                                    : v->tag && streq(v->tag->name, args->diff_tag))
            return v;
    return NULL;
}

/* Compares each version with the requested base version, or else with its predecessor. */
static int read_diffs(struct rpc_call *call, struct job_versions_reply *reply)
{
    const struct job_args *args = call->args;
    const struct job *base = find_diff_base(args, &reply->versions);
    if (!base && !isempty(args->diff_tag))
        return read_error(call, 404, "tag \"%s\" not found", args->diff_tag);
    if (!base && args->diff_version != INT_UNSET)
        return read_error(call, 404, "version %lld not found", (long long)args->diff_version);
    struct budget budget = diff_budget(call->arena);
    struct err why;
    for (size_t i = 0; i + !base < reply->versions.n; i++) {
        struct job_diff *d = job_diff(call->arena, base ? base : reply->versions.items[i + 1],
                                      reply->versions.items[i], true, &budget);
        if (budget.state) {
            budget_error(&budget, &why, -E2BIG);
            return read_error(call, 400, "%s", why.text);
        }
        if (!d || objs_add(call->arena, &reply->diffs, d) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

static int read_submission(struct server *s, struct rpc_call *call, const struct snap *snap,
                           struct state_key *ret_key)
{
    const struct submission_args *args = call->args;
    *ret_key = state_key_text(TABLE_JOBS, STATE_BY_ID, args->c.ns, args->job_id);
    ((struct submission_reply *)call->reply)->submission =
        (struct job_submission *)state_get_job_submission(snap, args->c.ns, args->job_id,
                                                          args->version);
    return 0;
}

static int read_versions(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct state_key *ret_key)
{
    struct job_args *args = call->args;
    struct job_versions_reply *reply = call->reply;
    struct state_iter it;
    const struct job *j;
    int r = 0;
    *ret_key = state_key_text(TABLE_JOBS, STATE_BY_ID, args->c.ns, args->job_id);
    state_job_versions(&it, snap, args->c.ns, args->job_id);
    call->shared = NULL;
    while (r == 0 && (j = state_next(&it))) {
        struct job *view = job_view(call->arena, j);
        r = view ? objs_add(call->arena, &reply->versions, view) : -ENOMEM;
    }
    if (r == 0 && reply->versions.n == 0)
        return read_error(call, 404, "job versions not found");
    if (r == 0 && args->diffs)
        return read_diffs(call, reply);
    return r < 0 ? read_error(call, 503, "out of memory") : 0;
}

#define READ(FN)                                                                                   \
    static void handle_##FN(void *impl, struct rpc_call *call)                                     \
    {                                                                                              \
        server_read(impl, call, FN);                                                               \
    }
READ(read_list)
READ(read_job)
READ(read_allocations)
READ(read_evaluations)
READ(read_summary)
READ(read_versions)
READ(read_submission)

static bool allows_pool(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    const struct job_list_args *args = call->args;
    return caller_require(call, CAP_READ_NODE_POOL, NULL, nonull(args->node_pool));
}

static const struct rpc_method methods[] = {
    {"Job.Register", &job_register_args_schema, &job_register_reply_schema, RPC_WRITE,
     CAP_REGISTER_JOB, handle_register, ON(SUBMITTED, "Job"), .also = job_allows_submission},
    {"Job.Deregister", &job_deregister_args_schema, &job_register_reply_schema, RPC_WRITE,
     CAP_DEREGISTER_JOB, handle_deregister, ON(NAMESPACE), .also = allows_purge},
    {"Job.Validate", &job_validate_args_schema, &job_validate_reply_schema, RPC_ANY_THREAD,
     CAP_READ_JOB, handle_validate, ON(SUBMITTED, "Job")},
    {"Job.Plan", &job_plan_args_schema, &job_plan_reply_schema, RPC_WRITE, CAP_PLAN_JOB,
     handle_plan, ON(SUBMITTED, "Job"), .also = job_allows_plan},
    {"Job.List", &job_list_args_schema, &job_list_reply_schema, RPC_READ, CAP_LIST_JOBS,
     handle_read_list, ON(NAMESPACE)},
    {"NodePool.ListJobs", &pool_jobs_args_schema, &job_list_reply_schema, RPC_READ, CAP_LIST_JOBS,
     handle_read_list, ON(NAMESPACE), .also = allows_pool},
    {"Job.GetJob", &job_args_schema, &job_reply_schema, RPC_READ, CAP_READ_JOB, handle_read_job,
     ON(NAMESPACE)},
    {"Job.Allocations", &job_args_schema, &allocs_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_allocations, ON(NAMESPACE)},
    {"Job.Evaluations", &job_args_schema, &evals_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_evaluations, ON(NAMESPACE)},
    {"Job.Summary", &job_args_schema, &job_summary_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_summary, ON(NAMESPACE)},
    {"Job.GetJobVersions", &job_args_schema, &job_versions_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_versions, ON(NAMESPACE)},
    {"Job.GetJobSubmission", &submission_args_schema, &submission_reply_schema, RPC_READ,
     CAP_READ_JOB, handle_read_submission, ON(NAMESPACE)},
    {"Job.Statuses", &job_statuses_args_schema, &job_statuses_reply_schema, RPC_READ, CAP_READ_JOB,
     server_job_statuses, ON(NAMESPACE)},
};
const struct rpc_endpoint job_endpoint = {methods, ARRAY_LEN(methods)};
