// SPDX-License-Identifier: Apache-2.0
#include "server/methods/job_volumes.h"

static bool is_shared_both_ways(const struct task_group *g, const char *volume)
{
    OBJS_FOR (const struct task, t, g->tasks)
        OBJS_FOR (const struct volume_mount, m, t->volume_mounts)
            if (streq(m->volume, volume) && streq(m->propagation_mode, "bidirectional"))
                return true;
    return false;
}

bool job_may_mount(struct rpc_call *call, const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        for (size_t i = 0; i < g->volumes.n; i++) {
            const struct volume_request *q = g->volumes.items[i].value;
            bool reads = q->read_only && !is_shared_both_ways(g, g->volumes.items[i].key);
            enum capability c = reads ? CAP_MOUNT_READONLY : CAP_MOUNT_READWRITE;
            if (!streq(q->type, "host") || caller_may(call, c, NULL, nonull(q->source)))
                continue;
            rpc_fail(call, 403, "Permission denied: it needs %s%s for \"%s\"", cap_kind(c),
                     cap_name(c), nonull(q->source));
            return false;
        }
    return true;
}
