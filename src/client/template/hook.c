// SPDX-License-Identifier: Apache-2.0
#include "client/template/hook.h"

#include <errno.h>

#include "base/retry.h"
#include "client/template/internal.h"
#include "client/template/secret_values.h"

#define REFUSAL_WAIT (15 * NSEC_SEC)

static void reconcile_templates(void *user);

static void release_hook(void *owner)
{
    struct task_runner *tr = owner;
    struct task_templates *tt = templates_of(tr);
    if (!tt)
        return;
    templates_end_scripts(tt);
    for (size_t i = 0; i < tt->n; i++) {
        task_template_unwatch(&tt->items[i]);
        arena_free(tt->items[i].arena);
        free(tt->items[i].error);
    }
    env_timer_free(tt->timer);
    arena_free(tt->credentials.arena);
    free(tt->items);
    hooks_drop_state(&tr->hooks, &templates_state_key);
}

static int init_seen_marks(struct task_runner *tr, size_t n)
{
    if (tr->seen_marks.n == 2 * n)
        return 0;
    free(tr->seen_marks.items);
    tr->seen_marks.items = calloc(2 * n, sizeof(*tr->seen_marks.items));
    tr->seen_marks.n = tr->seen_marks.items ? 2 * n : 0;
    return tr->seen_marks.items ? 0 : -ENOMEM;
}

static struct task_templates *find_or_create(struct task_runner *tr)
{
    const size_t n = tr->task->templates.n;
    struct task_templates *tt = hooks_make_state(&tr->hooks, &templates_state_key, sizeof(*tt));
    if (!tt || tt->tr)
        return tt;
    tt->tr = tr;
    tt->reconcile = reconcile_templates;
    tt->items = calloc(n, sizeof(*tt->items));
    tt->timer = env_timer_new(tr->ctx->env, tt);
    if (!tt->items || !tt->timer || init_seen_marks(tr, n) < 0) {
        release_hook(tr);
        return NULL;
    }
    tt->n = n;
    for (size_t i = 0; i < n; i++) {
        tt->items[i].all = tt;
        list_init(&tt->items[i].deps);
    }
    (void)templates_find_credentials(tt); /* A rendering would fail with the same error. */
    return tt;
}

/* ---- rendering ---- */

static void handle_failure(struct task_templates *tt, const char *text, bool final)
{
    static const struct retry_policy policy = {5 * NSEC_SEC, 30 * NSEC_SEC};
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .final = final};
    if (tt->state == TEMPLATES_AWAITED) {
        tt->state = TEMPLATES_IDLE;
        hooks_complete(&tt->tr->hooks, err_set(&f.err, -EINVAL, "Template failed: %s", text), &f);
        return;
    }
    templates_report_failure(tt, text);
    tt->retry_at = now_mono() + retry_delay(&policy, &tt->failures);
    for (size_t i = 0; i < tt->n; i++)
        if (!task_template_block(&tt->items[i])->once || !tt->items[i].marks.output ||
            tt->items[i].has_new_lease)
            tt->items[i].first_change = tt->items[i].last_change = now_mono();
    if (tt->state == TEMPLATES_REFRESHING)
        templates_set_state(tt, TEMPLATES_WATCHING);
    templates_schedule(tt, 0);
}

/* A running task keeps a file that cannot be rendered, because the next change may fix it. */
static void rendered_cb(struct task_templates *tt, int r, const char *why, bool final)
{
    if (r < 0) {
        handle_failure(tt, isempty(why) ? strerror(-r) : why, final);
        return;
    }
    tt->failures = 0;
    for (size_t i = 0; tt->state == TEMPLATES_AWAITED && i < tt->n; i++) {
        cleanup_free char *error = tt->items[i].falls_back ? NULL : take_ptr(tt->items[i].error);
        if (error) {
            handle_failure(tt, error, true);
            return;
        }
    }
    templates_report_errors(tt);
    /* An earlier agent may have kept no variables for the process. */
    if (!task_values_are_known(tt->tr))
        (void)templates_publish_env(tt);
    reconcile_templates(tt);
}

/* Starts a rendering of the templates that are due. Returns when the next one is, or -ENOMEM. */
static nsec_t render_due(struct task_templates *tt, nsec_t now)
{
    const struct template_config *c = &tt->tr->ctx->env->config.settings->template;
    const struct wait_limits l = {{c->wait.min, c->wait.max},
                                  {c->wait_bounds.min, c->wait_bounds.max}};
    const bool is_urgent = tt->state == TEMPLATES_AWAITED || tt->state == TEMPLATES_REFRESHING;
    nsec_t next = INT64_MAX;
    bool any = false;
    for (size_t i = 0; i < tt->n; i++) {
        struct task_template *tpl = &tt->items[i];
        const nsec_t held_until = task_template_held_until(tpl);
        const struct wait_config w = changes_wait(task_template_block(tpl), &l);
        nsec_t due = MAX(changes_due(&w, tpl->first_change, tpl->last_change), tt->retry_at);
        due = MAX(due, held_until);
        if (tpl->notify_deadline) /* The old credential does not wait for the template's quiet time.
                                   */
            due = MIN(due, MAX(tpl->first_change + (tpl->notify_deadline - now_wall()) / 2,
                               tt->retry_at));
        tpl->due = tpl->first_change && ((is_urgent && !held_until) || due <= now);
        any |= tpl->due;
        if (tpl->first_change && !tpl->due)
            next = MIN(next, due);
    }
    /* A new agent may have to read the `secret` blocks again. */
    any &= !tt->tr->task->secrets.n || tt->tr->secrets.arena;
    int r = any && !tt->round ? templates_render(tt, rendered_cb) : 0;
    return r < 0 ? r : next;
}

/* ---- states ---- */

/* A new agent has the variables of the last process until it has rendered the file itself. */
static bool is_fit_for_start(const struct task_template *tpl)
{
    return tpl->marks.output && !tpl->has_new_lease &&
           (!task_template_block(tpl)->envvars || tpl->env_mark == tpl->marks.output);
}

/* A running task does not wait for a template that cannot be rendered. */
static bool is_rendered(const struct task_templates *tt)
{
    for (const struct task_template *tpl = tt->items; tpl < tt->items + tt->n; tpl++)
        if ((tpl->first_change && !task_template_held_until(tpl)) ||
            (tt->state == TEMPLATES_AWAITED && !is_fit_for_start(tpl)))
            return false;
    return !tt->round;
}

/* A key counts as being fetched while it is stale or has no value, until a request for it fails. */
static bool is_being_fetched(const struct key_user *u)
{
    return (template_key_is_stale(u) || !template_key_value(u).p) && !*template_key_error(u);
}

static bool needs_successor(const struct key_user *u)
{
    return template_key_is_stale(u) || template_key_watch(u)->ends_with_old_token;
}

static bool has_key(const struct task_templates *tt, bool (*condition)(const struct key_user *u))
{
    for (size_t i = 0; i < tt->n; i++)
        list_for_each (it, &tt->items[i].deps)
            if (condition(&list_item(it, struct template_dep, node)->user))
                return true;
    return false;
}

/* Returns 0 once a start may continue, or else HOOK_WAITS or -ENOMEM. */
static int finish_waiting(struct task_templates *tt)
{
    if (!is_rendered(tt) || has_key(tt, template_key_is_stale) || has_key(tt, is_being_fetched))
        return HOOK_WAITS;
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
    if (hook_secret_values.is_refreshing(tt->tr))
        return now + 100 * NSEC_MSEC;
    if (task_has_token_notice(tt->tr))
        templates_notify(tt);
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
    if (tt->scripts_due)
        templates_run_due_scripts(tt);
    tt->scripts_due = false;
    return tt->state == TEMPLATES_REFRESHING ? finish_refreshing(tt, now)
                                             : templates_follow_changes(tt, now);
}

static void stop_watching(struct task_templates *tt)
{
    for (size_t i = 0; i < tt->n; i++) {
        task_template_unwatch(&tt->items[i]);
        tt->items[i].marks = (struct render_marks){0};
        tt->items[i].first_change = 0;
        tt->items[i].due = tt->items[i].has_new_lease = tt->items[i].falls_back = false;
    }
}

static void reconcile_templates(void *user)
{
    struct task_templates *tt = user;
    const nsec_t now = now_mono();
    if (!task_keeps_credentials(tt->tr)) {
        stop_watching(tt);
        return;
    }
    int r = tt->state == TEMPLATES_AWAITED ? finish_waiting(tt) : HOOK_WAITS;
    if (r != HOOK_WAITS) {
        hooks_complete(&tt->tr->hooks, r, NULL);
        return;
    }
    nsec_t next = render_due(tt, now);
    if (next < 0) {
        handle_failure(tt, strerror((int)-next), false);
        return;
    }
    const nsec_t report_at = templates_report_keys(tt, now);
    const nsec_t notify_at = follow_process(tt, now);
    next = MIN(next, MIN(report_at, notify_at));
    if (next < INT64_MAX)
        templates_schedule(tt, MAX(next - now, 0));
}

/* ---- the hook ---- */

static bool renders_each_time(const struct task_runner *tr)
{
    const struct restart_policy *p =
        tr->task->restart ? tr->task->restart : tr->ctx->group->restart;
    return p && p->render_templates == 1;
}

/* A process must not start with a file that was made for other limits. Other templates are left
 * alone, because they may hold generated values. */
static bool reads_resized_limit(const struct task_template *tpl)
{
    const struct task_runner *tr = tpl->all->tr;
    const struct allocated_resources *all = tr->ctx->alloc->resources;
    const struct allocated_task *own = all ? omap_get(&all->tasks, tr->task->name) : NULL;
    const char *text = nonull(task_template_block(tpl)->data);
    return own && own->resize_index && !task_template_block(tpl)->once &&
           (strstr(text, "NOMAD_MEMORY_") || strstr(text, "NOMAD_CPU_LIMIT"));
}

/* A restarted agent compares what it would render with what the process has seen. */
static void restore_templates(struct task_templates *tt)
{
    templates_restore_env(tt);
    templates_restore_marks(tt);
    for (size_t i = 0; i < tt->n; i++) {
        struct task_template *tpl = &tt->items[i];
        const struct template *t = task_template_block(tpl);
        task_template_restore_inputs(tpl);
        tpl->has_new_lease |= tpl->notify_deadline != 0;
        if (!t->once || !tpl->marks.output || tpl->has_new_lease ||
            (t->envvars && tpl->env_mark != tpl->marks.output))
            tpl->first_change = tpl->last_change = now_mono();
    }
}

static int begin_hook(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!tr->task->templates.n)
        return 0;
    if (isempty(tr->ctx->env->config.renderer))
        return err_set(&f->err, -ENOENT, "the agent has not found nomad-render");
    const bool is_found = !templates_of(tr) && tr->seen_marks.n && templates_have_stored_marks(tr);
    struct task_templates *tt = find_or_create(tr);
    if (!tt)
        return -ENOMEM;
    if (is_found)
        restore_templates(tt);
    for (size_t i = 0; i < tt->n; i++) {
        struct task_template *tpl = &tt->items[i];
        bool lost = task_template_block(tpl)->envvars && !tpl->arena; /* In an agent restart. */
        const bool is_due = renders_each_time(tr) || reads_resized_limit(tpl);
        if (lost || (is_due && !task_template_held_until(tpl))) {
            tpl->marks = (struct render_marks){0};
            tpl->falls_back = false;
        }
        if (tpl->first_change || !is_fit_for_start(tpl))
            tpl->first_change = tpl->last_change = now_mono();
    }
    tt->state = TEMPLATES_AWAITED;
    tt->report_at = 0;
    templates_schedule(tt, 0);
    return finish_waiting(tt);
}

static void on_task_starting(void *owner)
{
    struct task_templates *tt = templates_of(owner);
    if (!tt)
        return;
    (void)templates_publish_env(tt);
    for (size_t i = 0; i < tt->n; i++) {
        const struct change_script *script = task_template_block(&tt->items[i])->change_script;
        const bool is_due =
            script && script->run_on_first_render && !task_template_seen(&tt->items[i]).output;
        tt->has_new_marks |= tt->items[i].awaits_script != is_due;
        tt->items[i].awaits_script = is_due;
        tt->scripts_due |= is_due;
        task_template_mark_seen(&tt->items[i]);
    }
    templates_store_marks(tt);
}

static void tokens_changed(void *owner)
{
    struct task_templates *tt = templates_of(owner);
    bool is_outdated = false;
    if (!tt)
        return;
    (void)templates_find_credentials(tt);
    for (struct task_template *tpl = tt->items; tpl < tt->items + tt->n; tpl++) {
        list_for_each (it, &tpl->deps)
            template_key_tokens_changed(&list_item(it, struct template_dep, node)->user);
        if (tpl->reads_token_file) {
            tpl->has_new_lease = true;
            tpl->first_change = tpl->last_change = now_mono();
        }
        is_outdated |= tpl->has_new_lease && tpl->first_change && task_has_token_notice(tt->tr);
    }
    /* A new agent knows the keys of a template only after it has rendered it. */
    is_outdated |= task_token_is_unannounced(tt->tr, TOKEN_VAULT) &&
                   (has_key(tt, template_key_is_stale) || !is_rendered(tt));
    if (tt->state > TEMPLATES_AWAITED && is_outdated)
        templates_set_state(tt, TEMPLATES_REFRESHING);
    templates_schedule(tt, 0);
}

static bool is_refreshing(void *owner)
{
    const struct task_templates *tt = templates_of(owner);
    return tt && tt->state == TEMPLATES_REFRESHING;
}

static void on_task_started(void *owner)
{
    struct task_runner *tr = owner;
    const bool is_found = !templates_of(tr);
    /* A new agent may find a restart under way. With sd_notify, it lasts until the task is ready.
     */
    tr->keeps_services &= tr->fsm.triggered || task_awaits_readiness(tr);
    struct task_templates *tt = tr->task->templates.n ? find_or_create(tr) : NULL;
    if (!tt)
        return;
    if (is_found)
        restore_templates(tt);
    if (is_found && tr->lost && tr->fsm.state == TFS_DEAD)
        templates_recover_completed(tt);
    if (tt->state == TEMPLATES_IDLE)
        tt->state =
            task_token_is_unannounced(tr, TOKEN_VAULT) ? TEMPLATES_REFRESHING : TEMPLATES_WATCHING;
    templates_schedule(tt, 0);
}

static void cancel_hook(void *owner)
{
    templates_of(owner)->state = TEMPLATES_IDLE;
}

static int undo_hook(void *owner, struct err *err unused_arg)
{
    struct task_runner *tr = owner;
    struct task_templates *tt = templates_of(tr);
    if (tt && tr->hooks.undo_all) {
        release_hook(tr);
    } else if (tt) {
        for (size_t i = 0; i < tt->n; i++)
            list_for_each (it, &tt->items[i].deps)
                template_key_verify(&list_item(it, struct template_dep, node)->user);
        templates_end_scripts(tt);
        tt->has_new_marks |= !tr->fsm.killed;
        templates_store_marks(tt);
        templates_set_state(tt, TEMPLATES_IDLE);
        templates_schedule(tt, 0); /* The task may be dead by then. */
    }
    return 0;
}

const struct hook hook_templates = {.name = "templates",
                                    .per_attempt = true,
                                    .outlives_process = true,
                                    .begin = begin_hook,
                                    .cancel = cancel_hook,
                                    .starting = on_task_starting,
                                    .tokens_changed = tokens_changed,
                                    .is_refreshing = is_refreshing,
                                    .list_secrets = templates_list_secrets,
                                    .started = on_task_started,
                                    .undo = undo_hook,
                                    .release = release_hook};
