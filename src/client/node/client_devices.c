// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_devices.h"

#include <errno.h>

#include "client/alloc/alloc_devices.h"
#include "client/node/device_detector.h"
#include "client/task/task_devices.h"

/* The first heartbeat waits this long at most, as it does for the drivers. */
enum { FIRST_REPORT_WAIT_MS = 5000 };

/* After a boot, the kernel's drivers may load later than the agent. */
#define SETTLE_TIME (90 * NSEC_SEC)

struct client_devices {
    struct device_detector detectors[2];
    struct arena *arena;           /* It owns env.devices and `offered`. */
    struct node_resources offered; /* Only its devices are set. */
    int n_omitted;
    nsec_t settled_at; /* It is a monotonic time. */
    bool is_stale;
    struct client_timer *start_timer; /* It exists while the registration waits. */
    void (*changed)(struct client *c);
    void (*ready)(struct client *c);
};

static struct host_device *add_copy(struct arena *a, struct objs *to, const struct host_device *d)
{
    struct host_device *copy = model_copy(&host_device_schema, a, d);
    return copy && objs_add(a, to, copy) == 0 ? copy : NULL;
}

/* A vanished device keeps its attributes, so that the constraints of its job still hold. */
static int add_vanished(const struct task_runner *tr, struct arena *a, struct objs *to)
{
    struct host_device key;
    for (size_t i = 0; task_devices_key(tr, i, &key); i++) {
        if (host_device_find(*to, &key))
            continue;
        const struct host_device *last = host_device_find(task_devices_pinned(tr), &key);
        if (last || (last = host_device_find(tr->ctx->env->devices, &key))) {
            key.attributes = last->attributes;
            key.locality = last->locality;
        }
        key.problem = DEVICE_MISSING;
        if (!add_copy(a, to, &key))
            return -ENOMEM;
    }
    return 0;
}

static int list_devices(const struct client *c, struct arena *a, struct objs *to)
{
    const struct device_report *host = &c->devices->detectors[0].report;
    for (size_t i = 0; i < ARRAY_LEN(c->devices->detectors); i++) {
        OBJS_FOR (const struct host_device, d, c->devices->detectors[i].report.devices)
            if ((i == 0 || !device_report_covers(host, d)) && !add_copy(a, to, d))
                return -ENOMEM;
    }
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        for (size_t i = 0; !alloc_runner_is_done(ar) && i < ar->ctx.n_tasks; i++)
            if (add_vanished(&ar->ctx.tasks[i], a, to) < 0)
                return -ENOMEM;
    }
    return 0;
}

static void log_health_changes(struct objs before, struct objs now)
{
    OBJS_FOR (const struct host_device, d, now) {
        const struct host_device *old = host_device_find(before, d);
        if (!streq(old ? old->problem : NULL, d->problem))
            log_info("client", "device %s/%s/%s[%s]: %s", d->vendor, d->type, d->model, d->id,
                     isempty(d->problem) ? "healthy" : d->problem);
    }
}

static void refresh_devices(struct client *c)
{
    struct client_devices *self = c->devices;
    cleanup_arena struct arena *a = arena_new(0);
    struct objs devices = {0};
    struct node_resources offered = {0};
    const int n_omitted = !a || list_devices(c, a, &devices) < 0
                              ? -ENOMEM
                              : host_devices_group(a, devices, &offered.devices);
    self->is_stale = n_omitted < 0;
    if (self->is_stale)
        return;
    if (n_omitted > self->n_omitted)
        log_warn("client", "%d devices exceed the limits of a node and are not offered", n_omitted);
    const bool has_changed = !model_equal(&node_resources_schema, &self->offered, &offered, true);
    if (has_changed)
        log_health_changes(c->env.devices, devices);
    arena_free(self->arena);
    self->arena = take_ptr(a);
    self->offered = offered;
    self->n_omitted = n_omitted;
    c->env.devices = devices;
    if (has_changed && self->changed)
        self->changed(c);
    allocs_recheck_devices(&c->allocs);
}

static void end_first_wait(void *user)
{
    struct client *c = user;
    c->devices->start_timer = env_timer_free(c->devices->start_timer);
    refresh_devices(c);
    c->devices->ready(c);
}

static void update_awaited(struct client *c)
{
    c->env.awaits_devices = false;
    for (size_t i = 0; i < ARRAY_LEN(c->devices->detectors); i++)
        c->env.awaits_devices |= c->devices->detectors[i].is_awaited;
}

static void on_report(struct client *c)
{
    update_awaited(c);
    if (!c->devices->start_timer)
        refresh_devices(c);
    else if (!c->env.awaits_devices)
        end_first_wait(c);
}

bool client_devices_new(struct client *c)
{
    struct client_devices *self = c->devices = arena_new_of(c->arena, struct client_devices);
    if (!self)
        return false;
    self->detectors[0] = (struct device_detector){&c->env, DEVICE_SOURCE_HOST, on_report};
    self->detectors[1] = (struct device_detector){&c->env, DEVICE_SOURCE_NVIDIA, on_report};
    return true;
}

void client_devices_stop(struct client *c)
{
    c->devices->start_timer = env_timer_free(c->devices->start_timer);
    for (size_t i = 0; i < ARRAY_LEN(c->devices->detectors); i++)
        device_detector_stop(&c->devices->detectors[i]);
}

void client_devices_free(struct client *c)
{
    arena_free(c->devices->arena);
}

void client_devices_probe(struct client *c)
{
    if (!c->devices->changed || c->env.stopping || !c->env.config.host.systemd ||
        !c->env.config.host.is_root)
        return;
    for (size_t i = 0; i < ARRAY_LEN(c->devices->detectors); i++)
        device_detector_start_if_needed(&c->devices->detectors[i]);
    update_awaited(c);
    if (!c->devices->settled_at) {
        c->devices->settled_at = now_mono() + SETTLE_TIME;
        c->env.awaits_drivers = true;
    } else if (c->env.awaits_drivers && now_mono() >= c->devices->settled_at) {
        c->env.awaits_drivers = false;
        allocs_recheck_devices(&c->allocs);
    }
}

void client_devices_start(struct client *c, void (*changed)(struct client *c),
                          void (*ready)(struct client *c))
{
    struct client_devices *self = c->devices;
    self->changed = changed;
    self->ready = ready;
    client_devices_probe(c);
    if (c->env.awaits_devices && (self->start_timer = env_timer_new(&c->env, c)))
        env_timer_start(self->start_timer, end_first_wait, FIRST_REPORT_WAIT_MS);
}

bool client_devices_are_ready(const struct client *c)
{
    return !c->devices->start_timer;
}

int client_devices_add(const struct client *c, struct arena *a, struct node *n)
{
    const struct node_resources *offered = &c->devices->offered;
    if (offered->devices.n == 0)
        return 0;
    const struct node_resources *copy = model_copy(&node_resources_schema, a, offered);
    const char *count = arena_printf(a, "%zu", offered->devices.n);
    if (!copy || !count)
        return -ENOMEM;
    n->resources->devices = copy->devices;
    return smap_set(a, &n->attributes, DEVICE_GROUPS_ATTRIBUTE, count);
}

void client_devices_alloc_changed(const struct alloc_runner *ar)
{
    const struct allocated_resources *r = ar->ctx.alloc ? ar->ctx.alloc->resources : NULL;
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        if (t && t->devices.n)
            client_of(ar)->devices->is_stale = true;
    }
}

void client_devices_pass_done(struct client *c)
{
    if (c->devices->is_stale && client_devices_are_ready(c) && !c->env.stopping)
        refresh_devices(c);
}

int client_devices_set(struct client *c, struct objs groups)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct device_report report = {0};
    OBJS_FOR (const struct device_group, g, groups)
        OBJS_FOR (const struct device_instance, x, g->instances) {
            const char *problem =
                isempty(x->health_description) ? "it has failed" : x->health_description;
            const struct host_device d = {
                g->vendor,   g->type,      g->model, x->id, x->healthy ? NULL : problem,
                x->locality, g->attributes};
            if (!a || !add_copy(a, &report.devices, &d))
                return -ENOMEM;
        }
    device_detector_set_report(&c->devices->detectors[0], take_ptr(a), &report);
    return 0;
}
