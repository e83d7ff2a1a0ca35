// SPDX-License-Identifier: Apache-2.0
/* Searches a node's devices. It backtracks over the group and the NUMA node of each block. Within
 * those, instances are assigned as a bipartite matching, so a block that accepts any instance gives
 * way to one that needs a particular one. */
#include "sched/rules/device_match.h"

enum { ATTEMPTS_MAX = 4096, UNSUITABLE = INT32_MIN };

struct search {
    const struct device_asks *asks;
    struct device_supply supply;
    struct device_choice *out;
    enum numa_binding weakest; /* Weaker bindings are ignored. */
    int attempts;
    uint64_t accepting[DEVICE_INSTANCES_MAX]; /* Each free instance has a bit for each block. */
};

static void mark_accepted(struct search *s, const struct device_group *g, size_t first)
{
    memset(s->accepting + first, 0, g->instances.n * sizeof(*s->accepting));
    memset(s->out->owners + first, 0, g->instances.n);
    for (size_t k = 0; k < s->asks->n; k++) {
        const struct device_ask *ask = &s->asks->items[k];
        if ((int64_t)g->instances.n < ask->block->count || !device_ask_accepts_group(ask, g))
            continue;
        OBJS_FOR (const struct device_instance, x, g->instances)
            if ((!s->supply.is_free || s->supply.is_free[first + x_i]) &&
                (!s->asks->requires_ids || device_ask_accepts_id(ask, g, x->id)))
                s->accepting[first + x_i] |= UINT64_C(1) << k;
    }
}

/* On a machine with one NUMA node, the kernel gives devices no locality. */
static bool is_near_cores(const struct search *s, size_t k, const struct device_instance *x)
{
    const int64_t wanted = s->out->picks[k].numa_node;
    int64_t id;
    if (wanted < 0 || s->supply.numa->n == 1)
        return true;
    if (!x->locality || parse_i64(str_of(nonull(x->locality->numa_node)), &id) < 0)
        return s->asks->items[k].binding != NUMA_REQUIRED;
    return id == wanted;
}

static bool is_usable(const struct search *s, size_t k, size_t i)
{
    const struct device_pick *p = &s->out->picks[k];
    return s->accepting[p->first + i] >> k & 1 && is_near_cores(s, k, p->group->instances.items[i]);
}

/* Returns the affinity of the best usable instance in the block's group, or UNSUITABLE. */
static int32_t find_best_instance(const struct search *s, size_t k, bool only_unowned, size_t *ret)
{
    const struct device_ask *ask = &s->asks->items[k];
    const struct device_pick *p = &s->out->picks[k];
    int32_t best = UNSUITABLE;
    if (!budget_step(s->asks->budget, 1 + p->group->instances.n / 8))
        return best;
    for (size_t i = 0; i < p->group->instances.n && (best == UNSUITABLE || ask->prefers_ids); i++) {
        const struct device_instance *x = p->group->instances.items[i];
        if ((only_unowned && s->out->owners[p->first + i]) || !is_usable(s, k, i))
            continue;
        const int32_t affinity = only_unowned && !ask->prefers_ids
                                     ? 0
                                     : (int32_t)device_ask_affinity(ask, p->group, x->id);
        if (affinity > best) {
            best = affinity;
            *ret = i;
        }
    }
    return best;
}

/* Gives the block one more instance. `visited` has the blocks that were asked to give way. */
static bool add_instance(struct search *s, size_t k, uint64_t *visited)
{
    const struct device_pick *p = &s->out->picks[k];
    uint8_t *owners = s->out->owners + p->first;
    size_t i = 0;
    *visited |= UINT64_C(1) << k;
    if (find_best_instance(s, k, true, &i) == UNSUITABLE)
        for (; i < p->group->instances.n; i++)
            if (owners[i] && !(*visited >> (owners[i] - 1) & 1) && is_usable(s, k, i) &&
                add_instance(s, owners[i] - 1U, visited))
                break;
    if (i == p->group->instances.n)
        return false;
    owners[i] = (uint8_t)(k + 1);
    return true;
}

static bool choose_from(struct search *s, size_t k);

static bool try_group(struct search *s, size_t k)
{
    const struct device_pick *p = &s->out->picks[k];
    int64_t missing = s->asks->items[k].block->count;
    for (uint64_t visited = 0; missing > 0 && add_instance(s, k, &visited); visited = 0)
        missing--;
    if (missing <= 0 && choose_from(s, k + 1))
        return true;
    for (size_t i = p->first; i < p->first + p->group->instances.n; i++)
        if (s->out->owners[i] == k + 1)
            s->out->owners[i] = 0;
    return false;
}

static bool try_groups(struct search *s, size_t k, int64_t numa_node)
{
    const struct objs groups = s->supply.groups;
    int32_t affinities[DEVICE_GROUPS_MAX];
    uint16_t firsts[DEVICE_GROUPS_MAX];
    size_t first = 0, instance;
    for (size_t i = 0; i < groups.n; i++) {
        s->out->picks[k] = (struct device_pick){groups.items[i], first, numa_node};
        affinities[i] = find_best_instance(s, k, false, &instance);
        firsts[i] = (uint16_t)first;
        first += s->out->picks[k].group->instances.n;
    }
    while (groups.n && s->attempts++ < ATTEMPTS_MAX) {
        size_t best = 0;
        for (size_t i = 1; i < groups.n; i++)
            best = affinities[i] > affinities[best] ? i : best;
        if (affinities[best] == UNSUITABLE)
            break;
        affinities[best] = UNSUITABLE;
        s->out->picks[k] = (struct device_pick){groups.items[best], firsts[best], numa_node};
        if (try_group(s, k))
            return true;
    }
    return false;
}

/* Satisfies block `k` and all later ones. */
static bool choose_from(struct search *s, size_t k)
{
    if (k == s->asks->n)
        return true;
    const struct device_ask *ask = &s->asks->items[k];
    if (!s->supply.numa || ask->binding < s->weakest)
        return try_groups(s, k, -1);
    for (size_t i = k; i-- > 0 && s->asks->items[i].task == ask->task;)
        if (s->out->picks[i].numa_node >= 0)
            return try_groups(s, k, s->out->picks[i].numa_node);
    for (size_t i = 0; i < s->supply.numa->n && s->attempts < ATTEMPTS_MAX; i++) {
        struct numa_cores *node = &s->supply.numa->nodes[i];
        node->n_free -= ask->task->resources->cores;
        if (node->n_free >= 0 && try_groups(s, k, node->id))
            return true;
        node->n_free += ask->task->resources->cores;
    }
    return false;
}

bool devices_choose(const struct device_asks *asks, struct device_supply supply,
                    struct device_choice *out)
{
    struct search s; /* Only the part of the large array that is in use gets initialized. */
    size_t n = 0;
    s.asks = asks;
    s.supply = supply;
    s.out = out;
    if (asks->n > DEVICE_BLOCKS_MAX || supply.groups.n > DEVICE_GROUPS_MAX)
        return false;
    OBJS_FOR (const struct device_group, g, supply.groups) {
        if (n + g->instances.n > DEVICE_INSTANCES_MAX ||
            !budget_step(asks->budget, asks->n * (4 + g->instances.n / 8)))
            return false;
        mark_accepted(&s, g, n);
        n += g->instances.n;
    }
    for (int weakest = supply.numa ? NUMA_PREFERRED : NUMA_REQUIRED;
         (int64_t)n >= asks->instances && weakest <= NUMA_REQUIRED; weakest++) {
        s.weakest = (enum numa_binding)weakest;
        s.attempts = 0;
        if (choose_from(&s, 0))
            return true;
    }
    return false;
}

bool devices_exist(const struct device_asks *asks, const struct node *n)
{
    struct device_choice choice;
    return devices_choose(asks, (struct device_supply){node_devices(n)}, &choice);
}

double device_choice_score(const struct device_asks *asks, const struct device_choice *c)
{
    double sum = 0;
    for (size_t k = 0; k < asks->n; k++) {
        const struct device_pick *p = &c->picks[k];
        OBJS_FOR (const struct device_instance, x, p->group->instances)
            if (c->owners[p->first + x_i] == k + 1)
                sum += (double)device_ask_affinity(&asks->items[k], p->group, x->id) /
                       (double)asks->items[k].block->count;
    }
    return asks->weight ? sum / (double)asks->weight : 0;
}
