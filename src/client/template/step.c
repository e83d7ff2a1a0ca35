// SPDX-License-Identifier: Apache-2.0
#include "client/template/step.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/template/parts.h"

#define TELL_AFTER NSEC_SEC /* what a start waits for */
#define TELL_AGAIN (3 * NSEC_SEC)
#define TELL_FAILURE_AGAIN (10 * NSEC_MIN)
#define RETRY_AFTER (5 * NSEC_SEC)
#define NAMES_MAX 3

static void look(void *user);

/* ---- coming and going ---- */

static struct task_templates *templates_free(struct task_templates *tt)
{
    if (!tt)
        return NULL;
    templates_end_scripts(tt);
    for (size_t i = 0; i < tt->n; i++) {
        one_template_rest(&tt->items[i]);
        arena_free(tt->items[i].arena);
        free(tt->items[i].error);
    }
    env_timer_free(tt->timer);
    free(tt->waits_for);
    free(tt->items);
    free(tt);
    return NULL;
}

static int make_told(struct task_runner *tr, size_t n)
{
    if (tr->told.n == 2 * n)
        return 0;
    free(tr->told.items);
    tr->told.items = calloc(2 * n, sizeof(*tr->told.items));
    tr->told.n = tr->told.items ? 2 * n : 0;
    return tr->told.items ? 0 : -ENOMEM;
}

static struct task_templates *templates_of(struct task_runner *tr)
{
    size_t n = tr->task->templates.n;
    struct task_templates *tt = tr->templates ? tr->templates : calloc(1, sizeof(*tt));
    if (!tt || tr->templates)
        return tt;
    tt->tr = tr;
    tt->look = look;
    tt->items = calloc(n, sizeof(*tt->items));
    tt->timer = env_timer_new(tr->home->env, tt);
    list_init(&tt->scripts);
    if (!tt->items || !tt->timer || make_told(tr, n) < 0)
        return templates_free(tt);
    tt->n = n;
    for (size_t i = 0; i < n; i++) {
        tt->items[i].all = tt;
        list_init(&tt->items[i].needs);
    }
    tr->templates = tt;
    return tt;
}

/* ---- a start that waits ---- */

/* "waiting for nomadVar nomad/jobs/api (permission denied), service web and 2 more" */
static void write_waits(const struct task_templates *tt, struct buf *b)
{
    size_t n = 0;
    for (size_t i = 0; i < tt->n; i++)
        list_for_each (it, &tt->items[i].needs) {
            const struct need *need = list_item(it, struct need, node);
            if (!need->waits || n++ >= NAMES_MAX)
                continue;
            buf_addz(b, n > 1 ? ", " : "waiting for ");
            template_key_show(&need->user, b);
        }
    if (n > NAMES_MAX)
        buf_printf(b, " and %zu more", n - NAMES_MAX);
}

static void tell_waits(struct task_templates *tt, nsec_t now)
{
    cleanup_buf struct buf b = {0};
    if (now < tt->tell_at)
        return;
    tt->tell_at = now + TELL_AGAIN;
    write_waits(tt, &b);
    if (!b.n || streq(b.p, tt->waits_for))
        return;
    free(tt->waits_for);
    tt->waits_for = buf_steal(&b);
    task_runner_note(tt->tr, &(struct task_note){.type = NOTE_TEMPLATE, .text = tt->waits_for});
    task_changed(tt->tr);
}

/* The event is not repeated for each retry. */
static void tell_failure(struct task_templates *tt, const char *text)
{
    cleanup_buf struct buf b = {0};
    if (now_mono() < tt->tell_failure_at)
        return;
    tt->tell_failure_at = now_mono() + TELL_FAILURE_AGAIN;
    buf_printf(&b, "The files stay as they were: %s", text);
    task_runner_note(tt->tr, &(struct task_note){.type = NOTE_TEMPLATE, .text = nonull(b.p)});
    task_changed(tt->tr);
}

/* A start that waits ends here. */
static void fail(struct task_templates *tt, const char *text, bool final)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .final = final};
    const nsec_t later = now_mono() + RETRY_AFTER;
    if (tt->begun) {
        tt->begun = 0;
        steps_went(&tt->tr->steps, err_set(&f.err, -EINVAL, "Template failed: %s", text), &f);
        return;
    }
    task_runner_log(tt->tr, LOGL_ERROR, "templates: %s", text);
    tell_failure(tt, text);
    for (size_t i = 0; i < tt->n; i++)
        if (!one_template_job(&tt->items[i])->once || !tt->items[i].marks.output)
            tt->items[i].first_news = tt->items[i].last_news = later;
    templates_look_soon(tt, RETRY_AFTER);
}

static bool is_complete(const struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++)
        if (!tt->items[i].marks.output || tt->items[i].first_news)
            return false;
    return !tt->round;
}

/* What it was to hear of has changed back, or its next process knows it. */
static void need_no_turn(struct task_templates *tt)
{
    tt->act_at = 0;
    for (size_t i = 0; !tt->round && i < tt->n; i++)
        if (!tt->items[i].first_news)
            tt->items[i].told_until = 0;
    if (tt->tr->turn == TASK_NEEDS_NO_TURN)
        return;
    tt->tr->turn = TASK_NEEDS_NO_TURN;
    task_changed(tt->tr);
}

/* The next process knows all as it is now. */
static void complete(struct task_templates *tt)
{
    tt->begun = 0;
    need_no_turn(tt);
    free(take_ptr(tt->waits_for));
    for (size_t i = 0; i < tt->n; i++) {
        tt->first |= !one_template_told(&tt->items[i]).output;
        one_template_tell(&tt->items[i]);
    }
}

/* ---- after a rendering ---- */

/* Of two templates with one name the last counts. */
static int collect_env(struct task_templates *tt)
{
    struct arena *a = arena_new(0);
    struct smap all = {0};
    int r = a ? 0 : -ENOMEM;
    for (size_t i = 0; i < tt->n; i++)
        for (size_t k = 0; r == 0 && k < tt->items[i].env.n; k++) {
            const struct skv *v = &tt->items[i].env.items[k];
            const char *key = arena_strdup(a, v->key), *value = arena_strdup(a, v->value);
            r = key && value ? smap_push(a, &all, key, value) : -ENOMEM;
        }
    if (r == 0)
        r = map_sort(a, &all);
    if (r < 0) {
        arena_free(a);
        return r;
    }
    arena_free(tt->tr->template_arena);
    tt->tr->template_arena = a;
    tt->tr->template_env = all;
    return 0;
}

/* A task that runs goes on with what it has: the next change may mend it. */
static bool tell_errors(struct task_templates *tt)
{
    enum { TOLD_MAX = 3 }; /* Each event is searched for secrets. */
    size_t errors = 0;
    for (size_t i = 0; i < tt->n; i++) {
        cleanup_free char *error = take_ptr(tt->items[i].error);
        if (!error)
            continue;
        if (tt->begun) {
            fail(tt, error, true);
            return true;
        }
        if (++errors > TOLD_MAX)
            continue;
        cleanup_buf struct buf b = {0};
        buf_printf(&b, "\"%s\" stays as it was: %s", one_template_job(&tt->items[i])->dest, error);
        task_runner_note(tt->tr, &(struct task_note){.type = NOTE_TEMPLATE, .text = nonull(b.p)});
    }
    if (errors > TOLD_MAX) {
        char text[80];
        snprintf(text, sizeof(text), "%zu more files stay as they were because of errors",
                 errors - TOLD_MAX);
        task_runner_note(tt->tr, &(struct task_note){.type = NOTE_TEMPLATE, .text = text});
    }
    if (errors)
        task_changed(tt->tr);
    return false;
}

static void on_rendered(struct task_templates *tt, int r, const char *why, bool final)
{
    if (r == 0)
        r = collect_env(tt);
    if (r < 0)
        fail(tt, isempty(why) ? strerror(-r) : why, final);
    else if (!tell_errors(tt))
        look(tt);
}

/* ---- whatever has happened ---- */

/* When the next one is due; marks those that are. */
static nsec_t find_due(struct task_templates *tt, nsec_t now, bool *ret_any)
{
    const struct template_config *c = &tt->tr->home->env->config.templates;
    const struct wait_limits l = {{c->wait_min, c->wait_max}, {c->bounds_min, c->bounds_max}};
    nsec_t next = INT64_MAX;
    for (size_t i = 0; i < tt->n; i++) {
        struct one_template *o = &tt->items[i];
        const struct wait_config w = changes_wait(one_template_job(o), &l);
        nsec_t due = tt->begun ? o->first_news : changes_due(&w, o->first_news, o->last_news);
        o->due = o->first_news && due <= now;
        *ret_any |= o->due;
        if (o->first_news && !o->due)
            next = MIN(next, due);
    }
    return next;
}

/* A task that runs hears of changes. Returns when it will. */
static nsec_t tell_task(struct task_templates *tt, nsec_t now)
{
    nsec_t until;
    if (tt->first)
        templates_run_first_scripts(tt);
    tt->first = false;
    if (!templates_have_changed(tt))
        need_no_turn(tt);
    else if (!tt->act_at)
        tt->act_at = now + templates_splay(tt);
    if (!tt->act_at || tt->act_at > now || tt->round)
        return tt->act_at > now ? tt->act_at : INT64_MAX;
    if (!templates_have_their_turn(tt, now, &until))
        return until;
    tt->act_at = 0;
    templates_act(tt);
    return INT64_MAX;
}

static void rest(struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++) {
        one_template_rest(&tt->items[i]);
        tt->items[i].marks = (struct render_marks){0};
        tt->items[i].first_news = 0;
        tt->items[i].due = false;
    }
    need_no_turn(tt);
}

static void look(void *user)
{
    struct task_templates *tt = user;
    const nsec_t now = now_mono();
    bool any = false;
    if (tt->tr->fsm.state == TFS_DEAD) {
        rest(tt);
        return;
    }
    if (tt->begun && is_complete(tt)) {
        complete(tt);
        steps_went(&tt->tr->steps, 0, NULL);
        return;
    }
    nsec_t next = find_due(tt, now, &any);
    int r = any && !tt->round ? templates_render(tt, on_rendered) : 0;
    if (r < 0) {
        fail(tt, strerror(-r), false);
        return;
    }
    if (tt->begun) {
        tell_waits(tt, now);
        next = MIN(next, tt->tell_at);
    } else if (tt->tr->fsm.state == TFS_RUNNING) {
        next = MIN(next, tell_task(tt, now));
    }
    if (next < INT64_MAX)
        templates_look_soon(tt, MAX(next - now, 0));
}

/* ---- the step ---- */

static bool renders_each_time(const struct task_runner *tr)
{
    const struct restart_policy *p =
        tr->task->restart ? tr->task->restart : tr->home->group->restart;
    return p && p->render_templates == 1;
}

static int begin_templates(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!tr->task->templates.n)
        return 0;
    if (isempty(tr->home->env->config.renderer))
        return err_set(&f->err, -ENOENT, "the agent has not found nomad-render");
    struct task_templates *tt = templates_of(tr);
    if (!tt)
        return -ENOMEM;
    const nsec_t now = now_mono();
    for (size_t i = 0; i < tt->n; i++) {
        struct one_template *o = &tt->items[i];
        bool lost = one_template_job(o)->envvars && !o->arena; /* with an earlier agent */
        if (lost || renders_each_time(tr))
            o->marks = (struct render_marks){0};
        if (!o->marks.output || o->first_news)
            o->first_news = o->last_news = now;
    }
    if (is_complete(tt)) {
        complete(tt);
        return 0;
    }
    tt->begun = now;
    tt->tell_at = now + TELL_AFTER;
    templates_look_soon(tt, 0);
    return STEP_WAITS;
}

static void cancel_templates(void *of)
{
    ((struct task_runner *)of)->templates->begun = 0;
}

/* An agent that finds the task compares what it would render with what the process knows. */
static void started(void *of)
{
    struct task_runner *tr = of;
    const bool found = !tr->templates;
    struct task_templates *tt = tr->task->templates.n ? templates_of(tr) : NULL;
    const nsec_t now = now_mono();
    for (size_t i = 0; tt && found && i < tt->n; i++) {
        struct one_template *o = &tt->items[i];
        o->marks = one_template_told(o);
        if (!one_template_job(o)->once)
            o->first_news = o->last_news = now;
    }
    if (tt)
        templates_look_soon(tt, 0);
}

static void leave(void *of)
{
    struct task_runner *tr = of;
    tr->templates = templates_free(tr->templates);
    tr->turn = TASK_NEEDS_NO_TURN;
}

static int undo_templates(void *of, struct err *err unused_arg)
{
    struct task_runner *tr = of;
    if (!tr->templates)
        return 0;
    if (tr->steps.all) {
        leave(of);
        return 0;
    }
    templates_end_scripts(tr->templates);
    tr->templates->begun = 0;
    templates_look_soon(tr->templates, 0); /* it may be the end */
    return 0;
}

const struct step step_templates = {.name = "templates",
                                    .each = true,
                                    .begin = begin_templates,
                                    .cancel = cancel_templates,
                                    .started = started,
                                    .undo = undo_templates,
                                    .leave = leave};
