// SPDX-License-Identifier: Apache-2.0
#include "sched/place/countable.h"

const struct countable *const countables[N_COUNTABLES] = {
#define COUNTABLE(ID, row) &(row),
#include "sched/place/countables.def"
};

const struct countable *countables_find_refusal(const struct admission *x)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->admits && !countables[i]->admits(x))
            return countables[i];
    return NULL;
}
