// SPDX-License-Identifier: Apache-2.0
/* Describes tasks to the journal, and writes their events to it. Nothing here blocks. docs/logs.md
 * lists the fields and the message IDs. */
#pragma once
#include "client/task/task_runner.h"

/* Returns whether the task's output is copied to the journal. */
bool task_journal_has_output(const struct task_runner *tr);
/* Appends the NOMAD_* fields as lines. `tr` is NULL for an entry about the whole allocation. */
void task_journal_add_identity(const struct alloc_context *ac, const struct task_runner *tr,
                               struct buf *out);
/* Appends those fields, and the ones that journald would add if the task wrote the entry itself. */
void task_journal_add_fields(const struct alloc_context *ac, const struct task_runner *tr,
                             const char *unit, struct buf *out);
/* Logs an event, if its type is one for the journal. Its secrets must have been redacted. */
void task_journal_log_event(const struct task_runner *tr, const char *unit,
                            const struct task_note *n);
/* Logs a failed check. `tr` is NULL and `unit` is empty for a check of the group. */
void task_journal_log_check(const struct alloc_context *ac, const struct task_runner *tr,
                            const char *unit, const char *text);
