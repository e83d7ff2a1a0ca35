// SPDX-License-Identifier: Apache-2.0
/* Private to client/template: the templates of a task while it is there.
 *
 *   keys (news) -> round.c (due: render, write) -> act.c (changed: tell the task, after its splay)
 * step.c looks at all of it whenever something has happened or is due. */
#pragma once
#include "base/hash.h"
#include "base/list.h"
#include "client/task/task_runner.h"
#include "client/template/changes.h"
#include "client/template/damping.h"
#include "client/template/keys.h"
#include "client/template/renderer.h"
#include "client/template/step.h"

struct round;
struct script_run;

/* One key that a template has asked for. */
struct need {
    struct key_user user;
    struct list node;
    struct one_template *of;
    struct damping *damping; /* It is NULL unless this list has recently restarted the task. */
    uint32_t length;         /* The template_watch.length of the last rendering. */
    bool has_changed;        /* The answer is newer than the last rendering. */
    bool is_untold; /* A rendering has used an answer that is newer than the process knows. */
    bool waits;     /* the last rendering has missed it */
    bool used;      /* The last rendering has read or missed it. */
};

struct one_template {
    struct task_templates *all;
    struct list needs;
    struct map needs_by_key;
    nsec_t first_news, last_news; /* monotonic; 0: it need not be rendered */
    bool due;
    bool reads_token_file; /* It does so with `file`, which has no watch. */
    bool is_broken;        /* An error has been reported, and no later rendering has succeeded. */
    bool has_new_lease;    /* A credential has been replaced, and the file still has the old one. */
    bool has_stored_inputs;    /* See last_inputs.c. */
    bool falls_back;           /* It is rendered with those, until one of its keys changes. */
    bool awaits_script;        /* Its change_script has yet to run, or to end. */
    struct script_run *script; /* The current run of its change_script, or NULL. */
    struct render_marks marks; /* of what is in place */
    nsec_t told_until;         /* what the process knows is good (wall clock); 0: nothing ends it */
    struct arena *arena;       /* has: */
    struct smap env;           /* with `env = true` */
    size_t env_bytes;          /* The size of the file that `env` was read from. */
    uint64_t env_mark;         /* The render_marks.output of that file. */
    char *error;               /* why the last rendering came to nothing; NULL: it did not */
};

enum templates_state {
    TEMPLATES_IDLE,       /* The task has no process, and no start waits for them. */
    TEMPLATES_AWAITED,    /* A start waits until they are complete. */
    TEMPLATES_WATCHING,   /* The process knows the files as they are. */
    TEMPLATES_REFRESHING, /* Secrets that ended with a replaced token are fetched again. */
    TEMPLATES_SPLAY,      /* Files have changed, and the task is notified at `act_at`. */
    TEMPLATES_WANT_TURN,  /* The notification waits for the allocation's turn (turn.h). */
    TEMPLATES_HAVE_TURN,
};

struct task_templates {
    enum templates_state state;
    struct task_runner *tr;
    struct one_template *items;
    size_t n;
    size_t n_needs, env_bytes, env_variables; /* The sums over all templates. */
    struct template_asker who;
    struct task_values credentials; /* See source_env.c. It maps variables to their answers. */
    struct round *round;            /* under way; NULL: none */
    struct client_timer *timer;
    client_timer_cb look; /* at all of it */
    /* These times are monotonic. */
    nsec_t act_at;
    nsec_t retry_at; /* A rendering that has failed is not repeated before. */
    unsigned failures;
    nsec_t report_at;       /* A wait or a failing key is reported then; 0 while there is none. */
    nsec_t tell_failure_at; /* Until then a failed rendering causes no further event. */
    bool has_new_env;       /* A template's `env` differs from what the task has been given. */
    bool has_new_marks;     /* The next call of templates_store_marks() has something to store. */
    bool has_reported_wait; /* The outage ends with the wait, and needs no event for that. */
    bool first;             /* templates_run_due_scripts() has yet to be called. */
};

extern const char templates_state_key;
/* Returns NULL unless the hook has begun for a task that has templates. */
static inline struct task_templates *templates_of(const struct task_runner *tr)
{
    return steps_state(&tr->steps, &templates_state_key);
}

static inline const struct template *one_template_job(const struct one_template *o)
{
    return o->all->tr->task->templates.items[o - o->all->items];
}

/* The templates after the 63rd share one bit. */
static inline uint64_t one_template_bit(const struct one_template *o)
{
    return UINT64_C(1) << MIN(o - o->all->items, 63);
}

/* Returns the marks of the file that the task's process knows. */
static inline struct render_marks one_template_told(const struct one_template *o)
{
    const int64_t *p = o->all->tr->told.items + 2 * (o - o->all->items);
    return (struct render_marks){(uint64_t)p[0], (uint64_t)p[1]};
}

/* Something has happened, or will. */
static inline void templates_look_soon(struct task_templates *tt, nsec_t delay)
{
    env_timer_start(tt->timer, tt->look, (uint64_t)((delay + NSEC_MSEC - 1) / NSEC_MSEC));
}

/* round.c: renders what is due; `done` comes later, with a negative errno and why if nothing came
 * of it. Returns -ENOMEM if it has not begun. */
typedef void (*round_cb)(struct task_templates *tt, int r, const char *why, bool final);
int templates_render(struct task_templates *tt, round_cb done);

/* needs.c */
void one_template_take_result(struct one_template *o, const struct render_file *f);
/* Returns -E2BIG if a watched value has become too large, and drops its key. */
int templates_check_refused_keys(struct task_templates *tt, struct err *err);
void one_template_rest(struct one_template *o); /* its keys are watched no more */

/* env_values.c */
/* Gives the task the variables of its templates, and keeps them for the next agent. -ENOMEM. */
int templates_publish_env(struct task_templates *tt);
/* Takes over the variables that an earlier agent has given to the running task. */
void templates_restore_env(struct task_templates *tt);

/* source_env.c: updates `credentials`. It fails if the task's environment cannot be built. */
int templates_find_credentials(struct task_templates *tt);

/* completed.c */
/* Renders again what a reboot has lost. Later tasks wait while the state is REFRESHING. */
void templates_recover_completed(struct task_templates *tt);
void templates_follow_completed(struct task_templates *tt);

/* last_inputs.c */
bool answer_is_token_file(const struct task_runner *tr, const struct render_answer *x);
void one_template_store_inputs(struct one_template *o, const struct render_file *f);
/* A new agent takes over those of the earlier one. */
void one_template_restore_inputs(struct one_template *o);
/* Adds the stored answers that the next rendering is to use. Returns 0 or -ENOMEM. */
int one_template_add_last_inputs(const struct one_template *o, struct arena *a,
                                 struct render_file *f);

/* service_lists.c */
/* The template's new file is about to restart the task. */
void one_template_restarts_task(struct one_template *o);
/* The key has a new answer, or its answer goes into a rendering. */
void need_answered(struct need *n);
void need_rendered(struct need *n);
/* Returns the future time until which the rendering waits for an instance to return, or 0. */
nsec_t one_template_held_until(const struct one_template *o);
/* These two are called when the template begins and ceases to watch the key. */
void need_restore_list(struct need *n);
void need_forget_list(struct need *n);

/* stored_marks.c */
/* Keeps for the next agent which files are in place and which scripts have not ended. */
void templates_store_marks(struct task_templates *tt);
/* Stored marks also show that the machine has not restarted, so the files are still there. */
bool templates_have_stored_marks(const struct task_runner *tr);
/* Sets told_until, also for the next agent. */
void one_template_set_deadline(struct one_template *o, nsec_t until);
/* Sets the marks of the files that are as the running task knows them. The others stay unknown. */
void templates_restore_marks(struct task_templates *tt);

/* report.c */
/* Reports what a start waits for, or why a running task's files are not up to date. Returns the
 * monotonic time at which it wants to be called again, or INT64_MAX. */
nsec_t templates_report_keys(struct task_templates *tt, nsec_t now);
/* Reports the templates whose last rendering has failed, and clears their errors. */
void templates_report_errors(struct task_templates *tt);
/* Reports that a whole rendering has failed. */
void templates_report_failure(struct task_templates *tt, const char *text);

/* act.c */
void one_template_tell(struct one_template *o); /* The process knows the file that is in place. */
/* Moves a running task towards the notification of changed files. Returns the monotonic time at
 * which it wants to be called again, or INT64_MAX. */
nsec_t templates_follow_changes(struct task_templates *tt, nsec_t now);
/* Returns how long the process can continue with the credentials that it knows. */
nsec_t templates_time_left(const struct task_templates *tt);
/* Notifies the task at once. */
void templates_act(struct task_templates *tt);
void templates_set_state(struct task_templates *tt, enum templates_state state);
/* Runs the scripts with run_on_first_render, and those that an earlier agent has not completed. */
void templates_run_due_scripts(struct task_templates *tt);
void templates_end_scripts(struct task_templates *tt);
