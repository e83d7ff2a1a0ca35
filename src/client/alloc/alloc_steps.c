// SPDX-License-Identifier: Apache-2.0
/* The basic hooks of an allocation. Its record is removed last, and only if everything else could
 * be removed. An agent that dies in between, or cannot remove something, therefore finds the record
 * at its next start and tries again. */
#include <errno.h>
#include <stdio.h>

#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_runner.h"

/* ---- record: written first, so that the next agent knows of everything else ---- */

static void on_recorded(void *user, int r)
{
    struct alloc_runner *ar = user;
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    if (r < 0)
        err_errno(&f.err, r, "cannot record the allocation");
    steps_went(&ar->steps, r, &f);
}

static int write_record(void *of, struct step_failure *f unused_arg)
{
    struct alloc_runner *ar = of;
    ar->setup = SETUP_BEGUN;
    int r = alloc_runner_save(ar, on_recorded, ar);
    return r < 0 ? r : STEP_WAITS;
}

static int remove_record(void *of, struct err *err)
{
    struct alloc_runner *ar = of;
    int r = ar->steps.broken ? 0 : record_store_remove(ar->home.env->store, &ar->home.id);
    return r < 0 ? err_errno(err, r, "record of allocation %s", UUID_Z(&ar->home.id)) : 0;
}

const struct step step_alloc_record = {
    .name = "record", .begin = write_record, .undo = remove_record};

/* ---- directory ---- */

static int make_directory(void *of, struct step_failure *f)
{
    const struct alloc_runner *ar = of;
    int r = 0;
    for (size_t i = 0; r == 0 && i < ar->home.n_tasks; i++)
        r = alloc_dir_check_task_name(ar->home.tasks[i].task->name, &f->err);
    return r < 0 ? r : alloc_dir_make(&ar->home.dir, &f->err);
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
    const struct step_failure f = {.err = d->err};
    struct alloc_runner *ar = d->ar;
    int r = d->error;
    alloc_dir_free(&d->dir);
    free(d);
    if (env)
        steps_went(&ar->steps, r, &f);
}

/* Takes ownership of `dir`. A directory in memory is removed at once. One on disk can have any
 * size, so it is queued fairly. */
static int remove_later(struct alloc_runner *ar, struct alloc_dir dir, bool is_in_memory,
                        struct err *err)
{
    struct removal *d = dir.path ? calloc(1, sizeof(*d)) : NULL;
    if (!d) {
        alloc_dir_free(&dir);
        return err_errno(err, -ENOMEM, "%s", ar->home.dir.path);
    }
    d->dir = dir;
    d->work = (struct env_work){.run = run_removal, .done = on_removed, .lane = LANE_TREES};
    d->ar = ar;
    if (is_in_memory)
        env_work_queue(ar->home.env, &d->work);
    else
        env_work_queue_fairly(ar->home.env, &d->work, ar->home.alloc->ns);
    return STEP_WAITS;
}

static int remove_directory(void *of, struct err *err)
{
    struct alloc_runner *ar = of;
    const struct client_config *cf = &ar->home.env->config;
    struct alloc_dir dir = {0};
    (void)alloc_dir_of(cf->alloc_dir, cf->run_dir, &ar->home.id, &dir);
    return remove_later(ar, dir, false, err);
}

const struct step step_alloc_directory = {
    .name = "directory", .begin = make_directory, .undo = remove_directory};

/* ---- memory: frees the secrets of ended tasks ---- */

static int remove_secrets(void *of, struct err *err)
{
    struct alloc_runner *ar = of;
    const char *path = ar->home.dir.secrets;
    return path && access(path, F_OK) == 0
               ? remove_later(ar, (struct alloc_dir){.path = strdup(path)}, true, err)
               : 0;
}

const struct step step_alloc_memory = {.name = "memory", .each = true, .undo = remove_secrets};

/* ---- data: waits for the predecessor to end, then takes over its ephemeral disk ---- */

static int take_data(struct alloc_runner *ar, struct step_failure *f)
{
    struct uuid id;
    if (!alloc_runner_takes_data(ar))
        return 0;
    struct alloc_runner *before = alloc_runner_source(ar, &id);
    if (!before && !alloc_runner_moves_data(ar))
        before = alloc_wait_earlier_disk(ar);
    if (!before)
        return alloc_runner_moves_data(ar) ? alloc_move_begin(ar, &id) : 0;
    /* If both are to run, the scheduler stops one of them. Poststop tasks do without the disk. */
    if (!alloc_runner_is_gone(before))
        return alloc_runner_is_stopping(ar) ? 0 : STEP_WAITS;
    ar->home.user = task_home_shared_user(&before->home); /* The data's owner. */
    int r = alloc_data_take(&before->home.dir, &ar->home, &f->err);
    before->data_taken = r == 0;
    if (r == 0)
        alloc_runner_drop_disk(before);
    return r;
}

static void cancel_take_over(void *of)
{
    alloc_wait_cancel(of);
    alloc_move_cancel(of);
}

static int take_over(void *of, struct step_failure *f)
{
    struct alloc_runner *ar = of;
    int r = alloc_move_is_active(ar) ? STEP_WAITS : alloc_wait_for_previous(ar, allocs_soon);
    if (r == 0)
        r = take_data(ar, f);
    if (r != STEP_WAITS) {
        alloc_runner_release(ar);
        cancel_take_over(ar);
    }
    return r;
}

const struct step step_alloc_data = {
    .name = "data", .begin = take_over, .retry = take_over, .cancel = cancel_take_over};

/* ---- tasks: undoes their run-once hooks while their directories still exist ---- */

/* The hook's state counts the tasks that it waits for. Returns whether none is left. */
static bool count_down(struct alloc_runner *ar)
{
    size_t *left = steps_state(&ar->steps, &step_alloc_tasks);
    if (--*left > 0)
        return false;
    steps_drop_state(&ar->steps, &step_alloc_tasks);
    return true;
}

static int undo_tasks(void *of, struct err *err)
{
    struct alloc_runner *ar = of;
    size_t *left = steps_make_state(&ar->steps, &step_alloc_tasks, sizeof(*left));
    if (!left)
        return err_errno(err, -ENOMEM, "tasks of allocation %s", UUID_Z(&ar->home.id));
    *left = ar->home.n_tasks + 1;
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        steps_undo(&ar->home.tasks[i].steps, true);
    return count_down(ar) ? 0 : STEP_WAITS;
}

void alloc_runner_task_undone(struct alloc_runner *ar, bool broken)
{
    ar->steps.broken |= broken;
    if (count_down(ar))
        steps_went(&ar->steps, 0, NULL);
}

const struct step step_alloc_tasks = {.name = "tasks", .undo = undo_tasks};

/* ---- slice ---- */

/* `err` is NULL on success. */
static void went(struct alloc_runner *ar, int r, const struct err *err)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    if (err)
        f.err = *err;
    steps_went(&ar->steps, r, &f);
}

static void on_slice(void *user, int r, const struct err *err)
{
    went(user, r, err);
}

static int make_slice(void *of, struct step_failure *f)
{
    struct alloc_runner *ar = of;
    struct unit_name name = unit_name_slice(&ar->home.id);
    cleanup_free char *description = NULL;
    struct unit_spec spec = UNIT_SPEC_INIT;
    struct uuid_text node = uuid_text(&ar->home.env->node_id);
    if (asprintf(&description, "nomad allocation %s of node %s", nonull(ar->home.alloc->name),
                 node.z) < 0)
        return -ENOMEM;
    spec.name = name.z;
    spec.description = description;
    spec.node_id = node.z;
    spec.limits_best_effort = true;
    ar->allocs->ops->take_limits(ar, &spec.limits);
    int r = units_ensure_slice(ar->home.env->units, &spec, on_slice, ar, &f->err);
    return r < 0 ? r : STEP_WAITS;
}

static void on_slice_stopped(void *user, int r, const struct err *err)
{
    struct alloc_runner *ar = user;
    struct allocs *all = ar->allocs;
    if (r == -ECONNRESET) { /* The stop is retried when the system bus is back. */
        ar->destroying = false;
        allocs_soon(all, ar);
    }
    went(ar, r == -ENOENT ? 0 : r, err);
}

static int stop_slice(void *of, struct err *err)
{
    struct alloc_runner *ar = of;
    struct unit_name name = unit_name_slice(&ar->home.id);
    if (units_reap(ar->home.env->units, name.z, on_slice_stopped, ar) == 0)
        return STEP_WAITS;
    ar->destroying = false;
    return err_errno(err, -ECONNRESET, "%s", name.z);
}

const struct step step_alloc_slice = {
    .name = "slice", .each = true, .begin = make_slice, .undo = stop_slice};

/* ---- shares: recomputes the limits of the other allocations ---- */

static int begin_shares(void *of, struct step_failure *f unused_arg)
{
    struct alloc_runner *ar = of;
    ar->allocs->ops->share(ar);
    return 0;
}

const struct step step_alloc_shares = {.name = "shares", .each = true, .begin = begin_shares};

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
           (steps_wait_to_begin(&tr->steps, &step_secrets) || steps_are_refreshing(&tr->steps));
}

/* After a reboot, tasks start in the order of their lifecycle again. A poststop task has limited
 * time to start and may need none of the shared files, so it does not wait out an outage. */
static bool awaits_earlier_task(const struct alloc_runner *ar, const struct task_runner *later)
{
    const bool is_poststop = alloc_task_role(later->task) == ROLE_POSTSTOP;
    for (size_t i = 0; ar->was_lost && i < ar->home.n_tasks; i++) {
        const struct task_runner *tr = &ar->home.tasks[i];
        if (start_rank(tr->task) < start_rank(later->task) &&
            (tr->fsm.state == TFS_DEAD
                 ? restores_shared_files(tr) && !(is_poststop && tr->status.outages)
                 : alloc_task_is_recovering(ar, tr)))
            return true;
    }
    return false;
}

/* After a reboot, tasks resume their attempts whatever the state of the allocation's hooks is. */
static int await_allocation(void *of, struct step_failure *f)
{
    const struct task_runner *tr = of;
    const struct alloc_runner *ar = container_of(tr->home, struct alloc_runner, home);
    f->final = true;
    if (ar->setup == SETUP_FAILED)
        return err_set(&f->err, -EIO, "%s", nonull(ar->setup_error));
    return ar->setup == SETUP_DONE && !awaits_earlier_task(ar, tr) ? 0 : STEP_WAITS;
}

static void stop_awaiting(void *of unused_arg)
{
}

const struct step step_allocation = {.name = "allocation",
                                     .each = true,
                                     .begin = await_allocation,
                                     .retry = await_allocation,
                                     .cancel = stop_awaiting};
