// SPDX-License-Identifier: Apache-2.0
/* The task events that say what templates wait for, and why their files are not up to date. */
#include "client/template/internal.h"
#include "client/template/missing.h"

#define REPORT_WAIT_AFTER NSEC_SEC
#define REPORT_WAIT_AGAIN (3 * NSEC_SEC)
/* A change of leader or the restart of one server does not count as an outage. */
#define REPORT_OUTAGE_AFTER (5 * NSEC_SEC)
#define REPORT_FAILURE_AGAIN (10 * NSEC_MIN)
#define NAMES_MAX 3 /* Each event is searched for secrets. */

static void add_event(struct task_templates *tt, const char *text)
{
    task_emit_event(tt->tr, &(struct task_note){.type = NOTE_TEMPLATE, .text = text});
    task_changed(tt->tr);
}

/* Returns whether the source has responded, but without a value that the template can use. */
static bool is_gone(const struct template_dep *n)
{
    return n->waits && template_key_value(&n->user).p && !n->tmpl->first_change;
}

static bool blocks_start(const struct template_dep *n)
{
    return n->waits || template_key_is_stale(&n->user);
}

static void add_waiting_event(struct task_templates *tt, const char *explanation)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs missing = {0};
    const struct alloc_context *ac = tt->tr->ctx;
    const char *suffix =
        a ? arena_printf(a, "@%s.%s", nonull(ac->alloc->ns), nonull(ac->env->config.region)) : NULL;
    for (size_t i = 0; suffix && i < tt->n; i++)
        list_for_each (it, &tt->items[i].deps) {
            const struct template_dep *dep = list_item(it, struct template_dep, node);
            if (blocks_start(dep) && missing.n < NAMES_MAX)
                (void)missing_add(a, &missing, template_key_name(&dep->user), suffix,
                                  dep->user.secret);
        }
    add_event(tt, missing_event(a, &missing, explanation));
}

/* Appends "nomadVar nomad/jobs/api (permission denied), service web and 2 more", and returns the
 * number of those keys. `*ret_is_unknown` tells whether another key has no response yet, or a
 * template has an error. */
static size_t list_keys(const struct task_templates *tt, struct buf *b, bool *ret_is_unknown)
{
    size_t n = 0;
    for (size_t i = 0; i < tt->n; i++) {
        *ret_is_unknown |= tt->items[i].first_change || tt->items[i].is_broken || tt->round;
        list_for_each (it, &tt->items[i].deps) {
            const struct template_dep *dep = list_item(it, struct template_dep, node);
            const bool is_listed = tt->state == TEMPLATES_AWAITED
                                       ? blocks_start(dep)
                                       : *template_key_error(&dep->user) || is_gone(dep);
            *ret_is_unknown |= !template_key_value(&dep->user).p;
            if (!is_listed || n++ >= NAMES_MAX)
                continue;
            buf_addz(b, n > 1 ? ", " : "");
            template_key_show(&dep->user, b);
            if (tt->state != TEMPLATES_AWAITED && !*template_key_error(&dep->user))
                buf_addz(b, " (there is none)");
        }
    }
    if (n > NAMES_MAX)
        buf_printf(b, " and %zu more", n - NAMES_MAX);
    return b->failed ? 0 : n;
}

nsec_t templates_report_keys(struct task_templates *tt, nsec_t now)
{
    const bool is_awaited = tt->state == TEMPLATES_AWAITED;
    cleanup_buf struct buf b = {0};
    bool is_unknown = false;
    buf_addz(&b, is_awaited ? "waiting for " : "The files cannot be updated: ");
    if (!list_keys(tt, &b, &is_unknown)) {
        tt->report_at = 0;
        if (!is_unknown && !is_awaited)
            task_outage_set(tt->tr, OUTAGE_TEMPLATES, NULL);
        return INT64_MAX;
    }
    if (!tt->report_at)
        tt->report_at = now + (is_awaited ? REPORT_WAIT_AFTER : REPORT_OUTAGE_AFTER);
    if (now < tt->report_at)
        return tt->report_at;
    if (!is_awaited) {
        task_outage_set(tt->tr, OUTAGE_TEMPLATES, b.p);
    } else if (task_outage_set_quietly(tt->tr, OUTAGE_TEMPLATES, b.p)) {
        add_waiting_event(tt, b.p);
        tt->has_reported_wait = true;
        tt->report_at = now + REPORT_WAIT_AGAIN;
    }
    return INT64_MAX;
}

void templates_report_errors(struct task_templates *tt)
{
    struct err text;
    size_t errors = 0;
    for (size_t i = 0; i < tt->n; i++) {
        cleanup_free char *error = take_ptr(tt->items[i].error);
        tt->items[i].is_broken |= error != NULL;
        if (!error || ++errors > NAMES_MAX)
            continue;
        err_set(&text, 0, "\"%s\" stays as it was: %s", task_template_block(&tt->items[i])->dest,
                error);
        if (task_outage_set_quietly(tt->tr, OUTAGE_TEMPLATES, text.text))
            add_event(tt, text.text);
    }
    if (errors <= NAMES_MAX)
        return;
    err_set(&text, 0, "%zu more files stay as they were because of errors", errors - NAMES_MAX);
    add_event(tt, text.text);
}

/* The event is not repeated for each retry. */
void templates_report_failure(struct task_templates *tt, const char *text)
{
    struct err event;
    task_runner_log(tt->tr, LOGL_ERROR, "templates: %s", text);
    if (now_mono() < tt->report_failure_at)
        return;
    tt->report_failure_at = now_mono() + REPORT_FAILURE_AGAIN;
    err_set(&event, 0, "The files stay as they were: %s", text);
    (void)task_outage_set_quietly(tt->tr, OUTAGE_TEMPLATES, event.text);
    add_event(tt, event.text);
}
