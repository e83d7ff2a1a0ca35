// SPDX-License-Identifier: Apache-2.0
/* Gives hosts and jobs devices (--devices), and checks that no instance is given out twice. */
#include "sched/rules/resources.h"
#include "tests/sim/server/world.h"

enum { INSTANCES = 2 };
static const char *const models[] = {"small", "large"};
static const char *const attributes[][2] = {
    {"memory", "8 GiB"}, {"clock", "1.5 GHz"}, {"ecc", "true"}, {"driver", "1.2.3"}};
static struct device_locality locality = {"0000:01:00.0", "0"};

bool world_has_devices;

struct objs host_devices(struct arena *a, const struct host *h)
{
    struct objs groups = {0};
    for (size_t i = 0; world_has_devices && i < h->number % 3; i++) {
        struct device_group *g = arena_new_of(a, struct device_group);
        *g = (struct device_group){"acme", "gpu", models[i]};
        for (size_t k = i * INSTANCES; k < (i + 1) * INSTANCES; k++) {
            struct device_instance *x = arena_new_of(a, struct device_instance);
            *x = (struct device_instance){arena_printf(a, "gpu-%zu", k),
                                          !(h->failed_devices >> k & 1), .locality = &locality};
            objs_add(a, &g->instances, x);
        }
        for (size_t k = 0; k < ARRAY_LEN(attributes); k++) {
            const struct device_attribute v = device_attribute_parse(attributes[k][1]);
            omap_set(a, &g->attributes, attributes[k][0], arena_memdup(a, &v, sizeof(v)));
        }
        objs_add(a, &groups, g);
    }
    return groups;
}

struct host *host_toggle_device(struct world *w)
{
    struct host *h = &w->hosts[world_decide(w, "host", w->n_hosts)];
    const uint64_t instance = world_decide(w, "device", ARRAY_LEN(models) * INSTANCES);
    h->failed_devices = h->failed_devices ? 0 : 1U << instance;
    return h;
}

void people_request_devices(struct world *w, struct arena *a, struct task *t)
{
    if (!world_has_devices || venv_roll(&w->v, 2))
        return;
    struct requested_device *d = model_new(&requested_device_schema, a);
    d->name = venv_roll(&w->v, 3) ? "gpu" : "acme/gpu/large";
    d->count = venv_roll(&w->v, 4) ? 1 : INSTANCES;
    objs_add(a, &t->resources->devices, d);
}

static const struct requested_device *request_of(const struct task_group *g)
{
    const struct task *t = g ? g->tasks.items[0] : NULL;
    return t && t->resources && t->resources->devices.n ? t->resources->devices.items[0] : NULL;
}

static int64_t count_holders(struct objs allocs, const struct device_group *g, const char *id)
{
    int64_t n = 0;
    OBJS_FOR (const struct allocation, x, allocs)
        n += resources_have_device(x->resources, g, id);
    return n;
}

static bool suits(const struct requested_device *d, const struct device_group *g)
{
    return streq(d->name, "gpu") || has_suffix(d->name, g->model);
}

bool node_has_free_devices(const struct node *n, struct objs holders,
                           const struct task_group *group)
{
    const struct requested_device *d = request_of(group);
    OBJS_FOR (const struct device_group, g, node_devices(d ? n : NULL)) {
        int64_t n_free = 0;
        OBJS_FOR (const struct device_instance, x, g->instances)
            n_free += x->healthy && !count_holders(holders, g, x->id);
        if (suits(d, g) && n_free >= d->count)
            return true;
    }
    return !d;
}

void check_devices(struct world *w, const struct snap *snap, const struct node *n)
{
    cleanup_arena struct arena *a = world_has_devices ? arena_new(0) : NULL;
    struct objs live = {0};
    struct state_iter it;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; a && (x = state_next(&it));) {
        const struct requested_device *d = request_of(job_find_group(x->job, x->task_group));
        int64_t missing = d ? d->count : 0;
        if (alloc_terminal(x))
            continue;
        objs_add(a, &live, (void *)x);
        OBJS_FOR (const struct device_group, g, node_devices(n))
            OBJS_FOR (const struct device_instance, instance, g->instances) {
                missing -=
                    (!d || suits(d, g)) && resources_have_device(x->resources, g, instance->id);
                if (count_holders(live, g, instance->id) > 1)
                    world_fail(w, "%s of %s is given out twice", instance->id, n->name);
            }
        if (missing)
            world_fail(w, "%s does not have exactly the devices that it requests", x->name);
    }
}
