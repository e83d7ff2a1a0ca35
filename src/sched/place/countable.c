// SPDX-License-Identifier: Apache-2.0
#include "sched/place/countable.h"

const struct countable *const countables[N_COUNTABLES] = {
#define COUNTABLE(ID, row) &row,
#include "sched/place/countables.def"
};

int countables_list_items(struct ledger *l, uint32_t slot, const struct allocated_resources *r,
                          held_items *out)
{
    for (size_t i = 0; r && i < N_COUNTABLES; i++)
        if (countables[i]->list_items && countables[i]->list_items(l, slot, r, out) < 0)
            return -ENOMEM;
    return 0;
}

int countables_count_items(struct ledger *l, uint32_t slot, const held_items *items, int sign)
{
    for (size_t i = 0; i < items->n; i++) {
        const struct held_item *x = &items->items[i];
        if (countables[x->row]->count_item(l, slot, x->key, sign) < 0)
            return -ENOMEM;
    }
    return 0;
}

const struct countable *countables_find_refusal(const struct admission *x)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->admits && !countables[i]->admits(x))
            return countables[i];
    return NULL;
}
