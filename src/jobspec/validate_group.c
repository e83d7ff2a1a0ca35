// SPDX-License-Identifier: Apache-2.0
/* Rules of groups, tasks and what they hold. */
#include <ctype.h>
#include <errno.h>
#include <signal.h>

#include "jobspec/validate.h"
#include "model/constraint.h"
#include "model/device.h"

void validate_spreads(struct findings *f, const struct job *j, const struct objs *list)
{
    if (j->type == JOB_SYSTEM && list->n)
        find(f, "System jobs may not have a spread block");
    for (size_t i = 0; i < list->n; i++) {
        const struct spread *s = list->items[i];
        int64_t sum = 0;
        if (isempty(s->attribute))
            find(f, "Spread %zu validation failed: missing spread attribute", i + 1);
        if (s->weight <= 0 || s->weight > 100)
            find(f, "Spread %zu validation failed: weight must be within [1, 100]", i + 1);
        OBJS_FOR (struct spread_target, t, s->targets) {
            if (t->percent < 0 || t->percent > 100)
                find(f,
                     "Spread %zu validation failed: target \"%s\" wants a percent within [0, 100]",
                     i + 1, nonull(t->value));
            else
                sum += t->percent;
        }
        if (sum > 100)
            find(f, "Spread %zu validation failed: sum of target percentages %lld exceeds 100",
                 i + 1, (long long)sum);
    }
}

void validate_restart(struct findings *f, const struct restart_policy *p)
{
    if (!p)
        return;
    validate_restart_mode(f, p);
    if (p->attempts == 0 && !streq(p->mode, "fail"))
        find(f, "Restart policy \"%s\" with 0 attempts is ambiguous", p->mode);
    if (p->attempts < 0)
        find(f, "Restart attempts can't be negative");
    if (p->interval < 5 * NSEC_SEC)
        find(f, "Restart interval can not be less than 5s");
    if (p->attempts > 0 && p->delay > 0 && p->attempts > p->interval / p->delay)
        find(f, "Nomad can't restart the task group %lld times in an interval with this delay",
             (long long)p->attempts);
}

static void validate_reschedule(struct findings *f, const struct job *j,
                                const struct reschedule_policy *p)
{
    static const char *const functions[] = {"constant", "exponential", "fibonacci"};
    bool known = false;
    if (p && job_runs_everywhere(j)) {
        find(f, "System or sysbatch jobs should not have a reschedule policy");
        return;
    }
    if (!p || (p->attempts <= 0 && p->unlimited != 1))
        return;
    for (size_t i = 0; i < ARRAY_LEN(functions); i++)
        known |= streq(p->delay_function, functions[i]);
    if (!known)
        find(f, "Invalid delay function \"%s\", must be one of constant, exponential, fibonacci",
             nonull(p->delay_function));
    if (p->delay < 5 * NSEC_SEC)
        find(f, "Reschedule delay cannot be less than 5s");
    if (!streq(p->delay_function, "constant") && p->max_delay < p->delay)
        find(f, "Reschedule max delay cannot be less than its delay");
    if (p->unlimited != 1 && p->interval <= 0)
        find(f, "Reschedule interval must be a non-zero value if attempts > 0");
}

static void validate_update(struct findings *f, const struct job *j,
                            const struct update_strategy *u)
{
    if (!u)
        return;
    if (j->type != JOB_SERVICE && j->type != JOB_SYSTEM)
        find(f, "Job type \"%s\" does not allow update block", enum_text(&job_type_texts, j->type));
    if (u->max_parallel < 0)
        find(f, "Max parallel can not be less than zero: %lld < 0", (long long)u->max_parallel);
    if (u->canary < 0)
        find(f, "Canary count can not be less than zero: %lld < 0", (long long)u->canary);
    if (!streq(u->health_check, "checks") && !streq(u->health_check, "task_states") &&
        !streq(u->health_check, "manual"))
        find(f, "Invalid health check given: \"%s\"", nonull(u->health_check));
    if (u->canary == 0 && u->auto_promote == 1)
        find(f, "Auto Promote requires a Canary count greater than zero");
    if (u->min_healthy_time >= u->healthy_deadline)
        find(f, "Minimum healthy time must be less than healthy deadline");
    if (u->progress_deadline != 0 && u->healthy_deadline >= u->progress_deadline)
        find(f, "Healthy deadline must be less than progress deadline");
}

/* Plugins get them as one text. */
static void validate_cni(struct findings *f, const struct cni_config *cni)
{
    for (size_t i = 0; cni && i < cni->args.n; i++) {
        const char *key = cni->args.items[i].key, *value = nonull(cni->args.items[i].value);
        if (strpbrk(key, ";=") || strchr(value, ';'))
            find(f, "CNI arg \"%s\" may have no \";\", and no \"=\" in its name", key);
    }
}

static void validate_networks(struct findings *f, const struct task_group *g)
{
    if (g->networks.n > 1)
        find(f, "Only one network block can be used in a group");
    OBJS_FOR (struct network_resource, n, g->networks) {
        bool cni = has_prefix(n->mode, "cni/") && n->mode[strlen("cni/")];
        if (!cni && !isempty(n->mode) && !list_has("host, bridge, none", n->mode))
            find(f, "Network mode \"%s\" is not one of none, host, bridge, cni/<name>", n->mode);
        validate_cni(f, n->cni);
    }
    validate_ports(f, &g->networks);
}

static void validate_scaling(struct findings *f, const struct scaling_policy *p, int64_t count)
{
    const char *flaw =
        p->max < p->min ? "maximum count must not be less than minimum count"
        : count > p->max
            ? "task group count must not be greater than maximum count in scaling policy"
        : count < p->min ? "task group count must not be less than minimum count in scaling policy"
                         : NULL;
    if (flaw)
        find(f, "Scaling policy invalid: %s (min %lld, count %lld, max %lld)", flaw,
             (long long)p->min, (long long)count, (long long)p->max);
}

void validate_group(struct findings *f, const struct job *j, const struct task_group *g)
{
    size_t leaders = 0;
    if (isempty(g->name))
        find(f, "Missing task group name");
    validate_name(f, "Task group name", g->name);
    if (g->count < 0)
        find(f, "Task group count can't be negative");
    if (j->type == JOB_SYSTEM && g->count > 1)
        find(f, "Count cannot exceed 1 with system scheduler: every node gets one");
    if (g->tasks.n == 0)
        find(f, "Missing tasks for task group");
    if (g->scaling)
        validate_scaling(f, g->scaling, g->count);
    if (g->ephemeral_disk && g->ephemeral_disk->size_mb < 10)
        find(f, "minimum DiskMB value is 10; got %lld", (long long)g->ephemeral_disk->size_mb);
    if (g->migrate && j->type != JOB_SERVICE)
        find(f, "Job type \"%s\" does not allow migrate block",
             enum_text(&job_type_texts, j->type));
    if (group_starts_first(g) && g->ephemeral_disk && g->ephemeral_disk->migrate)
        find(f, "migrate.start_first cannot be used with ephemeral_disk.migrate: the disk moves "
                "only after its allocation has ended");
    if (disk_is_required(g->ephemeral_disk) && j->type == JOB_SERVICE && g->update &&
        g->update->canary > 0)
        find(f,
             "update.canary cannot be used with ephemeral_disk.required: a canary starts with an "
             "empty disk");
    validate_consul(f, NULL, g->consul);
    validate_constraints(f, &g->constraints, false);
    validate_affinities(f, j, &g->affinities);
    if (group_count_device_blocks(g) > DEVICE_BLOCKS_MAX)
        find(f, "its tasks have too many device blocks (the limit is %d)", DEVICE_BLOCKS_MAX);
    validate_spreads(f, j, &g->spreads);
    validate_restart(f, g->restart);
    validate_reschedule(f, j, g->reschedule);
    validate_update(f, j, g->update);
    validate_networks(f, g);
    OBJS_FOR (const struct service, s, g->services)
        validate_service(f, g, NULL, s);
    validate_volumes(f, j, g);
    for (size_t i = 0; i < g->tasks.n; i++) {
        const struct task *t = g->tasks.items[i];
        leaders += t->leader;
        size_t first = first_named(f, &f->group_tasks, t->name, i);
        if (first != i)
            find(f, "Task %zu redefines '%s' from task %zu", i + 1, nonull(t->name), first + 1);
        const char *outer = f->where;
        f->where = arena_printf(f->arena, "%s: Task %s", outer, nonull(t->name));
        validate_task(f, j, g, t);
        f->where = outer;
    }
    if (leaders > 1)
        find(f, "Only one task may be marked as leader");
}
