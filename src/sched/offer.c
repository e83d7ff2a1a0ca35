// SPDX-License-Identifier: Apache-2.0
/* What an allocation is given on its node: task resources, disk, ports. */
#include <errno.h>

#include "sched/run.h"

#define MIN_DYNAMIC_PORT 20000
#define MAX_DYNAMIC_PORT 32000
#define PROBES_PER_CHARGE 16

static struct allocated_task *task_resources(struct arena *a, const struct task *t)
{
    struct allocated_task *x = arena_new_of(a, struct allocated_task);
    if (!x)
        return NULL;
    x->cpu = arena_new_of(a, struct allocated_cpu);
    x->memory = arena_new_of(a, struct allocated_memory);
    if (!x->cpu || !x->memory)
        return NULL;
    if (t->resources) {
        x->cpu->shares = t->resources->cpu == INT_UNSET ? 0 : t->resources->cpu;
        x->memory->mb = t->resources->memory_mb;
        x->memory->max_mb = t->resources->memory_max_mb;
    }
    return x;
}

struct allocated_resources *group_resources(struct arena *a, const struct task_group *g)
{
    struct allocated_resources *r = arena_new_of(a, struct allocated_resources);
    if (!r)
        return NULL;
    r->shared = arena_new_of(a, struct allocated_shared);
    if (!r->shared)
        return NULL;
    r->shared->disk_mb = g->ephemeral_disk ? g->ephemeral_disk->size_mb : 0;
    OBJS_FOR (const struct task, t, g->tasks) {
        struct allocated_task *x = task_resources(a, t);
        if (!x || omap_push(a, &r->tasks, t->name, x) < 0 ||
            (t->lifecycle && omap_push(a, &r->task_lifecycles, t->name, t->lifecycle) < 0))
            return NULL;
    }
    return map_sort(a, &r->tasks) < 0 || map_sort(a, &r->task_lifecycles) < 0 ? NULL : r;
}

/* Port numbers, on whichever address. */
struct port_set {
    uint8_t bits[65536 / 8];
};

static bool port_set_has(const struct port_set *s, int64_t port)
{
    return s->bits[(uint16_t)port / 8] >> (uint16_t)port % 8 & 1;
}

static void port_set_add(struct port_set *s, int64_t port)
{
    s->bits[(uint16_t)port / 8] |= (uint8_t)(1 << (uint16_t)port % 8);
}

/* The ports of a previous allocation, which stops before its replacement starts. */
struct inheritance {
    struct host_ports *held;
    struct port_set shared; /* It got these with ignore_collision. */
};

static int add_held_cb(void *ctx, const char *address, int64_t port)
{
    struct inheritance *h = ctx;
    int64_t number;
    int e = host_ports_key(&h->held, address, port, &number);
    return e < 0 ? e : host_ports_add(h->held, number);
}

static void add_shared(struct inheritance *h, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, w, *networks)
        OBJS_FOR (const struct port, p, w->reserved_ports)
            if (p->ignore_collision)
                port_set_add(&h->shared, p->value);
}

/* If memory is short, fewer ports are inherited. */
static void inheritance_fill(struct inheritance *h, const struct allocated_resources *r)
{
    (void)alloc_ports(r, add_held_cb, h);
    for (size_t i = 0; i < r->tasks.n; i++)
        add_shared(h, &((const struct allocated_task *)r->tasks.items[i].value)->networks);
    if (r->shared)
        add_shared(h, &r->shared->networks);
}

/* A port that was only shared is passed on if nothing else holds it. */
static bool is_inherited(const struct inheritance *h, const char *address, int64_t port,
                         size_t holders)
{
    const size_t own = h ? host_ports_count(h->held, address, port) : 0;
    return own > 0 && (holders <= own || !port_set_has(&h->shared, port));
}

static const struct allocation *previous_here(const struct run *r, uint32_t slot,
                                              const struct allocation *previous)
{
    return previous && uuid_eq(&previous->node_id, &r->l->ids[slot]) ? previous : NULL;
}

static const char *address_of(const struct run *r, uint32_t slot, const char *network)
{
    return feasible_address(r->f, r->l->nodes[slot], network);
}

static const struct static_port *find_conflict(const struct run *r, uint32_t slot,
                                               const struct inheritance *h)
{
    for (size_t i = 0; i < r->n_statics; i++) {
        const struct port *p = r->statics[i].port;
        if (p->ignore_collision || !host_ports_has(r->l->ports[slot], NULL, p->value))
            continue;
        const char *address = address_of(r, slot, p->host_network);
        const size_t holders = host_ports_count(r->l->ports[slot], address, p->value);
        if (holders && !is_inherited(h, address, p->value, holders))
            return &r->statics[i];
    }
    return NULL;
}

const struct static_port *run_port_conflict(const struct run *r, uint32_t slot,
                                            const struct allocation *previous)
{
    const struct static_port *conflict = find_conflict(r, slot, NULL);
    previous = previous_here(r, slot, previous);
    if (!conflict || !previous || !previous->resources || !alloc_holds_resources(previous))
        return conflict;
    struct inheritance h = {0};
    inheritance_fill(&h, previous->resources);
    conflict = find_conflict(r, slot, &h);
    host_ports_free(h.held);
    return conflict;
}

uint16_t run_conflict(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    if (r->n_statics && run_port_conflict(r, slot, previous))
        return OUT_STATIC_PORT;
    previous = previous_here(r, slot, previous);
    if (ledger_is_crowded(r->l, slot, previous && alloc_holds_resources(previous)))
        return OUT_ALLOCS;
    return run_has_cores(r, slot, previous) ? 0 : OUT_CORES;
}

/* A free port of the node's range; the search starts at a place given by the allocation's id, so
 * a port just given up is not the next one handed out. One that is free on all addresses comes
 * first: many programs listen on all. -EADDRINUSE. */
static int64_t dynamic_port(const struct run *r, uint32_t slot, const struct uuid *id,
                            const char *address, size_t position, const struct port_set *own)
{
    const struct node_resources *nr = r->l->nodes[slot]->resources;
    int64_t lo = nr && nr->min_dynamic_port > 0 ? nr->min_dynamic_port : MIN_DYNAMIC_PORT;
    int64_t hi = nr && nr->max_dynamic_port > 0 ? nr->max_dynamic_port : MAX_DYNAMIC_PORT;
    if (lo > hi || hi > 65535)
        return -EADDRINUSE;
    uint64_t n = (uint64_t)(hi - lo + 1), at = hash_bytes(id, sizeof(*id), position) % n;
    const size_t lookup_cost = 1 + strlen(nonull(address)) / BUDGET_STEP_BYTES;
    for (uint64_t i = 0; i < 2 * n; i++, at = at + 1 == n ? 0 : at + 1) {
        int64_t port = lo + (int64_t)at;
        if (i % PROBES_PER_CHARGE == 0 &&
            !budget_step(&r->x->budget, PROBES_PER_CHARGE / 4 * (i < n ? 1 : lookup_cost)))
            break;
        if (!port_set_has(own, port) &&
            !host_ports_has(r->l->ports[slot], i < n ? NULL : address, port))
            return port;
    }
    return -EADDRINUSE;
}

static int add_mapping(struct run *r, uint32_t slot, struct allocated_shared *s, struct port *p,
                       const struct uuid *id, struct port_set *own)
{
    struct port_mapping *m = arena_new_of(r->a, struct port_mapping);
    const char *address = address_of(r, slot, p->host_network);
    struct uuid_text scratch;
    if (has_prefix(p->host_network, "${"))
        p->host_network = arena_strdup(
            r->a, feasible_host_network(r->f, r->l->nodes[slot], p->host_network, &scratch));
    if (!m)
        return -ENOMEM;
    if (id) {
        p->value = dynamic_port(r, slot, id, address, s->ports.n, own);
        if (p->value < 0)
            return (int)p->value;
        port_set_add(own, p->value);
    }
    if (p->to == -1)
        p->to = p->value;
    m->label = p->label;
    m->value = p->value;
    m->to = p->to;
    m->host_ip = arena_strdup(r->a, address);
    return objs_add(r->a, &s->ports, m);
}

static int offer_network(struct run *r, uint32_t slot, const struct uuid *id,
                         const struct network_resource *ask, struct allocated_shared *s,
                         struct port_set *own)
{
    struct network_resource *w = model_copy(&network_resource_schema, r->a, ask);
    if (!w || objs_add(r->a, &s->networks, w) < 0)
        return -ENOMEM;
    w->ip = arena_strdup(r->a, address_of(r, slot, NULL));
    int e = 0;
    OBJS_FOR (struct port, p, w->reserved_ports)
        if (e == 0)
            e = add_mapping(r, slot, s, p, NULL, own);
    OBJS_FOR (struct port, p, w->dynamic_ports)
        if (e == 0)
            e = add_mapping(r, slot, s, p, id, own);
    return e;
}

/* A copy to write the ports into, with the cores that were picked. */
static struct allocated_resources *copy_plain(struct run *r, uint32_t slot)
{
    if (r->cores)
        run_ask(r, slot);
    if (r->cores || r->f->networks.n > r->group->networks.n)
        return model_copy(&allocated_resources_schema, r->a, r->plain);
    struct allocated_resources *x = arena_memdup(r->a, r->plain, sizeof(*x));
    if (x)
        x->shared = arena_memdup(r->a, r->plain->shared, sizeof(*x->shared));
    return x && x->shared ? x : NULL;
}

/* Networks of single tasks, as before Nomad 0.12. `all` has every port of the allocation. */
static int offer_tasks(struct run *r, uint32_t slot, const struct uuid *id,
                       struct allocated_resources *x, struct port_set *own)
{
    struct allocated_shared all = *x->shared;
    int e = 0;
    OBJS_FOR (const struct task, t, r->group->tasks)
        for (size_t i = 0; e == 0 && t->resources && i < t->resources->networks.n; i++) {
            struct allocated_task *to = omap_get(&x->tasks, t->name);
            e = offer_network(r, slot, id, t->resources->networks.items[i], &all, own);
            if (e == 0)
                e = objs_add(r->a, &to->networks, all.networks.items[all.networks.n - 1]);
        }
    return e;
}

int run_offer(struct run *r, uint32_t slot, const struct uuid *alloc_id,
              const struct allocation *previous, struct allocated_resources **ret)
{
    if (!r->f->networks.n && !r->cores) {
        *ret = r->plain;
        return 0;
    }
    if (run_port_conflict(r, slot, previous))
        return -EADDRINUSE;
    if (r->cores && !run_pick_cores(r, slot, previous_here(r, slot, previous)))
        return -EBUSY;
    struct allocated_resources *x = copy_plain(r, slot);
    if (!x)
        return -ENOMEM;
    struct port_set own = {{0}};
    for (size_t i = 0; i < r->n_statics; i++)
        port_set_add(&own, r->statics[i].port->value);
    OBJS_FOR (const struct network_resource, w, r->group->networks) {
        int e = offer_network(r, slot, alloc_id, w, x->shared, &own);
        if (e < 0)
            return e;
    }
    int e = offer_tasks(r, slot, alloc_id, x, &own);
    if (e == 0)
        *ret = x;
    return e;
}
