// SPDX-License-Identifier: Apache-2.0
#include "state/by_group.h"

#include <errno.h>

int allocs_by_group(struct state_iter *it, struct arena *a, struct map *ret)
{
    for (const struct allocation *x; (x = state_next(it));) {
        const struct str name = str_of(nonull(x->task_group));
        struct objs *list = map_get(ret, name);
        if (!list && (!(list = arena_new_of(a, struct objs)) || map_put(ret, name, list, NULL) < 0))
            return -ENOMEM;
        if (objs_add(a, list, (void *)x) < 0)
            return -ENOMEM;
    }
    return 0;
}

struct objs allocs_of_group(const struct map *by_group, const char *group)
{
    const struct objs *list = map_get(by_group, str_of(nonull(group)));
    return list ? *list : (struct objs){0};
}
