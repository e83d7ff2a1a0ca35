// SPDX-License-Identifier: Apache-2.0
/* The findings of `nomad doctor`. A report and all its texts live in one arena, and belong to one
 * thread at a time. As in the other commands, running short of memory ends the process. */
#pragma once
#include "model/schema.h"

enum doctor_status {
    DOCTOR_OK,
    DOCTOR_WARNING,    /* The agent works, but something needs attention. */
    DOCTOR_FAILED,     /* The agent cannot do its work. */
    DOCTOR_SKIPPED,    /* The machine offers nothing to judge. */
    DOCTOR_INCOMPLETE, /* The check lacked permission or time. It is shown as skipped. */
};

enum { DOCTOR_EXIT_FAILED = 2, DOCTOR_EXIT_INCOMPLETE = 3 };

struct doctor_finding {
    const char *check; /* A stable name, such as "firewall". Several findings may share it. */
    enum doctor_status status;
    const char *message;
    const char *fix;      /* Whole sentences, or NULL. */
    struct objs commands; /* Each is a struct strs with the unquoted words of a command. */
};

struct doctor_report {
    struct arena *arena;
    struct objs findings; /* struct doctor_finding */
};

void doctor_add(struct doctor_report *r, const char *check, enum doctor_status status,
                const char *fmt, ...) printf_like(4, 5);
/* Adds an incomplete finding. `what` completes "only root may". */
void doctor_add_needs_root(struct doctor_report *r, const char *check, const char *what);
/* These functions amend the last finding. A command that it already has is not repeated. */
void doctor_set_fix(struct doctor_report *r, const char *fmt, ...) printf_like(2, 3);
void doctor_add_argv(struct doctor_report *r, const char *const *argv);
#define doctor_add_command(r, ...) doctor_add_argv((r), (const char *const[]){__VA_ARGS__, NULL})

/* Returns "list, item", or `item` if `list` is NULL. */
const char *doctor_join(struct arena *a, const char *list, const char *item);
const char *doctor_status_name(enum doctor_status status);
int doctor_exit_code(const struct doctor_report *r);
