// SPDX-License-Identifier: Apache-2.0
/* Follows the resizes of a job. Batch jobs have no deployment or health that would show a failure.
 */
#include "cli/job_wait.h"
#include "model/resize.h"
#include "rpc/messages_stub.h"

#define RESIZE_TIMEOUT (5 * NSEC_MIN)

static void print_failure(struct cli *c, const struct alloc_stub *a)
{
    fail(c, "==> Allocation \"%s\" was not resized", id_short(c, &a->id));
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *s = a->task_states.items[i].value;
        const char *reason = s ? smap_get(&s->outages, "resize") : NULL;
        if (reason)
            fail(c, "    Task \"%s\": %s", a->task_states.items[i].key, reason);
    }
}

/* Allocations of earlier versions are about to be replaced, so their state does not matter. */
static enum resize_state report_state(struct cli *c, const struct objs *allocs)
{
    enum resize_state state = RESIZE_DONE;
    uint64_t newest = 0;
    OBJS_FOR (const struct alloc_stub, a, *allocs)
        newest = MAX(newest, a->job_version);
    OBJS_FOR (const struct alloc_stub, a, *allocs) {
        if (a->job_version != newest)
            continue;
        state = MAX(state, (enum resize_state)a->resize_state);
        if (a->resize_state == RESIZE_FAILED)
            print_failure(c, a);
    }
    return state;
}

int resize_wait(struct cli *c, const struct evaluation *e)
{
    const nsec_t deadline = now_mono() + RESIZE_TIMEOUT;
    c->ns = isempty(e->ns) ? c->ns : e->ns;
    for (uint64_t index = 0; now_mono() < deadline; index = c->last_index) {
        struct objs allocs;
        const char *path = arena_printf(c->arena, "/v1/job/%s/allocations?index=%llu&wait=5s",
                                        url_escape(c, e->job_id), (unsigned long long)index);
        if (api_get_list(c, &alloc_stub_schema, path, &allocs))
            return fail(c, "==> Error reading allocations: %s", c->err.text);
        const enum resize_state state = report_state(c, &allocs);
        if (state == RESIZE_DONE && index)
            say("    No running task is waiting for them any more");
        if (state == RESIZE_FAILED)
            fail(c, "    Until the resize is reverted, a task that restarts gets the new limits");
        if (state != RESIZE_PENDING)
            return state == RESIZE_FAILED;
        if (!index)
            say("==> Waiting for the nodes to apply the new limits");
        fflush(stdout);
    }
    return fail(c, "==> Some nodes have not confirmed the new limits; the resize stays pending");
}
