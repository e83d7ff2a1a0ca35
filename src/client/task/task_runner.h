// SPDX-License-Identifier: Apache-2.0
/* Runs one task of an allocation. The runner feeds events to the pure state machine in task_fsm.h
 * and carries out its effects: it runs the hooks (hooks.h), starts and stops the systemd unit, and
 * records task events. Each start of the task is an "attempt" with its own unit.
 *
 * The alloc_runner owns its task runners, which see it only as a `struct alloc_context`. It reacts
 * to their changes later, in its deferred pass (client/alloc/alloc_runner.h). Everything runs on
 * the event loop. */
#pragma once
#include "base/log.h"
#include "client/env/alloc_dir.h"
#include "client/env/env.h"
#include "client/env/network.h"
#include "client/env/records.h"
#include "client/env/user_cache.h"
#include "client/task/stats.h"
#include "client/task/task_env.h"
#include "client/task/task_event.h"
#include "client/task/hooks.h"
#include "client/task/task_fsm.h"
#include "client/task/task_path.h"
#include "client/task/tokens.h"
#include "drivers/limits.h"
#include "model/task_systemd.h"
#include "systemd/cgstat.h"

struct alloc_context;

/* Values that a hook has fetched for the interpolation of the task. */
struct task_values {
    struct arena *arena; /* Owns the map. NULL while the values are not known. */
    struct smap map;
};

struct task_runner {
    struct alloc_context *ctx;
    const struct task *task; /* Points into the allocation's job. */
    struct task_fsm fsm;
    struct task_status status;
    /* The nonce in the current unit's name (unit_name.h), or 0 if there is none. */
    uint32_t attempt;
    uint32_t ended; /* The nonce of an exited unit to reap once its exit is recorded, or 0. */
    uint32_t next_attempt; /* See task_runner_next_attempt(). */
    uint32_t last_attempt; /* The newest nonce. It stays when its unit has gone. */
    /* The nonce of a unit that an earlier release has started, whose name lacks the job; or 0. */
    uint32_t short_name_attempt;
    uint8_t invocation_id[16];
    bool has_invocation, stop_requested, unit_started;
    bool was_told_to_end;    /* The agent has sent this attempt a signal that asks it to end. */
    bool has_exited_unseen;  /* It ended while no agent ran, and the watch has yet to say how. */
    uint64_t unsent_signals; /* These wait until the record has was_told_to_end. */
    enum restart_due restart_due;
    bool has_acquired_devices; /* This is not stored, so it refers to the running agent. */
    bool lost;                 /* The host has rebooted since the task ran. */
    /* The allocation's OOM count (memory.events) that the task is known to have survived. */
    uint64_t ooms;
    struct unit_watch *watch;
    struct client_timer *timer;       /* For the restart delay and the shutdown delay. */
    struct client_timer *start_timer; /* Delays the retry of a start that systemd has lost. */
    unsigned lost_starts;
    nsec_t stop_at; /* The wall-clock time at which the latest shutdown_delay ends. */
    struct hooks hooks;
    const struct user_ids *user;     /* Set by hook_user. NULL for root, or if not yet known. */
    struct token_list tokens;        /* Its identities and its Vault and Consul tokens. */
    struct task_values secrets;      /* The values of its `secret` blocks, by "NAME.KEY". */
    struct task_values template_env; /* The variables of its templates with `env = true`. */
    struct task_values node_values;  /* The result of task_pin_node_values(). */
    /* Changes whenever `tokens` or one of the task_values above changes. */
    uint64_t values_version;
    struct ints seen_marks; /* The render_marks of the template output that the process has seen. */
    /* A bit for each template whose file holds a credential; see task_template_bit(). */
    uint64_t leased_templates;
    bool withdraws_group_services; /* The current restart uses the group's shutdown_delay. */
    bool keeps_services; /* The task's services stay registered during the current restart. */
    struct stats_seen api_stats,
        metric_stats; /* The previous samples for the stats API and for metrics. */
};

/* Calls from a task to its allocation. */
struct alloc_context_ops {
    /* Reports a change that matters to the record, the servers or the other tasks. */
    void (*changed)(struct alloc_context *ac);
    /* Writes the allocation's record; see record_store_save(). */
    int (*save)(struct alloc_context *ac, record_saved_cb cb, void *user);
    void (*schedule)(struct alloc_context *ac); /* Schedules the deferred pass. */
    void (*undone)(struct alloc_context *ac,
                   bool broken); /* All hooks of a task have been undone. */
};

/* The part of an allocation that its tasks can see. */
struct alloc_context {
    struct client_env *env;
    const struct alloc_context_ops *ops;
    struct uuid id;
    struct allocation *alloc;
    const struct task_group *group;
    struct alloc_dir dir;
    const char *user; /* The user that all namespaces share; NULL until it is needed. */
    char namespace_user[USER_NAME_SIZE]; /* Replaces the shared user, unless it is empty. */
    struct task_runner *tasks;
    size_t n_tasks;
    struct task_network *network; /* NULL for the host's network. */
    const char *holder_name;      /* The host name of its containers, or NULL (alloc_holder.c). */
    /* The number of artifacts being moved into `dir`, which must stay meanwhile. */
    unsigned placements;
    bool has_unreported_events; /* A task has had an event since the last report to the servers. */
    /* The monotonic time when a check last hid one of its services from discovery. */
    nsec_t unlisted_at;
};

static inline void task_changed(struct task_runner *tr)
{
    tr->ctx->ops->changed(tr->ctx);
}
/* Schedules the deferred pass, without a report to the servers. */
static inline void task_poll_soon(struct task_runner *tr)
{
    tr->ctx->ops->schedule(tr->ctx);
}
static inline int task_save(struct task_runner *tr, record_saved_cb cb)
{
    return tr->ctx->ops->save(tr->ctx, cb, tr);
}

/* Returns whether the task uses sd_notify and its current or next process has yet to be ready. Its
 * state is then "pending", even in TFS_RUNNING. */
static inline bool task_awaits_readiness(const struct task_runner *tr)
{
    return task_systemd(tr->task)->notify && tr->status.head.state == TASK_PENDING;
}

/* ---- task_util.c ---- */
/* Returns the task of that name, or NULL. */
struct task_runner *alloc_context_task(const struct alloc_context *ac, const char *name);
/* Adds a task event, with the task's secrets redacted. */
void task_emit_event(struct task_runner *tr, const struct task_note *n);
/* Returns the unit name for an attempt's nonce, or "" for 0. */
struct unit_name task_runner_unit_of(const struct task_runner *tr, uint32_t attempt);
static inline struct unit_name task_runner_unit(const struct task_runner *tr)
{
    return task_runner_unit_of(tr, tr->attempt);
}
/* Returns the nonce that the next start will use. Hooks need it to name the unit in advance. */
uint32_t task_runner_next_attempt(struct task_runner *tr);
/* Returns the task's kill_timeout, capped by the agent's max_kill_timeout. */
nsec_t task_runner_kill_timeout(const struct task_runner *tr);
/* Returns the number of the task's kill_signal, or -EINVAL. The default is SIGINT, though some
 * drivers use their own. */
int task_runner_kill_signal(const struct task_runner *tr);
/* Returns whether the task's tokens, leases and templates must be kept up to date. A completed
 * prestart or poststart task may have left them for the other tasks, so it keeps them until all
 * have ended. */
bool task_keeps_credentials(const struct task_runner *tr);
/* Returns whether this is a lifecycle task with tokens or templates, whatever its state. */
bool task_may_leave_credentials(const struct task_runner *tr);
/* Returns whether the template's destination appears to be in the allocation's shared directory. */
bool template_is_shared(const struct template *t);
/* Returns whether retrying cannot help with error `r`, because the job itself must change. */
bool task_error_is_final(int r);

/* ---- task_values.c ---- */
/* Replaces one of the runner's task_values, and takes over the arena. */
void task_values_set(struct task_runner *tr, struct task_values *to, struct task_values from);
/* Returns false while a restarted agent still lacks the values that the task was started with. */
bool task_values_are_known(const struct task_runner *tr);
/* Stores an object so that it survives agent restarts (client/env/memory_file.h). `kind` is part of
 * the file's name. */
void task_values_store(const struct task_runner *tr, const char *kind, const struct schema *s,
                       const void *obj);
/* Returns the stored object, allocated in `a`, or NULL. */
void *task_values_load(const struct task_runner *tr, const char *kind, const struct schema *s,
                       struct arena *a);
void task_values_remove(const struct task_runner *tr, const char *kind);

/* Freezes the node's attributes and metadata for a process that is about to start, so that its
 * services and checks keep seeing the same values (task_node_values.c). */
void task_pin_node_values(struct task_runner *tr);
/* Reloads the frozen values after an agent restart. */
void task_restore_node_values(struct task_runner *tr);

/* ---- task_notify.c ---- */
/* Restarts the task or sends it `signals` (see signal_bit()), combined with the change_mode of any
 * new tokens. `time_left` is how long the process's credentials remain valid; a shutdown_delay
 * takes at most half of it. Returns whether the task is restarted. */
bool task_notify(struct task_runner *tr, bool restart, uint64_t signals, nsec_t time_left,
                 const char *reason);
/* Returns whether a new token calls for a restart or a signal. */
bool task_has_token_notice(const struct task_runner *tr);
/* Returns whether the named token has changed and the process has not been notified yet. */
bool task_token_is_unannounced(const struct task_runner *tr, const char *name);
/* The deferred pass calls this. It notifies a running task of new tokens. */
void task_announce_tokens(struct task_runner *tr);
/* Records that an external system fails for the task, or that it works again if `text` is NULL. The
 * start and end of an outage are each reported once, as a task event and in the log. */
void task_outage_set(struct task_runner *tr, enum task_outage kind, const char *text);
/* Works like task_outage_set(), but adds no event. Returns whether the text has changed. */
bool task_outage_set_quietly(struct task_runner *tr, enum task_outage kind, const char *text);

/* ---- task_runner.c ---- */
/* `rec` is the task's stored record after an agent restart, or NULL for a new task. */
int task_runner_init(struct task_runner *tr, struct alloc_context *ac, const struct task *task,
                     const struct task_record *rec);
void task_runner_free(struct task_runner *tr);
/* Feeds an event to the state machine and carries out the effects. */
void task_runner_event(struct task_runner *tr, struct task_fsm_event *e);
/* Feeds a failure to the state machine, together with the task event that describes it. */
void task_runner_fail(struct task_runner *tr, enum task_fsm_event_type type,
                      enum task_note_type note, bool unrecoverable, const char *text);
/* Call this when the servers know of a start. The node's record may lack it, after damage or a
 * power cut. Batch work that must not be restarted then fails. */
void task_runner_confirm_start(struct task_runner *tr);
/* Stops the task for good. `delay` is the group's shutdown_delay, which precedes the task's own. A
 * negative value skips both. */
void task_runner_kill(struct task_runner *tr, const struct task_note *cause, nsec_t delay);
/* Restarts the task at a user's request: in place or, with `from_hook`, when its lifecycle stage is
 * reached again. `delay` is as for task_runner_kill(). */
void task_runner_restart(struct task_runner *tr, bool from_hook, nsec_t delay);
/* Releases the credentials that a completed task has kept. Call it once all tasks have ended. */
void task_runner_release(struct task_runner *tr);
/* Fills in the task's record, which borrows from `tr`. */
int task_runner_record(const struct task_runner *tr, struct arena *a, struct task_record *ret);
/* Resumes the credentials of a task that has completed or is in its restart delay. After an agent
 * restart, call it for all tasks before task_runner_resume(), because other tasks may wait for this
 * one. */
void task_runner_resume_completed(struct task_runner *tr);
/* Continues from the recorded state after an agent restart. `item` is the task's unit, or NULL if
 * that does not exist. */
void task_runner_resume(struct task_runner *tr, const struct unit_item *item);

/* ---- task_user.c ---- */
/* Returns the default user for the allocation's tasks. */
const char *alloc_context_user(struct alloc_context *ac);
/* Returns the task's user or its driver's default. NULL means root. */
const char *task_runner_user(const struct task_runner *tr);
/* Returns that user's IDs without blocking, as user_get() does. They are looked up before each
 * attempt and recorded, so they are known to every later hook, also after an agent restart. */
int task_runner_user_ids(const struct task_runner *tr, struct user_ids *ret, struct err *err);
/* Adds the user's IDs to the task's record. */
int task_user_record(const struct task_runner *tr, struct arena *a, struct task_record *ret);
/* Restores the user's IDs from the record after an agent restart. */
int task_user_restore(struct task_runner *tr, const struct task_record *rec);
/* Returns whether a new allocation gets the user of its namespace. */
bool alloc_wants_namespace_user(const struct alloc_context *ac);
/* Returns the default user that the tasks would have without per-namespace users, as a constant
 * string. */
const char *alloc_context_shared_user(struct alloc_context *ac);
/* For a task that runs as its namespace's user, returns the user that it would have on a node
 * without such users. Returns NULL for any other task. */
const char *task_runner_replaced_user(const struct task_runner *tr);

/* Replaces the task's secrets in `text` with "*" (task_redact.c). */
void task_runner_redact(const struct task_runner *tr, char *text);
/* Also replaces the secrets of the task's rendered files, for a text that the task has produced.
 * Returns false if those are not all known, and the text must not be shown. */
bool task_runner_redact_output(const struct task_runner *tr, char *text);
/* Writes a line about the task to the agent's log, without the task's secrets. */
void task_runner_log(const struct task_runner *tr, enum log_level level, const char *fmt, ...)
    printf_like(3, 4);

/* Creates the task's directory (task_dir.c). Existing content stays, except that a link in place of
 * secrets/ is replaced. */
int task_runner_make_directory(struct task_runner *tr, struct err *err);
/* Hooks for client_env.task_hooks. */
extern const struct hook hook_user, hook_validate, hook_directory, hook_secrets, hook_identity,
    hook_api, hook_payload, hook_artifacts, hook_volumes, hook_image, hook_logs, hook_weight;

/* Resumes a task that waits in hook_volumes, if its volumes are ready now (task_volumes.c). */
void task_volumes_recheck(struct task_runner *tr);

/* Makes the next attempt fill secrets/ again after a reboot (task_fetch.c). */
void task_runner_secrets_lost(struct task_runner *tr);

/* Returns the descriptor for the next unit's stdout (0) or stderr (1), or -1 (task_logs.c). */
int task_logs_stream(const struct task_runner *tr, size_t index);
/* Replaces the streams with ones for the next nonce, when a start is repeated without the hooks. */
void task_logs_rename_unit(struct task_runner *tr);

/* Starts the unit for a new attempt (task_start.c). */
void task_runner_start(struct task_runner *tr);
/* Waits for a unit that an earlier agent has left activating. Returns false if it cannot. */
bool task_runner_resume_start(struct task_runner *tr);

/* Builds the task's environment with directories as the host sees them, for paths that the agent
 * opens itself (attempt.c). */
int task_runner_host_env(struct task_runner *tr, struct arena *a, struct task_env *ret);
/* Interpolates an artifact block with that environment. Returns 0 or a negative errno. */
int task_runner_artifact(struct task_runner *tr, struct arena *a, const struct artifact *raw,
                         struct artifact *ret);
/* Returns the first argument for task_path(). */
struct task_root task_runner_root(const struct task_runner *tr);

/* ---- task_unit.c ---- */
/* Watches the current unit for its exit. Pass `attach` if an earlier agent started the unit. */
int task_runner_watch(struct task_runner *tr, bool attach);
/* Records that a stop was requested, and then stops the current unit. */
void task_runner_stop_unit(struct task_runner *tr);
/* Signals the task's main process, and adds a task event with the reason. */
void task_runner_signal(struct task_runner *tr, int sig, const char *why);
/* Interrupts a start in progress, so that a kill need not wait for a slow daemon. */
void task_runner_abort_start(struct task_runner *tr);
/* Stops watching the current unit, and moves its nonce from `attempt` to `ended`. */
void task_runner_forget_unit(struct task_runner *tr);
/* Reaps the exited unit once its exit has been recorded. */
void task_runner_reap_later(struct task_runner *tr);

/* ---- task_cgroup.c ---- */
/* Appends the cgroup path of one of the allocation's units to `ret`. If `service` is NULL, it is
 * the path of the slice, which outlives the units. For a container it is the cgroup that dockerd
 * has created. */
void alloc_context_cgroup(const struct alloc_context *ac, const char *service, struct buf *ret);
/* Reads the statistics of that cgroup. */
int alloc_context_sample(const struct alloc_context *ac, const char *service,
                         struct cgstat_sample *ret);
/* Records that task `only`, or every running task if it is NULL, has survived the OOM events so
 * far. */
void alloc_context_ack_ooms(struct alloc_context *ac, const struct task_runner *only);
/* Returns the name of the systemd unit that a cgroup path belongs to, or NULL if it has none. */
const char *cgroup_unit(const char *cgroup);
/* Corrects a running task's CPU weight, which depends on the other tasks of its allocation. */
void task_fix_cpu_weight(struct task_runner *tr);
/* Returns whether the limits are in force, as far as this host supports them. */
bool cgroup_has_limits(const char *cgroup, const struct unit_limits *l);
