// SPDX-License-Identifier: Apache-2.0
/* Defaults and validation for the health checks of a job's services. The rules and messages are
 * Nomad's, except that the check types which Nomad supports only with Consul are always allowed. */
#include <errno.h>
#include <strings.h>

#include "jobspec/validate.h"
#include "model/job_services.h"

#define TIME_MIN NSEC_SEC
#define GRACE_DEFAULT NSEC_SEC /* The default in the field table. */
#define NOTES_MAX 255

/* ---- defaults ---- */

/* Each check inherits the values of the service's check_restart that it does not set itself. */
static int merge_restart(struct arena *a, const struct check_restart *base, struct service_check *c)
{
    const struct check_restart *over = c->check_restart;
    if (!base)
        return 0;
    struct check_restart *r = arena_new_of(a, struct check_restart);
    if (!r)
        return -ENOMEM;
    *r = *base;
    if (over && over->limit > 0)
        r->limit = over->limit;
    if (over && over->grace != GRACE_DEFAULT)
        r->grace = over->grace;
    r->ignore_warnings |= over && over->ignore_warnings;
    c->check_restart = r;
    return 0;
}

int job_fill_checks(struct arena *a, struct service *s)
{
    int r = 0;
    OBJS_FOR (struct service_check, c, s->checks) {
        if (isempty(c->name) && !(c->name = service_default_check_name(a, s->name)))
            return -ENOMEM;
        if (isempty(c->task_name))
            c->task_name = s->task_name;
        if (isempty(c->on_update))
            c->on_update = isempty(s->on_update) ? "require_healthy" : s->on_update;
        if ((r = merge_restart(a, s->check_restart, c)) < 0)
            return r;
    }
    return r;
}

/* ---- validation ---- */

/* The check that is being validated, and its context. */
struct check_context {
    struct findings *f;
    const struct task_group *group;
    const struct service *service;
    const struct service_check *c;
};

static void report_invalid(const struct check_context *k, const char *fmt, ...) printf_like(2, 3);
static void report_invalid(const struct check_context *k, const char *fmt, ...)
{
    cleanup_buf struct buf b = {0};
    va_list ap;
    if (findings_are_full(k->f))
        return;
    va_start(ap, fmt);
    buf_vprintf(&b, fmt, ap);
    va_end(ap);
    find(k->f, "Check %s invalid: %s", nonull(k->c->name), nonull(b.p));
}

#define ONE_OF(text, ...)                                                                          \
    text_in_array(text, (const char *const[]){__VA_ARGS__},                                        \
                  ARRAY_LEN(((const char *const[]){__VA_ARGS__})))

/* Port labels of task-level networks, and labels that the node interpolates, cannot be checked
 * here. */
static void check_port(const struct check_context *k)
{
    const char *port = k->c->port_label;
    int64_t number;
    if (streq(k->c->type, "script"))
        return;
    if (isempty(port) && isempty(k->service->port_label))
        report_invalid(k, "check requires a port but neither check nor service \"%s\" have a port",
                       nonull(k->service->name));
    else if (!isempty(port) && !strstr(port, "${") && parse_i64(str_of(port), &number) < 0 &&
             k->group->networks.n && !map_get(&k->f->group_ports, str_of(port)))
        report_invalid(k, "port \"%s\" is no label of the group's network and no number", port);
}

static void check_http(const struct check_context *k)
{
    const struct service_check *c = k->c;
    static const char *const methods[] = {"GET",    "HEAD",    "POST",    "PUT",  "PATCH",
                                          "DELETE", "CONNECT", "OPTIONS", "TRACE"};
    bool known = isempty(c->method) || strstr(c->method, "${");
    for (size_t i = 0; i < ARRAY_LEN(methods); i++)
        known |= strcasecmp(nonull(c->method), methods[i]) == 0;
    if (isempty(c->path))
        report_invalid(k, "http type must have http path");
    else if (strstr(c->path, "://") && strcspn(c->path, "/?#") > strcspn(c->path, ":"))
        report_invalid(k, "http type must have relative http path");
    if (!known)
        report_invalid(k, "method type \"%s\" not supported in Nomad http check", c->method);
    if (strstr(nonull(c->protocol), "${")) /* The node checks the value of a reference. */
        return;
    if (!isempty(c->protocol) && strcasecmp(c->protocol, "http") != 0 &&
        strcasecmp(c->protocol, "https") != 0)
        report_invalid(k, "protocol \"%s\" is neither http nor https", c->protocol);
}

static void check_script(const struct check_context *k)
{
    const struct service_check *c = k->c;
    if (isempty(c->command))
        report_invalid(k, "script type must have a valid script path");
    if (isempty(c->task_name) && k->group->tasks.n > 1)
        report_invalid(k, "Service [%s]->%s or Check %s must specify task parameter",
                       nonull(k->group->name), nonull(k->service->name), nonull(c->name));
}

static void check_times(const struct check_context *k)
{
    cleanup_buf struct buf interval = {0}, timeout = {0};
    duration_format(&interval, k->c->interval);
    duration_format(&timeout, k->c->timeout);
    if (k->c->interval == 0)
        report_invalid(k, "missing required value interval. Interval cannot be less than 1s");
    else if (k->c->interval < TIME_MIN)
        report_invalid(k, "interval (%s) cannot be lower than 1s", nonull(interval.p));
    if (k->c->timeout == 0)
        report_invalid(k, "missing required value timeout. Timeout cannot be less than 1s");
    else if (k->c->timeout < TIME_MIN)
        report_invalid(k, "timeout (%s) is lower than required minimum timeout 1s",
                       nonull(timeout.p));
}

static void check_keywords(const struct check_context *k)
{
    const struct service_check *c = k->c;
    if (!ONE_OF(c->initial_status, "", "passing", "warning", "critical"))
        report_invalid(k,
                       "invalid initial check state (%s), must be one of \"passing\", \"warning\", "
                       "\"critical\" or empty",
                       c->initial_status);
    if (streq(c->address_mode, "auto"))
        report_invalid(k, "invalid address_mode \"auto\" - auto only valid for services");
    else if (!ONE_OF(c->address_mode, "", "host", "driver", "alloc", "alloc_ipv6"))
        report_invalid(k, "invalid address_mode \"%s\"", c->address_mode);
    if (!ONE_OF(c->on_update, "", "require_healthy", "ignore_warnings", "ignore"))
        report_invalid(
            k,
            "on_update must be \"require_healthy\", \"ignore_warnings\", or \"ignore\"; got "
            "\"%s\"",
            c->on_update);
    if (strlen(nonull(c->notes)) > NOTES_MAX)
        report_invalid(k, "notes must not be longer than 255 characters");
    if (c->expose)
        report_invalid(k, "not supported: expose, which is of Consul Connect");
}

/* A failure that on_update ignores must not cause restarts. */
static void check_restart(const struct check_context *k)
{
    const struct service_check *c = k->c;
    if (!c->check_restart)
        return;
    if (streq(c->on_update, "ignore"))
        report_invalid(k, "on_update value \"ignore\" is not compatible with check_restart");
    if (streq(c->on_update, "ignore_warnings") && !c->check_restart->ignore_warnings)
        report_invalid(k, "on_update value \"ignore_warnings\" not supported with check_restart "
                          "ignore_warnings value \"false\"");
    if (c->check_restart->limit < 0)
        report_invalid(k, "limit must be greater than or equal to 0 but found %lld",
                       (long long)c->check_restart->limit);
}

static void check_thresholds(const struct check_context *k)
{
    const struct {
        const char *name;
        int64_t value;
    } all[] = {{"success_before_passing", k->c->success_before_passing},
               {"failures_before_critical", k->c->failures_before_critical},
               {"failures_before_warning", k->c->failures_before_warning}};
    for (size_t i = 0; i < ARRAY_LEN(all) && streq(k->c->type, "script"); i++)
        if (all[i].value > 0)
            report_invalid(k, "%s not supported for check of type \"script\"", all[i].name);
}

static void check_task(const struct check_context *k, const struct task *t)
{
    const char *name = k->c->task_name;
    if (isempty(name))
        return;
    if (t && !streq(name, t->name))
        report_invalid(k, "may only specify task the check belongs to, got \"%s\"", name);
    else if (!t && !map_get(&k->f->group_tasks, str_of(name)))
        report_invalid(k, "refers to non-existent task %s", name);
}

void validate_checks(struct findings *f, const struct task_group *g, const struct task *t,
                     const struct service *s)
{
    OBJS_FOR (const struct service_check, c, s->checks) {
        const struct check_context k = {f, g, s, c};
        if (!ONE_OF(c->type, "grpc", "tcp", "http", "script")) {
            report_invalid(&k,
                           "invalid check type (\"%s\"), must be one of grpc, tcp, http, script",
                           nonull(c->type));
            continue;
        }
        check_port(&k);
        if (streq(c->type, "http"))
            check_http(&k);
        if (streq(c->type, "script"))
            check_script(&k);
        check_times(&k);
        check_keywords(&k);
        check_restart(&k);
        check_thresholds(&k);
        check_task(&k, t);
    }
}
