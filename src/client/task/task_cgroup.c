// SPDX-License-Identifier: Apache-2.0
/* Reads the cgroup statistics of a running task, and sets its CPU weight relative to the other
 * tasks of its allocation. */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/proc_read.h"
#include "client/task/task_runner.h"
#include "systemd/limits.h"

void alloc_context_cgroup(const struct alloc_context *ac, const char *service, struct buf *b)
{
    char link[4096], path[4096];
    struct unit_name slice = unit_name_slice(&ac->id);
    snprintf(link, sizeof(link), "%s/" DRIVER_CGROUPS "/%s", ac->env->config.run_dir,
             nonull(service));
    ssize_t n = service ? readlink(link, path, sizeof(path)) : -1;
    buf_printf(b, "%s/", units_cgroup_root());
    if (n > 0)
        buf_add(b, path, (size_t)n);
    else
        unit_cgroup_path(b, slice.z, service);
}

int alloc_context_sample(const struct alloc_context *ac, const char *service,
                         struct cgstat_sample *ret)
{
    cleanup_buf struct buf b = {0};
    alloc_context_cgroup(ac, service, &b);
    struct cgstat *cg = NULL;
    int r = b.failed ? -ENOMEM : cgstat_open(b.p, &cg);
    if (r == 0)
        r = cgstat_read(cg, ret);
    cgstat_free(cg);
    return r;
}

void alloc_context_ack_ooms(struct alloc_context *ac, const struct task_runner *only)
{
    struct cgstat_sample s = {0};
    cleanup_buf struct buf path = {0};
    alloc_context_cgroup(ac, NULL, &path);
    if (path.failed || cgstat_read_events(path.p, &s) < 0)
        return;
    for (size_t i = 0; i < ac->n_tasks; i++)
        if (only ? &ac->tasks[i] == only : task_fsm_has_unit(&ac->tasks[i].fsm))
            ac->tasks[i].ooms = s.oom;
}

bool cgroup_has_limits(const char *cgroup, const struct unit_limits *l)
{
    struct limits_wanted w;
    unsigned missing = 0;
    if (limits_want(l, &w) < 0)
        return true;
    int r = limits_check(cgroup, &w, &missing, NULL);
    limits_forget(&w);
    /* The io controller is enabled only once a unit requests it. */
    return r != -EIO && !(missing & LIMITS_IO);
}

static void on_weight_set(void *user unused_arg, int r, const struct err *err)
{
    if (r < 0 && r != -ENOENT && r != -ECONNRESET)
        log_warn("client", "weight of a task: %s", err->text);
}

/* Reads up to two numbers from the start of a cgroup file, and returns how many it found. */
static int read_numbers(const char *cgroup, const char *file, unsigned long long ret[2])
{
    cleanup_buf struct buf path = {0}, text = {0};
    buf_printf(&path, "%s/%s", cgroup, file);
    if (!path.failed)
        proc_read(path.p, PROC_FILE_MAX, &text);
    return sscanf(nonull(text.p), "%llu %llu", &ret[0], &ret[1]);
}

/* systemd rewrites all limits of a unit when one changes, so the current ones are read back. runc
 * has not passed the swap limit to systemd, and has rounded the quota up to a whole percent of a
 * core. */
static void keep_limits(const char *cgroup, struct unit_limits *l)
{
    unsigned long long n[2];
    if (read_numbers(cgroup, "memory.swap.max", n) == 1) {
        l->no_swap = n[0] == 0;
        l->memory_swap_max = n[0];
    }
    if (read_numbers(cgroup, "cpu.max", n) == 2 && n[1])
        l->cpu_quota_usec = n[0] * 1000000 / n[1];
}

const char *cgroup_unit(const char *cgroup)
{
    if (strstr(cgroup, "/user.slice/")) /* The unit belongs to a user's service manager. */
        return NULL;
    return has_suffix(cgroup, ".service") || has_suffix(cgroup, ".scope") ? strrchr(cgroup, '/') + 1
                                                                          : NULL;
}

void task_fix_cpu_weight(struct task_runner *tr)
{
    struct client_env *env = tr->ctx->env;
    const struct allocated_resources *all = tr->ctx->alloc->resources;
    struct unit_limits l = {
        .cpu_weight = driver_weight(all, all ? omap_get(&all->tasks, tr->task->name) : NULL)};
    struct unit_name slice = unit_name_slice(&tr->ctx->id);
    cleanup_buf struct buf path = {0};
    alloc_context_cgroup(tr->ctx, task_runner_unit(tr).z, &path);
    const char *unit = path.failed ? NULL : cgroup_unit(path.p);
    if (!unit || cgroup_has_limits(path.p, &l))
        return;
    keep_limits(path.p, &l);
    (void)units_set_limits(env->units, unit, slice.z, &l, true, on_weight_set, env);
}

/* Corrects a CPU weight that was set by runc, whose formula has changed, or by an earlier agent. */
static void fix_cpu_weight(void *owner)
{
    task_fix_cpu_weight(owner);
}

const struct hook hook_weight = {.name = "weight", .started = fix_cpu_weight};
