// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_runner.h"
#include "model/launch.h"
#include "model/moving.h"
#include "systemd/relay_unit.h"

/* A broken log relay must not keep the directory from being removed. */
#define OUTPUT_MAX_TIME (5 * NSEC_SEC)
#define AGAIN_MS 50

/* ---- predecessors ---- */

/* Returns the predecessor if it is on this node. One that never started has no data of its own, so
 * callers continue with the one before it. */
static struct alloc_runner *one_before(const struct alloc_runner *ar)
{
    return allocs_find(ar->allocs, &ar->home.alloc->previous_allocation);
}

static bool comes_after(const struct alloc_runner *ar, const struct alloc_runner *before)
{
    const struct alloc_runner *at = one_before(ar);
    while (at && at != before)
        at = alloc_runner_has_begun(at) ? NULL : one_before(at);
    return at;
}

/* An allocation may have taken the place of one of another group, whose disk is not for it. */
static struct alloc_runner *find_predecessor(const struct alloc_runner *ar, struct uuid *ret)
{
    const struct alloc_runner *at = ar;
    for (bool is_own = true;;) {
        struct alloc_runner *before = one_before(at);
        *ret = before || is_own ? at->home.alloc->previous_allocation : (struct uuid){0};
        if (!before)
            return NULL;
        is_own = streq(before->home.alloc->task_group, ar->home.alloc->task_group);
        if (is_own && (alloc_runner_has_begun(before) ||
                       uuid_is_zero(&before->home.alloc->previous_allocation) ||
                       alloc_data_is_there(&before->home.dir, &ar->home)))
            return before;
        at = before;
    }
}

/* An allocation that the servers show as running before it is set up starts again after a restore.
 * It has fetched its predecessor's disk long ago, and may not read it any more. */
struct alloc_runner *alloc_runner_source(const struct alloc_runner *ar, struct uuid *ret)
{
    struct alloc_runner *before = find_predecessor(ar, ret);
    if (!before && ar->home.alloc->client_status == ALLOC_RUNNING)
        *ret = (struct uuid){0};
    /* The other node's data may be newer than a kept disk. */
    if (!before && !uuid_is_zero(ret) && !ar->previous_is_gone)
        return NULL;
    struct alloc_runner *kept = alloc_runner_find_kept_disk(ar, before);
    if (kept)
        *ret = kept->home.id;
    return kept ? kept : before;
}

/* `data_taken` does not outlive the agent, and the allocations in between may be on other nodes. */
const struct alloc_runner *alloc_runner_disk_taker(const struct alloc_runner *ar)
{
    const struct allocation *own = ar->home.alloc;
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        const struct allocation *x = other->home.alloc;
        if (!other->removed && x->create_index > own->create_index && streq(x->name, own->name) &&
            streq(x->ns, own->ns) && streq(x->job_id, own->job_id) &&
            !uuid_is_zero(&x->previous_allocation) && !alloc_is_canary(x) &&
            alloc_runner_takes_data(other) && alloc_data_is_there(&other->home.dir, &other->home))
            return other;
    }
    return NULL;
}

/* ---- state that others read ---- */

static struct alloc_fsm_task *fsm_tasks(const struct alloc_runner *ar)
{
    struct alloc_fsm_task *t = calloc(ar->home.n_tasks + 1, sizeof(*t));
    for (size_t i = 0; t && i < ar->home.n_tasks; i++) {
        const struct task_runner *tr = &ar->home.tasks[i];
        t[i] = (struct alloc_fsm_task){
            .name = tr->task->name,
            .role = alloc_task_role(tr->task),
            .leader = tr->task->leader,
            .waits = tr->fsm.state == TFS_WAIT,
            .killed = tr->fsm.killed,
            .ends_to_rerun = tr->fsm.rerun && task_fsm_has_unit(&tr->fsm),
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
    int32_t status = alloc_fsm_status(t, ar->home.n_tasks, ret_text);
    if (status == ALLOC_PENDING && alloc_runner_moves_data(ar))
        *ret_text = ALLOC_TAKES_DATA;
    if (status == ALLOC_COMPLETE && ar->timed_out)
        *ret_text = ALLOC_TIMED_OUT;
    return status;
}

/* Returns whether the record must be synced to disk. A start needs no sync, because a power cut
 * takes the unit along with the unwritten record. A task that has ended or is stopping must not run
 * again after a power cut. */
static bool must_outlive_power(const struct alloc_runner *ar)
{
    bool must = ar->removed;
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct task_runner *tr = &ar->home.tasks[i];
        must |= tr->fsm.killed || tr->stop_requested || tr->fsm.state > TFS_RUNNING ||
                tr->fsm.restart.count > 0 || tr->status.head.paused != PAUSE_NONE;
    }
    return must;
}

static void encode_record(void *runner, struct buf *out)
{
    struct alloc_runner *ar = runner;
    cleanup_arena struct arena *a = arena_new(0);
    struct alloc_record rec = {.alloc = ar->home.alloc,
                               .job = ar->home.alloc->job,
                               .received_at = ar->received_at,
                               .removed = ar->removed,
                               .disk_kept_until = ar->disk_kept_until,
                               .timed_out = ar->timed_out,
                               .setup_unfinished =
                                   ar->setup == SETUP_BEGUN || ar->setup == SETUP_FAILED,
                               .namespace_user = *ar->home.namespace_user,
                               .checks = ar->checks_record};
    struct alloc_deployment_status health = alloc_runner_verdict(ar);
    rec.health = &health;
    rec.network = ar->home.network ? &ar->home.network->status : NULL;
    out->failed = !a || (ar->allocs->ops->record && ar->allocs->ops->record(ar, a, &rec) < 0);
    for (size_t i = 0; !out->failed && i < ar->home.n_tasks; i++) {
        rec.is_recovering |= alloc_task_is_recovering(ar, &ar->home.tasks[i]);
        struct task_record *t = model_new(&task_record_schema, a);
        out->failed = !t || task_runner_record(&ar->home.tasks[i], a, t) < 0 ||
                      objs_add(a, &rec.tasks, t) < 0;
    }
    if (!out->failed)
        records_encode(&rec, out);
}

int alloc_runner_save(struct alloc_runner *ar, record_saved_cb cb, void *user)
{
    if (ar->freeing)
        return -ECANCELED;
    return record_store_save_latest(ar->home.env->store, &ar->home.id, encode_record, ar,
                                    must_outlive_power(ar), cb, user);
}

void alloc_runner_changed(struct alloc_runner *ar)
{
    ar->version++;
    int r = alloc_runner_save(ar, NULL, NULL);
    if (r < 0)
        log_error("client", "cannot record allocation %s: %s", UUID_Z(&ar->home.id), strerror(-r));
    allocs_soon(ar->allocs, ar);
    ar->allocs->ops->news(ar);
}

/* ---- alloc_context_ops ---- */

static struct alloc_runner *runner_of(struct task_home *h)
{
    return container_of(h, struct alloc_runner, home);
}

static void home_changed(struct task_home *h)
{
    alloc_runner_changed(runner_of(h));
}

static int home_save(struct task_home *h, record_saved_cb cb, void *user)
{
    return alloc_runner_save(runner_of(h), cb, user);
}

static void home_placed(struct task_home *h)
{
    allocs_soon(runner_of(h)->allocs, runner_of(h));
}

static void home_undone(struct task_home *h, bool broken)
{
    alloc_runner_task_undone(runner_of(h), broken);
}

static const struct task_home_ops home_ops = {
    .changed = home_changed, .save = home_save, .placed = home_placed, .undone = home_undone};

/* ---- hooks ---- */

static void fail_all(struct alloc_runner *ar, const char *text)
{
    log_error("client", "allocation %s cannot be set up: %s", UUID_Z(&ar->home.id), text);
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        task_runner_fail(&ar->home.tasks[i], TFE_FAIL, NOTE_SETUP_FAILURE, true, text);
}

static void wake_followers(const struct alloc_runner *ar)
{
    list_for_each (it, &ar->allocs->all) {
        struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (alloc_runner_awaits_setup(other) &&
            (ar->disk_kept_until || comes_after(other, ar) ||
             alloc_wait_is_for(other, &ar->home.id) || uuid_eq(&other->port_holder, &ar->home.id)))
            allocs_soon(ar->allocs, other);
    }
}

static void is_gone(struct alloc_runner *ar)
{
    if (alloc_runner_is_gone(ar))
        return;
    ar->phase = PHASE_GONE;
    ar->allocs->ops->share(ar);
    ar->allocs->ops->news(ar);
    wake_followers(ar);
}

static void on_ready(void *of)
{
    struct alloc_runner *ar = of;
    ar->setup = SETUP_DONE;
    allocs_soon(ar->allocs, ar);
}

static void on_failed(void *of, const struct step *step unused_arg, const struct step_failure *f)
{
    struct alloc_runner *ar = of;
    if (f->error != -ECONNRESET && f->error != -ENOTCONN) { /* Those are retried with the bus. */
        ar->setup = SETUP_FAILED;
        ar->setup_error = strdup(f->err.text);
        fail_all(ar, f->err.text);
    }
    allocs_soon(ar->allocs, ar);
}

static void on_undone(void *of, bool all, bool broken)
{
    struct alloc_runner *ar = of;
    struct client_env *env = ar->home.env;
    is_gone(ar);
    if (!all)
        return;
    if (broken)
        log_error("client", "allocation %s is not removed: the next start of the agent tries again",
                  UUID_Z(&ar->home.id));
    /* An allocation that arrived during the removal may be waiting for a predecessor of this
     * one. */
    wake_followers(ar);
    alloc_runner_free(ar);
    env->ops->freed(env);
}

static const struct steps_ops steps_ops = {
    .ready = on_ready, .failed = on_failed, .undone = on_undone};

/* ---- creating and freeing ---- */

/* The runner's own copy of an allocation from the servers or from a record. */
struct own {
    struct arena *arena;
    struct allocation *alloc;
    struct alloc_job *job;
};

static void own_drop(struct own *o)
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
static int own_copy(struct allocs *all, const struct allocation *alloc, struct own *ret)
{
    struct own o = {.job = alloc_job_get(all, alloc->job)};
    struct allocation lean = *alloc;
    lean.metrics = NULL;
    lean.task_states = (struct omap){0};
    lean.reschedule_tracker = NULL;
    o.alloc = copy_packed(&lean, &o.arena);
    if (!o.alloc || !o.job) {
        own_drop(&o);
        return -ENOMEM;
    }
    o.alloc->job = o.job->job;
    *ret = o;
    return 0;
}

static struct alloc_runner *runner_alloc(struct allocs *all, const struct own *own)
{
    struct alloc_runner *ar = calloc(1, sizeof(*ar));
    if (!ar)
        return NULL;
    ar->allocs = all;
    ar->home.env = all->env;
    ar->home.ops = &home_ops;
    ar->arena = own->arena;
    ar->home.alloc = own->alloc;
    ar->job = own->job;
    ar->home.id = own->alloc->id;
    ar->health = TRI_UNSET;
    ar->received_at = now_wall();
    ar->client_description = "No tasks have started";
    ar->version = 1;
    ar->home.group = job_find_group(own->alloc->job, own->alloc->task_group);
    driver_slice_share(own->alloc->resources, ar->home.group, &ar->share);
    list_init(&ar->node);
    list_init(&ar->dirty_node);
    list_init(&ar->cores_node);
    steps_init(&ar->steps, all->env->alloc_steps, &steps_ops, ar, false);
    /* The record exists already, and after a restore everything else may too. */
    steps_found(&ar->steps);
    ar->home.n_tasks = ar->home.group ? ar->home.group->tasks.n : 0;
    ar->home.tasks = calloc(MAX(ar->home.n_tasks, (size_t)1), sizeof(*ar->home.tasks));
    if (!ar->home.tasks || alloc_dir_of(all->env->config.alloc_dir, all->env->config.run_dir,
                                        &ar->home.id, &ar->home.dir) < 0) {
        free(ar->home.tasks);
        free(ar);
        return NULL;
    }
    return ar;
}

static int enlist(struct alloc_runner *ar, const struct objs *records)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct task *task = ar->home.group->tasks.items[i];
        const struct task_record *rec = NULL;
        for (size_t k = 0; records && k < records->n; k++)
            if (streq(((struct task_record *)records->items[k])->name, task->name))
                rec = records->items[k];
        int r = task_runner_init(&ar->home.tasks[i], &ar->home, task, rec);
        if (r < 0)
            return r;
    }
    int r = map_put(&ar->allocs->by_id, uuid_key(&ar->home.id), ar, NULL);
    if (r == 0)
        list_add_tail(&ar->allocs->all, &ar->node);
    return r;
}

static bool all_dead(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].fsm.state != TFS_DEAD)
            return false;
    return true;
}

/* `rec` is the stored record, or NULL if the allocation is new on this node. */
static int runner_new(struct allocs *all, const struct allocation *alloc,
                      const struct alloc_record *rec, struct alloc_runner **ret)
{
    struct own own;
    int r = own_copy(all, alloc, &own);
    if (r < 0)
        return r;
    struct alloc_runner *ar = runner_alloc(all, &own);
    if (!ar) {
        own_drop(&own);
        return -ENOMEM;
    }
    if (rec) {
        ar->found = true;
        ar->received_at = rec->received_at;
        ar->resumed_at = now_wall();
        ar->was_lost = rec->is_recovering;
        ar->removed = rec->removed;
        ar->disk_kept_until = rec->disk_kept_until;
        ar->timed_out = rec->timed_out;
        ar->setup = rec->setup_unfinished ? SETUP_BEGUN : SETUP_NONE;
        ar->checks_record = rec->checks ? strdup(rec->checks) : NULL;
    }
    if (rec ? rec->namespace_user : task_home_wants_namespace_user(&ar->home))
        user_of_namespace(nonull(alloc->ns), ar->home.namespace_user);
    if (rec && rec->namespace_user)
        user_cache_prefetch(all->env, ar->home.namespace_user);
    if (rec && rec->network)
        ar->home.network = task_network_new(all->env, &ar->home.id, rec->network);
    all->networks += ar->home.network != NULL;
    if (rec && rec->health) {
        ar->health = rec->health->healthy;
        ar->health_at = rec->health->timestamp;
        ar->was_healthy = ar->health == TRI_UNSET ? alloc->healthy_before_update
                                                  : ar->health || rec->health->recovered;
    }
    r = enlist(ar, rec ? &rec->tasks : NULL);
    ar->phase = rec && all_dead(ar) ? PHASE_FOUND_ENDED : PHASE_ACTIVE;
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
    record_store_cancel(ar->home.env->store, ar); /* It may still read the tasks. */
    ar->freeing = true;
    ar->allocs->ops->forget(ar);
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].home)
            task_runner_free(&ar->home.tasks[i]);
    steps_leave(&ar->steps);
    env_timer_free(ar->health_timer);
    env_timer_free(ar->clock_timer);
    units_cancel(ar->home.env->units, ar);
    if (map_get(&ar->allocs->by_id, uuid_key(&ar->home.id)) == ar)
        map_del(&ar->allocs->by_id, uuid_key(&ar->home.id));
    list_del(&ar->node);
    list_del(&ar->dirty_node);
    free(ar->home.tasks);
    free(ar->checks_record);
    free(ar->setup_error);
    alloc_dir_free(&ar->home.dir);
    ar->allocs->networks -= ar->home.network != NULL;
    task_network_free(ar->home.network);
    arena_free(ar->arena);
    alloc_job_put(ar->job);
    free(ar);
    return NULL;
}

/* ---- how long its directory stays ---- */

bool alloc_runner_moves_data(const struct alloc_runner *ar)
{
    struct uuid id;
    return alloc_runner_awaits_setup(ar) && !alloc_runner_has_begun(ar) &&
           alloc_runner_takes_data(ar) && ar->home.group->ephemeral_disk->migrate &&
           !alloc_runner_source(ar, &id) && !uuid_is_zero(&id);
}

static bool output_is_on_its_way(const struct alloc_runner *ar)
{
    char fifo[4200], dir[4200];
    snprintf(fifo, sizeof(fifo), "%s/fifo", ar->home.env->config.run_dir);
    snprintf(dir, sizeof(dir), "%s/alloc/logs", ar->home.dir.path);
    return relay_is_writing(fifo, dir, NULL);
}

/* Its replacement also waits for the allocation before it, and learns that one's ID only here. */
static bool links_to_previous(const struct alloc_runner *ar)
{
    return !alloc_runner_has_begun(ar) && !uuid_is_zero(&ar->home.alloc->previous_allocation);
}

bool alloc_runner_is_needed(const struct alloc_runner *ar)
{
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (alloc_runner_awaits_setup(other) && !alloc_runner_is_done(other) &&
            comes_after(other, ar) && (alloc_runner_takes_data(other) || links_to_previous(ar)))
            return true;
    }
    return now_wall() < alloc_runner_ended_at(ar) + OUTPUT_MAX_TIME && output_is_on_its_way(ar);
}

static void on_again(void *user)
{
    struct allocs *all = user;
    list_for_each (it, &all->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (ar->removed)
            allocs_soon(all, ar);
    }
}

/* ---- set-up: directory and slice ---- */

/* If a setup that lost the system bus is still being undone, the new one begins after that. */
static void set_up(struct alloc_runner *ar)
{
    if (ar->steps.doing == STEPS_BEGIN)
        steps_retry(&ar->steps);
    else if (units_is_up(ar->home.env->units))
        steps_begin(&ar->steps);
}

/* Returns the group's shutdown_delay, the time between deregistering services and stopping
 * tasks. */
static nsec_t own_delay(const struct alloc_runner *ar)
{
    nsec_t delay = ar->home.group ? ar->home.group->shutdown_delay : 0;
    return delay == INT_UNSET ? 0 : delay;
}

/* ---- restarts that a user asked for ---- */

void alloc_runner_restart_task(struct alloc_runner *ar, struct task_runner *tr, bool from_hook)
{
    if (alloc_task_is_sidecar(alloc_task_role(tr->task))) {
        tr->restart_due = from_hook ? RESTART_FROM_HOOK : RESTART_IN_PLACE;
        alloc_runner_changed(ar);
    } else {
        task_runner_restart(tr, from_hook, own_delay(ar));
    }
}

static void restart_sidecars(struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct task_runner *tr = &ar->home.tasks[i];
        if (!alloc_task_is_sidecar(alloc_task_role(tr->task)) &&
            (tr->fsm.triggered || tr->fsm.state == TFS_STOPPING))
            return;
    }
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        struct task_runner *tr = &ar->home.tasks[i];
        int due = tr->restart_due;
        tr->restart_due = RESTART_NONE;
        if (due && !alloc_runner_is_stopping(ar))
            task_runner_restart(tr, due == RESTART_FROM_HOOK, 0);
    }
}

/* ---- the deferred pass ---- */

/* The group's delay applies only before the first task is killed. Tasks that stop after their
 * leader have already had that time. */
static nsec_t group_delay(const struct alloc_runner *ar)
{
    if (ar->home.alloc->desired_transition &&
        ar->home.alloc->desired_transition->no_shutdown_delay == 1)
        return -1;
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].fsm.killed)
            return 0;
    return own_delay(ar);
}

static void kill_tasks(struct alloc_runner *ar, const struct alloc_fsm_task *t,
                       const struct alloc_fsm_answer *answer)
{
    nsec_t delay = group_delay(ar);
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (t[i].kill)
            task_runner_kill(&ar->home.tasks[i], answer->has_kill_note ? &answer->kill_note : NULL,
                             delay);
}

/* A task is dead once its main process is. Its remaining processes are stopped with the slice. */
static void clear_away(struct alloc_runner *ar)
{
    if (ar->phase == PHASE_ENDED)
        steps_undo(&ar->steps, false);
}

/* If the record could not be written, the units are kept, because only they know how the tasks
 * ended. An agent that found neither would run the tasks again. */
static void became_ended(struct alloc_runner *ar, int r)
{
    ar->phase = PHASE_ENDED;
    if (r < 0) {
        alloc_network_mark_stale(ar);
        is_gone(ar);
    } else {
        clear_away(ar);
    }
}

static void on_end_recorded(void *user, int r)
{
    struct alloc_runner *ar = user;
    if (ar->removed)
        allocs_soon(ar->allocs, ar);
    became_ended(ar, r);
}

/* Logs a failure as a warning that names the failed tasks. */
static void log_end(const struct alloc_runner *ar)
{
    cleanup_buf struct buf why = {0};
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].status.head.failed) {
            buf_printf(&why, "; task \"%s\": ", ar->home.tasks[i].task->name);
            task_status_explain(&ar->home.tasks[i].status, &why);
        }
    log_at(why.n ? LOGL_WARN : LOGL_INFO, "client",
           "allocation %s of job \"%s\", group \"%s\" ended: %s%s", UUID_Z(&ar->home.id),
           ar->home.alloc->job_id, ar->home.alloc->task_group,
           ar->timed_out ? ALLOC_TIMED_OUT : ar->client_description, nonull(why.p));
}

static void became_done(struct alloc_runner *ar)
{
    if (ar->phase == PHASE_FOUND_ENDED) {
        became_ended(ar, 0);
        return;
    }
    ar->phase = PHASE_RECORDING_END;
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        task_runner_release(&ar->home.tasks[i]);
    log_end(ar);
    int r = alloc_runner_save(ar, on_end_recorded, ar);
    if (r != 0)
        became_ended(ar, r);
}

static bool nothing_began(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].fsm.state != TFS_WAIT)
            return false;
    return true;
}

/* Resumes the tasks after a reboot, normally once the allocation is set up again. A stopping
 * allocation needs no setup. A delayed setup is not awaited either, or the servers would consider
 * the tasks running meanwhile. */
static void go_on_tasks(struct alloc_runner *ar)
{
    if (ar->phase != PHASE_RETURNING ||
        (alloc_runner_awaits_setup(ar) && !alloc_runner_is_stopping(ar) && !ar->setup_is_delayed))
        return;
    ar->phase = PHASE_ACTIVE;
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        task_runner_resume_completed(&ar->home.tasks[i]);
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        task_runner_resume(&ar->home.tasks[i], NULL);
}

static enum alloc_fsm_goal goal_of(const struct alloc_runner *ar)
{
    return ar->timed_out ? GOAL_TIME_OUT : alloc_runner_is_stopping(ar) ? GOAL_STOP : GOAL_RUN;
}

void alloc_runner_evaluate(struct alloc_runner *ar)
{
    struct alloc_fsm_answer answer;
    if (ar->destroying || ar->phase == PHASE_HELD)
        return;
    if (!ar->allocs->units_known && !ar->home.env->stopping)
        return;
    go_on_tasks(ar);
    if (ar->ports_revoked)
        alloc_runner_end_without_delay(ar, "Another allocation is waiting for a port of this one");
    restart_sidecars(ar);
    nsec_t again = alloc_runner_check_clock(ar);
    if (again)
        alloc_runner_look_at(ar, &ar->clock_timer, again);
    cleanup_free struct alloc_fsm_task *t = fsm_tasks(ar);
    if (!t)
        return;
    alloc_fsm_decide(t, ar->home.n_tasks, goal_of(ar), &answer);
    if (ar->phase == PHASE_FOUND_ENDED && !answer.done)
        ar->phase = PHASE_ACTIVE;
    /* Kill first, so that tasks lost in a reboot do not start meanwhile. */
    kill_tasks(ar, t, &answer);
    if (alloc_runner_awaits_setup(ar) && !answer.done &&
        !(alloc_runner_is_stopping(ar) && nothing_began(ar))) {
        set_up(ar);
        if (alloc_runner_awaits_setup(ar) && !ar->setup_is_delayed)
            return;
    }
    if (!answer.done)
        steps_poll(&ar->steps);
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        steps_retry(&ar->home.tasks[i].steps);
        task_announce_tokens(&ar->home.tasks[i]);
    }
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (t[i].begin && (!alloc_runner_awaits_setup(ar) || ar->home.tasks[i].fsm.killed))
            task_runner_event(&ar->home.tasks[i], &(struct task_fsm_event){.type = TFE_BEGIN});
    if (ar->client_status != answer.client_status) {
        ar->client_status = answer.client_status;
        ar->client_description = answer.description;
        ar->version++;
        ar->allocs->ops->news(ar);
    }
    ar->allocs->ops->looked(ar);
    alloc_runner_check_health(ar);
    if (answer.done && !alloc_runner_is_done(ar))
        became_done(ar);
    clear_away(ar);
    /* Until the end is on disk, the next agent would resume the tasks, and they need all this. */
    if (!alloc_runner_is_done(ar) || ar->phase == PHASE_RECORDING_END || !ar->removed ||
        ar->home.placements > 0)
        return;
    if (alloc_runner_keeps_disk(ar)) {
        alloc_runner_look_at(ar, &ar->clock_timer, ar->disk_kept_until);
        return;
    }
    if (alloc_runner_is_needed(ar)) {
        env_timer_start(ar->allocs->again, on_again, AGAIN_MS);
        return;
    }
    ar->destroying = true;
    steps_found(&ar->steps);      /* The slice may have been created again meanwhile. */
    steps_undo(&ar->steps, true); /* This frees `ar`, now or later. */
}

void alloc_runner_kill_all(struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].fsm.state != TFS_DEAD)
            task_runner_kill(&ar->home.tasks[i], NULL, -1);
}

/* ---- updates and removal ---- */

void alloc_runner_update(struct alloc_runner *ar, const struct allocation *alloc)
{
    struct own own;
    const struct task_group *group;
    if (alloc->alloc_modify_index <= ar->home.alloc->alloc_modify_index)
        return;
    if (own_copy(ar->allocs, alloc, &own) < 0)
        return;
    group = job_find_group(own.alloc->job, own.alloc->task_group);
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        if (group && group_find_task(group, ar->home.tasks[i].task->name))
            continue;
        log_error("client", "update of allocation %s lacks task \"%s\": ignored",
                  UUID_Z(&ar->home.id), ar->home.tasks[i].task->name);
        own_drop(&own);
        return;
    }
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        ar->home.tasks[i].task = group_find_task(group, ar->home.tasks[i].task->name);
    if (!uuid_eq(&own.alloc->deployment_id, &ar->home.alloc->deployment_id)) {
        ar->health = TRI_UNSET; /* A new deployment needs a new verdict. */
        ar->received_at = now_wall();
    }
    arena_free(ar->arena);
    alloc_job_put(ar->job);
    ar->arena = own.arena;
    ar->home.alloc = own.alloc;
    ar->job = own.job;
    ar->home.group = group;
    driver_slice_share(own.alloc->resources, group, &ar->share);
    alloc_runner_changed(ar);
}

bool alloc_runner_was_cut_short(const struct alloc_runner *ar, const struct allocation *alloc)
{
    bool batch =
        ar->home.alloc->job->type == JOB_BATCH || ar->home.alloc->job->type == JOB_SYSBATCH;
    bool killed = false;
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        killed |=
            ar->home.tasks[i].fsm.killed && alloc_task_role(ar->home.tasks[i].task) == ROLE_MAIN;
    return batch && killed && ar->home.alloc->desired_status != ALLOC_RUN && !alloc_terminal(alloc);
}

void alloc_runner_drop_disk(struct alloc_runner *ar)
{
    if (!ar->disk_kept_until)
        return;
    ar->disk_kept_until = 0;
    alloc_runner_changed(ar);
}

void alloc_runner_remove(struct alloc_runner *ar)
{
    ar->removed = true;
    alloc_runner_changed(ar);
}
