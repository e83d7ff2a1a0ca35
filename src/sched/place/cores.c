// SPDX-License-Identifier: Apache-2.0
/* Which processors tasks get for themselves. Those of a task share a memory node where one has
 * enough left, and of these the one with the fewest, so that the large ones last. */
#include "sched/place/held.h"
#include "sched/place/run.h"

#define CORES_MAX 8192

/* --- the ledger --- */

struct slot_cores {
    struct held_set *held, *reservable; /* Both are NULL until a task reserves a core. */
    int32_t n_reservable, n_free;       /* Both are 0 if the node has not said which it has. */
    int32_t mhz;
};

static struct slot_cores *cores_on(const struct ledger *l, uint32_t slot)
{
    return (struct slot_cores *)l->rows[COUNTABLE_CORES] + slot;
}

int32_t ledger_core_mhz(const struct ledger *l, uint32_t slot)
{
    return cores_on(l, slot)->mhz;
}

int32_t ledger_free_cores(const struct ledger *l, uint32_t slot)
{
    return cores_on(l, slot)->n_free;
}

static struct ints reservable_cores(const struct node *n)
{
    return n && n->resources && n->resources->cpu ? n->resources->cpu->reservable_cores
                                                  : (struct ints){0};
}

static void set_counts(struct ledger *l, struct slot_cores *c, int32_t reservable, int32_t n_free)
{
    l->n_exhausted[COUNTABLE_CORES] +=
        (reservable && !n_free) - (size_t)(c->n_reservable && !c->n_free);
    c->n_reservable = reservable;
    c->n_free = n_free;
}

static void cores_clear_slot(struct ledger *l, uint32_t slot)
{
    struct slot_cores *c = cores_on(l, slot);
    c->held = held_free(c->held);
    c->reservable = held_free(c->reservable);
}

static int cores_set_node(struct ledger *l, uint32_t slot, const struct node *old unused_arg)
{
    struct slot_cores *c = cores_on(l, slot);
    const struct ints all = reservable_cores(l->nodes[slot]);
    int32_t n_free = (int32_t)all.n;
    c->reservable = held_free(c->reservable);
    if (c->held && !(c->reservable = held_new(CORES_MAX)))
        return -ENOMEM;
    for (size_t i = 0; c->held && i < all.n; i++) {
        n_free -= held_has(c->held, all.items[i]);
        if (held_change(c->reservable, all.items[i], 1) < 0)
            return -ENOMEM;
    }
    set_counts(l, c, (int32_t)all.n, n_free);
    c->mhz = l->nodes[slot] ? ledger_clamp(node_core_mhz(l->nodes[slot])) : 0;
    return 0;
}

static int list_core_cb(void *items, int64_t core)
{
    return vec_push((held_items *)items, ((struct held_item){COUNTABLE_CORES, ledger_clamp(core)}));
}

static int cores_list_items(struct ledger *l unused_arg, uint32_t slot unused_arg,
                            const struct allocated_resources *r, held_items *out)
{
    return alloc_cores(r, list_core_cb, out);
}

static int cores_count_item(struct ledger *l, uint32_t slot, struct held_item core, int sign)
{
    struct slot_cores *c = cores_on(l, slot);
    if (!c->held && (!(c->held = held_new(CORES_MAX)) || cores_set_node(l, slot, NULL) < 0))
        return -ENOMEM;
    const bool was_held = held_has(c->held, core.number);
    if (held_change(c->held, core.number, sign) < 0)
        return -ENOMEM;
    if (was_held != held_has(c->held, core.number))
        set_counts(l, c, c->n_reservable,
                   c->n_free - sign * (int32_t)held_count(c->reservable, core.number));
    return 0;
}

/* --- the placer --- */

static int64_t cores_of(const struct task *t)
{
    return t->resources ? t->resources->cores : 0;
}

const struct score_ask *run_ask(struct run *r, uint32_t slot)
{
    int64_t mhz = r->cores ? ledger_core_mhz(r->l, slot) : r->core_mhz;
    if (mhz == r->core_mhz)
        return &r->ask;
    r->core_mhz = mhz;
    OBJS_FOR (const struct task, t, r->group->tasks)
        if (cores_of(t) > 0)
            ((struct allocated_task *)omap_get(&r->plain->tasks, t->name))->cpu->shares =
                cores_of(t) * mhz;
    r->ask = score_ask_of(alloc_usage(r->plain));
    return &r->ask;
}

static int cores_begin(struct run *r)
{
    static int64_t any_core; /* alloc_usage() asks only whether a task has cores. */
    OBJS_FOR (const struct task, t, r->group->tasks) {
        r->wants_rest |= cores_of(t) <= 0;
        if (cores_of(t) <= 0)
            continue;
        struct allocated_task *x = omap_get(&r->plain->tasks, t->name);
        x->cpu->reserved_cores = (struct ints){&any_core, 1};
        r->cores += cores_of(t);
    }
    r->ask = score_ask_of(alloc_usage(r->plain));
    if (r->cores)
        return USES_SCAN | USES_ASSIGN | USES_TASKS;
    return r->l->n_exhausted[COUNTABLE_CORES] ? USES_SCAN : 0;
}

struct core_set {
    uint64_t words[CORES_MAX / 64];
};

static int add_cb(void *ctx, int64_t core)
{
    bits_set(((struct core_set *)ctx)->words, CORES_MAX, core, true);
    return 0;
}

static void find_free(const struct run *r, const struct offer *o, struct core_set *ret)
{
    const struct ints all = reservable_cores(r->l->nodes[o->slot]);
    *ret = (struct core_set){{0}};
    for (size_t i = 0; i < all.n; i++)
        if (!held_has(cores_on(r->l, o->slot)->held, all.items[i]))
            add_cb(ret, all.items[i]);
    if (o->previous)
        alloc_cores(o->previous->resources, add_cb, ret);
}

/* If the attribute lists a NUMA node's cores, this gets the free ones and returns the node's ID.
 * Otherwise it returns -1. */
static int64_t read_numa_node(const struct skv *kv, const struct core_set *free_ones,
                              struct core_set *ret)
{
    if (!has_prefix(kv->key, "numa.node") || !has_suffix(kv->key, ".cores"))
        return -1;
    *ret = (struct core_set){{0}};
    port_ranges(kv->value, add_cb, ret);
    for (size_t k = 0; k < ARRAY_LEN(ret->words); k++)
        ret->words[k] &= free_ones->words[k];
    return strtol(kv->key + strlen("numa.node"), NULL, 10);
}

void run_numa_supply(const struct run *r, const struct offer *o, struct numa_supply *ret)
{
    const struct smap *attributes = &r->l->nodes[o->slot]->attributes;
    struct core_set free_ones, s;
    find_free(r, o, &free_ones);
    ret->n = 0;
    for (size_t i = 0; i < attributes->n && ret->n < ARRAY_LEN(ret->nodes); i++) {
        const int64_t id = read_numa_node(&attributes->items[i], &free_ones, &s);
        if (id < 0)
            continue;
        const struct numa_cores node = {id, bits_count(s.words, CORES_MAX)};
        size_t k = ret->n++;
        for (; k > 0 && ret->nodes[k - 1].n_free > node.n_free; k--)
            ret->nodes[k] = ret->nodes[k - 1];
        ret->nodes[k] = node;
    }
}

/* What is free of the smallest memory node that will do; false: none will. Unless `only` is -1, no
 * other node is considered. */
static bool find_memory_node(const struct node *n, const struct core_set *free_ones, int64_t want,
                             int64_t only, struct core_set *ret)
{
    int64_t least = 0;
    for (size_t i = 0; i < n->attributes.n; i++) {
        struct core_set s;
        const int64_t id = read_numa_node(&n->attributes.items[i], free_ones, &s);
        if (id < 0 || (only >= 0 && id != only))
            continue;
        int64_t have = bits_count(s.words, CORES_MAX);
        if (have < want || (least && have >= least))
            continue;
        least = have;
        *ret = s;
    }
    return least > 0;
}

/* The lowest ones. */
static void take(struct core_set *free_ones, const struct core_set *from, int64_t want, int64_t *to)
{
    for (int64_t core = 0; want > 0; core++) {
        if (!bits_has(from->words, CORES_MAX, core))
            continue;
        bits_set(free_ones->words, CORES_MAX, core, false);
        if (to)
            *to++ = core;
        want--;
    }
}

static int count_cb(void *ctx, int64_t core unused_arg)
{
    ++*(int64_t *)ctx;
    return 0;
}

/* Somebody on the node runs on what nobody has reserved: it uses more than the reserved ones are
 * worth.
 */
static bool has_others(const struct run *r, uint32_t slot, const struct allocation *previous,
                       int64_t own)
{
    const struct slot_cores *c = cores_on(r->l, slot);
    int64_t held = c->n_reservable - c->n_free;
    int64_t used = r->l->used_cpu[slot] - (previous ? alloc_usage(previous->resources).cpu : 0);
    return used > (held - own) * c->mhz;
}

static bool cores_has_enough(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    int64_t free_ones = cores_on(r->l, slot)->n_free, own = 0;
    if (!cores_on(r->l, slot)->n_reservable)
        return r->cores == 0;
    if (previous)
        alloc_cores(previous->resources, count_cb, &own);
    bool rest = r->wants_rest || (r->cores > 0 && has_others(r, slot, previous, own));
    return r->cores + rest <= free_ones + own;
}

static int assign_to_task(struct run *r, const struct offer *o, const struct task *t,
                          int64_t numa_node, struct core_set *free_ones)
{
    const int64_t want = cores_of(t);
    int64_t *to = NULL;
    struct core_set s;
    if (!find_memory_node(r->l->nodes[o->slot], free_ones, want, numa_node, &s)) {
        if (t->resources->numa && streq(t->resources->numa->affinity, "require"))
            return -EBUSY;
        s = *free_ones;
    }
    if (o->resources) {
        struct allocated_task *x = omap_get(&o->resources->tasks, t->name);
        if (!(to = arena_array(r->a, int64_t, (size_t)want)))
            return -ENOMEM;
        x->cpu->reserved_cores = (struct ints){to, (size_t)want};
    }
    take(free_ones, &s, want, to);
    return 0;
}

/* The tasks whose devices have decided on their NUMA node come first. */
static int cores_assign(struct run *r, struct offer *o)
{
    struct core_set free_ones;
    find_free(r, o, &free_ones);
    int e = bits_count(free_ones.words, CORES_MAX) < r->cores ? -EBUSY : 0;
    for (int pass = 0; pass < 2; pass++)
        OBJS_FOR (const struct task, t, r->group->tasks) {
            const int64_t numa_node = o->numa_nodes ? o->numa_nodes[t_i] : -1;
            if (e == 0 && cores_of(t) > 0 && (numa_node >= 0) == (pass == 0))
                e = assign_to_task(r, o, t, numa_node, &free_ones);
        }
    return e;
}

const struct countable cores_countable = {
    .slot_size = sizeof(struct slot_cores),
    .clear_slot = cores_clear_slot,
    .set_node = cores_set_node,
    .list_items = cores_list_items,
    .count_item = cores_count_item,
    .begin = cores_begin,
    .has_enough = cores_has_enough,
    .assign = cores_assign,
    .shortage = "cores",
};
