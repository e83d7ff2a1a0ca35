// SPDX-License-Identifier: Apache-2.0
/* Small helpers of the task runner: a task's effective settings, its unit names and its events. */
#include <errno.h>
#include <signal.h>

#include "base/log.h"
#include "base/signals.h"
#include "client/task/task_journal.h"
#include "client/task/task_runner.h"

nsec_t task_runner_kill_timeout(const struct task_runner *tr)
{
    nsec_t most = tr->ctx->env->config.settings->max_kill_timeout, asked = tr->task->kill_timeout;
    asked = asked > 0 ? asked : 5 * NSEC_SEC;
    return most > 0 ? MIN(asked, most) : asked;
}

int task_runner_kill_signal(const struct task_runner *tr)
{
    int sig, r = signal_parse(tr->task->kill_signal, &sig);
    return r < 0 ? r : sig ? sig : SIGINT;
}

struct unit_name task_runner_unit_of(const struct task_runner *tr, uint32_t attempt)
{
    if (!attempt)
        return (struct unit_name){0};
    const struct str task = str_of(tr->task->name);
    return attempt == tr->short_name_attempt
               ? unit_name_service(&tr->ctx->id, task, attempt)
               : unit_name_task(&tr->ctx->id, task, str_of(tr->ctx->alloc->job->id), attempt);
}

uint32_t task_runner_next_attempt(struct task_runner *tr)
{
    while (!tr->next_attempt) {
        struct uuid random;
        uuid_random(&random);
        memcpy(&tr->next_attempt, random.b, sizeof(tr->next_attempt));
    }
    return tr->next_attempt;
}

struct task_root task_runner_root(const struct task_runner *tr)
{
    const struct driver *d = driver_find(tr->task->driver);
    return (struct task_root){tr->ctx->dir.path, tr->task->name, d && d->own_root};
}

void task_emit_event(struct task_runner *tr, const struct task_note *n)
{
    cleanup_free char *text = n->text ? strdup(n->text) : NULL;
    cleanup_free char *detail = n->detail ? strdup(n->detail) : NULL;
    struct task_note redacted = *n;
    if (text)
        task_runner_redact(tr, text);
    if (detail)
        task_runner_redact(tr, detail);
    redacted.text = text;
    redacted.detail = detail;
    task_journal_log_event(tr, task_runner_unit_of(tr, tr->last_attempt).z, &redacted);
    tr->ctx->has_unreported_events = true;
    if (task_status_note(&tr->status, &redacted, now_wall()) < 0)
        log_error("client", "out of memory: event \"%s\" of task %s is lost",
                  task_note_type_name(n->type), tr->task->name);
}

struct task_runner *alloc_context_task(const struct alloc_context *ac, const char *name)
{
    for (size_t i = 0; i < ac->n_tasks; i++)
        if (streq(ac->tasks[i].task->name, name))
            return &ac->tasks[i];
    return NULL;
}

bool task_error_is_final(int r)
{
    return r == -ENOENT || r == -EACCES || r == -EINVAL || r == -EPERM || r == -EXDEV;
}

bool task_may_leave_credentials(const struct task_runner *tr)
{
    return tr->task->lifecycle && (tr->tokens.all.n || tr->task->templates.n);
}

bool task_keeps_credentials(const struct task_runner *tr)
{
    if (tr->fsm.state != TFS_DEAD)
        return true;
    if (!task_may_leave_credentials(tr) || tr->fsm.killed || tr->status.head.failed)
        return false;
    for (size_t i = 0; i < tr->ctx->n_tasks; i++)
        if (tr->ctx->tasks[i].fsm.state != TFS_DEAD)
            return true;
    return false;
}

bool template_is_shared(const struct template *t)
{
    return strstr(nonull(t->dest), "ALLOC_DIR") || strstr(nonull(t->dest), "alloc/");
}
