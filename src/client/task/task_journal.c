// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_journal.h"

#include <stdio.h>
#include <syslog.h>

#include "base/text.h"
#include "relay/journal_format.h"
#include "relay/journal_writer.h"

#define FIELD_MAX 384

bool task_journal_has_output(const struct task_runner *tr)
{
    const struct log_config *l = tr->task->logs;
    if (l && (l->disabled || l->journal != TRI_UNSET))
        return !l->disabled && l->journal;
    return tr->ctx->env->config.settings->journal.enabled;
}

static void add_field(struct buf *out, const char *name, const char *value)
{
    char text[FIELD_MAX];
    if (isempty(value))
        return;
    snprintf(text, sizeof(text), "%s", value);
    blank_control_characters(text);
    buf_printf(out, "%s=", name);
    utf8_add_clean(out, str_of(text));
    buf_addc(out, '\n');
}

/* The runs of a periodic or parameterized job are found under that job. */
static const char *job_name(const struct job *j)
{
    return isempty(j->parent_id) ? nonull(j->id) : j->parent_id;
}

void task_journal_add_identity(const struct alloc_context *ac, const struct task_runner *tr,
                               struct buf *out)
{
    add_field(out, "NOMAD_NAMESPACE", ac->alloc->ns);
    add_field(out, "NOMAD_JOB", job_name(ac->alloc->job));
    add_field(out, "NOMAD_GROUP", ac->alloc->task_group);
    add_field(out, "NOMAD_TASK", tr ? tr->task->name : NULL);
    add_field(out, "NOMAD_ALLOC_ID", UUID_Z(&ac->id));
}

/* The identifier's prefix keeps a job from posing as a daemon of the host. `journalctl -u` and
 * `systemctl status` accept OBJECT_SYSTEMD_UNIT from root. */
void task_journal_add_fields(const struct alloc_context *ac, const struct task_runner *tr,
                             const char *unit, struct buf *out)
{
    const struct job *j = ac->alloc->job;
    char identifier[FIELD_MAX];
    snprintf(identifier, sizeof(identifier), "nomad.%s.%s", job_name(j),
             nonull(tr ? tr->task->name : ac->alloc->task_group));
    task_journal_add_identity(ac, tr, out);
    add_field(out, "NOMAD_JOB_ID", isempty(j->parent_id) ? NULL : j->id);
    add_field(out, "SYSLOG_IDENTIFIER", identifier);
    add_field(out, "OBJECT_SYSTEMD_UNIT", unit);
}

struct message_kind {
    const char *id;
    int priority;
};

static void send_entry(struct buf *fields, struct message_kind kind, const char *text)
{
    cleanup_buf struct buf line = {0};
    add_field(fields, "MESSAGE_ID", kind.id);
    buf_printf(&line, "<%d>%s", kind.priority, nonull(text));
    const struct journal_options options = {.fields = buf_str(fields)};
    struct journal_source *s = fields->failed || line.failed ? NULL : journal_writer_open(&options);
    if (!s)
        return;
    blank_control_characters(line.p);
    journal_writer_add(s, str_of(line.p));
    journal_writer_close(s);
}

static struct message_kind classify_event(const struct task_runner *tr, const struct task_note *n)
{
    const bool was_stopped = tr->fsm.killed || tr->fsm.was_triggered;
    switch (n->type) {
    case NOTE_LAUNCHED:
        return (struct message_kind){MESSAGE_TASK_LAUNCHED, LOG_INFO};
    case NOTE_STARTED:
        return (struct message_kind){MESSAGE_TASK_STARTED, LOG_INFO};
    case NOTE_SETUP_FAILURE:
    case NOTE_VALIDATION:
    case NOTE_DOWNLOAD_FAILED:
    case NOTE_DRIVER_FAILURE:
    case NOTE_HOOK_FAILED:
        return (struct message_kind){MESSAGE_TASK_START_FAILED, LOG_ERR};
    case NOTE_TERMINATED:
        if (n->oom)
            return (struct message_kind){MESSAGE_TASK_OOM_KILLED, LOG_ERR};
        return (struct message_kind){MESSAGE_TASK_EXITED,
                                     n->code && !was_stopped ? LOG_WARNING : LOG_INFO};
    case NOTE_RESTART_SIGNAL:
        return (struct message_kind){MESSAGE_TASK_RESTART_REQUESTED, LOG_NOTICE};
    case NOTE_RESTARTING:
        return (struct message_kind){MESSAGE_TASK_RESTARTING, LOG_NOTICE};
    default:
        return (struct message_kind){n->fails_task ? MESSAGE_TASK_FAILED : NULL, LOG_ERR};
    }
}

void task_journal_log_event(const struct task_runner *tr, const char *unit,
                            const struct task_note *n)
{
    const struct message_kind kind = classify_event(tr, n);
    cleanup_arena struct arena *a = kind.id ? arena_new(0) : NULL;
    const struct task_event *e = a ? task_event_new(a, n, 0) : NULL;
    cleanup_buf struct buf fields = {0};
    if (!e)
        return;
    task_journal_add_fields(tr->ctx, tr, unit, &fields);
    add_field(&fields, "NOMAD_EXIT_CODE", smap_get(&e->details, "exit_code"));
    send_entry(&fields, kind, arena_printf(a, "%s: %s", e->type, e->display_message));
}

void task_journal_log_check(const struct alloc_context *ac, const struct task_runner *tr,
                            const char *unit, const char *text)
{
    cleanup_buf struct buf fields = {0};
    task_journal_add_fields(ac, tr, unit, &fields);
    send_entry(&fields, (struct message_kind){MESSAGE_CHECK_FAILED, LOG_WARNING}, text);
}
