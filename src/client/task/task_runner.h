// SPDX-License-Identifier: Apache-2.0
/* A task of an allocation: its state machine's shell, and what it needs before and while it runs.
 * The allocation is known by what its tasks see of it, struct task_home. */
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
#include "client/task/steps.h"
#include "client/task/task_fsm.h"
#include "client/task/task_path.h"
#include "client/task/tokens.h"
#include "drivers/limits.h"
#include "systemd/cgstat.h"

struct task_home;

/* Values that a hook has fetched for the interpolation of the task. */
struct task_values {
    struct arena *arena; /* It owns the map, and is NULL while the values are not known. */
    struct smap map;
};

struct task_runner {
    struct task_home *home;
    const struct task *task; /* home->alloc has it */
    struct task_fsm fsm;
    struct task_status status;
    uint32_t attempt; /* its unit's nonce (unit_name.h); 0: there is none */
    uint32_t ended;   /* likewise: to be reaped once its end is recorded */
    uint8_t invocation_id[16];
    bool has_invocation, stop_requested, unit_started;
    enum restart_due restart_due;
    bool lost;     /* the host restarted since it ran */
    uint64_t ooms; /* how often its allocation had met a memory limit before, memory.events */
    struct unit_watch *watch;
    struct client_timer *timer;       /* back-off and shutdown delay */
    struct client_timer *start_timer; /* until a lost start is tried again */
    unsigned lost_starts;
    nsec_t stop_at; /* The last shutdown_delay ends then, by the wall clock. */
    struct steps steps;
    const struct user_ids *user;     /* step_user has found it; NULL: root, or not known */
    struct token_list tokens;        /* of its identities */
    struct task_values secrets;      /* Those of its `secret` blocks, as "NAME.KEY". */
    struct task_values template_env; /* The variables of its templates with `env = true`. */
    struct task_values node_values;  /* See task_node_values.c. */
    uint64_t values_version;         /* It changes with those three and with `tokens`. */
    struct ints told;                /* The render_marks that its process knows, as numbers. */
    uint64_t leased_templates;     /* Those with a credential in their file: one_template_bit(). */
    bool withdraws_group_services; /* It is restarted with the group's shutdown_delay. */
    bool keeps_services;           /* Its own stay registered during the current restart. */
    struct stats_seen seen, metered; /* by who asks for it, and by the agent's metrics */
};

struct task_home_ops {
    /* Something that the record, the servers or the other tasks should know. */
    void (*changed)(struct task_home *h);
    int (*save)(struct task_home *h, record_saved_cb cb, void *user);
    void (*placed)(struct task_home *h);              /* Schedules the deferred pass. */
    void (*undone)(struct task_home *h, bool broken); /* all steps of a task */
};

/* What tasks see of their allocation. */
struct task_home {
    struct client_env *env;
    const struct task_home_ops *ops;
    struct uuid id;
    struct allocation *alloc;
    const struct task_group *group;
    struct alloc_dir dir;
    const char *user; /* The user that all namespaces share; NULL until it is needed. */
    char namespace_user[USER_NAME_SIZE]; /* Replaces the shared user, unless it is empty. */
    struct task_runner *tasks;
    size_t n_tasks;
    struct task_network *network; /* NULL: the host's */
    const char *holder_name;      /* The host name of its containers, or NULL (alloc_holder.c). */
    unsigned placements;          /* artifacts being put into place: the directory must stay */
    bool has_unreported_events; /* A task has had an event since the last report to the servers. */
    nsec_t unlisted_at; /* A check last kept one of its services out of lists then (monotonic). */
};

static inline void task_changed(struct task_runner *tr)
{
    tr->home->ops->changed(tr->home);
}
/* Schedules the deferred pass, without a report to the servers. */
static inline void task_poll_soon(struct task_runner *tr)
{
    tr->home->ops->placed(tr->home);
}
static inline int task_save(struct task_runner *tr, record_saved_cb cb)
{
    return tr->home->ops->save(tr->home, cb, tr);
}

/* task_facts.c */
struct task_runner *task_home_find(const struct task_home *h, const char *name); /* NULL: none */
void task_runner_note(struct task_runner *tr, const struct task_note *n);
/* Names of this attempt's unit, or of another's; "" for 0. */
struct unit_name task_runner_unit_of(const struct task_runner *tr, uint32_t attempt);
static inline struct unit_name task_runner_unit(const struct task_runner *tr)
{
    return task_runner_unit_of(tr, tr->attempt);
}
/* What the job says, as far as the agent allows it. */
nsec_t task_runner_kill_timeout(const struct task_runner *tr);
/* What a task without kill_signal gets is SIGINT; some drivers have their own ways. -EINVAL. */
int task_runner_kill_signal(const struct task_runner *tr);
/* Returns whether its tokens, leases and templates are kept up to date. A prestart or poststart
 * task that has completed may have left them to the others, so it keeps them until all have ended.
 */
bool task_keeps_credentials(const struct task_runner *tr);
/* Returns whether it is such a task, whatever its state. */
bool task_may_leave_credentials(const struct task_runner *tr);
/* Returns whether the template's destination appears to be in the allocation's shared directory. */
bool template_is_shared(const struct template *t);
/* Trying again cannot help: the job itself must change. */
bool task_error_is_final(int r);

/* task_values.c */
/* Replaces one of the runner's task_values, and takes over the arena. */
void task_values_set(struct task_runner *tr, struct task_values *to, struct task_values from);
/* Returns false while an agent that has found the task lacks the values that it was started with.
 */
bool task_values_are_known(const struct task_runner *tr);
/* Keep an object for the next agent (client/env/memory_file.h). `kind` is part of the file's name.
 */
void task_values_store(const struct task_runner *tr, const char *kind, const struct schema *s,
                       const void *obj);
void *task_values_load(const struct task_runner *tr, const char *kind, const struct schema *s,
                       struct arena *a);
void task_values_remove(const struct task_runner *tr, const char *kind);

/* task_node_values.c: for a process that is about to start, and for one that a new agent finds. */
void task_fix_node_values(struct task_runner *tr);
void task_restore_node_values(struct task_runner *tr);

/* task_notify.c */
/* Restarts the task or sends it the signals (signal_bit()), together with what new tokens call
 * for. A shutdown_delay takes at most half of the time that the process's credentials have left.
 * Returns whether the task is restarted. */
bool task_notify(struct task_runner *tr, bool restart, uint64_t signals, nsec_t time_left,
                 const char *reason);
/* Returns whether a new token calls for a restart or a signal. */
bool task_has_token_notice(const struct task_runner *tr);
/* Returns whether the named token is newer than the task's process knows. */
bool task_token_is_unannounced(const struct task_runner *tr, const char *name);
/* The deferred pass calls this. It notifies a running task of new tokens. */
void task_announce_tokens(struct task_runner *tr);
/* Records that something outside fails for the task, or with NULL that it works. The beginning and
 * the end are each reported once, as an event and in the log. */
void task_outage_set(struct task_runner *tr, enum task_outage kind, const char *text);
/* The same for a caller that adds its own events. Returns whether the text has changed. */
bool task_outage_set_quietly(struct task_runner *tr, enum task_outage kind, const char *text);

/* task_runner.c */
int task_runner_init(struct task_runner *tr, struct task_home *h, const struct task *task,
                     const struct task_record *rec);
void task_runner_free(struct task_runner *tr);
void task_runner_event(struct task_runner *tr, struct task_fsm_event *e);
void task_runner_fail(struct task_runner *tr, enum task_fsm_event_type type,
                      enum task_note_type note, bool unrecoverable, const char *text);
/* delay: the group's, before the task's own; negative: none of both. */
void task_runner_kill(struct task_runner *tr, const struct task_note *cause, nsec_t delay);
/* A user wants it, in place or when its lifecycle hook comes again. delay: as above. */
void task_runner_restart(struct task_runner *tr, bool from_hook, nsec_t delay);
/* All tasks have ended, so this one gives up what it has kept since its own end. */
void task_runner_release(struct task_runner *tr);
int task_runner_record(const struct task_runner *tr, struct arena *a, struct task_record *ret);
/* It is called for all tasks before any is resumed, because those may wait for one that has
 * completed or is in its restart delay. */
void task_runner_resume_completed(struct task_runner *tr);
/* After a restore: what the recorded state needs now. `present`: its unit exists. */
void task_runner_resume(struct task_runner *tr, const struct unit_item *item);

/* task_user.c: whom tasks of an allocation run as that name nobody. */
const char *task_home_user(struct task_home *h);
/* The task's user, else its driver's; NULL: root. */
const char *task_runner_user(const struct task_runner *tr);
/* Returns that user's IDs without blocking, as user_get() does. They are looked up before each
 * attempt and recorded, so they are known to every later hook, also after an agent restart. */
int task_runner_user_ids(const struct task_runner *tr, struct user_ids *ret, struct err *err);
int task_user_record(const struct task_runner *tr, struct arena *a, struct task_record *ret);
int task_user_restore(struct task_runner *tr, const struct task_record *rec);
/* Whether a new allocation gets the user of its namespace. */
bool task_home_wants_namespace_user(const struct task_home *h);
/* Returns the user that its tasks would have if namespaces had no users, as a constant string. */
const char *task_home_shared_user(struct task_home *h);
/* For a task that runs as its namespace's user, returns the user that it would have on a node
 * without such users. Returns NULL for any other task. */
const char *task_runner_replaced_user(const struct task_runner *tr);

/* task_redact.c: replaces the task's secrets in `text` with "*". */
void task_runner_redact(const struct task_runner *tr, char *text);
/* Writes a line about the task to the agent's log, without the task's secrets. */
void task_runner_log(const struct task_runner *tr, enum log_level level, const char *fmt, ...)
    printf_like(3, 4);

/* task_dir.c: what is there stays, but for a link in place of its secrets. */
int task_runner_make_directory(struct task_runner *tr, struct err *err);
/* Rows of env.task_steps, in files of their own. */
extern const struct step step_user, step_check, step_directory, step_secrets, step_identity,
    step_api, step_payload, step_artifacts, step_volumes, step_image, step_logs, step_weight;

/* task_volumes.c: lets a task go on that waits in step_volumes, once its volumes are restored. */
void task_volumes_settled(struct task_runner *tr);

/* task_fetch.c: after a restart of the host, lets the next attempt fill secrets/ again. */
void task_runner_secrets_lost(struct task_runner *tr);

/* task_logs.c: returns the descriptor for the next unit's stdout (0) or stderr (1), or -1. */
int task_logs_stream(const struct task_runner *tr, size_t index);

/* task_start.c */
void task_runner_start(struct task_runner *tr);

/* attempt.c: its environment with directories as the host sees them, for paths of ours. */
int task_runner_host_env(struct task_runner *tr, struct arena *a, struct task_env *ret);
/* The block with its texts interpolated in that. -ENOMEM. */
int task_runner_artifact(struct task_runner *tr, struct arena *a, const struct artifact *raw,
                         struct artifact *ret);
/* For task_path(). */
struct task_root task_runner_root(const struct task_runner *tr);

/* task_unit.c */
int task_runner_watch(struct task_runner *tr, bool attach);
void task_runner_stop_unit(struct task_runner *tr);
/* To its main process, with an event that says why. */
void task_runner_signal(struct task_runner *tr, int sig, const char *why);
/* A kill does not wait for a daemon that may take long to start the task. */
void task_runner_break_start(struct task_runner *tr);
void task_runner_forget_unit(struct task_runner *tr);
/* Once its end is recorded. */
void task_runner_reap_later(struct task_runner *tr);

/* task_cgroup.c: that of one of the allocation's services, or of its slice (NULL), which outlives
 * them. That of a container is dockerd's. */
void task_home_cgroup(const struct task_home *h, const char *service, struct buf *ret);
int task_home_sample(const struct task_home *h, const char *service, struct cgstat_sample *ret);
/* This task, or with NULL all that run, has survived what was counted until now. */
void task_home_see_ooms(struct task_home *h, const struct task_runner *only);
/* They are in force, as far as this host has them at all. */
bool cgroup_has_limits(const char *cgroup, const struct unit_limits *l);
