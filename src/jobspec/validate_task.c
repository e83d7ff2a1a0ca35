// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/signals.h"
#include "jobspec/validate.h"
#include "model/checksum.h"
#include "model/resize.h"

static void validate_artifacts(struct findings *f, const struct task *t)
{
    for (size_t i = 0; i < t->artifacts.n; i++) {
        const struct artifact *x = t->artifacts.items[i];
        const char *sum = smap_get(&x->options, "checksum");
        struct checksum digest;
        struct err err = {{0}};
        if (isempty(x->source))
            find(f, "Artifact %zu validation failed: source must be specified", i + 1);
        if (!streq(x->mode, "any") && !streq(x->mode, "file") && !streq(x->mode, "dir"))
            find(f,
                 "Artifact %zu validation failed: invalid artifact mode \"%s\"; must be one of: "
                 "file, dir, any",
                 i + 1, nonull(x->mode));
        if (path_escapes(nonull(x->destination)))
            find(f, "Artifact %zu validation failed: destination escapes allocation directory",
                 i + 1);
        /* A digest that is only known on the node cannot be judged here. */
        if (sum && !strstr(sum, "${") && !text_awaits_value(sum) &&
            checksum_parse(str_of(sum), &digest, &err) < 0)
            find(f, "Artifact %zu validation failed: %s", i + 1, err.text);
    }
}

static bool requests_device(const struct resources *r, const char *name)
{
    OBJS_FOR (const struct requested_device, d, r->devices)
        if (streq(d->name, name))
            return true;
    return false;
}

static void validate_numa(struct findings *f, const struct resources *r)
{
    const char *affinity = r->numa ? r->numa->affinity : "none";
    if (!streq(affinity, "none") && !streq(affinity, "prefer") && !streq(affinity, "require"))
        find(f, "numa affinity must be one of none, prefer, or require; got \"%s\"", affinity);
    else if (!streq(affinity, "none") && r->cores < 1)
        find(f, "numa affinity \"%s\" is one of reserved cores: 'cores' must be set", affinity);
    for (size_t i = 0; r->numa && i < r->numa->devices.n && findings_charge(f, r->devices.n); i++)
        if (!requests_device(r, r->numa->devices.items[i]))
            find(f, "numa device \"%s\" not requested as task resource",
                 nonull(r->numa->devices.items[i]));
}

static void validate_resources(struct findings *f, const struct resources *r)
{
    if (r->cpu < 1 && !r->cores)
        find(f, "minimum CPU value is 1; got %lld", (long long)r->cpu);
    if (r->cores && r->cpu)
        find(f, "Task can only ask for 'cpu' or 'cores' resource, not both.");
    validate_numa(f, r);
    if (r->memory_mb < 10)
        find(f, "minimum MemoryMB value is 10; got %lld", (long long)r->memory_mb);
    if (r->memory_max_mb > 0 && r->memory_max_mb < r->memory_mb)
        find(f, "MemoryMaxMB value (%lld) should be larger than MemoryMB value (%lld)",
             (long long)r->memory_max_mb, (long long)r->memory_mb);
    if (!isempty(r->resize) && !streq(r->resize, RESIZE_IN_PLACE) &&
        !streq(r->resize, RESIZE_REPLACE))
        find(f, "resize must be \"" RESIZE_IN_PLACE "\" or \"" RESIZE_REPLACE "\"; got \"%s\"",
             r->resize);
    OBJS_FOR (const struct requested_device, d, r->devices)
        validate_device(f, d, d_i);
    validate_ports(f, &r->networks);
}

static void validate_logs(struct findings *f, const struct log_config *l,
                          const struct ephemeral_disk *disk)
{
    int64_t total;
    if (!l)
        return;
    if (l->max_files < 1 || l->max_file_size_mb < 1)
        find(f, "minimum number of log files and their size in MB is 1; got %lld and %lld",
             (long long)l->max_files, (long long)l->max_file_size_mb);
    if (__builtin_mul_overflow(l->max_files, l->max_file_size_mb, &total))
        total = INT64_MAX;
    if (disk && total >= disk->size_mb)
        find(f, "log storage (%lld MB) must be less than requested disk capacity (%lld MB)",
             (long long)total, (long long)disk->size_mb);
}

static void validate_lifecycle(struct findings *f, const struct task *t)
{
    static const char *const hooks[] = {"prestart", "poststart", "poststop"};
    if (!t->lifecycle)
        return;
    for (size_t i = 0; i < ARRAY_LEN(hooks); i++)
        if (streq(t->lifecycle->hook, hooks[i]))
            return;
    if (isempty(t->lifecycle->hook))
        find(f, "lifecycle wants a hook: prestart, poststart or poststop");
    else
        find(f, "invalid lifecycle hook \"%s\" (prestart, poststart or poststop)",
             t->lifecycle->hook);
}

void validate_task(struct findings *f, const struct job *j, const struct task_group *g,
                   const struct task *t)
{
    if (isempty(t->name))
        find(f, "Missing task name");
    validate_name(f, "Task name", t->name);
    if (strpbrk(nonull(t->name), "/\\"))
        find(f, "Task name cannot include slashes");
    /* These are directories of the allocation. */
    if (streq(t->name, "alloc") || streq(t->name, ".") || streq(t->name, ".."))
        find(f, "Task name \"%s\" is reserved", t->name);
    if (strlen(nonull(t->name)) > 128)
        find(f, "Task name is longer than 128 bytes");
    if (isempty(t->driver))
        find(f, "Missing task driver");
    if (t->kill_timeout < 0)
        find(f, "KillTimeout must be a positive value");
    if (t->shutdown_delay < 0)
        find(f, "ShutdownDelay must be a positive value");
    if (t->resources)
        validate_resources(f, t->resources);
    validate_logs(f, t->logs, g->ephemeral_disk);
    /* What it has of its group is told of there. How often fits into the interval is no matter:
     * once that is over, counting begins again. */
    if (t->restart && g->restart && !streq(t->restart->mode, g->restart->mode))
        validate_restart_mode(f, t->restart);
    if (signal_parse(t->kill_signal, &(int){0}) < 0)
        find(f, "kill_signal \"%s\" is no signal (such as \"SIGINT\")", t->kill_signal);
    for (size_t i = 0; i < t->env.n; i++)
        if (!*t->env.items[i].key || strchr(t->env.items[i].key, '='))
            find(f, "env: no variable can have the name \"%s\"", t->env.items[i].key);
    validate_volume_mounts(f, g, t);
    const char *payload =
        t->dispatch_payload ? arena_printf(f->arena, "local/%s", nonull(t->dispatch_payload->file))
                            : NULL;
    if (payload && path_escapes(payload))
        find(f, "dispatch_payload: destination escapes allocation directory");
    OBJS_FOR (const struct service, s, t->services)
        validate_service(f, g, t, s);
    validate_constraints(f, &t->constraints, true);
    validate_affinities(f, j, &t->affinities);
    validate_artifacts(f, t);
    validate_templates(f, t);
    validate_identities(f, t);
    validate_consul(f, g->consul, t->consul);
    validate_vault(f, t);
    validate_secrets(f, t);
    validate_systemd(f, g, t);
    validate_csi_plugin(f, t->csi_plugin);
    validate_schedule(f, t);
    validate_lifecycle(f, t);
}
