// SPDX-License-Identifier: Apache-2.0
#include "client/template/step.h"

#include <errno.h>

#include "base/retry.h"
#include "client/template/parts.h"
#include "client/template/secret_values.h"

#define REFUSAL_WAIT (15 * NSEC_SEC)

static void look(void *user);

static void leave(void *of)
{
    struct task_runner *tr = of;
    struct task_templates *tt = templates_of(tr);
    if (!tt)
        return;
    templates_end_scripts(tt);
    for (size_t i = 0; i < tt->n; i++) {
        one_template_rest(&tt->items[i]);
        arena_free(tt->items[i].arena);
        free(tt->items[i].error);
    }
    env_timer_free(tt->timer);
    arena_free(tt->credentials.arena);
    free(tt->items);
    steps_drop_state(&tr->steps, &templates_state_key);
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

static struct task_templates *find_or_create(struct task_runner *tr)
{
    const size_t n = tr->task->templates.n;
    struct task_templates *tt = steps_make_state(&tr->steps, &templates_state_key, sizeof(*tt));
    if (!tt || tt->tr)
        return tt;
    tt->tr = tr;
    tt->look = look;
    tt->items = calloc(n, sizeof(*tt->items));
    tt->timer = env_timer_new(tr->home->env, tt);
    if (!tt->items || !tt->timer || make_told(tr, n) < 0) {
        leave(tr);
        return NULL;
    }
    tt->n = n;
    for (size_t i = 0; i < n; i++) {
        tt->items[i].all = tt;
        list_init(&tt->items[i].needs);
    }
    (void)templates_find_credentials(tt); /* A rendering would fail with the same error. */
    return tt;
}

/* ---- rendering ---- */

static void fail(struct task_templates *tt, const char *text, bool final)
{
    static const struct retry_policy policy = {5 * NSEC_SEC, 30 * NSEC_SEC};
    struct step_failure f = {.note = NOTE_SETUP_FAILURE, .final = final};
    if (tt->state == TEMPLATES_AWAITED) {
        tt->state = TEMPLATES_IDLE;
        steps_went(&tt->tr->steps, err_set(&f.err, -EINVAL, "Template failed: %s", text), &f);
        return;
    }
    templates_report_failure(tt, text);
    tt->retry_at = now_mono() + retry_delay(&policy, &tt->failures);
    for (size_t i = 0; i < tt->n; i++)
        if (!one_template_job(&tt->items[i])->once || !tt->items[i].marks.output ||
            tt->items[i].has_new_lease)
            tt->items[i].first_news = tt->items[i].last_news = now_mono();
    if (tt->state == TEMPLATES_REFRESHING)
        templates_set_state(tt, TEMPLATES_WATCHING);
    templates_look_soon(tt, 0);
}

/* A running task keeps a file that cannot be rendered, because the next change may fix it. */
static void rendered_cb(struct task_templates *tt, int r, const char *why, bool final)
{
    if (r < 0) {
        fail(tt, isempty(why) ? strerror(-r) : why, final);
        return;
    }
    tt->failures = 0;
    templates_store_marks(tt);
    for (size_t i = 0; tt->state == TEMPLATES_AWAITED && i < tt->n; i++) {
        cleanup_free char *error = tt->items[i].falls_back ? NULL : take_ptr(tt->items[i].error);
        if (error) {
            fail(tt, error, true);
            return;
        }
    }
    templates_report_errors(tt);
    /* An earlier agent may have kept no variables for the process. */
    if (!task_values_are_known(tt->tr))
        (void)templates_publish_env(tt);
    look(tt);
}

/* Starts a rendering of the templates that are due. Returns when the next one is, or -ENOMEM. */
static nsec_t render_due(struct task_templates *tt, nsec_t now)
{
    const struct template_config *c = &tt->tr->home->env->config.templates;
    const struct wait_limits l = {{c->wait_min, c->wait_max}, {c->bounds_min, c->bounds_max}};
    const bool is_urgent = tt->state == TEMPLATES_AWAITED || tt->state == TEMPLATES_REFRESHING;
    nsec_t next = INT64_MAX;
    bool any = false;
    for (size_t i = 0; i < tt->n; i++) {
        struct one_template *o = &tt->items[i];
        const nsec_t held_until = one_template_held_until(o);
        const struct wait_config w = changes_wait(one_template_job(o), &l);
        nsec_t due = MAX(changes_due(&w, o->first_news, o->last_news), tt->retry_at);
        due = MAX(due, held_until);
        if (o->told_until) /* The old credential does not wait for the template's quiet time. */
            due = MIN(due, MAX(o->first_news + (o->told_until - now_wall()) / 2, tt->retry_at));
        o->due = o->first_news && ((is_urgent && !held_until) || due <= now);
        any |= o->due;
        if (o->first_news && !o->due)
            next = MIN(next, due);
    }
    /* A new agent may have to read the `secret` blocks again. */
    any &= !tt->tr->task->secrets.n || tt->tr->secrets.arena;
    int r = any && !tt->round ? templates_render(tt, rendered_cb) : 0;
    return r < 0 ? r : next;
}

/* ---- states ---- */

/* A new agent has the variables of the last process until it has rendered the file itself. */
static bool is_fit_for_start(const struct one_template *o)
{
    return o->marks.output && !o->has_new_lease &&
           (!one_template_job(o)->envvars || o->env_mark == o->marks.output);
}

/* A running task does not wait for a template that cannot be rendered. */
static bool is_rendered(const struct task_templates *tt)
{
    for (const struct one_template *o = tt->items; o < tt->items + tt->n; o++)
        if ((o->first_news && !one_template_held_until(o)) ||
            (tt->state == TEMPLATES_AWAITED && !is_fit_for_start(o)))
            return false;
    return !tt->round;
}

/* A key counts as being fetched while it is stale or has no value, until a request for it fails. */
static bool is_being_fetched(const struct key_user *u)
{
    return (template_key_is_stale(u) || !template_key_answer(u).p) && !*template_key_trouble(u);
}

static bool needs_successor(const struct key_user *u)
{
    return template_key_is_stale(u) || template_key_watch(u)->ends_with_old_token;
}

static bool has_key(const struct task_templates *tt, bool (*condition)(const struct key_user *u))
{
    for (size_t i = 0; i < tt->n; i++)
        list_for_each (it, &tt->items[i].needs)
            if (condition(&list_item(it, struct need, node)->user))
                return true;
    return false;
}

/* Returns 0 once a start may continue, or else STEP_WAITS or -ENOMEM. */
static int finish_waiting(struct task_templates *tt)
{
    if (!is_rendered(tt) || has_key(tt, template_key_is_stale) || has_key(tt, is_being_fetched))
        return STEP_WAITS;
    tt->state = TEMPLATES_IDLE;
    tt->report_at = 0;
    if (tt->has_reported_wait)
        (void)task_outage_set_quietly(tt->tr, OUTAGE_TEMPLATES, NULL);
    tt->has_reported_wait = false;
    return templates_publish_env(tt);
}

/* The process can use its old secrets until the old token expires, so the notification waits a
 * little for a secret that Vault refuses. Returns when to check again. */
static nsec_t finish_refreshing(struct task_templates *tt, nsec_t now)
{
    const struct token_record *old = token_held(&tt->tr->tokens.all, TOKEN_VAULT_PREVIOUS);
    const struct token_record *new = token_held(&tt->tr->tokens.all, TOKEN_VAULT);
    const nsec_t until = old && new ? MIN(old->until - NSEC_SEC, new->since + REFUSAL_WAIT) : 0;
    const nsec_t left = MIN(until - now_wall(), templates_time_left(tt));
    if (!is_rendered(tt) || has_key(tt, is_being_fetched))
        return INT64_MAX;
    if (has_key(tt, needs_successor) && left > 0)
        return now + left;
    if (step_secret_values.is_refreshing(tt->tr))
        return now + 100 * NSEC_MSEC;
    if (task_has_token_notice(tt->tr))
        templates_act(tt);
    else
        templates_set_state(tt, TEMPLATES_WATCHING);
    return now;
}

static nsec_t follow_process(struct task_templates *tt, nsec_t now)
{
    if (tt->tr->fsm.state == TFS_DEAD)
        templates_follow_completed(tt);
    if (tt->tr->fsm.state != TFS_RUNNING || tt->state <= TEMPLATES_AWAITED)
        return INT64_MAX;
    if (tt->first)
        templates_run_due_scripts(tt);
    tt->first = false;
    return tt->state == TEMPLATES_REFRESHING ? finish_refreshing(tt, now)
                                             : templates_follow_changes(tt, now);
}

static void stop_watching(struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++) {
        one_template_rest(&tt->items[i]);
        tt->items[i].marks = (struct render_marks){0};
        tt->items[i].first_news = 0;
        tt->items[i].due = tt->items[i].has_new_lease = tt->items[i].falls_back = false;
    }
}

static void look(void *user)
{
    struct task_templates *tt = user;
    const nsec_t now = now_mono();
    if (!task_keeps_credentials(tt->tr)) {
        stop_watching(tt);
        return;
    }
    int r = tt->state == TEMPLATES_AWAITED ? finish_waiting(tt) : STEP_WAITS;
    if (r != STEP_WAITS) {
        steps_went(&tt->tr->steps, r, NULL);
        return;
    }
    nsec_t next = render_due(tt, now);
    if (next < 0) {
        fail(tt, strerror((int)-next), false);
        return;
    }
    const nsec_t report_at = templates_report_keys(tt, now);
    const nsec_t act_at = follow_process(tt, now);
    next = MIN(next, MIN(report_at, act_at));
    if (next < INT64_MAX)
        templates_look_soon(tt, MAX(next - now, 0));
}

/* ---- the hook ---- */

static bool renders_each_time(const struct task_runner *tr)
{
    const struct restart_policy *p =
        tr->task->restart ? tr->task->restart : tr->home->group->restart;
    return p && p->render_templates == 1;
}

/* A restarted agent compares what it would render with what the process has seen. */
static void adopt(struct task_templates *tt)
{
    templates_restore_env(tt);
    templates_restore_marks(tt);
    for (size_t i = 0; i < tt->n; i++) {
        struct one_template *o = &tt->items[i];
        const struct template *t = one_template_job(o);
        one_template_restore_inputs(o);
        o->has_new_lease |= o->told_until != 0;
        if (!t->once || !o->marks.output || o->has_new_lease ||
            (t->envvars && o->env_mark != o->marks.output))
            o->first_news = o->last_news = now_mono();
    }
}

static int begin(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    if (!tr->task->templates.n)
        return 0;
    if (isempty(tr->home->env->config.renderer))
        return err_set(&f->err, -ENOENT, "the agent has not found nomad-render");
    const bool is_found = !templates_of(tr) && tr->told.n && templates_have_stored_marks(tr);
    struct task_templates *tt = find_or_create(tr);
    if (!tt)
        return -ENOMEM;
    if (is_found)
        adopt(tt);
    for (size_t i = 0; i < tt->n; i++) {
        struct one_template *o = &tt->items[i];
        bool lost = one_template_job(o)->envvars && !o->arena; /* In an agent restart. */
        if (lost || (renders_each_time(tr) && !one_template_held_until(o))) {
            o->marks = (struct render_marks){0};
            o->falls_back = false;
        }
        if (o->first_news || !is_fit_for_start(o))
            o->first_news = o->last_news = now_mono();
    }
    tt->state = TEMPLATES_AWAITED;
    tt->report_at = 0;
    templates_look_soon(tt, 0);
    return finish_waiting(tt);
}

static void starting(void *of)
{
    struct task_templates *tt = templates_of(of);
    if (!tt)
        return;
    (void)templates_publish_env(tt);
    for (size_t i = 0; i < tt->n; i++) {
        const struct change_script *script = one_template_job(&tt->items[i])->change_script;
        const bool is_due =
            script && script->run_on_first_render && !one_template_told(&tt->items[i]).output;
        tt->has_new_marks |= tt->items[i].awaits_script != is_due;
        tt->items[i].awaits_script = is_due;
        tt->first |= is_due;
        one_template_tell(&tt->items[i]);
    }
    templates_store_marks(tt);
}

static void tokens_changed(void *of)
{
    struct task_templates *tt = templates_of(of);
    bool is_outdated = false;
    if (!tt)
        return;
    (void)templates_find_credentials(tt);
    for (struct one_template *o = tt->items; o < tt->items + tt->n; o++) {
        list_for_each (it, &o->needs)
            template_key_tokens_changed(&list_item(it, struct need, node)->user);
        if (o->reads_token_file) {
            o->has_new_lease = true;
            o->first_news = o->last_news = now_mono();
        }
        is_outdated |= o->has_new_lease && o->first_news && task_has_token_notice(tt->tr);
    }
    /* A new agent knows the keys of a template only after it has rendered it. */
    is_outdated |= task_token_is_unannounced(tt->tr, TOKEN_VAULT) &&
                   (has_key(tt, template_key_is_stale) || !is_rendered(tt));
    if (tt->state > TEMPLATES_AWAITED && is_outdated)
        templates_set_state(tt, TEMPLATES_REFRESHING);
    templates_look_soon(tt, 0);
}

static bool is_refreshing(void *of)
{
    const struct task_templates *tt = templates_of(of);
    return tt && tt->state == TEMPLATES_REFRESHING;
}

static void started(void *of)
{
    struct task_runner *tr = of;
    const bool is_found = !templates_of(tr);
    tr->keeps_services &= tr->fsm.triggered; /* A new agent may find a restart under way. */
    struct task_templates *tt = tr->task->templates.n ? find_or_create(tr) : NULL;
    if (!tt)
        return;
    if (is_found)
        adopt(tt);
    if (is_found && tr->lost && tr->fsm.state == TFS_DEAD)
        templates_recover_completed(tt);
    if (tt->state == TEMPLATES_IDLE)
        tt->state =
            task_token_is_unannounced(tr, TOKEN_VAULT) ? TEMPLATES_REFRESHING : TEMPLATES_WATCHING;
    templates_look_soon(tt, 0);
}

static void cancel(void *of)
{
    templates_of(of)->state = TEMPLATES_IDLE;
}

static int undo(void *of, struct err *err unused_arg)
{
    struct task_runner *tr = of;
    struct task_templates *tt = templates_of(tr);
    if (tt && tr->steps.all) {
        leave(tr);
    } else if (tt) {
        for (size_t i = 0; i < tt->n; i++)
            list_for_each (it, &tt->items[i].needs)
                template_key_doubt(&list_item(it, struct need, node)->user);
        templates_end_scripts(tt);
        tt->has_new_marks |= !tr->fsm.killed;
        templates_store_marks(tt);
        templates_set_state(tt, TEMPLATES_IDLE);
        templates_look_soon(tt, 0); /* The task may be dead by then. */
    }
    return 0;
}

const struct step step_templates = {.name = "templates",
                                    .each = true,
                                    .outlives_process = true,
                                    .begin = begin,
                                    .cancel = cancel,
                                    .starting = starting,
                                    .tokens_changed = tokens_changed,
                                    .is_refreshing = is_refreshing,
                                    .started = started,
                                    .undo = undo,
                                    .leave = leave};
