// SPDX-License-Identifier: Apache-2.0
/* The allocations of a node. Who owns what: allocs -> alloc_runner -> task_runner. Changes of task
 * states only mark their allocation; a deferred pass (allocs_soon) decides, so no callback
 * re-enters a runner. */
#pragma once
#include "base/hash.h"
#include "base/clock.h"
#include "client/alloc/alloc_fsm.h"
#include "client/task/task_runner.h"

struct alloc_runner;
struct allocs;
struct service_book;

struct allocs_ops {
    void (*passed)(struct allocs *all);    /* The deferred pass is over, or has yielded. */
    void (*news)(struct alloc_runner *ar); /* that the servers should hear */
    void (*take_limits)(struct alloc_runner *ar, struct unit_limits *ret); /* of its new slice */
    /* It has a slice, or nothing of it runs any more: the others may use less, or more. */
    void (*share)(struct alloc_runner *ar);
    void (*looked)(struct alloc_runner *ar); /* the deferred pass has decided about it */
    /* Returns since when its services let a deployment continue, as checks_passing_since() does. */
    nsec_t (*passing_since)(const struct alloc_runner *ar);
    /* Adds what the modules above keep in its record. It may be NULL. Returns 0 or -ENOMEM. */
    int (*record)(const struct alloc_runner *ar, struct arena *a, struct alloc_record *rec);
    void (*forget)(struct alloc_runner *ar); /* it and its tasks are about to be freed */
};

struct allocs {
    struct client_env *env;
    const struct allocs_ops *ops;
    struct map by_id; /* 16 bytes -> alloc_runner */
    struct list all, dirty, jobs;
    struct client_timer *soon, *again;
    struct arena *tokens_arena;
    struct smap move_tokens; /* by ID of those that take data from other nodes */
    size_t networks;         /* allocations that have, or had, one of their own */
    struct list stale_networks;
    bool left;        /* a network that could not be removed */
    bool units_known; /* before, nothing begins: it may run already */
};

int allocs_init(struct allocs *all, struct client_env *env, const struct allocs_ops *ops);
void allocs_free(struct allocs *all);
static inline struct alloc_runner *allocs_find(const struct allocs *all, const struct uuid *id)
{
    return map_get(&all->by_id, uuid_key(id));
}
/* What the servers have said last. -ENOMEM. */
int allocs_take_tokens(struct allocs *all, const struct smap *tokens);
/* The deferred pass will look at it. NULL: at whatever else waits for one. */
void allocs_soon(struct allocs *all, struct alloc_runner *ar);

/* alloc_job.c: one copy of a job version, shared by its allocations. */
struct alloc_job {
    struct list node; /* allocs.jobs */
    size_t refs;
    struct arena *arena;
    struct job *job; /* never changed */
};
/* NULL when memory is short. Put accepts NULL and returns it. */
struct alloc_job *alloc_job_get(struct allocs *all, const struct job *job);
struct alloc_job *alloc_job_put(struct alloc_job *j);

/* What its tasks wait for, or have used: client/template/turn.h. */
struct own_turn {
    uint64_t asked; /* alloc_turn.asked */
    nsec_t used_at; /* wall clock; 0: by an earlier agent */
    bool used;
    bool said; /* the servers are told of `asked` */
    struct client_timer *timer;
};

/* The progress of the allocation's hooks: NONE -> BEGUN -> DONE or FAILED. An agent that finds
 * running tasks starts at DONE. One that finds BEGUN or FAILED in the record starts at BEGUN. */
enum alloc_setup {
    SETUP_NONE,
    SETUP_BEGUN,  /* It stays here if the bus is lost, and the hooks begin again. */
    SETUP_DONE,   /* Its directory, slice and network are there. */
    SETUP_FAILED, /* No task may start. */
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
    PHASE_HELD,        /* It waits to hear what the servers want now. */
    PHASE_RETURNING,   /* Its tasks resume once it is set up again or has to stop. */
    PHASE_FOUND_ENDED, /* All tasks are dead in the record of an earlier agent. */
    /* The deferred pass has seen that all tasks are dead. The servers are not told yet, because an
     * allocation that they know as ended must not run again after a power cut. */
    PHASE_RECORDING_END,
    PHASE_ENDED, /* The write is over, and its slice and network are being removed. */
    PHASE_GONE,  /* Nothing of it is left running, or its end could not be recorded. */
};

struct alloc_runner {
    struct task_home home;
    struct allocs *allocs;
    struct list node;       /* allocs.all */
    struct list dirty_node; /* allocs.dirty */
    struct arena *arena;    /* owns home.alloc */
    struct alloc_job *job;  /* what its job is of */
    struct steps steps;
    enum alloc_setup setup;
    enum alloc_phase phase;
    char *setup_error;     /* The reason for SETUP_FAILED. It is allocated, and may be NULL. */
    nsec_t stopping_since; /* This agent saw the stop at that monotonic time, or it is 0. */
    nsec_t
        stalled_since; /* Its poststop tasks have waited since that monotonic time, or it is 0. */
    bool setup_is_delayed;  /* The setup waits for a daemon, which may take any time. */
    bool found;             /* an earlier agent had it */
    bool removed;           /* the servers forgot it: destroy once all is dead */
    bool previous_is_gone;  /* The wait has ended at an allocation whose disk is deleted. */
    bool data_taken;        /* A replacement on this node has its ephemeral disk. */
    nsec_t disk_kept_until; /* By the wall clock, or 0; see alloc_kept_disk.c. */
    uint64_t listed_in;     /* The servers had this epoch when they last listed it, or it is 0. */
    bool has_taken_over;    /* step_alloc_data has completed in this agent. */
    bool destroying;        /* All hooks are being undone. A lost bus takes this back. */
    bool freeing;           /* Its record can no longer be encoded. */
    int health;             /* TRI: deployment health as reported */
    bool was_healthy;    /* It was found healthy or has recovered. An in-place update keeps it. */
    bool checks_failing; /* It is reported as that field of the allocation. */
    bool was_lost;       /* It had yet to recover from a reboot when this agent found it. */
    nsec_t received_at, health_at;
    nsec_t resumed_at; /* This agent took it over from an earlier one then, or it is 0. */
    struct client_timer *health_timer, *clock_timer;
    bool timed_out;              /* by max_run_duration: its tasks are ended */
    struct alloc_checks *checks; /* client/check; NULL: there was none yet */
    char *checks_record;         /* alloc_record.checks; allocated */
    int32_t client_status;       /* as last computed */
    int32_t sent_status;         /* in the last report */
    const char *client_description;
    uint64_t version, sent_version; /* of what the servers should know */
    struct own_turn turn;
    struct uuid port_holder; /* It has last waited for a port of this allocation. */
    bool has_ports;          /* step_alloc_ports has found its host ports free. */
    bool ports_revoked; /* Another namespace has waited long enough, so all tasks are killed. */
    struct service_book *services; /* client/service; NULL: it has none */
    struct stats_seen seen;
    struct slice_share share;
    struct list cores_node; /* client.unconfined */
    char *cores;            /* processors its slice is limited to; NULL: never limited */
    bool cores_unknown;     /* `cores` may not be true */
    unsigned confining;     /* changes of it under way */
};

static inline bool alloc_runner_is_stopping(const struct alloc_runner *ar)
{
    return ar->removed || ar->timed_out || ar->home.alloc->desired_status != ALLOC_RUN;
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
    return ar->setup == SETUP_NONE || ar->setup == SETUP_BEGUN;
}

/* Returns whether its directory, slice and network are there. */
static inline bool alloc_runner_is_set_up(const struct alloc_runner *ar)
{
    return ar->setup == SETUP_DONE && ar->home.group;
}

int alloc_runner_new(struct allocs *all, const struct allocation *alloc, struct alloc_runner **ret);
int alloc_runner_from_record(struct allocs *all, const struct alloc_record *rec,
                             struct alloc_runner **ret);
struct alloc_runner *alloc_runner_free(struct alloc_runner *ar);
void alloc_runner_update(struct alloc_runner *ar, const struct allocation *alloc);
/* Batch work that was told to stop before it was done, though as `alloc` says it is to run: the
 * servers' state was restored. An end would count as work that is done. */
bool alloc_runner_was_cut_short(const struct alloc_runner *ar, const struct allocation *alloc);
void alloc_runner_evaluate(struct alloc_runner *ar);
void alloc_runner_remove(struct alloc_runner *ar); /* end its tasks, then destroy and free it */
/* Stops keeping its disk (alloc_kept_disk.c). It accepts that none is kept. */
void alloc_runner_drop_disk(struct alloc_runner *ar);
void alloc_runner_changed(struct alloc_runner *ar);
/* alloc_clock.c */
nsec_t alloc_runner_check_clock(struct alloc_runner *ar); /* when to look again; 0: never */
/* Ends all tasks without their shutdown_delay, poststop tasks too. Their events give the reason. */
void alloc_runner_end_without_delay(struct alloc_runner *ar, const char *why);
void alloc_runner_pause(struct task_runner *tr, enum task_pause to);
/* allocs.c. It is evaluated at that time of the wall clock, by one of its timers. */
void alloc_runner_look_at(struct alloc_runner *ar, struct client_timer **timer, nsec_t at);
/* Its record: record_store_save(). */
int alloc_runner_save(struct alloc_runner *ar, record_saved_cb cb, void *user);
/* Whether one of its tasks has ever started. */
static inline bool alloc_runner_has_begun(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].status.head.started_at)
            return true;
    return false;
}
static inline bool alloc_runner_has_failed(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].status.head.failed)
            return true;
    return false;
}
/* Returns whether it is a replacement that has yet to see its predecessor end, or to get its data.
 * That time counts neither for healthy_deadline nor for max_run_duration. */
static inline bool alloc_runner_is_held_back(const struct alloc_runner *ar)
{
    return !uuid_is_zero(&ar->home.alloc->previous_allocation) && !ar->has_taken_over &&
           alloc_runner_awaits_setup(ar) && !alloc_runner_has_begun(ar);
}
/* Ends that state. */
static inline void alloc_runner_release(struct alloc_runner *ar)
{
    if (alloc_runner_is_held_back(ar))
        ar->received_at = now_wall();
    ar->has_taken_over = true;
}
/* It wants the disk of the one that it replaces. */
static inline bool alloc_runner_takes_data(const struct alloc_runner *ar)
{
    return ar->home.group && disk_is_taken_over(ar->home.group->ephemeral_disk);
}
/* Whose data it takes: of the one that it replaces, or if that one never began and has none, of the
 * one before. *ret: its ID; zero: nobody's. NULL: it is not of this node. */
struct alloc_runner *alloc_runner_source(const struct alloc_runner *ar, struct uuid *ret);
/* Returns a later allocation of this node that has taken over its ephemeral disk, or NULL. */
const struct alloc_runner *alloc_runner_disk_taker(const struct alloc_runner *ar);
/* It is not ready, and what it has to take is on another node: said from its first report on, so
 * that a drain waits for it. */
bool alloc_runner_moves_data(const struct alloc_runner *ar);
/* The end of its last task; 0 while one lives. */
static inline nsec_t alloc_runner_ended_at(const struct alloc_runner *ar)
{
    nsec_t last = 0;
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        if (ar->home.tasks[i].fsm.state != TFS_DEAD)
            return 0;
        last = MAX(last, ar->home.tasks[i].status.head.finished_at);
    }
    return last;
}
/* Its directory must stay: output is still on its way there, or a replacement will take its data.
 */
bool alloc_runner_is_needed(const struct alloc_runner *ar);
/* Everything the tasks' kill takes, poststop tasks too. */
void alloc_runner_kill_all(struct alloc_runner *ar);
int32_t alloc_runner_status(struct alloc_runner *ar, const char **ret_text);
/* As a user asked of the whole allocation: side-cars after those that they serve. */
void alloc_runner_restart_task(struct alloc_runner *ar, struct task_runner *tr, bool from_hook);
/* Rows of env.alloc_steps, in alloc_steps.c. */
void alloc_runner_task_undone(struct alloc_runner *ar, bool broken);
extern const struct step step_alloc_record, step_alloc_directory, step_alloc_secrets,
    step_alloc_memory, step_alloc_data, step_alloc_tasks, step_alloc_slice, step_alloc_network,
    step_alloc_shares;

#define KEPT_DISK_TIME (24 * NSEC_HOUR)
/* alloc_kept_disk.c: keeps the disk of an allocation that is about to be removed because the
 * servers have another state now. */
void alloc_runner_keep_disk(struct alloc_runner *ar);
bool alloc_runner_keeps_disk(const struct alloc_runner *ar);
/* Returns the allocation that keeps the newest disk of the same instance as `ar`, or NULL. That
 * disk has to be newer than the one of `rival`, which may be NULL. */
struct alloc_runner *alloc_runner_find_kept_disk(const struct alloc_runner *ar,
                                                 const struct alloc_runner *rival);

/* alloc_steps.c: this step of a task waits until its allocation is set up, or fails with it. */
extern const struct step step_allocation;

/* alloc_network.c: denies other namespaces the ports of a network that was not removed. */
void alloc_network_mark_stale(struct alloc_runner *ar);

/* alloc_user.c: creates the user of the allocation's namespace. */
extern const struct step step_alloc_user;
/* alloc_owner.c: gives the data of an earlier allocation to that user. */
extern const struct step step_alloc_owner;
/* alloc_ports.c: checks the host ports, and waits until no other allocation maps them. */
extern const struct step step_alloc_ports;

/* alloc_wait.c: returns 0 once no predecessor has to be awaited any more, or -ENOMEM. After
 * STEP_WAITS, it calls `changed_cb` when an answer of the servers may have changed the result. */
typedef void (*alloc_wait_cb)(struct allocs *allocs, struct alloc_runner *ar);
int alloc_wait_for_previous(struct alloc_runner *ar, alloc_wait_cb changed_cb);
void alloc_wait_cancel(struct alloc_runner *ar); /* It accepts that nothing is awaited. */
bool alloc_wait_is_for(const struct alloc_runner *ar, const struct uuid *id);
/* Returns the local allocation with a disk that the wait has passed first, or NULL. */
struct alloc_runner *alloc_wait_earlier_disk(const struct alloc_runner *ar);

/* alloc_move.c: the data of that allocation, from another node. STEP_WAITS: steps_went() follows.
 * Cancel accepts that none is under way. */
int alloc_move_begin(struct alloc_runner *ar, const struct uuid *of);
void alloc_move_cancel(struct alloc_runner *ar);
bool alloc_move_is_active(const struct alloc_runner *ar);

/* alloc_health.c (pure part: alloc_health.h) */
void alloc_runner_check_health(struct alloc_runner *ar);
/* Returns the verdict as it is reported and recorded. */
static inline struct alloc_deployment_status alloc_runner_verdict(const struct alloc_runner *ar)
{
    return (struct alloc_deployment_status){.healthy = (int8_t)ar->health,
                                            .timestamp = ar->health_at,
                                            .recovered = ar->health == 0 && ar->was_healthy};
}

/* Returns whether a task that has not completed is about to start for the first time since a
 * reboot. One with more than a minute of its restart delay left is not. */
static inline bool alloc_task_is_recovering(const struct alloc_runner *ar,
                                            const struct task_runner *tr)
{
    return ar->was_lost && tr->status.head.started_at < ar->resumed_at &&
           ((tr->lost && task_fsm_has_unit(&tr->fsm)) || tr->fsm.state == TFS_SETUP ||
            tr->fsm.state == TFS_STARTING ||
            (tr->fsm.state == TFS_BACKOFF && tr->fsm.restart.next <= now_wall() + NSEC_MIN));
}
