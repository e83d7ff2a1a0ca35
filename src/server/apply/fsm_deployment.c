// SPDX-License-Identifier: Apache-2.0
/* Applies the state transitions of deployments (model/deployment.h) together with their effects. A
 * failure can revert the job, a promotion stops the allocations that the canaries replace, and a
 * job change cancels the outdated deployment. */
#include "model/move.h"
#include "model/deployment.h"

#include "base/hash.h"
#include "model/release.h"
#include "sched/rules/availability.h"
#include "sched/reconcile/reconcile.h"
#include "model/resize.h"
#include "server/apply/fsm_parts.h"
#include "state/by_group.h"

static struct deployment *copy_deployment(struct fsm_apply *f, const struct deployment *d)
{
    struct deployment *own = model_copy(&deployment_schema, f->arena, d);
    if (!own)
        abort();
    own->modify_time = f->cmd->now;
    return own;
}

static struct allocation *copy_alloc(struct fsm_apply *f, const struct allocation *x)
{
    struct allocation *own = model_copy(&allocation_schema, f->arena, x);
    if (!own || (!own->deployment_status &&
                 !(own->deployment_status = model_new(&alloc_deployment_status_schema, f->arena))))
        abort();
    own->modify_time = f->cmd->now;
    return own;
}

/* Does nothing if the deployment's status does not allow the event. */
static void end_deployment(struct fsm_apply *f, const struct deployment *d, enum deployment_event e,
                           const char *description)
{
    int status = deployment_transition(d->status, e);
    if (status < 0)
        return;
    struct deployment *own = copy_deployment(f, d);
    own->status = status;
    own->status_description = description;
    state_upsert_deployment(f->st, own);
}

void fsm_outdate_deployment(struct fsm_apply *f, const char *ns, const char *job_id)
{
    const struct deployment *d = state_latest_deployment(f->snap, ns, job_id);
    const struct job *j = state_get_job(f->snap, ns, job_id);
    bool stops = !j || j->stop;
    if (d && (stops || !deployment_is_of(d, j)))
        end_deployment(f, d, DEPLOYMENT_CANCEL,
                       stops ? DEPLOYMENT_JOB_STOPPED : DEPLOYMENT_JOB_CHANGED);
}

/* --- creation, and updates from plans --- */

/* An update that is never placed must fail too. A job's first version waits for capacity. */
static void start_deadlines(struct fsm_apply *f, struct deployment *d)
{
    for (size_t i = 0; i < d->task_groups.n; i++) {
        struct deployment_state *s = d->task_groups.items[i].value;
        if (s->progress_deadline)
            s->require_progress_by = deployment_next_deadline(d, s, f->cmd->now);
    }
}

static void create_deployment(struct fsm_apply *f, struct deployment *d)
{
    const struct deployment *waiting = state_get_deployment(f->snap, &d->id);
    if (waiting && waiting->task_groups.n)
        return;
    d->create_time = d->modify_time = f->cmd->now;
    struct deployment *own = waiting ? copy_deployment(f, waiting) : d;
    own->task_groups = d->task_groups;
    if (deployment_runs(own))
        own->status_description = d->status_description;
    if (f->cmd->version >= 6 && own->job_version > 0 && !deployment_terminal(own))
        start_deadlines(f, own);
    state_upsert_deployment(f->st, own);
}

void fsm_await_regions(struct fsm_apply *f, const struct job *j)
{
    struct deployment *d = deployment_new(f->arena, j);
    if (!d)
        abort();
    d->id = f->cmd->job_register.joint;
    d->multiregion = true;
    d->status = DEPLOYMENT_PENDING;
    d->status_description = DEPLOYMENT_IS_PENDING;
    create_deployment(f, d);
}

static void resize_groups(struct fsm_apply *f, const struct omap *groups)
{
    const struct deployment *d = state_get_deployment(f->snap, &f->cmd->plan.deployment_id);
    if (!d || deployment_terminal(d))
        return;
    struct deployment *own = copy_deployment(f, d);
    for (size_t i = 0; i < groups->n; i++) {
        const struct deployment_state *wanted = groups->items[i].value;
        struct deployment_state *s = omap_get(&own->task_groups, groups->items[i].key);
        if (!s)
            continue;
        s->desired_total = wanted->desired_total;
        s->desired_canaries = wanted->desired_canaries;
    }
    state_upsert_deployment(f->st, own);
}

void fsm_plan_deployment(struct fsm_apply *f)
{
    if (f->cmd->plan.begun)
        create_deployment(f, f->cmd->plan.begun);
    if (f->cmd->plan.resized.n)
        resize_groups(f, &f->cmd->plan.resized);
}

/* The last entry of a plan has the evaluation, which tells whether all was placed. */
static void describe_progress(struct fsm_apply *f, const struct deployment *d)
{
    OBJS_FOR (const struct evaluation, e, f->cmd->evals) {
        if (!uuid_eq(&e->id, &f->cmd->plan.eval_id))
            continue;
        const char *text =
            e->failed_tg_allocs.n ? DEPLOYMENT_NEEDS_CAPACITY : deployment_running_text(d);
        if (streq(text, d->status_description))
            return;
        struct deployment *own = copy_deployment(f, d);
        own->status_description = text;
        state_upsert_deployment(f->st, own);
        return;
    }
}

void fsm_plan_finish_deployment(struct fsm_apply *f)
{
    const struct deployment *d = state_get_deployment(f->snap, &f->cmd->plan.deployment_id);
    if (!d)
        return;
    if (f->cmd->plan.deployed && d->multiregion)
        end_deployment(f, d, DEPLOYMENT_BLOCK, DEPLOYMENT_IS_BLOCKED);
    else if (f->cmd->plan.deployed)
        end_deployment(f, d, DEPLOYMENT_SUCCEED, DEPLOYMENT_IS_DONE);
    else if (f->cmd->version >= 6 && deployment_runs(d))
        describe_progress(f, d);
}

/* --- failure --- */

/* Scaling is no part of an update that has failed, so a group keeps the count to which it was last
 * scaled since the stable version. Returns whether that has changed `j`, a copy of that version. */
static bool keep_scaled_counts(struct fsm_apply *f, const struct job *stable, struct job *j)
{
    cleanup_map struct map scaled = {0};
    struct state_iter it;
    state_job_versions(&it, f->snap, j->ns, j->id);
    const struct job *later = state_next(&it);
    if (job_is_rescaled(later, stable)) /* The scaling itself has failed. */
        return false;
    for (const struct job *v; (v = state_next(&it)) && v->version >= stable->version; later = v) {
        const size_t n = job_is_rescaled(v, later) ? v->task_groups.n : 0;
        for (size_t i = 0; i < n; i++) {
            const struct task_group *before = v->task_groups.items[i];
            struct task_group *after = later->task_groups.items[i];
            if (before->count != after->count && !map_get(&scaled, str_of(after->name)) &&
                map_put(&scaled, str_of(after->name), after, NULL) < 0)
                abort();
        }
    }
    bool has_changed = false;
    OBJS_FOR (struct task_group, g, j->task_groups) {
        const struct task_group *last = map_get(&scaled, str_of(g->name));
        has_changed |= last && last->count != g->count;
        g->count = last ? last->count : g->count;
    }
    return has_changed;
}

static struct job *copy_for_revert(struct fsm_apply *f, const struct job *stable,
                                   const struct job *failed)
{
    struct job *j = model_copy(&job_schema, f->arena, stable);
    if (!j || (f->cmd->version >= REVERTED_FOLLOWS_FORMAT &&
               job_note_reverted_releases(f->arena, j, failed, NULL) < 0))
        abort();
    return j;
}

/* Registers `j`, a copy of the stable version, with its source text, as the newest version. */
static void restore_version(struct fsm_apply *f, const struct job *stable, struct job *j,
                            const struct deployment *d, const char *why)
{
    const struct job_submission *text =
        state_get_job_submission(f->snap, stable->ns, stable->id, stable->version);
    struct job_submission *own = text ? model_copy(&job_submission_schema, f->arena, text) : NULL;
    if (text && !own)
        abort();
    const struct job *failed = state_get_job(f->snap, stable->ns, stable->id);
    j->resized_from_index =
        f->cmd->version >= RESIZE_FORMAT && failed && job_is_resized_in_place(stable, failed)
            ? failed->job_modify_index
            : 0;
    j->stable = false;
    j->actor = NULL;
    /* The changes of variables that the failed version has seen must not deploy it again. */
    if (f->cmd->version >= REVERTED_FOLLOWS_FORMAT && j->follows.n)
        j->follows_index = failed && failed->follows.n ? failed->follows_index : f->result->index;
    if (f->cmd->version >= 6) {
        if (keep_scaled_counts(f, stable, j))
            own = NULL;
        j->submit_time = f->cmd->now;
        j->status_description = arena_printf(f->arena, JOB_REVERTED "%llu to version %llu: %s",
                                             (unsigned long long)d->job_version,
                                             (unsigned long long)stable->version, why);
        if (!j->status_description)
            abort();
    }
    state_keep_versions(f->st, f->cmd->deployment.versions_kept);
    state_upsert_job(f->st, j, JOB_NEW_VERSION);
    const struct job *now = state_get_job(f->snap, stable->ns, stable->id);
    if (own) {
        own->version = now->version;
        state_upsert_job_submission(f->st, own);
    }
    f->result->reverted = true;
    f->result->reverted_version = stable->version;
}

/* Reverts the job if it has a different stable version. Returns the deployment's description. */
static const char *revert_job(struct fsm_apply *f, const struct deployment *d, const char *why)
{
    const struct job *stable = state_revert_target(f->snap, d),
                     *now = state_get_job(f->snap, d->ns, d->job_id);
    struct job *restored = stable && now ? copy_for_revert(f, stable, now) : NULL;
    bool same = restored && model_equal(&job_schema, restored, now, false);
    const char *text =
        !stable || !now
            ? arena_printf(f->arena, "%s - no stable job version to auto revert to", why)
        : same ? arena_printf(f->arena,
                              "%s - not rolling back to stable job version %llu as current job has "
                              "same specification",
                              why, (unsigned long long)stable->version)
               : arena_printf(f->arena, "%s - rolling back to job version %llu", why,
                              (unsigned long long)stable->version);
    if (!text)
        abort();
    if (stable && now && !same)
        restore_version(f, stable, restored, d, why);
    return text;
}

static void fail_deployment(struct fsm_apply *f, struct deployment *d)
{
    const char *why = f->cmd->deployment.why;
    d->status_description = f->cmd->deployment.revert ? revert_job(f, d, why) : why;
}

/* --- promotion --- */

/* fsm_deployment() has sorted the names. */
static bool is_selected_group(const struct fsm_apply *f, const char *group)
{
    const struct strs *groups = &f->cmd->deployment.groups;
    return groups->n == 0 || bsearch(&group, groups->items, groups->n, sizeof(*groups->items),
                                     compare_string_pointers);
}

static bool is_good_canary(const struct fsm_apply *f, const struct allocation *x)
{
    if (f->cmd->version >= 6)
        return alloc_is_ready_canary(x, state_get_node(f->snap, &x->node_id));
    return alloc_is_canary(x) && deployment_health_of(x) == 1 && !alloc_terminal(x);
}

static int64_t count_good_canaries(const struct fsm_apply *f, struct objs allocs)
{
    int64_t n = 0;
    OBJS_FOR (const struct allocation, x, allocs)
        n += is_good_canary(f, x);
    return n;
}

static bool may_promote(struct fsm_apply *f, const struct deployment *d)
{
    for (size_t i = 0; i < f->cmd->deployment.groups.n; i++)
        if (!omap_get(&d->task_groups, f->cmd->deployment.groups.items[i])) {
            fsm_refuse(f, 400, "Task group \"%s\" is not part of the deployment",
                       f->cmd->deployment.groups.items[i]);
            return false;
        }
    cleanup_map struct map by_group = {0};
    struct state_iter it;
    state_allocs_by_deployment(&it, f->snap, &d->id);
    if (allocs_by_group(&it, f->arena, &by_group) < 0)
        abort();
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const char *group = d->task_groups.items[i].key;
        const struct deployment_state *s = d->task_groups.items[i].value;
        int64_t good = is_selected_group(f, group) && deployment_waits_for_promotion(s)
                           ? count_good_canaries(f, allocs_of_group(&by_group, group))
                           : s->desired_canaries;
        if (good >= s->desired_canaries)
            continue;
        fsm_refuse(f, 400, "Task group \"%s\" has %lld/%lld healthy allocations", group,
                   (long long)good, (long long)s->desired_canaries);
        return false;
    }
    return true;
}

/* Stops the allocations that have the same names as the promoted canaries. One may have joined the
 * deployment, if a move has taken it to a node where it could be updated in place. */
static void stop_replaced(struct fsm_apply *f, const struct deployment *d, const struct map *names)
{
    struct state_iter it;
    const struct allocation *x;
    struct objs ended = {0};
    state_allocs_by_job(&it, f->snap, d->ns, d->job_id);
    while ((x = state_next(&it)))
        if (!alloc_terminal(x) && map_get(names, str_of(x->name)) &&
            (!uuid_eq(&x->deployment_id, &d->id) ||
             (f->cmd->version >= MOVE_FORMAT && !alloc_is_canary(x))) &&
            objs_add(f->arena, &ended, (void *)(uintptr_t)x) < 0)
            abort();
    OBJS_FOR (const struct allocation, old, ended) {
        struct allocation *own = copy_alloc(f, old);
        fsm_mark_stopped(f, own, STOP_NOT_NEEDED);
        state_upsert_alloc(f->st, own);
    }
}

/* A system job's canaries have already replaced their predecessors, whatever their health. */
static bool is_promoted(const struct fsm_apply *f, const struct allocation *x)
{
    return job_runs_everywhere(x->job) ? alloc_is_canary(x) : is_good_canary(f, x);
}

static void promote_canaries(struct fsm_apply *f, const struct deployment *d)
{
    struct state_iter it;
    const struct allocation *x;
    struct objs good = {0};
    struct map names = {0};
    state_allocs_by_deployment(&it, f->snap, &d->id);
    while ((x = state_next(&it)))
        if (is_selected_group(f, x->task_group) && is_promoted(f, x) &&
            objs_add(f->arena, &good, copy_alloc(f, x)) < 0)
            abort();
    OBJS_FOR (struct allocation, own, good)
        if (!job_runs_everywhere(own->job) && map_put(&names, str_of(own->name), own, NULL) < 0)
            abort();
    stop_replaced(f, d, &names);
    OBJS_FOR (struct allocation, own, good) {
        own->deployment_status->canary = false;
        own->deployment_status->modify_index = f->result->index;
        state_upsert_alloc(f->st, own);
    }
    map_free(&names);
}

static void promote_groups(struct fsm_apply *f, struct deployment *d)
{
    for (size_t i = 0; i < d->task_groups.n; i++) {
        struct deployment_state *s = d->task_groups.items[i].value;
        if (!is_selected_group(f, d->task_groups.items[i].key))
            continue;
        s->promoted = true;
        if (s->require_progress_by)
            s->require_progress_by = deployment_next_deadline(d, s, f->cmd->now);
    }
    if (d->status == DEPLOYMENT_RUNNING)
        d->status_description = deployment_running_text(d);
}

/* --- pause and health --- */

static void resume_deployment(struct deployment *d, nsec_t now)
{
    for (size_t i = 0; d->paused_at && i < d->task_groups.n; i++) {
        struct deployment_state *s = d->task_groups.items[i].value;
        if (s->require_progress_by)
            s->require_progress_by += now - d->paused_at;
    }
    d->paused_at = 0;
    d->status_description = deployment_running_text(d);
}

static void set_health(struct fsm_apply *f, const struct deployment *d, const struct uuids *ids,
                       bool healthy)
{
    for (size_t i = 0; i < ids->n; i++) {
        const struct allocation *x = state_get_alloc(f->snap, &ids->items[i]);
        if (!x || !uuid_eq(&x->deployment_id, &d->id))
            continue;
        if (x->modify_index == f->result->index && x->deployment_status->healthy == healthy)
            continue; /* An earlier release has logged the ID more than once. */
        struct allocation *own = copy_alloc(f, x);
        own->deployment_status->healthy = healthy;
        own->deployment_status->recovered = false;
        own->deployment_status->timestamp = f->cmd->now;
        state_upsert_alloc(f->st, own);
    }
}

static bool check_alloc_ids(struct fsm_apply *f, const struct deployment *d,
                            const struct uuids *ids)
{
    for (size_t i = 0; i < ids->n; i++) {
        const struct allocation *x = state_get_alloc(f->snap, &ids->items[i]);
        if (x && uuid_eq(&x->deployment_id, &d->id))
            continue;
        fsm_refuse(f, 400, "Allocation \"%s\" %s", UUID_Z(&ids->items[i]),
                   x ? "is not part of the deployment" : "does not exist");
        return false;
    }
    return true;
}

static bool validate_event(struct fsm_apply *f, const struct deployment *d)
{
    return check_alloc_ids(f, d, &f->cmd->deployment.healthy) &&
           check_alloc_ids(f, d, &f->cmd->deployment.unhealthy) &&
           (f->cmd->deployment.event != DEPLOYMENT_PROMOTE || may_promote(f, d));
}

/* Changes only the deployment. A promotion updates the allocations after it is stored. */
static void apply_event(struct fsm_apply *f, struct deployment *d, enum deployment_event e)
{
    switch (e) {
    case DEPLOYMENT_PAUSE:
        d->paused_at = d->paused_at ? d->paused_at : f->cmd->now;
        d->status_description = DEPLOYMENT_IS_PAUSED;
        break;
    case DEPLOYMENT_UNBLOCK:
        d->status_description = DEPLOYMENT_IS_DONE;
        break;
    case DEPLOYMENT_START:
    case DEPLOYMENT_RESUME:
        resume_deployment(d, f->cmd->now);
        break;
    case DEPLOYMENT_PROMOTE:
        promote_groups(f, d);
        break;
    case DEPLOYMENT_FAIL:
        fail_deployment(f, d);
        break;
    default:
        break;
    }
}

void fsm_deployment(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    enum deployment_event e = (enum deployment_event)c->deployment.event;
    const struct deployment *d = state_get_deployment(f->snap, &c->deployment.id);
    int status = d ? deployment_transition(d->status, e) : -1;
    if (!d) {
        fsm_refuse(f, 404, "deployment not found");
        return;
    }
    if (status < 0) {
        deployment_transition_error(d, e, &f->result->err);
        f->result->code = 400;
        return;
    }
    if (c->deployment.groups.n > 1)
        qsort(c->deployment.groups.items, c->deployment.groups.n, sizeof(char *),
              compare_string_pointers);
    if (!validate_event(f, d))
        return;
    set_health(f, d, &c->deployment.healthy, true);
    set_health(f, d, &c->deployment.unhealthy, false);
    struct deployment *own = copy_deployment(f, state_get_deployment(f->snap, &c->deployment.id));
    own->status = status;
    apply_event(f, own, e);
    state_upsert_deployment(f->st, own);
    if (e == DEPLOYMENT_PROMOTE)
        promote_canaries(f, own);
    const struct job *j = state_get_job(f->snap, own->ns, own->job_id);
    OBJS_FOR (struct evaluation, v, c->evals)
        v->job_modify_index = j ? j->job_modify_index : 0;
    fsm_put_evals(f);
}
