// SPDX-License-Identifier: Apache-2.0
#include "state/by_group.h"

#include "model/lists.h"

int allocs_by_group(struct state_iter *it, struct arena *a, struct map *ret)
{
    for (const struct allocation *x; (x = state_next(it));)
        if (objs_add_by_key(a, ret, str_of(nonull(x->task_group)), x) < 0)
            return -ENOMEM;
    return 0;
}

struct objs allocs_of_group(const struct map *by_group, const char *group)
{
    const struct objs *list = map_get(by_group, str_of(nonull(group)));
    return list ? *list : (struct objs){0};
}
