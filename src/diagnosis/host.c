// SPDX-License-Identifier: Apache-2.0
/* Finds the problems of a node that sends heartbeats but cannot run all work. Some of them show
 * only in its allocations. */
#include "diagnosis/alloc.h"
#include "diagnosis/node.h"

#define HOST_ERROR_ATTENTION NSEC_HOUR

struct symptoms {
    const char *driver;     /* An allocation needs this driver, which cannot be used. */
    const char *host_error; /* The latest attempt to start a task has failed with this error. */
    nsec_t failed_at, started_at;
    bool lacks_consul;
};

/* Only the error itself is quoted, because the caller may not be allowed to read the job. */
static void find_host_error(const struct task_state *task, struct symptoms *s)
{
    static const char *const errors[] = {"No space left on device", "Read-only file system",
                                         "Input/output error", "Too many open files"};
    const struct task_failure f = task_last_failure(task);
    for (size_t i = 0; f.event && f.run_time < 0 && i < ARRAY_LEN(errors); i++)
        if (f.event->time > s->failed_at &&
            strcasestr(nonull(f.event->display_message), errors[i])) {
            s->host_error = errors[i];
            s->failed_at = f.event->time;
        }
}

static struct symptoms find_symptoms(const struct diagnoser *d, const struct node *n)
{
    struct symptoms s = {.failed_at = d->in.now - HOST_ERROR_ATTENTION};
    struct state_iter it;
    state_allocs_by_node(&it, d->in.snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const bool is_down = x->client_status == ALLOC_PENDING || x->client_status == ALLOC_FAILED;
        if (is_down && x->desired_status == ALLOC_RUN)
            s.driver = s.driver ?: alloc_unusable_driver(x, n);
        for (size_t i = 0; i < x->task_states.n && x->task_states.items[i].value; i++) {
            const struct task_state *task = x->task_states.items[i].value;
            s.started_at = MAX(s.started_at, task->started_at);
            s.lacks_consul |=
                task->outages.n && !alloc_terminal(x) &&
                strstr(nonull(smap_get(&task->outages, "services")), "Consul is unavailable");
            if (is_down)
                find_host_error(task, &s);
        }
    }
    return s;
}

static void add_host_cause(struct diagnoser *d, struct cause *c, struct diagnosis *out)
{
    c->advice = "Run this command on the node.";
    cause_suggest(d, c, "doctor", NULL, NULL);
    list_append(d, &out->causes, c);
}

/* After a restart of the agent, a daemon that has stopped looks as if it was never installed. */
static void add_driver_causes(struct diagnoser *d, const struct node *n, const char *needed,
                              struct diagnosis *out)
{
    bool has_any = false;
    for (size_t i = 0; i < n->drivers.n; i++) {
        const struct driver_info *info = n->drivers.items[i].value;
        has_any |= info && info->detected && info->healthy;
    }
    for (size_t i = 0; i < n->drivers.n; i++) {
        const char *name = nonull(n->drivers.items[i].key);
        const struct driver_info *info = n->drivers.items[i].value;
        if (!info || (info->detected ? info->healthy : has_any && !streq(name, needed)))
            continue;
        struct cause *c = cause_new(d, CAUSE_DRIVER, "%sdriver \"%s\" is %s: %s",
                                    has_any ? "" : "the node has no usable driver; ", name,
                                    info->detected ? "unhealthy" : "unavailable",
                                    phrase_quote(d, info->health_description));
        c->health = has_any ? DIAGNOSIS_DEGRADED : DIAGNOSIS_FAILING;
        c->status = "driver unhealthy";
        add_host_cause(d, c, out);
    }
}

void diagnose_host(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    const struct symptoms s = find_symptoms(d, n);
    if (s.host_error && s.failed_at > s.started_at) {
        struct cause *c =
            cause_new(d, CAUSE_START_FAILED,
                      "the last task that was to start on the node failed: %s", s.host_error);
        c->health = DIAGNOSIS_DEGRADED;
        c->time = s.failed_at;
        add_host_cause(d, c, out);
    }
    add_driver_causes(d, n, s.driver, out);
    if (s.lacks_consul) {
        struct cause *c = cause_new(d, CAUSE_OUTAGE, "the node's Consul agent is unavailable");
        add_host_cause(d, c, out);
        c->command = "systemctl status consul";
    }
}
