// SPDX-License-Identifier: Apache-2.0
/* Runs the allocations of this node. `struct allocs` owns one alloc_runner for each allocation,
 * which owns a task_runner for each task. A runner sets its allocation up through hooks
 * (client/task/hooks.h), starts and stops the tasks in lifecycle order, and stores its state in a
 * record, a file that survives agent restarts. Everything runs on the event loop.
 *
 * A change of a task only marks its allocation as dirty, with allocs_schedule(). The "deferred
 * pass" then reconciles the dirty allocations from a timer, so no callback re-enters a runner. An
 * allocation's "predecessor" is the allocation that it replaces. */
#pragma once
#include "base/hash.h"
#include "base/clock.h"
#include "client/alloc/alloc_fsm.h"
#include "client/task/task_runner.h"
#include "model/preemption.h"
#include "model/disk_sync.h"

struct alloc_runner;
struct allocs;
struct alloc_services;

/* Calls from the runners to the client (client/node). */
struct allocs_ops {
    void (*pass_done)(struct allocs *all); /* The deferred pass is over, or has yielded. */
    /* The allocation has changes to report to the servers. */
    void (*changed)(struct alloc_runner *ar);
    /* Returns the resource limits for the allocation's new slice. */
    void (*slice_limits)(struct alloc_runner *ar, struct unit_limits *ret);
    /* The allocation has got its slice or has stopped completely, so the limits of the others must
     * be recomputed. */
    void (*rebalance)(struct alloc_runner *ar);
    /* The deferred pass has just called alloc_runner_reconcile() for the allocation. */
    void (*reconciled)(struct alloc_runner *ar);
    /* Returns since when the allocation's checks have been passing; see checks_passing_since(). */
    nsec_t (*passing_since)(const struct alloc_runner *ar);
    /* Optional. Adds the state of higher modules to the allocation's record. Returns 0 or
     * -ENOMEM. */
    int (*record)(const struct alloc_runner *ar, struct arena *a, struct alloc_record *rec);
    /* Optional. Returns whether the tasks must not be stopped yet. The allocation has to be
     * scheduled when that ends. */
    bool (*delays_stop)(struct alloc_runner *ar);
    void (*release)(struct alloc_runner *ar); /* The runner and its tasks are about to be freed. */
};

struct allocs {
    struct client_env *env;
    const struct allocs_ops *ops;
    struct map by_id; /* Maps a binary UUID to its alloc_runner. */
    struct list all, dirty, jobs;
    struct client_timer *pass_timer, *removal_timer;
    struct arena *tokens_arena;
    /* The tokens that authorize disk migrations from other nodes, by allocation ID. */
    struct smap migrate_tokens;
    size_t networks; /* The number of allocations that have or had their own network. */
    struct list stale_networks;
    bool network_leaked; /* A network could not be removed. */
    /* The existing units have been listed. No task starts earlier, as it may be running already. */
    bool units_known;
};

int allocs_init(struct allocs *all, struct client_env *env, const struct allocs_ops *ops);
void allocs_free(struct allocs *all);
static inline struct alloc_runner *allocs_find(const struct allocs *all, const struct uuid *id)
{
    return map_get(&all->by_id, uuid_key(id));
}
/* Replaces `migrate_tokens` with a copy of the servers' latest. Returns 0 or -ENOMEM. */
int allocs_set_migrate_tokens(struct allocs *all, const struct smap *tokens);
/* Marks `ar` as dirty and schedules the deferred pass. With NULL, it only schedules the pass. */
void allocs_schedule(struct allocs *all, struct alloc_runner *ar);

/* A reference-counted copy of a job version, shared by its allocations (alloc_job.c). */
struct alloc_job {
    struct list node; /* allocs.jobs */
    size_t refs;
    struct arena *arena;
    struct job *job; /* Immutable. */
};
/* alloc_job_get() returns a reference, or NULL if memory is short. alloc_job_put() drops one; it
 * accepts NULL and returns NULL. */
struct alloc_job *alloc_job_get(struct allocs *all, const struct job *job);
struct alloc_job *alloc_job_put(struct alloc_job *j);

/* The restart slot that the allocation's tasks wait for or have used. See
 * client/template/restart_slot.h. */
struct restart_slot_state {
    uint64_t request; /* The number of the current request (alloc_turn.asked), or 0. */
    nsec_t used_at;   /* Wall-clock time, or 0 if an earlier agent used the slot. */
    bool used;
    bool reported; /* The request is included in the reports to the servers. */
    struct client_timer *timer;
};

/* The progress of the allocation's hooks: NONE -> BEGUN, perhaps DELAYED -> DONE or FAILED. An
 * agent that finds running tasks starts at DONE. One that finds BEGUN or FAILED in the record
 * starts at BEGUN. */
enum alloc_setup {
    SETUP_NONE,
    SETUP_BEGUN,   /* If the system bus is lost, the state stays and the hooks begin again. */
    SETUP_DELAYED, /* It has begun, and waits for something that may take any time. */
    SETUP_DONE,    /* The directory, slice and network exist. */
    SETUP_FAILED,  /* No task may start. */
};

/* The life cycle of an allocation on this node. It is independent of the setup, because an
 * allocation can end at any point of that.
 *
 *   ACTIVE -> RECORDING_END -> ENDED -> GONE
 *   ACTIVE -> HELD -> RETURNING -> ACTIVE or RECORDING_END    after a restart of the host
 *   FOUND_ENDED -> ENDED, or ACTIVE if a task is restarted before the first deferred pass
 */
enum alloc_phase {
    PHASE_ACTIVE,
    PHASE_HELD,        /* Waiting to hear whether the servers still want the allocation. */
    PHASE_RETURNING,   /* Its tasks resume once it is set up again or has to stop. */
    PHASE_FOUND_ENDED, /* All tasks are dead in the record of an earlier agent. */
    /* The deferred pass has seen that all tasks are dead. The servers are not told yet, because an
     * allocation that they know as ended must not run again after a power cut. */
    PHASE_RECORDING_END,
    PHASE_ENDED, /* The end is recorded, and the slice and network are being removed. */
    PHASE_GONE,  /* Nothing of it is left running, or its end could not be recorded. */
};

enum alloc_origin {
    ORIGIN_SERVERS,
    ORIGIN_RECORD, /* An earlier agent has recorded it. */
    ORIGIN_REBOOT, /* It is from a record, and had yet to recover from a reboot. */
};

/* NONE -> WANTED -> UNDOING. A restore takes WANTED back, and a lost system bus UNDOING. */
enum alloc_removal {
    REMOVAL_NONE,
    /* It is forgotten or collected, and goes once its tasks are dead and its disk is released. */
    REMOVAL_WANTED,
    REMOVAL_UNDOING, /* All hooks are being undone. */
};

enum alloc_ports {
    PORTS_UNCHECKED,
    PORTS_TAKEN,   /* hook_alloc_ports has found its host ports free. */
    PORTS_REVOKED, /* Another namespace has waited long enough, so all tasks are killed. */
};

struct alloc_runner {
    struct alloc_context ctx;
    struct allocs *allocs;
    struct list node;       /* allocs.all */
    struct list dirty_node; /* allocs.dirty */
    struct arena *arena;    /* Owns ctx.alloc. */
    struct alloc_job *job;  /* Owns ctx.alloc->job. */
    struct hooks hooks;
    enum alloc_setup setup;
    enum alloc_phase phase;
    enum alloc_origin origin;
    enum alloc_removal removal;
    enum alloc_ports ports;
    char *setup_error;     /* The reason for SETUP_FAILED. It is allocated, and may be NULL. */
    nsec_t stopping_since; /* The monotonic time when this agent saw the stop, or 0. */
    nsec_t stalled_since; /* The monotonic time since which its poststop tasks have waited, or 0. */
    bool is_stop_delayed; /* This is the last result of allocs_ops.delays_stop. */
    bool awaits_contact;  /* stop_on_client_after has expired, so no task may start. */
    struct disk_record disk; /* See alloc_disk.h. */
    nsec_t disk_kept_until;  /* A copy that is DISK_UNKNOWN expires at this wall-clock time. */
    bool has_taken_over;     /* hook_alloc_data has completed in this agent. */
    bool freeing;            /* Its record can no longer be encoded. */
    int health;              /* The reported deployment health: true, false or TRI_UNSET. */
    bool was_healthy;    /* It was found healthy or has recovered. An in-place update keeps it. */
    bool checks_failing; /* Reported in the allocation's field of the same name. */
    nsec_t received_at, health_at;
    nsec_t resumed_at; /* When this agent restored the runner, or 0. */
    struct client_timer *health_timer, *clock_timer;
    bool timed_out;              /* max_run_duration is over, so the tasks are stopped. */
    struct alloc_checks *checks; /* Owned by client/check. NULL until the first check. */
    char *checks_record;         /* An allocated string for alloc_record.checks. */
    char *check_failure;         /* An allocated string for allocation.check_failure. */
    int32_t client_status;       /* The status as last computed. */
    int32_t sent_status;         /* The status in the last report. */
    const char *client_description;
    uint64_t version, sent_version; /* Count the changes to report, and the last one sent. */
    struct restart_slot_state restart_slot;
    struct uuid port_holder;         /* The allocation whose port this one last waited for. */
    struct alloc_services *services; /* Owned by client/service. NULL if there are none. */
    struct stats_seen api_stats;
    struct slice_share share;
    struct list cores_node; /* client.unconfined */
    char *cores; /* The CPUs that its slice is limited to, or NULL if it was never limited. */
    bool cores_unknown; /* `cores` may be out of date. */
    unsigned confining; /* The number of changes of `cores` in progress. */
};

static inline bool alloc_runner_is_removed(const struct alloc_runner *ar)
{
    return ar->removal != REMOVAL_NONE;
}

static inline bool alloc_runner_is_stopping(const struct alloc_runner *ar)
{
    return alloc_runner_is_removed(ar) || ar->timed_out ||
           ar->ctx.alloc->desired_status != ALLOC_RUN;
}

/* Returns whether the deferred pass has seen that all tasks are dead. That is final. */
static inline bool alloc_runner_is_done(const struct alloc_runner *ar)
{
    return ar->phase >= PHASE_RECORDING_END;
}

static inline bool alloc_runner_is_gone(const struct alloc_runner *ar)
{
    return ar->phase == PHASE_GONE;
}

/* Returns whether its setup has yet to succeed or fail. */
static inline bool alloc_runner_awaits_setup(const struct alloc_runner *ar)
{
    return ar->setup < SETUP_DONE;
}

static inline void alloc_runner_delay_setup(struct alloc_runner *ar)
{
    if (alloc_runner_awaits_setup(ar))
        ar->setup = SETUP_DELAYED;
}

/* Returns whether its directory, slice and network exist. */
static inline bool alloc_runner_is_set_up(const struct alloc_runner *ar)
{
    return ar->setup == SETUP_DONE && ar->ctx.group;
}

/* Hooks for client_env.alloc_hooks, mostly in alloc_hooks.c. */
extern const struct hook hook_alloc_record, hook_alloc_directory, hook_alloc_secrets,
    hook_alloc_memory, hook_alloc_data, hook_alloc_tasks, hook_alloc_slice, hook_alloc_network,
    hook_alloc_shares;

/* Creates a runner from a copy of the servers' allocation, and adds it to `all`. */
int alloc_runner_new(struct allocs *all, const struct allocation *alloc, struct alloc_runner **ret);
/* Works like alloc_runner_new(), from the record of an earlier agent. */
int alloc_runner_from_record(struct allocs *all, const struct alloc_record *rec,
                             struct alloc_runner **ret);
/* Frees the runner. Its running tasks and its files stay. Accepts NULL and returns NULL. */
struct alloc_runner *alloc_runner_free(struct alloc_runner *ar);
/* Applies a newer version of the allocation from the servers. */
void alloc_runner_update(struct alloc_runner *ar, const struct allocation *alloc);
/* Decides and does what the allocation needs now. The deferred pass calls this. It may free
 * `ar`. */
void alloc_runner_reconcile(struct alloc_runner *ar);
/* Stops the tasks, then destroys the allocation and frees the runner. */
void alloc_runner_remove(struct alloc_runner *ar);
/* Saves the record, and schedules the deferred pass and a report to the servers. */
void alloc_runner_changed(struct alloc_runner *ar);
/* Enforces the time limits and schedules (alloc_clock.c). Returns the wall-clock time of the next
 * check, or 0 for never. */
nsec_t alloc_runner_check_clock(struct alloc_runner *ar);
/* Ends all tasks without their shutdown_delay, poststop tasks too. Their events give the reason. */
void alloc_runner_end_without_delay(struct alloc_runner *ar, const char *why);
/* Overrides a task's schedule, or returns to it with PAUSE_BY_SCHEDULE. */
void alloc_runner_pause(struct task_runner *tr, enum task_pause to);
/* Schedules the deferred pass for wall-clock time `at`, creating `*timer` if needed (allocs.c). */
void alloc_runner_wake_at(struct alloc_runner *ar, struct client_timer **timer, nsec_t at);
/* Writes the allocation's record; see record_store_save(). */
int alloc_runner_save(struct alloc_runner *ar, record_saved_cb cb, void *user);
/* Returns whether any of its tasks has ever started. */
static inline bool alloc_runner_has_begun(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].status.head.started_at)
            return true;
    return false;
}
/* Returns until when a new agent starts none of its tasks, or 0. It may have been stopped or
 * replaced meanwhile, but the work goes on if no server answers. */
static inline nsec_t alloc_runner_awaits_servers_until(const struct alloc_runner *ar)
{
    if (!ar->ctx.env->servers_in_doubt)
        return 0;
    const nsec_t now = now_wall(), until = ar->resumed_at + 10 * NSEC_SEC;
    return now >= ar->resumed_at && now < until ? until : 0;
}
static inline bool alloc_runner_has_failed(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].status.head.failed)
            return true;
    return false;
}
/* Returns whether it takes over the ephemeral disk of its instance. */
static inline bool alloc_runner_takes_data(const struct alloc_runner *ar)
{
    return ar->ctx.group && disk_is_taken_over(ar->ctx.group->ephemeral_disk);
}
/* Returns whether it has yet to see its predecessor or its victims end, or to get its data.
 * That time counts neither for healthy_deadline nor for max_run_duration. */
static inline bool alloc_runner_is_held_back(const struct alloc_runner *ar)
{
    return (alloc_follows_others(ar->ctx.alloc) || alloc_runner_takes_data(ar)) &&
           alloc_runner_awaits_setup(ar) && !alloc_runner_has_begun(ar) && !ar->has_taken_over;
}
/* Returns when its last task ended, or 0 if a task is not dead yet. */
static inline nsec_t alloc_runner_ended_at(const struct alloc_runner *ar)
{
    nsec_t last = 0;
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        if (ar->ctx.tasks[i].fsm.state != TFS_DEAD)
            return 0;
        last = MAX(last, ar->ctx.tasks[i].status.head.finished_at);
    }
    return last;
}
/* Returns whether its directory must stay, because logs are still being written or a replacement
 * will take its data. */
bool alloc_runner_is_needed(const struct alloc_runner *ar);
/* Kills all tasks without a shutdown_delay, including poststop tasks. */
void alloc_runner_kill_all(struct alloc_runner *ar);
/* Returns the current client status, and its description in `*ret_text`. */
int32_t alloc_runner_status(struct alloc_runner *ar, const char **ret_text);
/* Returns the end that the node reports for the task. */
enum work_end alloc_runner_task_end(const struct alloc_runner *ar, const struct task_runner *tr);
/* Returns how the servers would judge its work if the remaining tasks were stopped now. A stop does
 * not end a poststop task, which may yet fail, so the result is END_NONE until that has ended. */
enum work_end alloc_runner_end(struct alloc_runner *ar);
/* Restarts a task as part of a user's restart of the whole allocation. Sidecars restart after the
 * tasks that they serve. `from_hook` is as for task_runner_restart(). */
void alloc_runner_restart_task(struct alloc_runner *ar, struct task_runner *tr, bool from_hook);
/* Reports to hook_alloc_tasks that all hooks of one task have been undone. */
void alloc_runner_task_undone(struct alloc_runner *ar, bool broken);

/* A task hook that waits until the allocation is set up, or fails with it (alloc_hooks.c). */
extern const struct hook hook_allocation;

/* Denies other namespaces the ports of a network that was not removed (alloc_network.c). */
void alloc_network_mark_stale(struct alloc_runner *ar);

/* Creates the Unix user for the allocation's namespace (alloc_user.c). */
extern const struct hook hook_alloc_user;
/* Makes the namespace's user the owner of an earlier allocation's data (alloc_owner.c). */
extern const struct hook hook_alloc_owner;
/* Checks the host ports, and waits until no other allocation maps them (alloc_ports.c). */
extern const struct hook hook_alloc_ports;

typedef void (*alloc_wait_cb)(struct allocs *allocs, struct alloc_runner *ar);
/* Waits for the predecessor to end (alloc_wait.c). Returns 0 once the wait is over, or -ENOMEM.
 * After HOOK_WAITS, `changed_cb` is called when the result may have changed. */
int alloc_wait_for_previous(struct alloc_runner *ar, alloc_wait_cb changed_cb);
void alloc_wait_cancel(struct alloc_runner *ar); /* Does nothing if there is no wait. */
/* Returns whether the end of allocation `id` may end the wait of `ar`. */
bool alloc_wait_is_for(const struct alloc_runner *ar, const struct uuid *id);
/* Returns whether `ar` was stopped during its wait, and lacks the room or the disk for poststop
 * tasks. */
bool alloc_wait_is_pointless(const struct alloc_runner *ar);
/* Returns the allocation at which the wait has ended, because it had started, or zero. */
struct uuid alloc_wait_last_started(const struct alloc_runner *ar);

/* Updates the deployment health, by the rules in alloc_health.h. */
void alloc_runner_check_health(struct alloc_runner *ar);
/* Returns the allocation's deployment health as it is reported and recorded. */
static inline struct alloc_deployment_status alloc_runner_verdict(const struct alloc_runner *ar)
{
    return (struct alloc_deployment_status){.healthy = (int8_t)ar->health,
                                            .timestamp = ar->health_at,
                                            .recovered = ar->health == 0 && ar->was_healthy};
}

/* Other tasks do not wait for one with more than a minute of its restart delay left. */
static inline bool task_restarts_soon(const struct task_runner *tr)
{
    return tr->fsm.state == TFS_BACKOFF && tr->fsm.restart.next <= now_wall() + NSEC_MIN;
}

/* Returns whether a task that has not completed is about to start for the first time since a
 * reboot. */
static inline bool alloc_task_is_recovering(const struct alloc_runner *ar,
                                            const struct task_runner *tr)
{
    return ar->origin == ORIGIN_REBOOT && tr->status.head.started_at < ar->resumed_at &&
           ((tr->lost && task_fsm_has_unit(&tr->fsm)) || tr->fsm.state == TFS_SETUP ||
            tr->fsm.state == TFS_STARTING || task_restarts_soon(tr));
}
