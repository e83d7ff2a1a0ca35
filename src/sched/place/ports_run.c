// SPDX-License-Identifier: Apache-2.0
/* Defines the countable resource of host ports, and gives an allocation its networks. */
#include "base/bits.h"
#include "sched/place/host_ports.h"
#include "sched/place/run.h"

#define MIN_DYNAMIC_PORT 20000
#define MAX_DYNAMIC_PORT 32000
#define PROBES_PER_CHARGE 16
#define PORT_STEPS 12

/* --- the ledger --- */

static struct host_ports *ports_of(const struct ledger *l, uint32_t slot)
{
    return (struct host_ports *)l->rows[COUNTABLE_PORTS] + slot;
}

static void ports_clear_slot(struct ledger *l, uint32_t slot)
{
    host_ports_clear(ports_of(l, slot));
}

static int ports_count_item(struct ledger *l, uint32_t slot, struct held_item port, int sign)
{
    return host_ports_change(ports_of(l, slot), port.object, port.number, sign);
}

struct port_visit {
    struct host_ports *ports;
    held_items *items;   /* An allocation's ports are appended here. */
    const char *address; /* This and `sign` apply to the node's reserved ports. */
    int sign;
};

static int list_port_cb(void *ctx, const char *address, int64_t port)
{
    const struct port_visit *v = ctx;
    const struct held_item item = {COUNTABLE_PORTS, ledger_clamp(port),
                                   host_ports_address(v->ports, address)};
    return item.object ? vec_push(v->items, item) : -ENOMEM;
}

static int ports_list_items(struct ledger *l, uint32_t slot, const struct allocated_resources *r,
                            held_items *out)
{
    return alloc_ports(r, list_port_cb, &(struct port_visit){ports_of(l, slot), out});
}

static int count_reserved_cb(void *ctx, int64_t port)
{
    const struct port_visit *v = ctx;
    return host_ports_change(v->ports, host_ports_address(v->ports, v->address), port, v->sign);
}

static int count_reserved(struct ledger *l, uint32_t slot, const struct node *n, int sign)
{
    struct port_visit v = {ports_of(l, slot), .sign = sign};
    int e = 0;
    if (n && n->reserved && n->reserved->networks)
        e = port_ranges(n->reserved->networks->host_ports, count_reserved_cb, &v);
    if (!n || !n->resources)
        return e;
    OBJS_FOR (const struct node_network, w, n->resources->node_networks)
        OBJS_FOR (const struct node_address, x, w->addresses) {
            v.address = x->address;
            e = e ?: port_ranges(x->reserved_ports, count_reserved_cb, &v);
        }
    return e;
}

static int ports_set_node(struct ledger *l, uint32_t slot, const struct node *old)
{
    if (count_reserved(l, slot, old, -1) < 0 || count_reserved(l, slot, l->nodes[slot], 1) < 0)
        return -ENOMEM;
    host_ports_prune(ports_of(l, slot));
    return 0;
}

/* --- the placer --- */

struct static_port {
    const struct port *port;
    const char *text; /* An example is "network: reserved port collision http=8080". */
};

struct port_demand {
    size_t n_statics;
    struct static_port statics[];
};

static int ports_begin(struct run *r)
{
    size_t statics = 0, all = 0;
    if (!r->f->networks.n)
        return 0;
    OBJS_FOR (const struct network_resource, w, r->f->networks) {
        statics += w->reserved_ports.n;
        all += w->reserved_ports.n + w->dynamic_ports.n;
    }
    struct port_demand *d = arena_alloc(r->f->arena, sizeof(*d) + statics * sizeof(*d->statics));
    if (!(r->demands[COUNTABLE_PORTS] = d))
        return -ENOMEM;
    OBJS_FOR (const struct network_resource, w, r->f->networks)
        OBJS_FOR (const struct port, p, w->reserved_ports) {
            const char *text = arena_printf(r->f->arena, "network: reserved port collision %s=%lld",
                                            nonull(p->label), (long long)p->value);
            if (!text)
                return -ENOMEM;
            d->statics[d->n_statics++] = (struct static_port){p, text};
        }
    r->node_steps += all;
    r->request_steps += all * PORT_STEPS;
    return USES_ASSIGN | (statics ? USES_SCAN : 0) |
           (r->f->networks.n > r->group->networks.n ? USES_TASKS : 0);
}

/* Port numbers, on whichever address. */
struct port_set {
    uint64_t words[BITS_WORDS(PORTS_MAX)];
};

/* The ports of a previous allocation, which stops before its replacement starts. */
struct inheritance {
    struct host_ports held;
    struct port_set shared; /* It got these with ignore_collision. */
};

static int add_held_cb(void *ctx, const char *address, int64_t port)
{
    return host_ports_change(ctx, host_ports_address(ctx, address), port, 1);
}

static void add_shared(struct inheritance *h, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, w, *networks)
        OBJS_FOR (const struct port, p, w->reserved_ports)
            if (p->ignore_collision)
                bits_set(h->shared.words, PORTS_MAX, p->value, true);
}

/* If memory is short, fewer ports are inherited. */
static void inheritance_fill(struct inheritance *h, const struct allocated_resources *r)
{
    (void)alloc_ports(r, add_held_cb, &h->held);
    for (size_t i = 0; i < r->tasks.n; i++)
        add_shared(h, &((const struct allocated_task *)r->tasks.items[i].value)->networks);
    if (r->shared)
        add_shared(h, &r->shared->networks);
}

/* A port that was only shared is passed on if nothing else holds it. */
static bool is_inherited(const struct inheritance *h, const char *address, int64_t port,
                         size_t holders)
{
    const size_t own = h ? host_ports_count(&h->held, address, port) : 0;
    return own > 0 && (holders <= own || !bits_has(h->shared.words, PORTS_MAX, port));
}

static const char *address_of(const struct run *r, uint32_t slot, const char *network)
{
    return feasible_address(r->f, r->l->nodes[slot], network);
}

static const struct static_port *find_conflict(const struct run *r, uint32_t slot,
                                               const struct inheritance *h)
{
    const struct port_demand *d = r->demands[COUNTABLE_PORTS];
    for (size_t i = 0; i < d->n_statics; i++) {
        const struct port *p = d->statics[i].port;
        if (p->ignore_collision || !host_ports_count(ports_of(r->l, slot), NULL, p->value))
            continue;
        const char *address = address_of(r, slot, p->host_network);
        const size_t holders = host_ports_count(ports_of(r->l, slot), address, p->value);
        if (holders && !is_inherited(h, address, p->value, holders))
            return &d->statics[i];
    }
    return NULL;
}

static bool ports_has_enough(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    const struct static_port *conflict = find_conflict(r, slot, NULL);
    if (!conflict || !previous || !previous->resources)
        return !conflict;
    struct inheritance h = {0};
    inheritance_fill(&h, previous->resources);
    conflict = find_conflict(r, slot, &h);
    host_ports_clear(&h.held);
    return !conflict;
}

static const char *ports_describe(const struct run *r, uint32_t slot)
{
    const struct static_port *conflict = find_conflict(r, slot, NULL);
    return conflict ? conflict->text : NULL;
}

/* A free port of the node's range; the search starts at a place given by the allocation's id, so
 * a port just given up is not the next one handed out. One that is free on all addresses comes
 * first: many programs listen on all. It returns -EBUSY if none is free. */
static int64_t take_dynamic_port(const struct run *r, const struct offer *o, const char *address,
                                 size_t position, struct port_set *own)
{
    const struct node_resources *nr = r->l->nodes[o->slot]->resources;
    int64_t lo = nr && nr->min_dynamic_port > 0 ? nr->min_dynamic_port : MIN_DYNAMIC_PORT;
    int64_t hi = nr && nr->max_dynamic_port > 0 ? nr->max_dynamic_port : MAX_DYNAMIC_PORT;
    if (lo > hi || hi > 65535)
        return -EBUSY;
    uint64_t n = (uint64_t)(hi - lo + 1),
             at = hash_bytes(o->alloc_id, sizeof(struct uuid), position) % n;
    const size_t lookup_cost = 1 + strlen(nonull(address)) / BUDGET_STEP_BYTES;
    for (uint64_t i = 0; i < 2 * n; i++, at = at + 1 == n ? 0 : at + 1) {
        int64_t port = lo + (int64_t)at;
        if (i % PROBES_PER_CHARGE == 0 &&
            !budget_step(&r->x->budget, PROBES_PER_CHARGE / 4 * (i < n ? 1 : lookup_cost)))
            break;
        if (bits_has(own->words, PORTS_MAX, port) ||
            host_ports_count(ports_of(r->l, o->slot), i < n ? NULL : address, port))
            continue;
        bits_set(own->words, PORTS_MAX, port, true);
        return port;
    }
    return -EBUSY;
}

/* `own` is NULL for a static port. */
static int add_mapping(struct run *r, const struct offer *o, struct allocated_shared *s,
                       struct port *p, struct port_set *own)
{
    struct port_mapping *m = arena_new_of(r->a, struct port_mapping);
    const char *address = address_of(r, o->slot, p->host_network);
    struct uuid_text scratch;
    if (has_prefix(p->host_network, "${"))
        p->host_network = arena_strdup(
            r->a, feasible_host_network(r->f, r->l->nodes[o->slot], p->host_network, &scratch));
    if (!m)
        return -ENOMEM;
    if (own && (p->value = take_dynamic_port(r, o, address, s->ports.n, own)) < 0)
        return -EBUSY;
    if (p->to == -1)
        p->to = p->value;
    *m = (struct port_mapping){
        .label = p->label, .value = p->value, .to = p->to, .host_ip = arena_strdup(r->a, address)};
    return objs_add(r->a, &s->ports, m);
}

static int offer_network(struct run *r, const struct offer *o, const struct network_resource *ask,
                         struct allocated_shared *s, struct port_set *own)
{
    struct network_resource *w = model_copy(&network_resource_schema, r->a, ask);
    if (!w)
        return -ENOMEM;
    w->ip = arena_strdup(r->a, address_of(r, o->slot, NULL));
    int e = objs_add(r->a, &s->networks, w);
    OBJS_FOR (struct port, p, w->reserved_ports)
        e = e ?: add_mapping(r, o, s, p, NULL);
    OBJS_FOR (struct port, p, w->dynamic_ports)
        e = e ?: add_mapping(r, o, s, p, own);
    return e;
}

/* Networks of single tasks, as before Nomad 0.12. `all` has every port of the allocation. */
static int offer_tasks(struct run *r, const struct offer *o, struct port_set *own)
{
    struct allocated_shared all = *o->resources->shared;
    int e = 0;
    OBJS_FOR (const struct task, t, r->group->tasks)
        for (size_t i = 0; t->resources && i < t->resources->networks.n; i++) {
            struct allocated_task *to = omap_get(&o->resources->tasks, t->name);
            e = e ?: offer_network(r, o, t->resources->networks.items[i], &all, own);
            e = e ?: objs_add(r->a, &to->networks, all.networks.items[all.networks.n - 1]);
        }
    return e;
}

static int try_dynamic_ports(struct run *r, const struct offer *o, struct port_set *own)
{
    size_t position = 0;
    OBJS_FOR (const struct network_resource, w, r->f->networks)
        OBJS_FOR (const struct port, p, w->dynamic_ports)
            if (take_dynamic_port(r, o, address_of(r, o->slot, p->host_network), position++, own) <
                0)
                return -EBUSY;
    return 0;
}

static int ports_assign(struct run *r, struct offer *o)
{
    const struct port_demand *d = r->demands[COUNTABLE_PORTS];
    struct port_set own = {{0}};
    for (size_t i = 0; i < d->n_statics; i++)
        bits_set(own.words, PORTS_MAX, d->statics[i].port->value, true);
    if (!o->resources)
        return try_dynamic_ports(r, o, &own);
    int e = 0;
    OBJS_FOR (const struct network_resource, w, r->group->networks)
        e = e ?: offer_network(r, o, w, o->resources->shared, &own);
    return e ?: offer_tasks(r, o, &own);
}

const struct countable ports_countable = {
    .slot_size = sizeof(struct host_ports),
    .clear_slot = ports_clear_slot,
    .set_node = ports_set_node,
    .list_items = ports_list_items,
    .count_item = ports_count_item,
    .begin = ports_begin,
    .has_enough = ports_has_enough,
    .assign = ports_assign,
    .shortage = "network: dynamic port selection failed",
    .describe = ports_describe,
};
