// SPDX-License-Identifier: Apache-2.0
/* Validates `template` blocks. */
#include <errno.h>

#include "base/signals.h"
#include "jobspec/template_text.h"
#include "jobspec/validate.h"

struct template_context {
    struct findings *f;
    size_t number;
};

static void report_invalid(const struct template_context *p, const char *fmt, ...)
    printf_like(2, 3);
static void report_invalid(const struct template_context *p, const char *fmt, ...)
{
    cleanup_buf struct buf b = {0};
    va_list ap;
    va_start(ap, fmt);
    buf_vprintf(&b, fmt, ap);
    va_end(ap);
    find(p->f, "Template %zu validation failed: %s", p->number, nonull(b.p));
}

static void check_signal(const struct template_context *p, const struct template *t)
{
    if (isempty(t->change_signal))
        report_invalid(p, "Must specify signal value when change mode is signal");
    else if (signal_parse(t->change_signal, &(int){0}) < 0)
        report_invalid(p, "change_signal \"%s\" is no signal (such as \"SIGHUP\")",
                       t->change_signal);
    if (t->envvars)
        report_invalid(p, "cannot use signals with env var templates");
}

static void check_change(const struct template_context *p, const struct template *t)
{
    if (streq(t->change_mode, "signal"))
        check_signal(p, t);
    else if (streq(t->change_mode, "script") && !t->change_script)
        report_invalid(p,
                       "must specify change script configuration value when change mode is script");
    else if (streq(t->change_mode, "script") && isempty(t->change_script->command))
        report_invalid(p, "must specify script path value when change mode is script");
    else if (!streq(t->change_mode, "script") && !streq(t->change_mode, "restart") &&
             !streq(t->change_mode, "noop"))
        report_invalid(p,
                       "invalid change_mode \"%s\"; must be one of: noop, restart, signal, script",
                       nonull(t->change_mode));
}

static void check_file(const struct template_context *p, const struct template *t)
{
    const char *end = nonull(t->perms) + strspn(nonull(t->perms), "01234567");
    if (isempty(t->source) && isempty(t->data))
        report_invalid(p, "Must specify a source path or have an embedded template");
    if (isempty(t->dest))
        report_invalid(p, "Must specify a destination for the template");
    else if (path_escapes(t->dest))
        report_invalid(p, "destination escapes allocation directory");
    if (*end || strtoul(nonull(t->perms), NULL, 8) > 07777)
        report_invalid(p, "Failed to parse \"%s\" as octal", t->perms);
    if (t->uid >= UINT32_MAX || t->gid >= UINT32_MAX)
        report_invalid(p, "uid and gid must be less than %u", UINT32_MAX);
}

static void check_text(const struct template_context *p, const struct template *t)
{
    enum { STEPS_PER_BYTE = 4 };
    const struct template_text text = {nonull(t->data), t->left_delim, t->right_delim};
    struct err err = {0};
    int r = findings_charge(p->f, STEPS_PER_BYTE * strlen(text.text))
                ? template_text_check(&text, &err)
                : 0;
    p->f->no_memory |= r == -ENOMEM;
    if (r == -EINVAL)
        report_invalid(p, "%s", err.text);
}

void validate_templates(struct findings *f, const struct task *t)
{
    struct template_context p = {.f = f};
    cleanup_map struct map seen = {0};
    OBJS_FOR (const struct template, x, t->templates) {
        size_t first = first_named(f, &seen, x->dest, p.number++) + 1;
        if (first != p.number)
            find(f, "Template %zu has same destination as %zu", p.number, first);
        check_file(&p, x);
        check_text(&p, x);
        check_change(&p, x);
        if (x->splay < 0)
            report_invalid(&p, "Must specify positive splay value");
        if (x->wait && x->wait->min != INT_UNSET && x->wait->max != INT_UNSET &&
            x->wait->min > x->wait->max)
            report_invalid(&p, "wait: min is greater than max");
    }
}

/* A text without actions never changes. */
static bool may_restart_task(const struct template *x)
{
    const char *action = isempty(x->left_delim) ? "{{" : x->left_delim;
    return streq(x->change_mode, "restart") && !x->once &&
           (!isempty(x->source) || strstr(nonull(x->data), action));
}

void warn_templates(struct findings *f, const struct task_group *g, const struct task *t)
{
    if (g->shutdown_delay <= 0 || t->shutdown_delay > 0 || !(g->services.n || t->services.n))
        return;
    OBJS_FOR (const struct template, x, t->templates)
        if (may_restart_task(x)) {
            find(f,
                 "shutdown_delay of the group does not apply when a template restarts task \"%s\"; "
                 "only that of the task does",
                 nonull(t->name));
            return;
        }
}
