// SPDX-License-Identifier: Apache-2.0
/* The private state of the templates hook (hook.h). A task has a `struct task_templates`, with a
 * `struct task_template` for each of its blocks. Everything runs on the event loop.
 *
 * When a key (keys.h) that a template depends on changes, round.c renders and writes the templates
 * that are due, which is called a round. notify.c then notifies the task of the changed files.
 * hook.c drives these stages whenever something has changed or is due. "Marks" are hashes that
 * identify a rendering (renderer.h). */
#pragma once
#include "base/hash.h"
#include "base/list.h"
#include "client/task/task_runner.h"
#include "client/template/changes.h"
#include "client/template/damping.h"
#include "client/template/keys.h"
#include "client/template/renderer.h"
#include "client/template/hook.h"

struct round;
struct script_run;

/* A dependency: one key that a template reads. */
struct template_dep {
    struct key_user user;
    struct list node;
    struct task_template *tmpl;
    struct damping *damping; /* NULL unless this list has recently restarted the task. */
    uint32_t length;         /* The template_watch.length of the last rendering. */
    bool has_changed;        /* The value is newer than the last rendering. */
    bool is_unannounced; /* A new value has been rendered, and the task has not been notified. */
    bool waits;          /* The last rendering lacked the value. */
    bool used;           /* The last rendering has read or lacked it. */
};

struct task_template {
    struct task_templates *all;
    struct list deps;
    struct map deps_by_key;
    /* The monotonic times of the first and last changes since the last rendering, or 0 if there are
     * none. */
    nsec_t first_change, last_change;
    bool due;
    bool reads_token_file; /* It reads a token's file with `file`, which is not watched. */
    bool is_broken;        /* An error has been reported, and no later rendering has succeeded. */
    bool has_new_lease;    /* A credential has been replaced, and the file still has the old one. */
    bool has_stored_inputs; /* See last_inputs.c. */
    bool falls_back;    /* It is rendered with the stored inputs until one of its keys changes. */
    bool awaits_script; /* Its change_script has yet to run, or to end. */
    struct script_run *script; /* The current run of its change_script, or NULL. */
    struct render_marks marks; /* The marks of the file on disk. */
    /* The wall-clock time until which the process can use the credentials that it has, or 0 for no
     * limit. */
    nsec_t notify_deadline;
    struct arena *arena; /* Owns `env`. */
    struct smap env;     /* The variables of a template with `env = true`. */
    size_t env_bytes;    /* The size of the file that `env` was read from. */
    uint64_t env_mark;   /* The render_marks.output of that file. */
    char *error;         /* The error of the last rendering, or NULL. */
};

enum templates_state {
    TEMPLATES_IDLE,       /* The task has no process, and no start is waiting. */
    TEMPLATES_AWAITED,    /* A start waits until all templates are rendered. */
    TEMPLATES_WATCHING,   /* The process has been notified of the current files. */
    TEMPLATES_REFRESHING, /* Secrets that ended with a replaced token are fetched again. */
    TEMPLATES_SPLAY,      /* Files have changed, and the task is notified at `notify_at`. */
    TEMPLATES_WANT_SLOT,  /* The notification waits for a restart slot (restart_slot.h). */
    TEMPLATES_HAVE_SLOT,
};

struct task_templates {
    enum templates_state state;
    struct task_runner *tr;
    struct task_template *items;
    size_t n;
    size_t n_deps, env_bytes, env_variables; /* The sums over all templates. */
    struct template_reader reader;
    struct task_values credentials; /* The variables that hold credentials; see source_env.c. */
    struct round *round;            /* The round in progress, or NULL. */
    struct client_timer *timer;
    client_timer_cb reconcile; /* The timer's callback in hook.c. */
    /* These times are monotonic. */
    nsec_t notify_at;
    nsec_t retry_at; /* The earliest time to retry a failed rendering. */
    unsigned failures;
    nsec_t report_at;         /* When to report a wait or a failing key, or 0 if there is none. */
    nsec_t report_failure_at; /* Until then a failed rendering causes no further event. */
    bool has_new_env;         /* A template's `env` differs from what the task has been given. */
    bool has_new_marks;       /* The next call of templates_store_marks() has something to store. */
    bool has_reported_wait;   /* The outage ends with the wait, and needs no event for that. */
    bool needs_libraries;     /* See struct render_job. */
    bool scripts_due;         /* templates_run_due_scripts() has yet to be called. */
};

extern const char templates_state_key;
/* Returns NULL unless the hook has begun for a task that has templates. */
static inline struct task_templates *templates_of(const struct task_runner *tr)
{
    return hooks_state(&tr->hooks, &templates_state_key);
}

/* Returns the job's `template` block. */
static inline const struct template *task_template_block(const struct task_template *tpl)
{
    return tpl->all->tr->task->templates.items[tpl - tpl->all->items];
}

/* Returns the template's bit in task_runner.leased_templates. Those after the 63rd share one
 * bit. */
static inline uint64_t task_template_bit(const struct task_template *tpl)
{
    return UINT64_C(1) << MIN(tpl - tpl->all->items, 63);
}

/* Returns the marks of the file version that the task's process has seen. */
static inline struct render_marks task_template_seen(const struct task_template *tpl)
{
    const int64_t *p = tpl->all->tr->seen_marks.items + 2 * (tpl - tpl->all->items);
    return (struct render_marks){(uint64_t)p[0], (uint64_t)p[1]};
}

/* Schedules a reconciliation of all the task's templates after `delay`. */
static inline void templates_schedule(struct task_templates *tt, nsec_t delay)
{
    env_timer_start(tt->timer, tt->reconcile, (uint64_t)((delay + NSEC_MSEC - 1) / NSEC_MSEC));
}

typedef void (*round_cb)(struct task_templates *tt, int r, const char *why, bool final);
/* Starts a round with the templates that are due (round.c), or returns -ENOMEM. `done` is called
 * later. If the whole round has failed, it gets a negative errno and the reason. */
int templates_render(struct task_templates *tt, round_cb done);

/* ---- deps.c ---- */
/* Updates the template's dependencies, variables and marks after a rendering. */
void task_template_apply(struct task_template *tpl, const struct render_file *f);
/* Returns -E2BIG if a watched value has become too large, and drops its key. */
int templates_check_refused_keys(struct task_templates *tt, struct err *err);
void task_template_unwatch(
    struct task_template *tpl); /* Drops all of the template's dependencies. */

/* ---- env_values.c ---- */
/* Gives the task the variables of its templates, and stores them for an agent restart. Returns 0 or
 * -ENOMEM. */
int templates_publish_env(struct task_templates *tt);
/* Takes over the variables that an earlier agent has given to the running task. */
void templates_restore_env(struct task_templates *tt);

/* Updates `credentials` (source_env.c). Fails if the task's environment cannot be built. */
int templates_find_credentials(struct task_templates *tt);

/* ---- completed.c: prestart and poststart tasks that have completed ---- */
/* Renders again what a reboot has lost. Later tasks wait while the state is REFRESHING. */
void templates_recover_completed(struct task_templates *tt);
/* Records the changed files of a completed task, which has no process to notify. */
void templates_follow_completed(struct task_templates *tt);

/* ---- last_inputs.c: stored inputs, which stand in for values that are unavailable ---- */
/* Returns whether the value is the content of a file that holds one of the task's tokens. */
bool value_is_token_file(const struct task_runner *tr, const struct render_value *x);
/* Stores the values of a complete rendering, except for credentials, if they may be needed
 * again. */
void task_template_store_inputs(struct task_template *tpl, const struct render_file *f);
/* Reloads the stored inputs after an agent restart. */
void task_template_restore_inputs(struct task_template *tpl);
/* Adds the stored values that the next rendering is to use. Returns 0 or -ENOMEM. */
int task_template_add_last_inputs(const struct task_template *tpl, struct arena *a,
                                  struct render_file *f);

/* ---- service_lists.c: protection against restart loops (damping.h) ---- */
/* Records that the template's new file is about to restart the task. */
void task_template_restarts_task(struct task_template *tpl);
/* Records that the key has a new value. */
void template_dep_changed(struct template_dep *n);
/* Records that the key's value goes into a rendering. */
void template_dep_rendered(struct template_dep *n);
/* Returns the future time until which the rendering waits for an instance to return, or 0. */
nsec_t task_template_held_until(const struct task_template *tpl);
/* Loads the history of a service list that an earlier agent has stored. Call it when the template
 * begins to watch the key. */
void template_dep_restore_list(struct template_dep *n);
/* Drops the list's history. Call it when the template stops watching the key. */
void template_dep_forget_list(struct template_dep *n);

/* ---- stored_marks.c ---- */
/* Stores which files are in place and which scripts have not ended, for an agent restart. */
void templates_store_marks(struct task_templates *tt);
/* Returns the template's render_file.intent_name, or NULL if memory is short. */
const char *task_template_intent_name(const struct task_template *tpl, struct arena *a);
/* Removes the intent of a rendering whose result has been applied and stored. */
void task_template_clear_intent(const struct task_template *tpl, const struct render_file *f);
/* Returns whether marks are stored. If so, the host has not rebooted and the files still exist. */
bool templates_have_stored_marks(const struct task_runner *tr);
/* Sets `notify_deadline` and stores it. */
void task_template_set_deadline(struct task_template *tpl, nsec_t until);
/* Restores the marks of the files that match what the running task has seen. The others stay
 * unknown. */
void templates_restore_marks(struct task_templates *tt);

/* ---- report.c ---- */
/* Reports what a start waits for, or why a running task's files are not up to date. Returns the
 * monotonic time at which it wants to be called again, or INT64_MAX. */
nsec_t templates_report_keys(struct task_templates *tt, nsec_t now);
/* Reports the templates whose last rendering has failed, and clears their errors. */
void templates_report_errors(struct task_templates *tt);
/* Reports that a whole rendering has failed. */
void templates_report_failure(struct task_templates *tt, const char *text);

/* ---- notify.c ---- */
/* Records that the process has seen the current file. */
void task_template_mark_seen(struct task_template *tpl);
/* Moves a running task towards the notification of changed files. Returns the monotonic time at
 * which it wants to be called again, or INT64_MAX. */
nsec_t templates_follow_changes(struct task_templates *tt, nsec_t now);
/* Returns how long the process can continue with the credentials that it knows. */
nsec_t templates_time_left(const struct task_templates *tt);
/* Notifies the task at once. */
void templates_notify(struct task_templates *tt);
void templates_set_state(struct task_templates *tt, enum templates_state state);
/* Runs the scripts with run_on_first_render, and those that an earlier agent has not completed. */
void templates_run_due_scripts(struct task_templates *tt);
void templates_end_scripts(struct task_templates *tt);

/* Implements hook.list_secrets (rendered_secrets.c). */
int templates_list_secrets(const void *task_runner, struct arena *a, struct strs *to);
