// SPDX-License-Identifier: Apache-2.0
/* Defines the countable resource of devices. */
#include "sched/place/run.h"
#include "state/state.h"

/* --- the ledger --- */

/* An instance is known while its node lists it or an allocation has it. */
struct known_device {
    int32_t holders;
    bool is_listed, is_healthy;
    char name[];
};

struct slot_devices {
    struct map by_name;
    VEC(struct known_device *) listed; /* They are in the order of their positions. */
    int64_t n_free;                    /* Only healthy instances count. */
};

static struct slot_devices *devices_on(const struct ledger *l, uint32_t slot)
{
    return (struct slot_devices *)l->rows[COUNTABLE_DEVICES] + slot;
}

static void devices_clear_slot(struct ledger *l, uint32_t slot)
{
    map_free_with_values(&devices_on(l, slot)->by_name);
    vec_free(&devices_on(l, slot)->listed);
}

static struct device_group name_of(const struct allocated_device *d)
{
    return (struct device_group){d->vendor, d->type, d->model};
}

static struct known_device *intern_device(struct slot_devices *d, const struct device_group *g,
                                          const char *id)
{
    cleanup_buf struct buf name = {0};
    buf_printf(&name, "%s/%s/%s[%s]", nonull(g->vendor), nonull(g->type), nonull(g->model),
               nonull(id));
    return name.failed
               ? NULL
               : map_get_or_create(&d->by_name, name.p, offsetof(struct known_device, name));
}

static bool is_available(const struct known_device *x)
{
    return x->is_listed && x->is_healthy && !x->holders;
}

static void forget_listed(struct slot_devices *d)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&d->by_name, &i));) {
        struct known_device *x = s->value;
        x->is_listed = false;
        if (!x->holders)
            free(map_del(&d->by_name, str_of(x->name)));
    }
    d->listed.n = 0;
    d->n_free = 0;
}

static int devices_set_node(struct ledger *l, uint32_t slot, const struct node *old unused_arg)
{
    struct slot_devices *d = devices_on(l, slot);
    forget_listed(d);
    OBJS_FOR (const struct device_group, g, node_devices(l->nodes[slot]))
        OBJS_FOR (const struct device_instance, instance, g->instances) {
            struct known_device *x = intern_device(d, g, instance->id);
            if (!x || vec_push(&d->listed, x) < 0)
                return -ENOMEM;
            x->is_listed = true;
            x->is_healthy = instance->healthy;
            d->n_free += is_available(x);
        }
    return 0;
}

static int devices_list_items(struct ledger *l, uint32_t slot, const struct allocated_resources *r,
                              held_items *out)
{
    for (size_t i = 0; i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        OBJS_FOR (const struct allocated_device, block, t->devices)
            for (size_t k = 0; k < block->ids.n; k++) {
                const struct device_group name = name_of(block);
                void *x = intern_device(devices_on(l, slot), &name, block->ids.items[k]);
                if (!x || vec_push(out, ((struct held_item){COUNTABLE_DEVICES, .object = x})) < 0)
                    return -ENOMEM;
            }
    }
    return 0;
}

static int devices_count_item(struct ledger *l, uint32_t slot, struct held_item item, int sign)
{
    struct known_device *x = item.object;
    const bool was_available = is_available(x);
    x->holders += sign;
    devices_on(l, slot)->n_free += is_available(x) - was_available;
    return 0;
}

/* --- the placer --- */

static int devices_begin(struct run *r)
{
    if (!r->f->devices.n)
        return 0;
    if (!(r->demands[COUNTABLE_DEVICES] = arena_array(r->f->arena, int64_t, r->group->tasks.n)))
        return -ENOMEM;
    r->node_steps++;
    return USES_SCAN | USES_ASSIGN | USES_TASKS | (r->f->devices.weight ? USES_SCORE : 0);
}

static bool devices_has_enough(const struct run *r, uint32_t slot,
                               const struct allocation *previous)
{
    return previous || devices_on(r->l, slot)->n_free >= r->f->devices.instances;
}

static int64_t devices_count_missing(const struct run *r, uint32_t slot)
{
    return r->f->devices.instances - devices_on(r->l, slot)->n_free;
}

/* Marks the instances of the previous allocation that at most so many allocations hold. */
static void mark_inherited(const struct run *r, const struct offer *o, int32_t holders,
                           bool *is_free)
{
    const struct slot_devices *d = devices_on(r->l, o->slot);
    size_t position = 0;
    OBJS_FOR (const struct device_group, g, node_devices(r->l->nodes[o->slot]))
        OBJS_FOR (const struct device_instance, instance, g->instances) {
            const struct known_device *x = d->listed.items[position];
            is_free[position++] |= x->is_healthy && x->holders <= holders &&
                                   resources_have_device(o->previous->resources, g, instance->id);
        }
}

static bool choose_devices(const struct run *r, const struct offer *o, bool with_numa,
                           struct device_choice *out)
{
    const struct slot_devices *d = devices_on(r->l, o->slot);
    bool is_free[DEVICE_INSTANCES_MAX];
    struct numa_supply numa;
    struct device_supply supply = {node_devices(r->l->nodes[o->slot]), is_free};
    if (!devices_has_enough(r, o->slot, o->previous) || d->listed.n > ARRAY_LEN(is_free) ||
        !budget_step(&r->x->budget,
                     o->previous ? d->listed.n * (size_t)r->f->devices.instances / 4 : 0))
        return false;
    for (size_t i = 0; i < d->listed.n; i++)
        is_free[i] = is_available(d->listed.items[i]);
    if (with_numa && r->f->devices.uses_numa) {
        run_numa_supply(r, o, &numa);
        supply.numa = &numa;
    }
    if (o->previous) {
        /* An instance for which the previous allocation is itself waiting is the last choice. */
        mark_inherited(r, o, 1, is_free);
        if (devices_choose(&r->f->devices, supply, out))
            return true;
        mark_inherited(r, o, INT32_MAX, is_free);
    }
    return devices_choose(&r->f->devices, supply, out);
}

/* The texts are copied, because the node may be replaced before the plan is written. */
static int record_pick(struct run *r, const struct device_choice *c, size_t k,
                       struct allocated_resources *to)
{
    const struct device_pick *p = &c->picks[k];
    struct allocated_device d = {p->group->vendor, p->group->type, p->group->model};
    struct allocated_task *t = omap_get(&to->tasks, r->f->devices.items[k].task->name);
    OBJS_FOR (const struct device_instance, x, p->group->instances)
        if (c->owners[p->first + x_i] == k + 1 && strs_add(r->a, &d.ids, x->id) < 0)
            return -ENOMEM;
    void *copy = model_copy(&allocated_device_schema, r->a, &d);
    return copy ? objs_add(r->a, &t->devices, copy) : -ENOMEM;
}

static int devices_assign(struct run *r, struct offer *o)
{
    int64_t *numa_nodes = r->demands[COUNTABLE_DEVICES];
    struct device_choice choice;
    if (!choose_devices(r, o, true, &choice))
        return -EBUSY;
    for (size_t i = 0; i < r->group->tasks.n; i++)
        numa_nodes[i] = -1;
    for (size_t k = 0; k < r->f->devices.n; k++) {
        if (choice.picks[k].numa_node >= 0)
            numa_nodes[r->f->devices.items[k].task_index] = choice.picks[k].numa_node;
        if (o->resources && record_pick(r, &choice, k, o->resources) < 0)
            return -ENOMEM;
    }
    o->numa_nodes = numa_nodes;
    return 0;
}

static double devices_score(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    struct device_choice choice;
    return choose_devices(r, &(struct offer){slot, .previous = previous}, true, &choice)
               ? device_choice_score(&r->f->devices, &choice)
               : 0;
}

static const char *devices_describe(const struct run *r, uint32_t slot)
{
    struct device_choice choice;
    return r->f->devices.uses_numa && choose_devices(r, &(struct offer){slot}, false, &choice)
               ? "devices: no NUMA node has both the devices and the cores"
               : NULL;
}

/* --- the plan check --- */

static bool is_leaving(const struct admission *x, const struct allocation *a)
{
    OBJS_FOR (const struct allocation, leaving, x->leaving)
        if (leaving == a)
            return true;
    return alloc_terminal(a);
}

static bool admits_block(const struct admission *x, const struct allocated_device *d)
{
    const struct device_group name = name_of(d);
    struct state_iter it;
    for (size_t i = 0; i < d->ids.n; i++) {
        const struct device_instance *instance =
            device_find(node_devices(x->node), d, d->ids.items[i]);
        if (!instance || !instance->healthy)
            return false;
    }
    state_allocs_by_node(&it, x->snap, &x->node->id);
    for (const struct allocation *other; (other = state_next(&it));)
        for (size_t i = 0, n = is_leaving(x, other) ? 0 : d->ids.n; i < n; i++)
            if (resources_have_device(other->resources, &name, d->ids.items[i]))
                return false;
    return true;
}

static bool devices_admits(const struct admission *x)
{
    const struct allocated_resources *r = x->alloc->resources;
    for (size_t i = 0; r && x->format >= DEVICES_FORMAT && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        OBJS_FOR (const struct allocated_device, d, t->devices)
            if (!admits_block(x, d))
                return false;
    }
    return true;
}

const struct countable devices_countable = {
    .slot_size = sizeof(struct slot_devices),
    .clear_slot = devices_clear_slot,
    .set_node = devices_set_node,
    .list_items = devices_list_items,
    .count_item = devices_count_item,
    .begin = devices_begin,
    .has_enough = devices_has_enough,
    .assign = devices_assign,
    .count_missing = devices_count_missing,
    .score = devices_score,
    .score_name = "devices",
    .shortage = "devices: no devices match request",
    .describe = devices_describe,
    .admits = devices_admits,
};
