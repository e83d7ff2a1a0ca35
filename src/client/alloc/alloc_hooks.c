// SPDX-License-Identifier: Apache-2.0
/* The basic hooks of an allocation. Its record is removed last, and only if everything else could
 * be removed. An agent that dies in between, or cannot remove something, therefore finds the record
 * at its next start and tries again. */
#include <errno.h>
#include <stdio.h>

#include "client/alloc/alloc_claim.h"
#include "client/alloc/alloc_disk.h"
#include "client/alloc/alloc_slice.h"

/* ---- record: written first, so that the next agent knows of everything else ---- */

static void on_recorded(void *user, int r)
{
    struct alloc_runner *ar = user;
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    if (r < 0)
        err_errno(&f.err, r, "cannot record the allocation");
    hooks_complete(&ar->hooks, r, &f);
}

/* A vanished disk is recorded before its directory is made again and looks like an empty disk. */
static int write_record(void *owner, struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    ar->setup = SETUP_BEGUN;
    int r = alloc_disk_is_held(ar) && !alloc_dir_exists(&ar->ctx.dir)
                ? alloc_disk_set_status(ar, DISK_PASSED_ON, &f->err)
                : 0;
    if (r == 0)
        r = alloc_runner_save(ar, on_recorded, ar);
    return r < 0 ? r : HOOK_WAITS;
}

static int remove_record(void *owner, struct err *err)
{
    struct alloc_runner *ar = owner;
    int r = ar->hooks.broken ? 0 : record_store_remove(ar->ctx.env->store, &ar->ctx.id);
    return r < 0 ? err_errno(err, r, "record of allocation %s", UUID_Z(&ar->ctx.id)) : 0;
}

const struct hook hook_alloc_record = {
    .name = "record", .begin = write_record, .undo = remove_record};

/* ---- directory ---- */

static int make_directory(void *owner, struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    int r = 0;
    for (size_t i = 0; r == 0 && i < ar->ctx.n_tasks; i++)
        r = alloc_dir_check_task_name(ar->ctx.tasks[i].task->name, &f->err);
    return r < 0 ? r : alloc_dir_make(&ar->ctx.dir, &f->err);
}

struct removal {
    struct env_work work;
    struct alloc_runner *ar; /* Valid as long as the client exists. */
    struct alloc_dir dir;
    int error;
    struct err err;
};

static void run_removal(struct env_work *w)
{
    struct removal *d = container_of(w, struct removal, work);
    d->error = alloc_dir_destroy(&d->dir, &d->err);
}

static void on_removed(struct env_work *w, struct client_env *env)
{
    struct removal *d = container_of(w, struct removal, work);
    const struct hook_failure f = {.err = d->err};
    struct alloc_runner *ar = d->ar;
    int r = d->error;
    alloc_dir_free(&d->dir);
    free(d);
    if (env)
        hooks_complete(&ar->hooks, r, &f);
}

/* Takes ownership of `dir`. A directory in memory is removed at once. One on disk can have any
 * size, so it is queued fairly. */
static int remove_later(struct alloc_runner *ar, struct alloc_dir dir, bool is_in_memory,
                        struct err *err)
{
    struct removal *d = dir.path ? calloc(1, sizeof(*d)) : NULL;
    if (!d) {
        alloc_dir_free(&dir);
        return err_errno(err, -ENOMEM, "%s", ar->ctx.dir.path);
    }
    d->dir = dir;
    d->work = (struct env_work){.run = run_removal, .done = on_removed, .lane = LANE_TREES};
    d->ar = ar;
    if (is_in_memory)
        env_work_queue(ar->ctx.env, &d->work);
    else
        env_work_queue_fairly(ar->ctx.env, &d->work, ar->ctx.alloc->ns);
    return HOOK_WAITS;
}

static int remove_directory(void *owner, struct err *err)
{
    struct alloc_runner *ar = owner;
    const struct client_config *cf = &ar->ctx.env->config;
    struct alloc_dir dir = {0};
    (void)alloc_dir_of(cf->alloc_dir, cf->run_dir, &ar->ctx.id, &dir);
    return remove_later(ar, dir, false, err);
}

const struct hook hook_alloc_directory = {
    .name = "directory", .begin = make_directory, .undo = remove_directory};

/* ---- memory: frees the secrets of ended tasks ---- */

static int remove_secrets(void *owner, struct err *err)
{
    struct alloc_runner *ar = owner;
    const char *path = ar->ctx.dir.secrets;
    return path && access(path, F_OK) == 0
               ? remove_later(ar, (struct alloc_dir){.path = strdup(path)}, true, err)
               : 0;
}

const struct hook hook_alloc_memory = {
    .name = "memory", .per_attempt = true, .undo = remove_secrets};

/* ---- data: waits for the predecessor to end, then takes over its ephemeral disk ---- */

/* healthy_deadline and max_run_duration count from the end of the wait. */
static void end_wait(struct alloc_runner *ar)
{
    if (alloc_runner_is_held_back(ar))
        ar->received_at = now_wall();
    ar->has_taken_over = true;
}

static void cancel_data(void *owner)
{
    alloc_wait_cancel(owner);
    alloc_claim_cancel(owner);
}

static void complete_data(struct alloc_runner *ar, int r, const struct err *err)
{
    const struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = *err};
    end_wait(ar);
    cancel_data(ar);
    hooks_complete(&ar->hooks, r, &f);
}

static int begin_data(void *owner, struct hook_failure *f unused_arg)
{
    struct alloc_runner *ar = owner;
    int r = alloc_claim_is_active(ar) ? HOOK_WAITS : alloc_wait_for_previous(ar, allocs_schedule);
    if (r == 0)
        r = alloc_claim_disk(ar, complete_data);
    if (r != HOOK_WAITS) {
        end_wait(ar);
        cancel_data(ar);
    }
    return r;
}

const struct hook hook_alloc_data = {
    .name = "data", .begin = begin_data, .retry = begin_data, .cancel = cancel_data};

/* ---- tasks: undoes their run-once hooks while their directories still exist ---- */

/* The hook's state counts the tasks that it waits for. Returns whether none is left. */
static bool count_down(struct alloc_runner *ar)
{
    size_t *left = hooks_state(&ar->hooks, &hook_alloc_tasks);
    if (--*left > 0)
        return false;
    hooks_drop_state(&ar->hooks, &hook_alloc_tasks);
    return true;
}

static int undo_tasks(void *owner, struct err *err)
{
    struct alloc_runner *ar = owner;
    size_t *left = hooks_make_state(&ar->hooks, &hook_alloc_tasks, sizeof(*left));
    if (!left)
        return err_errno(err, -ENOMEM, "tasks of allocation %s", UUID_Z(&ar->ctx.id));
    *left = ar->ctx.n_tasks + 1;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        hooks_undo(&ar->ctx.tasks[i].hooks, true);
    return count_down(ar) ? 0 : HOOK_WAITS;
}

void alloc_runner_task_undone(struct alloc_runner *ar, bool broken)
{
    ar->hooks.broken |= broken;
    if (count_down(ar))
        hooks_complete(&ar->hooks, 0, NULL);
}

const struct hook hook_alloc_tasks = {.name = "tasks", .undo = undo_tasks};

/* ---- slice ---- */

/* `err` is NULL on success. */
static void complete_hook(struct alloc_runner *ar, int r, const struct err *err)
{
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    if (err)
        f.err = *err;
    hooks_complete(&ar->hooks, r, &f);
}

static void on_slice(void *user, int r, const struct err *err)
{
    complete_hook(user, r, err);
}

static int make_slice(void *owner, struct hook_failure *f)
{
    const int r = alloc_slice_ensure(owner, true, on_slice, owner, &f->err);
    return r < 0 ? r : HOOK_WAITS;
}

static void postpone_removal(struct alloc_runner *ar)
{
    if (ar->removal == REMOVAL_UNDOING)
        ar->removal = REMOVAL_WANTED;
}

static void on_slice_stopped(void *user, int r, const struct err *err)
{
    struct alloc_runner *ar = user;
    struct allocs *all = ar->allocs;
    if (r == -ECONNRESET) { /* The stop is retried when the system bus is back. */
        postpone_removal(ar);
        allocs_schedule(all, ar);
    }
    complete_hook(ar, r == -ENOENT ? 0 : r, err);
}

static int stop_slice(void *owner, struct err *err)
{
    struct alloc_runner *ar = owner;
    struct unit_name name = unit_name_slice(&ar->ctx.id);
    if (units_reap(ar->ctx.env->units, name.z, on_slice_stopped, ar) == 0)
        return HOOK_WAITS;
    postpone_removal(ar);
    return err_errno(err, -ECONNRESET, "%s", name.z);
}

const struct hook hook_alloc_slice = {
    .name = "slice", .per_attempt = true, .begin = make_slice, .undo = stop_slice};

/* ---- shares: recomputes the limits of the other allocations ---- */

static int begin_shares(void *owner, struct hook_failure *f unused_arg)
{
    struct alloc_runner *ar = owner;
    ar->allocs->ops->rebalance(ar);
    return 0;
}

const struct hook hook_alloc_shares = {
    .name = "shares", .per_attempt = true, .begin = begin_shares};

/* ---- the first hook of each task ---- */

static int start_rank(const struct task *t)
{
    const enum alloc_task_role role = alloc_task_role(t);
    if (role == ROLE_POSTSTOP)
        return 3;
    return role == ROLE_PRESTART || role == ROLE_PRESTART_SIDECAR ? 0 : role == ROLE_MAIN ? 1 : 2;
}

/* The leases that a completed task has rendered for later ones do not survive a reboot. */
static bool restores_shared_files(const struct task_runner *tr)
{
    return tr->lost && tr->leased_templates &&
           (hooks_waiting_for(&tr->hooks, &hook_secrets) || hooks_are_refreshing(&tr->hooks));
}

/* Returns whether a task with sd_notify is starting or restarting, and so has yet to be ready. */
static bool is_becoming_ready(const struct task_runner *tr)
{
    if (!task_systemd(tr->task)->notify || tr->fsm.killed || task_is_paused(&tr->status.head))
        return false;
    if (tr->fsm.state == TFS_BACKOFF)
        return task_restarts_soon(tr);
    return tr->fsm.state != TFS_RUNNING || tr->restart_due || task_awaits_readiness(tr);
}

/* After a reboot, tasks start in the order of their lifecycle again. A task with sd_notify holds
 * back every start in a later stage. A poststop task has limited time to start and may need none of
 * the shared files, so it does not wait out an outage. */
static bool awaits_earlier_task(const struct alloc_runner *ar, const struct task_runner *later)
{
    const bool is_poststop = alloc_task_role(later->task) == ROLE_POSTSTOP;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (start_rank(tr->task) < start_rank(later->task) &&
            (tr->fsm.state == TFS_DEAD ? ar->origin == ORIGIN_REBOOT && restores_shared_files(tr) &&
                                             !(is_poststop && tr->status.outages)
                                       : alloc_task_is_recovering(ar, tr) || is_becoming_ready(tr)))
            return true;
    }
    return false;
}

/* After a reboot, tasks resume their attempts whatever the state of the allocation's hooks is. */
static int await_allocation(void *owner, struct hook_failure *f)
{
    const struct task_runner *tr = owner;
    const struct alloc_runner *ar = container_of(tr->ctx, struct alloc_runner, ctx);
    f->final = true;
    if (ar->setup == SETUP_FAILED)
        return err_set(&f->err, -EIO, "%s", nonull(ar->setup_error));
    return ar->setup == SETUP_DONE && !ar->awaits_contact &&
                   !alloc_runner_awaits_servers_until(ar) && !awaits_earlier_task(ar, tr)
               ? 0
               : HOOK_WAITS;
}

static void stop_awaiting(void *owner unused_arg)
{
}

const struct hook hook_allocation = {.name = "allocation",
                                     .per_attempt = true,
                                     .begin = await_allocation,
                                     .retry = await_allocation,
                                     .cancel = stop_awaiting};
