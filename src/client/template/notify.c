// SPDX-License-Identifier: Apache-2.0
/* Notifies a task of changed templates, by restart, signal or script, after the splay or in the
 * allocation's restart slot. */
#include <errno.h>
#include <stdio.h>

#include "base/retry.h"
#include "client/check/script.h"
#include "client/template/internal.h"

struct script_run {
    struct task_template *of;
    /* The script in the form that check_script_start() takes. Its strings are in `a`. */
    struct service_check command;
    struct arena *a;
    bool fails_task;
    bool is_outdated; /* The file has changed again since the script has started. */
    struct check_script *run;
};

/* ---- pending changes ---- */

void task_template_mark_seen(struct task_template *tpl)
{
    int64_t *p = tpl->all->tr->seen_marks.items + 2 * (tpl - tpl->all->items);
    p[0] = (int64_t)tpl->marks.inputs;
    p[1] = (int64_t)tpl->marks.output;
    task_template_set_deadline(tpl, 0);
    list_for_each (it, &tpl->deps)
        list_item(it, struct template_dep, node)->is_unannounced = false;
}

static bool has_changed(const struct task_template *tpl)
{
    return tpl->marks.output && tpl->marks.output != task_template_seen(tpl).output;
}

static struct change_plan plan_changes(const struct task_templates *tt)
{
    struct change_plan p = {0};
    for (size_t i = 0; i < tt->n; i++)
        if (has_changed(&tt->items[i]))
            changes_add(&p, task_template_block(&tt->items[i]));
    return p;
}

static bool have_changed(const struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++)
        if (has_changed(&tt->items[i]))
            return true;
    return false;
}

nsec_t templates_time_left(const struct task_templates *tt)
{
    nsec_t left = 24 * NSEC_HOUR * 365;
    for (size_t i = 0; i < tt->n; i++)
        if (has_changed(&tt->items[i]) && tt->items[i].notify_deadline)
            left = MIN(left, tt->items[i].notify_deadline - now_wall());
    return left;
}

void templates_set_state(struct task_templates *tt, enum templates_state state)
{
    /* The allocation's restart slot and the announcement of tokens depend on these states. */
    if (tt->state != state && (tt->state >= TEMPLATES_REFRESHING || state >= TEMPLATES_WANT_SLOT))
        task_poll_soon(tt->tr);
    tt->state = state;
}

static void schedule_notice(struct task_templates *tt, nsec_t now)
{
    const struct change_plan p = plan_changes(tt);
    const bool has_splay = changes_need_notice(&p) && !changes_need_slot(&p);
    tt->notify_at = now + jitter(has_splay ? MIN(p.splay, templates_time_left(tt)) : 0);
    templates_set_state(tt, TEMPLATES_SPLAY);
}

static void request_slot(struct task_templates *tt, const struct change_plan *p)
{
    const char *text = p->restart ? "waiting for its turn to restart"
                                  : "waiting for its turn to hear of the change";
    templates_set_state(tt, TEMPLATES_WANT_SLOT);
    task_emit_event(tt->tr, &(struct task_note){.type = NOTE_TEMPLATE, .text = text});
    task_changed(tt->tr);
}

nsec_t templates_follow_changes(struct task_templates *tt, nsec_t now)
{
    if (!have_changed(tt)) {
        for (size_t i = 0; !tt->round && i < tt->n; i++)
            if (!tt->items[i].first_change && !tt->items[i].has_new_lease)
                task_template_set_deadline(&tt->items[i], 0);
        templates_set_state(tt, TEMPLATES_WATCHING);
        return INT64_MAX;
    }
    if (tt->state == TEMPLATES_WATCHING)
        schedule_notice(tt, now);
    const struct change_plan p = plan_changes(tt);
    const nsec_t left = templates_time_left(tt);
    if (tt->state == TEMPLATES_SPLAY && tt->notify_at > now && left > 0)
        return MIN(tt->notify_at, now + left);
    if (tt->round)
        return INT64_MAX;
    if (!changes_need_slot(&p) || tt->state == TEMPLATES_HAVE_SLOT || left <= 0) {
        templates_notify(tt);
        return INT64_MAX;
    }
    if (tt->state != TEMPLATES_WANT_SLOT)
        request_slot(tt, &p);
    return now + left;
}

/* ---- scripts ---- */

static void run_free(struct script_run *s)
{
    s->of->script = NULL;
    check_script_cancel(s->run);
    arena_free(s->a);
    free(s);
}

static void set_awaits_script(struct task_template *tpl, bool is_awaited)
{
    tpl->all->has_new_marks |= tpl->awaits_script != is_awaited;
    tpl->awaits_script = is_awaited;
    templates_store_marks(tpl->all);
}

static const char *format_script_args(struct arena *a, const struct service_check *c)
{
    return nonull(strs_join(a, &c->args));
}

static void run_script(struct task_template *tpl);

static void on_script_end(void *user, const struct check_outcome *f)
{
    struct script_run *s = user;
    struct task_template *tpl = s->of;
    struct task_runner *tr = tpl->all->tr;
    const char *command = s->command.command, *args = format_script_args(s->a, &s->command);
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
    task_emit_event(
        tr, &(struct task_note){.type = fine ? NOTE_HOOK_MESSAGE : NOTE_HOOK_FAILED, .text = text});
    task_changed(tr);
    set_awaits_script(tpl, s->is_outdated && !killed);
    s->run = NULL;
    run_free(s);
    if (tpl->awaits_script)
        run_script(tpl);
    if (killed)
        task_runner_kill(
            tr,
            &(struct task_note){.type = NOTE_KILLING,
                                .fails_task = true,
                                .text = "Template script failed, task is being killed"},
            0);
}

static int start_script(struct task_template *tpl, const struct change_script *c)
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
        .of = tpl,
        .a = a,
        .fails_task = own->fail_on_error,
        .command = {.command = own->command, .args = own->args, .timeout = own->timeout}};
    tpl->script = s;
    int r = check_script_start(tpl->all->tr, &s->command, 0, on_script_end, s, &s->run);
    set_awaits_script(tpl, r == 0);
    if (r < 0)
        run_free(s);
    return r;
}

static void run_script(struct task_template *tpl)
{
    const struct template *t = task_template_block(tpl);
    if (!streq(t->change_mode, "script") || !t->change_script)
        return;
    if (tpl->script) /* A run that still waits will see this change too. */
        tpl->script->is_outdated = !check_script_is_waiting(tpl->script->run);
    else if (start_script(tpl, t->change_script) < 0)
        task_emit_event(tpl->all->tr,
                        &(struct task_note){.type = NOTE_HOOK_FAILED,
                                            .text = "Template failed to run a script on "
                                                    "change: out of memory"});
}

void templates_run_due_scripts(struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++)
        if (tt->items[i].awaits_script)
            run_script(&tt->items[i]);
}

void templates_end_scripts(struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++)
        if (tt->items[i].script)
            run_free(tt->items[i].script);
}

/* ---- the notification ---- */

/* A task that is restarted, or not notified at all, gets the new variables only with its new
 * process. Until then its services and checks keep those of the old one. */
void templates_notify(struct task_templates *tt)
{
    const struct change_plan p = plan_changes(tt);
    templates_set_state(tt, TEMPLATES_WATCHING);
    for (struct task_template *tpl = tt->items; tpl < tt->items + tt->n; tpl++)
        if (has_changed(tpl) && streq(task_template_block(tpl)->change_mode, "restart"))
            task_template_restarts_task(tpl);
    const bool restarts = task_notify(tt->tr, p.restart, p.signals, templates_time_left(tt),
                                      p.restart ? "Template with change_mode restart re-rendered"
                                                : "Template re-rendered");
    if (!restarts)
        (void)templates_publish_env(tt);
    for (size_t i = 0; i < tt->n; i++) {
        if (!restarts && has_changed(&tt->items[i]))
            run_script(&tt->items[i]);
        task_template_mark_seen(&tt->items[i]);
    }
    (void)task_save(tt->tr, NULL);
}
