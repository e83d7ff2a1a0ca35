// SPDX-License-Identifier: Apache-2.0
/* Tells how the work of an allocation of this node has ended. */
#include "client/alloc/alloc_runner.h"
#include "model/ending.h"

enum work_end alloc_runner_end(struct alloc_runner *ar)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct allocation view = *ar->ctx.alloc;
    view.client_status = ar->client_status == ALLOC_FAILED ? ALLOC_FAILED : ALLOC_COMPLETE;
    view.task_states = (struct omap){0};
    for (size_t i = 0; a && i < ar->ctx.n_tasks; i++) {
        struct task_state *s = task_status_copy(&ar->ctx.tasks[i].status, a);
        if (!s || omap_push(a, &view.task_states, ar->ctx.tasks[i].task->name, s) < 0)
            return END_NONE;
        s->end = s->end ?: END_INTERRUPTED;
        if (s->failed)
            view.client_status = ALLOC_FAILED;
    }
    return a && map_sort(a, &view.task_states) == 0 ? alloc_end(&view) : END_NONE;
}
