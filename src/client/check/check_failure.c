// SPDX-License-Identifier: Apache-2.0
/* Describes failing checks, for the journal and for the servers' diagnosis of the job. */
#include "base/text.h"
#include "client/check/internal.h"
#include "client/task/task_journal.h"
#include "model/job_services.h"

#define REPORT_CHARACTERS 400
/* Each report is an entry in the servers' log, and an output may differ in every run. */
#define REPORT_DELAY_MIN (2 * NSEC_SEC)
#define REPORT_DELAY_MAX (10 * NSEC_MIN)

/* The output is left out while the secrets that it may quote are not known. */
static void append_output(const struct check *c, struct buf *text)
{
    const struct alloc_context *ac = &c->parent->ar->ctx;
    cleanup_free char *output = strdup(c->text);
    bool is_safe = output != NULL;
    for (size_t i = 0; is_safe && i < ac->n_tasks; i++)
        is_safe = task_runner_redact_output(&ac->tasks[i], output);
    if (is_safe)
        buf_printf(text, ": %s", output);
    else
        c->parent->has_new_output = true;
}

/* Returns false if memory is short. The text has no secret of any task. */
static bool describe_failure(const struct check *c, bool with_body, struct buf *text)
{
    const struct alloc_context *ac = &c->parent->ar->ctx;
    if (has_prefix(c->check->name, "service: \"")) /* The job has not named the check. */
        buf_printf(text, "The %s check of service \"%s\" failed", nonull(c->check->type),
                   c->instance->name);
    else
        buf_printf(text, "Check \"%s\" of service \"%s\" failed", nonull(c->check->name),
                   c->instance->name);
    if (c->http_status)
        buf_printf(text, ": HTTP status %d", c->http_status);
    if (!isempty(c->text) && (with_body || !c->http_status))
        append_output(c, text);
    for (size_t i = 0; !text->failed && i < ac->n_tasks; i++)
        task_runner_redact(&ac->tasks[i], text->p);
    return !text->failed;
}

/* The check of a group with only one task is shown with that task's unit. */
void check_log_failure(const struct check *c)
{
    const struct alloc_context *ac = &c->parent->ar->ctx;
    const struct task_runner *tr = c->tr ?: ac->n_tasks == 1 ? ac->tasks : NULL;
    const struct unit_name unit = tr ? task_runner_unit(tr) : (struct unit_name){0};
    cleanup_buf struct buf text = {0};
    if (describe_failure(c, false, &text))
        task_journal_log_check(ac, tr, unit.z, text.p);
}

static void set_failure(struct alloc_runner *ar, const char *text)
{
    if (streq(ar->check_failure, text))
        return;
    free(ar->check_failure);
    ar->check_failure = text ? strdup(text) : NULL;
    ar->version++;
    ar->allocs->ops->changed(ar);
}

static void report_check(const struct check *c)
{
    struct alloc_checks *ac = c->parent;
    cleanup_buf struct buf raw = {0}, text = {0};
    if (!describe_failure(c, true, &raw))
        return;
    utf8_add_clean(&text, str_of(raw.p));
    if (text.failed)
        return;
    text.p[utf8_offset(str_of(text.p), REPORT_CHARACTERS)] = '\0';
    ac->report_delay = MIN(MAX(2 * ac->report_delay, REPORT_DELAY_MIN), REPORT_DELAY_MAX);
    ac->report_at = now_mono() + ac->report_delay;
    set_failure(ac->ar, text.p);
}

/* The checks of a task that does not run are not in the list. */
static bool lacks_checks_of_task(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        const bool has_finished = tr->fsm.state == TFS_DEAD && !tr->status.head.failed;
        if (tr->fsm.state != TFS_RUNNING && tr->fsm.state != TFS_WAIT && !has_finished &&
            services_have_checks(&tr->task->services))
            return true;
    }
    return false;
}

/* The text stays until all checks have passed, so it also explains a restart or a failed update. */
void checks_report_failure(struct alloc_checks *ac)
{
    bool is_unknown = lacks_checks_of_task(ac->ar);
    ac->has_new_output = false;
    if (alloc_runner_is_stopping(ac->ar) || alloc_runner_has_failed(ac->ar))
        return;
    list_for_each (it, &ac->list) {
        const struct check *c = list_item(it, struct check, node);
        if (!check_is_enabled(c) || c->subject.is_paused)
            continue;
        if (c->has_result && c->state.status == CHECK_CRITICAL && c->subject.started) {
            report_check(c);
            return;
        }
        is_unknown |= !c->has_result || c->state.status <= CHECK_CRITICAL;
    }
    if (is_unknown)
        return;
    ac->report_delay = 0;
    set_failure(ac->ar, NULL);
}
