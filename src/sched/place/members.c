// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "sched/place/members.h"

void members_free(struct members *m)
{
    map_free_with_values(&m->groups);
    free(m->cells);
    free(m);
}

int members_find_group(const struct members *m, const char *name)
{
    const int *number = map_get(&m->groups, str_of(nonull(name)));
    return number ? *number - 1 : -1;
}

int members_group(struct members *m, const char *name)
{
    int *number = map_get_or_create(&m->groups, nonull(name), sizeof(*number));
    if (!number)
        return -ENOMEM;
    *number = *number ?: (int)m->groups.n;
    return *number - 1 > UINT16_MAX ? -E2BIG : *number - 1;
}

static struct member_cell *find(struct member_cell *cells, size_t cap, uint32_t slot,
                                uint16_t group)
{
    const uint64_t key = (uint64_t)slot << 16 | group;
    size_t i = (key * UINT64_C(0x9E3779B97F4A7C15)) >> 32 & (cap - 1);
    while (cells[i].is_used && (cells[i].slot != slot || cells[i].group != group))
        i = (i + 1) & (cap - 1);
    return &cells[i];
}

static int rehash(struct members *m)
{
    size_t live = 0, cap = 16;
    for (size_t i = 0; i < m->cap; i++)
        live += m->cells[i].count != 0;
    while (cap < live * 3)
        cap *= 2;
    struct member_cell *fresh = calloc(cap, sizeof(*fresh));
    if (!fresh)
        return -ENOMEM;
    for (size_t i = 0; i < m->cap; i++)
        if (m->cells[i].count)
            *find(fresh, cap, m->cells[i].slot, m->cells[i].group) = m->cells[i];
    free(m->cells);
    m->cells = fresh;
    m->cap = cap;
    m->used = live;
    return 0;
}

int members_add(struct members *m, uint32_t slot, uint16_t group, int delta)
{
    if ((m->used + 1) * 4 > m->cap * 3 && rehash(m) < 0)
        return -ENOMEM;
    struct member_cell *c = find(m->cells, m->cap, slot, group);
    m->used += !c->is_used;
    *c = (struct member_cell){slot, group, true, c->count + delta};
    m->total += (size_t)delta;
    return 0;
}
