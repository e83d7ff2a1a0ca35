// SPDX-License-Identifier: Apache-2.0
/* What a task is told of templates that have changed. */
#include <errno.h>
#include <stdio.h>

#include "base/retry.h"
#include "client/check/script.h"
#include "client/template/parts.h"

struct script_run {
    struct list node;
    struct one_template *of;
    struct service_check command; /* as the runner of scripts takes it; its texts are in: */
    struct arena *a;
    bool fails_task;
    struct check_script *run;
};

/* ---- what it knows ---- */

struct render_marks one_template_told(const struct one_template *o)
{
    const int64_t *p = o->all->tr->told.items + 2 * (o - o->all->items);
    return (struct render_marks){(uint64_t)p[0], (uint64_t)p[1]};
}

void one_template_tell(struct one_template *o)
{
    int64_t *p = o->all->tr->told.items + 2 * (o - o->all->items);
    p[0] = (int64_t)o->marks.inputs;
    p[1] = (int64_t)o->marks.output;
    o->told_until = 0;
}

static bool has_changed(const struct one_template *o)
{
    return o->marks.output && o->marks.output != one_template_told(o).output;
}

static struct change_plan plan(const struct task_templates *tt)
{
    struct change_plan p = {0};
    for (size_t i = 0; i < tt->n; i++)
        if (has_changed(&tt->items[i]))
            changes_add(&p, one_template_job(&tt->items[i]));
    return p;
}

bool templates_have_changed(const struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++)
        if (has_changed(&tt->items[i]))
            return true;
    return false;
}

nsec_t templates_splay(const struct task_templates *tt)
{
    const struct change_plan p = plan(tt);
    bool waits = changes_say(&p) && !changes_take_turns(&p);
    return waits ? jitter(p.splay) : 0;
}

/* The end of the first thing that the process knows and that has changed. */
static nsec_t patience(const struct task_templates *tt)
{
    nsec_t until = INT64_MAX;
    for (size_t i = 0; i < tt->n; i++)
        if (has_changed(&tt->items[i]) && tt->items[i].told_until)
            until = MIN(until, tt->items[i].told_until);
    return until;
}

bool templates_have_their_turn(struct task_templates *tt, nsec_t now, nsec_t *ret_at)
{
    const struct change_plan p = plan(tt);
    struct task_runner *tr = tt->tr;
    *ret_at = patience(tt);
    if (!changes_take_turns(&p) || tr->turn == TASK_HAS_TURN || *ret_at <= now) {
        tr->turn = TASK_NEEDS_NO_TURN;
        return true;
    }
    if (tr->turn == TASK_NEEDS_NO_TURN) {
        tr->turn = TASK_WANTS_TURN;
        task_runner_note(tr,
                         &(struct task_note){.type = NOTE_TEMPLATE,
                                             .text = p.restart ? "waiting for its turn to restart"
                                                               : "waiting for its turn to hear "
                                                                 "of the change"});
        task_changed(tr);
    }
    return false;
}

/* ---- scripts ---- */

static void run_free(struct script_run *s)
{
    if (s->of->last_script == s)
        s->of->last_script = NULL;
    list_del(&s->node);
    check_script_cancel(s->run);
    arena_free(s->a);
    free(s);
}

static const char *words(struct arena *a, const struct service_check *c)
{
    return nonull(strs_join(a, &c->args));
}

static void on_script_end(void *user, const struct check_finding *f)
{
    struct script_run *s = user;
    struct task_runner *tr = s->of->all->tr;
    const char *command = s->command.command, *args = words(s->a, &s->command);
    bool fine = f->code == 0, killed = !fine && s->fails_task;
    const char *text =
        fine          ? arena_printf(s->a,
                                     "Template successfully ran script %s with arguments: [%s]. "
                                              "Exit code: 0",
                                     command, args)
        : f->code > 0 ? arena_printf(s->a,
                                     "Template ran script %s with arguments [%s] on change but it "
                                     "exited with code: %lld",
                                     command, args, (long long)f->code)
                      : arena_printf(s->a,
                                     "Template failed to run script %s with arguments [%s] on "
                                     "change: %s",
                                     command, args, nonull(f->text));
    task_runner_note(
        tr, &(struct task_note){.type = fine ? NOTE_HOOK_MESSAGE : NOTE_HOOK_FAILED, .text = text});
    task_changed(tr);
    s->run = NULL;
    run_free(s);
    if (killed)
        task_runner_kill(
            tr,
            &(struct task_note){.type = NOTE_KILLING,
                                .fails_task = true,
                                .text = "Template script failed, task is being killed"},
            0);
}

static int start_script(struct one_template *o, const struct change_script *c)
{
    struct script_run *s = calloc(1, sizeof(*s));
    struct arena *a = arena_new(0);
    const struct change_script *own = a ? model_copy(&change_script_schema, a, c) : NULL;
    if (!s || !own) {
        arena_free(a);
        free(s);
        return -ENOMEM;
    }
    *s = (struct script_run){
        .of = o,
        .a = a,
        .fails_task = own->fail_on_error,
        .command = {.command = own->command, .args = own->args, .timeout = own->timeout}};
    list_add_tail(&o->all->scripts, &s->node);
    o->last_script = s;
    int r = check_script_start(o->all->tr, &s->command, 0, on_script_end, s, &s->run);
    if (r < 0)
        run_free(s);
    return r;
}

static void run_script(struct one_template *o)
{
    const struct template *t = one_template_job(o);
    if (!streq(t->change_mode, "script") || !t->change_script)
        return;
    if (o->last_script && check_script_is_waiting(o->last_script->run))
        return; /* That run will see this change too. */
    if (start_script(o, t->change_script) < 0)
        task_runner_note(o->all->tr,
                         &(struct task_note){.type = NOTE_HOOK_FAILED,
                                             .text = "Template failed to run a script on "
                                                     "change: out of memory"});
}

void templates_run_first_scripts(struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++) {
        const struct template *t = one_template_job(&tt->items[i]);
        if (t->change_script && t->change_script->run_on_first_render)
            run_script(&tt->items[i]);
    }
}

void templates_end_scripts(struct task_templates *tt)
{
    list_for_each_safe (it, &tt->scripts)
        run_free(list_item(it, struct script_run, node));
}

/* ---- all of it ---- */

void templates_act(struct task_templates *tt)
{
    static const char why[] = "Template with change_mode restart re-rendered";
    const struct change_plan p = plan(tt);
    for (size_t i = 0; i < tt->n; i++) {
        if (!p.restart && has_changed(&tt->items[i]))
            run_script(&tt->items[i]);
        one_template_tell(&tt->items[i]);
    }
    if (p.restart) { /* which is recorded with what the next process knows */
        task_runner_event(
            tt->tr, &(struct task_fsm_event){
                        .type = TFE_RESTART,
                        .note = &(struct task_note){.type = NOTE_RESTART_SIGNAL, .text = why}});
        return;
    }
    for (int sig = 1; sig < 64; sig++)
        if (p.signals >> sig & 1)
            task_runner_signal(tt->tr, sig, "Template re-rendered");
    (void)task_save(tt->tr, NULL);
}
