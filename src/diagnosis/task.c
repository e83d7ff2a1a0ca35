// SPDX-License-Identifier: Apache-2.0
/* Reads a task's events. Their types and details are Nomad's, so this also works for its clients.
 */
#include "base/signals.h"
#include "base/text.h"
#include "diagnosis/alloc.h"

const struct lifecycle *task_lifecycle(struct task_view t)
{
    const struct allocated_resources *r = t.alloc->resources;
    const struct lifecycle *l = r ? omap_get(&r->task_lifecycles, t.name) : NULL;
    return l && !isempty(l->hook) ? l : NULL;
}

const char *task_subject(struct diagnoser *d, struct task_view t)
{
    const struct lifecycle *l = task_lifecycle(t);
    const char *role = !l ? "" : l->sidecar ? "sidecar" : l->hook;
    const char *task = phrase(d, "%s%stask \"%s\"", role, l ? " " : "", t.name);
    return t.alloc->job->task_groups.n > 1
               ? phrase(d, "%s of group \"%s\"", task, nonull(t.alloc->task_group))
               : task;
}

void task_refer_to_logs(struct diagnoser *d, struct cause *c, struct task_view t)
{
    c->task = t.name;
    c->has_logs = true;
    if (d->in.is_detailed)
        cause_suggest_for_alloc(
            d, c,
            phrase(d, "alloc logs -stderr -task=%s", nonull(text_shell_word(d->arena, t.name))),
            t.alloc);
}

/* --- finding a failure --- */

static bool is_start_failure(const struct task_event *e)
{
    static const char *const types[] = {"Setup Failure", "Failed Validation",
                                        "Failed Artifact Download", "Driver Failure",
                                        "Failed Restoring Task"};
    return text_in_array(nonull(e->type), types, ARRAY_LEN(types));
}

/* A restart that a user or a template has asked for has no reason. */
static bool is_policy_decision(const struct task_event *e)
{
    return streq(e->type, "Not Restarting") ||
           (streq(e->type, "Restarting") && !isempty(e->restart_reason));
}

const struct task_event *task_pending_restart(const struct task_state *s)
{
    const struct task_event *request = NULL;
    OBJS_FOR (const struct task_event, e, s->events)
        if (streq(e->type, "Restart Signaled") || streq(e->type, "Started"))
            request = streq(e->type, "Started") ? NULL : e;
    return request;
}

struct task_failure task_last_failure(const struct task_state *s)
{
    struct task_failure last = {0}, attempt = {0};
    nsec_t started_at = 0;
    OBJS_FOR (const struct task_event, e, s->events) {
        const nsec_t time = MAX(e->time, (nsec_t)1);
        const bool is_exit = streq(e->type, "Terminated");
        if (streq(e->type, "Started")) {
            started_at = time;
            attempt = (struct task_failure){0};
            last.restarted_at = last.restarted_at ?: time;
        } else if (streq(e->type, "Restart Signaled")) {
            attempt.signal = e;
        } else if (is_exit || is_start_failure(e)) {
            attempt.event = e;
            attempt.run_time = !is_exit ? -1 : started_at ? MAX(time - started_at, (nsec_t)0) : 0;
        } else if (is_policy_decision(e)) {
            attempt.outcome = e;
        } else if (streq(e->type, "Restarting")) {
            attempt = (struct task_failure){0};
        }
        if (!attempt.event && e->fails_task && (!last.event || !attempt.outcome))
            attempt.event = e;
        if (attempt.event && (attempt.outcome || e->fails_task)) {
            attempt.is_repeated = last.event != NULL;
            last = attempt;
            attempt = (struct task_failure){0};
        }
    }
    return last;
}

/* --- describing a failure --- */

static bool is_wrong_architecture(const char *message)
{
    return strstr(message, "architecture") || strcasestr(message, "exec format error");
}

static struct cause *start_failure_cause(struct diagnoser *d, struct task_view t,
                                         const struct task_event *e)
{
    const char *task = task_subject(d, t), *message = phrase_quote(d, e->display_message);
    const bool is_driver = streq(e->type, "Driver Failure");
    struct cause *c;
    if (streq(e->type, "Failed Artifact Download")) {
        c = cause_new(d, CAUSE_ARTIFACT, "%s cannot get an artifact: %s", task, message);
        c->advice =
            "Check the artifact's source and checksum, and that the node reaches its server.";
    } else if (is_driver && (strcasestr(message, "pull ") || strcasestr(message, "image "))) {
        c = cause_new(d, CAUSE_IMAGE, "%s cannot get its image: %s", task, message);
        c->advice =
            "Check the image's name and credentials, and that the node reaches the registry.";
    } else if (is_driver && is_wrong_architecture(message)) {
        c = cause_new(d, CAUSE_ARCHITECTURE, "%s cannot start: %s", task, message);
        c->advice = "Use a build for the node, or add a constraint on ${attr.cpu.arch}.";
    } else {
        c = cause_new(d, CAUSE_START_FAILED, "%s cannot start: %s", task, message);
    }
    return c;
}

static struct cause *out_of_memory_cause(struct diagnoser *d, struct task_view t,
                                         const char *message)
{
    const struct allocated_task *r =
        t.alloc->resources ? omap_get(&t.alloc->resources->tasks, t.name) : NULL;
    const char *detail = strchr(message, ':');
    const bool is_machine = strstr(message, "the machine");
    if (!detail && r && r->memory)
        detail =
            phrase(d, ": memory limit %lld MiB%s", (long long)MAX(r->memory->mb, r->memory->max_mb),
                   nonull(strchr(message, ',')));
    struct cause *c = cause_new(d, CAUSE_OUT_OF_MEMORY, "%s ran out of memory and was OOM-killed%s",
                                task_subject(d, t), nonull(detail));
    c->advice = is_machine ? "Reserve more memory for the node's own processes, or lower the "
                             "memory_max of its tasks."
                           : "Raise the task's memory, or make the program use less.";
    c->has_logs = true;
    cause_suggest(d, c, "job usage", t.alloc->ns, t.alloc->job_id);
    return c;
}

/* An exit with 0 is a failure of such a task only after a signal that has asked it to end. */
static bool is_meant_to_end(struct task_view t)
{
    const struct job *j = t.alloc->job;
    const struct task_group *g = job_find_group(j, t.alloc->task_group);
    const struct task *task = g ? group_find_task(g, t.name) : NULL;
    return task && !restart_on_success(j->type, task->lifecycle);
}

static struct cause *exit_cause(struct diagnoser *d, struct task_view t, const struct task_event *e)
{
    const char *message = phrase_quote(d, e->message);
    char name[24];
    if (streq(smap_get(&e->details, "oom_killed"), "true"))
        return out_of_memory_cause(d, t, message);
    const char *how = e->signal > 0 && e->signal < NSIG
                          ? phrase(d, "was killed by signal %d (%s)", (int)e->signal,
                                   signal_name((int)e->signal, name))
                      : e->exit_code || *message
                          ? phrase(d, "exited with code %lld", (long long)e->exit_code)
                      : is_meant_to_end(t) ? "was told to end, and exited with code 0"
                                           : "exited with code 0, but it has to keep running";
    struct cause *c =
        cause_new(d, is_wrong_architecture(message) ? CAUSE_ARCHITECTURE : CAUSE_EXITED,
                  "%s %s%s%s", task_subject(d, t), how, *message ? ": " : "", message);
    if (!e->signal && !e->exit_code && !*message && !is_meant_to_end(t))
        c->advice = "Keep the program in the foreground, or make this a batch job.";
    task_refer_to_logs(d, c, t);
    return c;
}

/* A web page or a long output is evidence, but no headline. */
struct cause *check_failure_cause(struct diagnoser *d, const char *description)
{
    enum { HEADLINE_MAX = 200 };
    const char *text = phrase_quote(d, description), *page = strstr(text, ": <");
    const char *brief = page ? phrase(d, "%.*s", (int)(page - text), text)
                             : nonull(text_shorten(d->arena, text, HEADLINE_MAX));
    struct cause *c = cause_new(d, CAUSE_CHECK, "%s", brief);
    if (brief != text)
        cause_add_evidence(d, c, "%s%s", page ? "its output is" : "", page ?: text);
    return c;
}

/* The exit code says nothing if the node itself has ended the task. */
static struct cause *forced_restart_cause(struct diagnoser *d, struct task_view t,
                                          const char *reason)
{
    const bool is_check = has_prefix(reason, "healthcheck");
    struct cause *c =
        is_check ? check_failure_cause(d, isempty(t.alloc->check_failure) ? reason
                                                                          : t.alloc->check_failure)
                 : cause_new(d, CAUSE_UNRESPONSIVE, "%s", phrase_quote(d, reason));
    cause_prefix(d, c,
                 phrase(d, "%s was ended by %s", task_subject(d, t),
                        is_check ? "check_restart" : "its node"));
    task_refer_to_logs(d, c, t);
    return c;
}

struct cause *task_failure_cause(struct diagnoser *d, struct task_view t,
                                 const struct task_failure *f)
{
    const struct task_event *e = f->event;
    struct cause *c;
    if (is_start_failure(e))
        c = start_failure_cause(d, t, e);
    else if (!streq(e->type, "Terminated"))
        c = cause_new(d, CAUSE_FAILED, "%s failed: %s", task_subject(d, t),
                      phrase_quote(d, e->display_message));
    else if (f->signal)
        c = forced_restart_cause(d, t, f->signal->display_message);
    else
        c = exit_cause(d, t, e);
    c->task = t.name;
    c->time = e->time;
    c->run_time = f->run_time;
    c->is_repeated = f->is_repeated;
    return c;
}

/* --- dependencies --- */

#define WAITING_FOR "waiting for "

static const struct dependency {
    const char *function, *noun, *command, *advice;
} dependencies[] = {
    {"nomadVar ", "variable", "var get", "Create the variable, or allow the job to read it."},
    {"nomadService ", "service", "service info", "Start the job that provides the service."},
    {"service ", "Consul service", NULL, "Check the node's Consul agent and the service."},
    {"key ", "Consul key", NULL, "Create the key in Consul, or allow the task to read it."},
    {"secret ", "Vault secret", NULL,
     "Create the secret in Vault, or allow the task's role to read it."},
};

/* `keys` has the form "nomadVar a/b (error), service web". */
static struct cause *missing_value_cause(struct diagnoser *d, struct task_view t, const char *keys,
                                         const char *reader)
{
    const struct dependency *k = dependencies, *end = k + ARRAY_LEN(dependencies);
    while (k < end && !has_prefix(keys, k->function))
        k++;
    const char *rest = k < end ? keys + strlen(k->function) : keys;
    const int length = (int)strcspn(rest, " ,");
    const char *what = k == end ? keys
                                : phrase(d, "%s \"%.*s\"%s", k->noun, length, rest,
                                         rest[length] ? rest + length : ", which is missing");
    struct cause *c = cause_new(d, CAUSE_MISSING_VALUE, "%s cannot start: %s is waiting for %s",
                                task_subject(d, t), reader, what);
    const bool is_unreadable = strchr(rest, '(') && !strcasestr(rest, "denied");
    c->advice = k < end && !is_unreadable ? k->advice : NULL;
    if (k == dependencies && strcasestr(rest, "denied"))
        c->advice = "Allow the job to read the variable with `nomad acl policy apply -job`.";
    if (k < end && k->command && strcspn(rest, "[@\"") >= (size_t)length)
        cause_suggest(d, c, k->command, t.alloc->ns, phrase(d, "%.*s", length, rest));
    if (k == dependencies && c->command && !rest[length]) {
        cause_suggest(d, c, "var put", t.alloc->ns, rest);
        c->command = phrase(d, "%s KEY=VALUE", c->command);
    }
    return c;
}

/* Outages end with the task, and Nomad's clients report none. */
static struct cause *dependency_from_events(struct diagnoser *d, struct task_view t)
{
    for (size_t i = t.state->events.n; i-- > 0;) {
        const struct task_event *e = t.state->events.items[i];
        const char *message = nonull(e->display_message), *wait = strstr(message, WAITING_FOR);
        const bool is_template = streq(e->type, "Template");
        if (streq(e->type, "Killing") || streq(e->type, "Killed") ||
            streq(e->type, "Alloc Unhealthy"))
            continue;
        if (wait && t.state->state == TASK_DEAD && (is_template || streq(e->type, "Task Setup")))
            return missing_value_cause(d, t, phrase_quote(d, wait + strlen(WAITING_FOR)),
                                       is_template ? "a template" : "it");
        if (!wait && is_template && has_prefix(message, "Missing: "))
            return missing_value_cause(d, t, phrase_quote(d, message + strlen("Missing: ")),
                                       "a template");
        break;
    }
    return NULL;
}

struct cause *task_dependency_cause(struct diagnoser *d, struct task_view t)
{
    /* Each of these is needed for the ones that follow it. */
    static const char *const subjects[] = {"network", "identity",  "vault",  "consul",
                                           "secrets", "templates", "devices"};
    struct cause *c = NULL;
    for (size_t i = 0; !c && t.state->outages.n && i < ARRAY_LEN(subjects); i++) {
        const char *text = smap_get(&t.state->outages, subjects[i]);
        const bool is_template = streq(subjects[i], "templates");
        if (has_prefix(text, WAITING_FOR) && (is_template || streq(subjects[i], "secrets")))
            c = missing_value_cause(d, t, phrase_quote(d, text + strlen(WAITING_FOR)),
                                    is_template ? "a template" : "a secret block");
        else if (text)
            c = cause_new(d, CAUSE_DEPENDENCY, "%s cannot start: %s", task_subject(d, t),
                          phrase_quote(d, text));
    }
    c = c ?: dependency_from_events(d, t);
    if (c)
        c->task = t.name;
    return c;
}
