// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_data.h"

#include <errno.h>
#include <fcntl.h>

#include "client/env/tree_walk.h"

struct root {
    const char *dir, *name;
};

/* Index 0 is alloc/data, and 1 to n_tasks are the local/ directories of the tasks. */
static struct root root_of(const struct alloc_context *ac, size_t i)
{
    return i == 0 ? (struct root){"alloc", "data"}
                  : (struct root){ac->tasks[i - 1].task->name, "local"};
}

int alloc_data_roots(struct arena *a, const struct strs *tasks, struct strs *ret)
{
    int r = strs_add(a, ret, "alloc/data");
    for (size_t i = 0; r == 0 && i < tasks->n; i++) {
        const char *path = arena_printf(a, "%s/local", tasks->items[i]);
        r = path ? strs_add(a, ret, path) : -ENOMEM;
    }
    return r;
}

bool alloc_data_exists(const struct alloc_dir *from, const struct alloc_context *to)
{
    bool empty = true;
    for (size_t i = 0; empty && i <= to->n_tasks; i++) {
        const struct root root = root_of(to, i);
        empty = directory_is_empty(
            alloc_dir_open_in(from, root.dir, root.name, O_RDONLY | O_DIRECTORY, NULL));
    }
    return !empty;
}

int alloc_data_move(const struct alloc_dir *from, const struct alloc_context *to, struct err *err)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i <= to->n_tasks; i++) {
        const struct root root = root_of(to, i);
        r = alloc_dir_move(from, &to->dir, root.dir, root.name, err);
    }
    return r;
}
