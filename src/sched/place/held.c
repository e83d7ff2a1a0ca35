// SPDX-License-Identifier: Apache-2.0
#include "sched/place/held.h"

#include <errno.h>

enum { PAGE = 256, PAGES = 65536 / PAGE };

struct held_set *held_new(int64_t limit)
{
    assert(limit > 0 && limit <= 65536);
    struct held_set *h = calloc(1, sizeof(*h) + BITS_WORDS((size_t)limit) * sizeof(*h->words));
    if (h)
        h->limit = limit;
    return h;
}

struct held_set *held_free(struct held_set *h)
{
    if (!h)
        return NULL;
    for (size_t i = 0; h->again && i < PAGES; i++)
        free(h->again[i]);
    free(h->again);
    free(h);
    return NULL;
}

size_t held_count(const struct held_set *h, int64_t number)
{
    if (!held_has(h, number))
        return 0;
    const uint32_t *page = h->again ? h->again[number / PAGE] : NULL;
    return 1 + (page ? page[number % PAGE] : 0);
}

static int count_further_holder(struct held_set *h, int64_t number, int sign)
{
    if (!h->again && !(h->again = calloc(PAGES, sizeof(*h->again))))
        return -ENOMEM;
    uint32_t **page = &h->again[number / PAGE];
    if (!*page && !(*page = calloc(PAGE, sizeof(**page))))
        return -ENOMEM;
    (*page)[number % PAGE] += (uint32_t)sign;
    return 0;
}

int held_change(struct held_set *h, int64_t number, int sign)
{
    if (number < 0 || number >= h->limit)
        return 0;
    if (sign > 0 ? held_has(h, number) : held_count(h, number) > 1)
        return count_further_holder(h, number, sign);
    bits_set(h->words, (size_t)h->limit, number, sign > 0);
    return 0;
}
