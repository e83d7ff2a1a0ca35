// SPDX-License-Identifier: Apache-2.0
#include "doctor/report.h"

#include <assert.h>

void doctor_add(struct doctor_report *r, const char *check, enum doctor_status status,
                const char *fmt, ...)
{
    va_list ap;
    struct doctor_finding *f = arena_new_of(r->arena, struct doctor_finding);
    if (!f || objs_add(r->arena, &r->findings, f) < 0)
        abort();
    va_start(ap, fmt);
    *f = (struct doctor_finding){check, status, arena_vprintf(r->arena, fmt, ap)};
    va_end(ap);
}

void doctor_add_needs_root(struct doctor_report *r, const char *check, const char *what)
{
    doctor_add(r, check, DOCTOR_INCOMPLETE, "not checked: only root may %s", what);
}

static struct doctor_finding *last_finding(const struct doctor_report *r)
{
    assert(r->findings.n);
    return r->findings.items[r->findings.n - 1];
}

void doctor_set_fix(struct doctor_report *r, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    last_finding(r)->fix = arena_vprintf(r->arena, fmt, ap);
    va_end(ap);
}

static bool is_same_command(const struct strs *words, const char *const *argv)
{
    for (size_t i = 0; i < words->n; i++)
        if (!argv[i] || !streq(words->items[i], argv[i]))
            return false;
    return !argv[words->n];
}

void doctor_add_argv(struct doctor_report *r, const char *const *argv)
{
    struct doctor_finding *f = last_finding(r);
    OBJS_FOR (const struct strs, known, f->commands)
        if (is_same_command(known, argv))
            return;
    struct strs *words = arena_new_of(r->arena, struct strs);
    if (!words || objs_add(r->arena, &f->commands, words) < 0)
        abort();
    for (; *argv; argv++)
        if (strs_add(r->arena, words, *argv) < 0)
            abort();
}

const char *doctor_join(struct arena *a, const char *list, const char *item)
{
    return list ? arena_printf(a, "%s, %s", list, item) : item;
}

const char *doctor_status_name(enum doctor_status status)
{
    static const char *const names[] = {"ok", "warning", "failed", "skipped", "skipped"};
    return names[status];
}

int doctor_exit_code(const struct doctor_report *r)
{
    int code = 0;
    OBJS_FOR (const struct doctor_finding, f, r->findings) {
        if (f->status == DOCTOR_FAILED)
            return DOCTOR_EXIT_FAILED;
        if (f->status == DOCTOR_INCOMPLETE)
            code = DOCTOR_EXIT_INCOMPLETE;
    }
    return code;
}
