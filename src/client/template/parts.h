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
#include "client/template/keys.h"
#include "client/template/renderer.h"

struct round;
struct script_run;

/* One key that a template has asked for. */
struct need {
    struct key_user user;
    struct list node;
    struct one_template *of;
    bool waits; /* the last rendering has missed it */
    bool used;  /* The last rendering has read or missed it. */
};

struct one_template {
    struct task_templates *all;
    struct list needs;
    struct map needs_by_key;
    nsec_t first_news, last_news; /* monotonic; 0: it need not be rendered */
    bool due;
    struct script_run *last_script; /* The newest run of its change_script, until that ends. */
    struct render_marks marks;      /* of what is in place */
    nsec_t told_until;   /* what the process knows is good (monotonic); 0: nothing ends it */
    struct arena *arena; /* has: */
    struct smap env;     /* with `env = true` */
    size_t env_bytes;    /* The size of the file that `env` was read from. */
    char *error;         /* why the last rendering came to nothing; NULL: it did not */
};

struct task_templates {
    struct task_runner *tr;
    struct one_template *items;
    size_t n;
    size_t n_needs, env_bytes, env_variables; /* The sums over all templates. */
    struct template_asker who;
    struct round *round; /* under way; NULL: none */
    struct client_timer *timer;
    client_timer_cb look; /* at all of it */
    struct list scripts;
    nsec_t begun;           /* monotonic: a start waits since then; 0: none does */
    nsec_t tell_at;         /* what it waits for */
    char *waits_for;        /* as was told last; NULL: nothing */
    nsec_t tell_failure_at; /* Until then a failed rendering causes no further event. */
    nsec_t act_at;          /* monotonic: when the task hears of changes; 0: there are none */
    bool first;             /* its first process has not begun yet */
};

static inline const struct template *one_template_job(const struct one_template *o)
{
    return o->all->tr->task->templates.items[o - o->all->items];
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

/* act.c: what the task's process knows is in tr->told */
struct render_marks one_template_told(const struct one_template *o);
void one_template_tell(struct one_template *o); /* it knows what is in place */
bool templates_have_changed(const struct task_templates *tt);
nsec_t templates_splay(const struct task_templates *tt); /* a random time within it */
/* False: it is asked for, and a look follows when it comes. ret_at: when they wait no longer. */
bool templates_have_their_turn(struct task_templates *tt, nsec_t now, nsec_t *ret_at);
void templates_act(struct task_templates *tt);
void templates_run_first_scripts(struct task_templates *tt);
void templates_end_scripts(struct task_templates *tt);
