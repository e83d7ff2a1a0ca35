// SPDX-License-Identifier: Apache-2.0
/* Tells how the work of an allocation of this node has ended. */
#include "client/alloc/alloc_runner.h"
#include "model/ending.h"

enum work_end alloc_runner_task_end(const struct alloc_runner *ar, const struct task_runner *tr)
{
    const enum work_end end = (enum work_end)tr->status.head.end;
    return end == END_INTERRUPTED && ar->timed_out ? END_TIMED_OUT : end;
}

enum work_end alloc_runner_end(struct alloc_runner *ar)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct allocation view = *ar->ctx.alloc;
    view.client_status = ar->client_status == ALLOC_FAILED ? ALLOC_FAILED : ALLOC_COMPLETE;
    view.task_states = (struct omap){0};
    for (size_t i = 0; a && i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        struct task_state *s = task_status_copy(&tr->status, a);
        if (!s || omap_push(a, &view.task_states, tr->task->name, s) < 0)
            return END_NONE;
        s->end = (int32_t)alloc_runner_task_end(ar, tr);
        if (!s->end && (ar->timed_out || alloc_task_role(tr->task) == ROLE_POSTSTOP))
            return END_NONE;
        s->end = s->end ?: END_INTERRUPTED;
        if (s->failed)
            view.client_status = ALLOC_FAILED;
    }
    return a && map_sort(a, &view.task_states) == 0 ? alloc_end(&view) : END_NONE;
}
