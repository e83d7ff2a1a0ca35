// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/alloc/alloc_disk.h"
#include "client/alloc/alloc_runner.h"
#include "model/launch.h"
#include "model/migration.h"
#include "systemd/relay_unit.h"

/* A broken log relay must not keep the directory from being removed. */
#define OUTPUT_MAX_TIME (5 * NSEC_SEC)
#define REMOVAL_POLL_MS 50

/* ---- predecessors ---- */

/* Returns the predecessor if it is on this node. One that never started may have been waiting
 * itself, so callers continue with the one before it. */
static struct alloc_runner *local_predecessor(const struct alloc_runner *ar)
{
    return allocs_find(ar->allocs, &ar->ctx.alloc->previous_allocation);
}

static bool comes_after(const struct alloc_runner *ar, const struct alloc_runner *before)
{
    const struct alloc_runner *at = local_predecessor(ar);
    while (at && at != before)
        at = alloc_runner_has_begun(at) ? NULL : local_predecessor(at);
    return at;
}

/* ---- state that others read ---- */

static struct alloc_fsm_task *fsm_tasks(const struct alloc_runner *ar)
{
    struct alloc_fsm_task *t = calloc(ar->ctx.n_tasks + 1, sizeof(*t));
    for (size_t i = 0; t && i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        t[i] = (struct alloc_fsm_task){
            .name = tr->task->name,
            .role = alloc_task_role(tr->task),
            .leader = tr->task->leader,
            .waits = tr->fsm.state == TFS_WAIT,
            .killed = tr->fsm.killed,
            .ends_to_rerun = tr->fsm.rerun && task_fsm_has_unit(&tr->fsm),
            .awaits_ready = task_awaits_readiness(tr),
            .state = &tr->status.head,
        };
    }
    return t;
}

int32_t alloc_runner_status(struct alloc_runner *ar, const char **ret_text)
{
    cleanup_free struct alloc_fsm_task *t = fsm_tasks(ar);
    if (!t) {
        *ret_text = ar->client_description;
        return ar->client_status;
    }
    int32_t status = alloc_fsm_status(t, ar->ctx.n_tasks, ret_text);
    if (status == ALLOC_PENDING && alloc_disk_is_migrating(ar))
        *ret_text = ALLOC_TAKES_DATA;
    if (status == ALLOC_COMPLETE && ar->timed_out)
        *ret_text = ALLOC_TIMED_OUT;
    return status;
}

/* Returns whether the record must be synced to disk. A start needs no sync, because a power cut
 * takes the unit along with the unwritten record. A task that has ended or is stopping must not run
 * again after a power cut. */
static bool needs_sync(const struct alloc_runner *ar)
{
    bool must = alloc_runner_is_removed(ar) || ar->disk.status == DISK_CLAIMING;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        must |= tr->fsm.killed || tr->stop_requested || tr->fsm.state > TFS_RUNNING ||
                tr->fsm.restart.count > 0 || tr->status.head.paused != PAUSE_NONE;
    }
    return must;
}

static void encode_record(void *runner, struct buf *out)
{
    struct alloc_runner *ar = runner;
    cleanup_arena struct arena *a = arena_new(0);
    struct alloc_record rec = {
        .alloc = ar->ctx.alloc,
        .job = ar->ctx.alloc->job,
        .received_at = ar->received_at,
        .removed = alloc_runner_is_removed(ar),
        .disk = alloc_runner_takes_data(ar) || ar->disk.status ? &ar->disk : NULL,
        .disk_kept_until = ar->disk_kept_until,
        .timed_out = ar->timed_out,
        .setup_unfinished = ar->setup != SETUP_NONE && ar->setup != SETUP_DONE,
        .namespace_user = *ar->ctx.namespace_user,
        .checks = ar->checks_record};
    struct alloc_deployment_status health = alloc_runner_verdict(ar);
    rec.health = &health;
    rec.network = ar->ctx.network ? &ar->ctx.network->status : NULL;
    out->failed = !a || (ar->allocs->ops->record && ar->allocs->ops->record(ar, a, &rec) < 0);
    for (size_t i = 0; !out->failed && i < ar->ctx.n_tasks; i++) {
        rec.is_recovering |= alloc_task_is_recovering(ar, &ar->ctx.tasks[i]);
        struct task_record *t = model_new(&task_record_schema, a);
        out->failed =
            !t || task_runner_record(&ar->ctx.tasks[i], a, t) < 0 || objs_add(a, &rec.tasks, t) < 0;
    }
    if (!out->failed)
        records_encode(&rec, out);
}

int alloc_runner_save(struct alloc_runner *ar, record_saved_cb cb, void *user)
{
    if (ar->freeing)
        return -ECANCELED;
    return record_store_save_latest(ar->ctx.env->store, &ar->ctx.id, encode_record, ar,
                                    needs_sync(ar), cb, user);
}

void alloc_runner_changed(struct alloc_runner *ar)
{
    ar->version++;
    int r = alloc_runner_save(ar, NULL, NULL);
    if (r < 0)
        log_error("client", "cannot record allocation %s: %s", UUID_Z(&ar->ctx.id), strerror(-r));
    allocs_schedule(ar->allocs, ar);
    ar->allocs->ops->changed(ar);
}

/* ---- alloc_context_ops ---- */

static struct alloc_runner *runner_of(struct alloc_context *ac)
{
    return container_of(ac, struct alloc_runner, ctx);
}

static void context_changed(struct alloc_context *ac)
{
    alloc_runner_changed(runner_of(ac));
}

static int context_save(struct alloc_context *ac, record_saved_cb cb, void *user)
{
    return alloc_runner_save(runner_of(ac), cb, user);
}

static void context_schedule(struct alloc_context *ac)
{
    allocs_schedule(runner_of(ac)->allocs, runner_of(ac));
}

static void context_undone(struct alloc_context *ac, bool broken)
{
    alloc_runner_task_undone(runner_of(ac), broken);
}

static const struct alloc_context_ops context_ops = {.changed = context_changed,
                                                     .save = context_save,
                                                     .schedule = context_schedule,
                                                     .undone = context_undone};

/* ---- hooks ---- */

static void fail_all(struct alloc_runner *ar, const char *text)
{
    log_error("client", "allocation %s cannot be set up: %s", UUID_Z(&ar->ctx.id), text);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        task_runner_fail(&ar->ctx.tasks[i], TFE_FAIL, NOTE_SETUP_FAILURE, true, text);
}

static void wake_followers(const struct alloc_runner *ar)
{
    list_for_each (it, &ar->allocs->all) {
        struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (alloc_runner_awaits_setup(other) &&
            (comes_after(other, ar) || alloc_wait_is_for(other, &ar->ctx.id) ||
             uuid_eq(&other->port_holder, &ar->ctx.id)))
            allocs_schedule(ar->allocs, other);
    }
}

static void mark_gone(struct alloc_runner *ar)
{
    if (alloc_runner_is_gone(ar))
        return;
    ar->phase = PHASE_GONE;
    ar->allocs->ops->rebalance(ar);
    ar->allocs->ops->changed(ar);
    wake_followers(ar);
}

static void on_ready(void *owner)
{
    struct alloc_runner *ar = owner;
    ar->setup = SETUP_DONE;
    allocs_schedule(ar->allocs, ar);
}

static void on_failed(void *owner, const struct hook *hook unused_arg, const struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    if (f->error != -ECONNRESET && f->error != -ENOTCONN) { /* Those are retried with the bus. */
        ar->setup = SETUP_FAILED;
        ar->setup_error = strdup(f->err.text);
        fail_all(ar, f->err.text);
    }
    allocs_schedule(ar->allocs, ar);
}

static void on_undone(void *owner, bool all, bool broken)
{
    struct alloc_runner *ar = owner;
    struct client_env *env = ar->ctx.env;
    mark_gone(ar);
    if (!all)
        return;
    if (broken)
        log_error("client", "allocation %s is not removed: the next start of the agent tries again",
                  UUID_Z(&ar->ctx.id));
    /* An allocation that arrived during the removal may be waiting for a predecessor of this
     * one. */
    wake_followers(ar);
    alloc_runner_free(ar);
    env->ops->disk_freed(env);
}

static const struct hooks_ops hooks_ops = {
    .ready = on_ready, .failed = on_failed, .undone = on_undone};

/* ---- creating and freeing ---- */

/* The runner's own copy of an allocation from the servers or from a record. */
struct alloc_copy {
    struct arena *arena;
    struct allocation *alloc;
    struct alloc_job *job;
};

static void free_copy(struct alloc_copy *o)
{
    arena_free(o->arena);
    alloc_job_put(o->job);
}

/* Copies twice: the first copy measures the size, so that the final arena fits exactly. */
static struct allocation *copy_packed(const struct allocation *alloc, struct arena **ret)
{
    cleanup_arena struct arena *scratch = arena_new(4096);
    if (!scratch || !model_copy(&allocation_schema, scratch, alloc))
        return NULL;
    *ret = arena_new(arena_used(scratch));
    return *ret ? model_copy(&allocation_schema, *ret, alloc) : NULL;
}

/* Leaves out the fields that only the servers use. */
static int copy_allocation(struct allocs *all, const struct allocation *alloc,
                           struct alloc_copy *ret)
{
    struct alloc_copy o = {.job = alloc_job_get(all, alloc->job)};
    struct allocation lean = *alloc;
    lean.metrics = NULL;
    lean.task_states = (struct omap){0};
    lean.reschedule_tracker = NULL;
    o.alloc = copy_packed(&lean, &o.arena);
    if (!o.alloc || !o.job) {
        free_copy(&o);
        return -ENOMEM;
    }
    o.alloc->job = o.job->job;
    *ret = o;
    return 0;
}

static struct alloc_runner *runner_alloc(struct allocs *all, const struct alloc_copy *own)
{
    struct alloc_runner *ar = calloc(1, sizeof(*ar));
    if (!ar)
        return NULL;
    ar->allocs = all;
    ar->ctx.env = all->env;
    ar->ctx.ops = &context_ops;
    ar->arena = own->arena;
    ar->ctx.alloc = own->alloc;
    ar->job = own->job;
    ar->ctx.id = own->alloc->id;
    ar->health = TRI_UNSET;
    ar->received_at = now_wall();
    ar->client_description = "No tasks have started";
    ar->version = 1;
    ar->ctx.group = job_find_group(own->alloc->job, own->alloc->task_group);
    driver_slice_share(own->alloc->resources, ar->ctx.group, &ar->share);
    list_init(&ar->node);
    list_init(&ar->dirty_node);
    list_init(&ar->cores_node);
    hooks_init(&ar->hooks, all->env->alloc_hooks, &hooks_ops, ar, false);
    /* The record exists already, and after a restore everything else may too. */
    hooks_assume_begun(&ar->hooks);
    ar->ctx.n_tasks = ar->ctx.group ? ar->ctx.group->tasks.n : 0;
    ar->ctx.tasks = calloc(MAX(ar->ctx.n_tasks, (size_t)1), sizeof(*ar->ctx.tasks));
    if (!ar->ctx.tasks || alloc_dir_of(all->env->config.alloc_dir, all->env->config.run_dir,
                                       &ar->ctx.id, &ar->ctx.dir) < 0) {
        free(ar->ctx.tasks);
        free(ar);
        return NULL;
    }
    return ar;
}

static int register_runner(struct alloc_runner *ar, const struct objs *records)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task *task = ar->ctx.group->tasks.items[i];
        const struct task_record *rec = NULL;
        for (size_t k = 0; records && k < records->n; k++)
            if (streq(((struct task_record *)records->items[k])->name, task->name))
                rec = records->items[k];
        int r = task_runner_init(&ar->ctx.tasks[i], &ar->ctx, task, rec);
        if (r < 0)
            return r;
    }
    int r = map_put(&ar->allocs->by_id, uuid_key(&ar->ctx.id), ar, NULL);
    if (r == 0)
        list_add_tail(&ar->allocs->all, &ar->node);
    return r;
}

static bool all_dead(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state != TFS_DEAD)
            return false;
    return true;
}

/* `rec` is the stored record, or NULL if the allocation is new on this node. */
static int runner_new(struct allocs *all, const struct allocation *alloc,
                      const struct alloc_record *rec, struct alloc_runner **ret)
{
    struct alloc_copy own;
    int r = copy_allocation(all, alloc, &own);
    if (r < 0)
        return r;
    struct alloc_runner *ar = runner_alloc(all, &own);
    if (!ar) {
        free_copy(&own);
        return -ENOMEM;
    }
    if (rec) {
        ar->origin = rec->is_recovering ? ORIGIN_REBOOT : ORIGIN_RECORD;
        ar->received_at = rec->received_at;
        ar->resumed_at = now_wall();
        ar->removal = rec->removed ? REMOVAL_WANTED : REMOVAL_NONE;
        ar->timed_out = rec->timed_out;
        ar->setup = rec->setup_unfinished ? SETUP_BEGUN : SETUP_NONE;
        ar->checks_record = rec->checks ? strdup(rec->checks) : NULL;
    }
    if (rec ? rec->namespace_user : alloc_wants_namespace_user(&ar->ctx))
        user_of_namespace(nonull(alloc->ns), ar->ctx.namespace_user);
    if (rec && rec->namespace_user)
        user_cache_prefetch(all->env, ar->ctx.namespace_user);
    if (rec && rec->network)
        ar->ctx.network = task_network_new(all->env, &ar->ctx.id, rec->network);
    all->networks += ar->ctx.network != NULL;
    if (rec && rec->health) {
        ar->health = rec->health->healthy;
        ar->health_at = rec->health->timestamp;
        ar->was_healthy = ar->health == TRI_UNSET ? alloc->healthy_before_update
                                                  : ar->health || rec->health->recovered;
    }
    r = register_runner(ar, rec ? &rec->tasks : NULL);
    ar->phase = rec && all_dead(ar) ? PHASE_FOUND_ENDED : PHASE_ACTIVE;
    if (r == 0 && rec)
        alloc_disk_restore(ar, rec);
    if (r == 0 && !rec)
        r = alloc_runner_save(ar, NULL, NULL);
    if (r < 0) {
        alloc_runner_free(ar);
        return r;
    }
    *ret = ar;
    return 0;
}

int alloc_runner_new(struct allocs *all, const struct allocation *alloc, struct alloc_runner **ret)
{
    return runner_new(all, alloc, NULL, ret);
}

int alloc_runner_from_record(struct allocs *all, const struct alloc_record *rec,
                             struct alloc_runner **ret)
{
    return runner_new(all, rec->alloc, rec, ret);
}

struct alloc_runner *alloc_runner_free(struct alloc_runner *ar)
{
    if (!ar)
        return NULL;
    record_store_cancel(ar->ctx.env->store, ar); /* It may still read the tasks. */
    ar->freeing = true;
    ar->allocs->ops->release(ar);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].ctx)
            task_runner_free(&ar->ctx.tasks[i]);
    hooks_release(&ar->hooks);
    env_timer_free(ar->health_timer);
    env_timer_free(ar->clock_timer);
    units_cancel(ar->ctx.env->units, ar);
    if (map_get(&ar->allocs->by_id, uuid_key(&ar->ctx.id)) == ar)
        map_del(&ar->allocs->by_id, uuid_key(&ar->ctx.id));
    list_del(&ar->node);
    list_del(&ar->dirty_node);
    free(ar->ctx.tasks);
    free(ar->checks_record);
    free(ar->check_failure);
    free(ar->setup_error);
    alloc_dir_free(&ar->ctx.dir);
    ar->allocs->networks -= ar->ctx.network != NULL;
    task_network_free(ar->ctx.network);
    arena_free(ar->arena);
    alloc_job_put(ar->job);
    free(ar);
    return NULL;
}

/* ---- how long its directory stays ---- */

static bool logs_are_pending(const struct alloc_runner *ar)
{
    char dir[4200];
    snprintf(dir, sizeof(dir), "%s/alloc/logs", ar->ctx.dir.path);
    return relay_is_writing(ar->ctx.env->relay_dir, dir, NULL);
}

/* Its replacement also waits for the allocation before it, and learns that one's ID only here. */
static bool links_to_previous(const struct alloc_runner *ar)
{
    return !alloc_runner_has_begun(ar) && alloc_follows_others(ar->ctx.alloc);
}

static bool is_needed_by(const struct alloc_runner *ar, const struct alloc_runner *other)
{
    if (other->disk.status == DISK_CLAIMING && uuid_eq(&other->disk.source, &ar->ctx.id))
        return other != ar;
    if (!alloc_runner_awaits_setup(other) || alloc_runner_is_done(other))
        return false;
    if (alloc_disk_is_awaited(other) && alloc_disk_is_held(ar) &&
        alloc_disk_is_of_same_instance(ar, other))
        return true;
    return comes_after(other, ar) && (alloc_disk_is_awaited(other) || links_to_previous(ar));
}

bool alloc_runner_is_needed(const struct alloc_runner *ar)
{
    list_for_each (it, &ar->allocs->all)
        if (is_needed_by(ar, list_item(it, struct alloc_runner, node)))
            return true;
    return now_wall() < alloc_runner_ended_at(ar) + OUTPUT_MAX_TIME && logs_are_pending(ar);
}

static void on_removal_timer(void *user)
{
    struct allocs *all = user;
    list_for_each (it, &all->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_runner_is_removed(ar))
            allocs_schedule(all, ar);
    }
}

/* ---- set-up: directory and slice ---- */

/* If a setup that lost the system bus is still being undone, the new one begins after that. */
static void continue_setup(struct alloc_runner *ar)
{
    if (ar->hooks.phase == HOOKS_BEGIN)
        hooks_retry(&ar->hooks);
    else if (units_is_up(ar->ctx.env->units))
        hooks_begin(&ar->hooks);
}

/* Returns the group's shutdown_delay, the time between deregistering services and stopping
 * tasks. */
static nsec_t group_shutdown_delay(const struct alloc_runner *ar)
{
    nsec_t delay = ar->ctx.group ? ar->ctx.group->shutdown_delay : 0;
    return delay == INT_UNSET ? 0 : delay;
}

/* ---- restarts that a user asked for ---- */

void alloc_runner_restart_task(struct alloc_runner *ar, struct task_runner *tr, bool from_hook)
{
    if (alloc_task_is_sidecar(alloc_task_role(tr->task))) {
        tr->restart_due = from_hook ? RESTART_FROM_HOOK : RESTART_IN_PLACE;
        alloc_runner_changed(ar);
    } else {
        task_runner_restart(tr, from_hook, group_shutdown_delay(ar));
    }
}

static void restart_sidecars(struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (!alloc_task_is_sidecar(alloc_task_role(tr->task)) &&
            (tr->fsm.triggered || tr->fsm.state == TFS_STOPPING))
            return;
    }
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_runner *tr = &ar->ctx.tasks[i];
        int due = tr->restart_due;
        tr->restart_due = RESTART_NONE;
        if (due && !alloc_runner_is_stopping(ar))
            task_runner_restart(tr, due == RESTART_FROM_HOOK, 0);
    }
}

/* ---- the deferred pass ---- */

/* The group's delay applies only before the first task is killed. Tasks that stop after their
 * leader have already had that time. */
static nsec_t kill_delay(const struct alloc_runner *ar)
{
    if (ar->ctx.alloc->desired_transition &&
        ar->ctx.alloc->desired_transition->no_shutdown_delay == 1)
        return -1;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.killed)
            return 0;
    return group_shutdown_delay(ar);
}

static void kill_tasks(struct alloc_runner *ar, const struct alloc_fsm_task *t,
                       const struct alloc_fsm_answer *answer)
{
    nsec_t delay = kill_delay(ar);
    ar->is_stop_delayed = ar->allocs->ops->delays_stop && ar->allocs->ops->delays_stop(ar);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (t[i].kill && !ar->is_stop_delayed)
            task_runner_kill(&ar->ctx.tasks[i], answer->has_kill_note ? &answer->kill_note : NULL,
                             delay);
}

/* A task is dead once its main process is. Its remaining processes are stopped with the slice. */
static void tear_down(struct alloc_runner *ar)
{
    if (ar->phase == PHASE_ENDED)
        hooks_undo(&ar->hooks, false);
}

/* If the record could not be written, the units are kept, because only they know how the tasks
 * ended. An agent that found neither would run the tasks again. */
static void mark_ended(struct alloc_runner *ar, int r)
{
    ar->phase = PHASE_ENDED;
    if (r < 0) {
        alloc_network_mark_stale(ar);
        mark_gone(ar);
    } else {
        tear_down(ar);
    }
}

static void on_end_recorded(void *user, int r)
{
    struct alloc_runner *ar = user;
    if (alloc_runner_is_removed(ar))
        allocs_schedule(ar->allocs, ar);
    mark_ended(ar, r);
}

/* Logs a failure as a warning that names the failed tasks. */
static void log_end(const struct alloc_runner *ar)
{
    cleanup_buf struct buf why = {0};
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].status.head.failed) {
            buf_printf(&why, "; task \"%s\": ", ar->ctx.tasks[i].task->name);
            task_status_explain(&ar->ctx.tasks[i].status, &why);
        }
    log_at(why.n ? LOGL_WARN : LOGL_INFO, "client",
           "allocation %s of job \"%s\", group \"%s\" ended: %s%s", UUID_Z(&ar->ctx.id),
           ar->ctx.alloc->job_id, ar->ctx.alloc->task_group,
           ar->timed_out ? ALLOC_TIMED_OUT : ar->client_description, nonull(why.p));
}

static void record_end(struct alloc_runner *ar)
{
    if (ar->phase == PHASE_FOUND_ENDED) {
        mark_ended(ar, 0);
        return;
    }
    ar->phase = PHASE_RECORDING_END;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        task_runner_release(&ar->ctx.tasks[i]);
    log_end(ar);
    int r = alloc_runner_save(ar, on_end_recorded, ar);
    if (r != 0)
        mark_ended(ar, r);
}

static bool nothing_began(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state != TFS_WAIT)
            return false;
    return true;
}

/* Resumes the tasks after a reboot, normally once the allocation is set up again. A stopping
 * allocation needs no setup. A delayed setup is not awaited either, or the servers would consider
 * the tasks running meanwhile. */
static void resume_tasks(struct alloc_runner *ar)
{
    if (ar->phase != PHASE_RETURNING ||
        (alloc_runner_awaits_setup(ar) && !alloc_runner_is_stopping(ar) &&
         ar->setup != SETUP_DELAYED))
        return;
    ar->phase = PHASE_ACTIVE;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        task_runner_resume_completed(&ar->ctx.tasks[i]);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        task_runner_resume(&ar->ctx.tasks[i], NULL);
}

static enum alloc_fsm_goal goal_of(const struct alloc_runner *ar)
{
    return ar->timed_out ? GOAL_TIME_OUT : alloc_runner_is_stopping(ar) ? GOAL_STOP : GOAL_RUN;
}

void alloc_runner_reconcile(struct alloc_runner *ar)
{
    struct alloc_fsm_answer answer;
    if (ar->removal == REMOVAL_UNDOING || ar->phase == PHASE_HELD)
        return;
    if (!ar->allocs->units_known && !ar->ctx.env->stopping)
        return;
    resume_tasks(ar);
    if (ar->ports == PORTS_REVOKED)
        alloc_runner_end_without_delay(ar, "Another allocation is waiting for a port of this one");
    if (alloc_wait_is_pointless(ar))
        alloc_runner_end_without_delay(ar, "The allocation was stopped while it waited for others, "
                                           "so any poststop tasks are skipped");
    restart_sidecars(ar);
    nsec_t again = alloc_runner_check_clock(ar);
    if (again)
        alloc_runner_wake_at(ar, &ar->clock_timer, again);
    cleanup_free struct alloc_fsm_task *t = fsm_tasks(ar);
    if (!t)
        return;
    alloc_fsm_decide(t, ar->ctx.n_tasks, goal_of(ar), &answer);
    if (ar->phase == PHASE_FOUND_ENDED && !answer.done)
        ar->phase = PHASE_ACTIVE;
    /* Kill first, so that tasks lost in a reboot do not start meanwhile. */
    kill_tasks(ar, t, &answer);
    if (alloc_runner_awaits_setup(ar) && !answer.done &&
        !(alloc_runner_is_stopping(ar) && nothing_began(ar))) {
        continue_setup(ar);
        if (alloc_runner_awaits_setup(ar) && ar->setup != SETUP_DELAYED)
            return;
    }
    if (!answer.done)
        hooks_poll(&ar->hooks);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        hooks_retry(&ar->ctx.tasks[i].hooks);
        hooks_poll(&ar->ctx.tasks[i].hooks);
        task_announce_tokens(&ar->ctx.tasks[i]);
    }
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (t[i].begin && (!alloc_runner_awaits_setup(ar) || ar->ctx.tasks[i].fsm.killed))
            task_runner_event(&ar->ctx.tasks[i], &(struct task_fsm_event){.type = TFE_BEGIN});
    if (ar->client_status != answer.client_status) {
        ar->client_status = answer.client_status;
        ar->client_description = answer.description;
        ar->version++;
        ar->allocs->ops->changed(ar);
    }
    ar->allocs->ops->reconciled(ar);
    alloc_runner_check_health(ar);
    if (answer.done && !alloc_runner_is_done(ar))
        record_end(ar);
    tear_down(ar);
    /* Until the end is on disk, the next agent would resume the tasks, and they need all this. */
    if (!alloc_runner_is_done(ar) || ar->phase == PHASE_RECORDING_END ||
        !alloc_runner_is_removed(ar) || ar->ctx.placements > 0)
        return;
    if (alloc_disk_is_held(ar))
        return;
    if (alloc_runner_is_needed(ar)) {
        env_timer_start(ar->allocs->removal_timer, on_removal_timer, REMOVAL_POLL_MS);
        return;
    }
    ar->removal = REMOVAL_UNDOING;
    hooks_assume_begun(&ar->hooks); /* The slice may have been created again meanwhile. */
    hooks_undo(&ar->hooks, true);   /* This frees `ar`, now or later. */
}

void alloc_runner_kill_all(struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state != TFS_DEAD)
            task_runner_kill(&ar->ctx.tasks[i], NULL, -1);
}

/* ---- updates and removal ---- */

void alloc_runner_update(struct alloc_runner *ar, const struct allocation *alloc)
{
    struct alloc_copy own;
    const struct task_group *group;
    if (alloc->alloc_modify_index <= ar->ctx.alloc->alloc_modify_index)
        return;
    if (copy_allocation(ar->allocs, alloc, &own) < 0)
        return;
    group = job_find_group(own.alloc->job, own.alloc->task_group);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        if (group && group_find_task(group, ar->ctx.tasks[i].task->name))
            continue;
        log_error("client", "update of allocation %s lacks task \"%s\": ignored",
                  UUID_Z(&ar->ctx.id), ar->ctx.tasks[i].task->name);
        free_copy(&own);
        return;
    }
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        ar->ctx.tasks[i].task = group_find_task(group, ar->ctx.tasks[i].task->name);
    if (!uuid_eq(&own.alloc->deployment_id, &ar->ctx.alloc->deployment_id)) {
        ar->health = TRI_UNSET; /* A new deployment needs a new verdict. */
        ar->received_at = now_wall();
    }
    arena_free(ar->arena);
    alloc_job_put(ar->job);
    ar->arena = own.arena;
    ar->ctx.alloc = own.alloc;
    ar->job = own.job;
    ar->ctx.group = group;
    const bool was_resized = ar->share.is_resized; /* A restore can undo a resize. */
    driver_slice_share(own.alloc->resources, group, &ar->share);
    ar->share.is_resized |= was_resized;
    if (ar->share.is_resized)
        ar->allocs->ops->rebalance(ar);
    alloc_disk_note_adoption(ar);
    alloc_runner_changed(ar);
}

void alloc_runner_remove(struct alloc_runner *ar)
{
    ar->removal = MAX(ar->removal, (enum alloc_removal)REMOVAL_WANTED);
    alloc_runner_changed(ar);
}
