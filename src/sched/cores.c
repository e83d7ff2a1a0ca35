// SPDX-License-Identifier: Apache-2.0
/* Which processors tasks get for themselves. Those of a task share a memory node where one has
 * enough left, and of these the one with the fewest, so that the large ones last. */
#include "sched/ports.h"
#include "sched/run.h"

struct core_set {
    uint64_t words[CORES_MAX / 64];
};

static int add_cb(void *ctx, int64_t core)
{
    struct core_set *s = ctx;
    if (core >= 0 && core < CORES_MAX)
        s->words[core / 64] |= UINT64_C(1) << (core % 64);
    return 0;
}

static int64_t count(const struct core_set *s)
{
    int64_t n = 0;
    for (size_t i = 0; i < ARRAY_LEN(s->words); i++)
        n += __builtin_popcountll(s->words[i]);
    return n;
}

/* `previous`, which may be NULL, gives up its own. */
static void find_free(const struct node *n, const struct held_set *held,
                      const struct allocation *previous, struct core_set *ret)
{
    *ret = (struct core_set){{0}};
    for (size_t i = 0; i < n->resources->cpu->reservable_cores.n; i++)
        if (!held_has(held, n->resources->cpu->reservable_cores.items[i]))
            add_cb(ret, n->resources->cpu->reservable_cores.items[i]);
    if (previous && alloc_holds_resources(previous))
        alloc_cores(previous->resources, add_cb, ret);
}

/* What is free of the smallest memory node that will do; false: none will. */
static bool find_memory_node(const struct node *n, const struct core_set *free_ones, int64_t want,
                             struct core_set *ret)
{
    int64_t least = 0;
    for (size_t i = 0; i < n->attributes.n; i++) {
        struct core_set s = {{0}};
        const struct skv *kv = &n->attributes.items[i];
        if (!has_prefix(kv->key, "numa.node") || !has_suffix(kv->key, ".cores"))
            continue;
        port_ranges(kv->value, add_cb, &s);
        for (size_t k = 0; k < ARRAY_LEN(s.words); k++)
            s.words[k] &= free_ones->words[k];
        int64_t have = count(&s);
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
        uint64_t bit = UINT64_C(1) << (core % 64);
        if (!(from->words[core / 64] & bit))
            continue;
        free_ones->words[core / 64] &= ~bit;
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
    int64_t held = r->l->n_cores[slot] - r->l->free_cores[slot];
    int64_t used = r->l->used_cpu[slot] - (previous ? alloc_usage(previous->resources).cpu : 0);
    return used > (held - own) * r->l->core_mhz[slot];
}

bool run_has_cores(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    int64_t free_ones = r->l->free_cores[slot], own = 0;
    if (free_ones < 0) /* the node does not say which it has */
        return r->cores == 0;
    if (previous && !alloc_holds_resources(previous))
        previous = NULL;
    if (previous)
        alloc_cores(previous->resources, count_cb, &own);
    bool rest = r->wants_rest || (r->cores > 0 && has_others(r, slot, previous, own));
    return r->cores + rest <= free_ones + own;
}

bool run_pick_cores(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    int64_t *to = r->picked;
    const struct node *n = r->l->nodes[slot];
    struct core_set free_ones, s;
    if (!n || !n->resources || !n->resources->cpu)
        return false;
    find_free(n, r->l->cores[slot], previous, &free_ones);
    if (count(&free_ones) < r->cores)
        return false;
    OBJS_FOR (const struct task, t, r->group->tasks) {
        int64_t want = t->resources ? t->resources->cores : 0;
        const struct numa *numa = want > 0 ? t->resources->numa : NULL;
        if (want <= 0)
            continue;
        if (!find_memory_node(n, &free_ones, want, &s)) {
            if (numa && streq(numa->affinity, "require"))
                return false;
            s = free_ones;
        }
        take(&free_ones, &s, want, to);
        to += want;
    }
    return true;
}
