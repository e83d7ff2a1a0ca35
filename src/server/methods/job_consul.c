// SPDX-License-Identifier: Apache-2.0
/* Adds the default Consul workload identity to tasks that have a `consul` block. */
#include <errno.h>

#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"

static bool has_identity(const struct task *t, const char *name)
{
    OBJS_FOR (const struct identity, i, t->identities)
        if (streq(i->name, name))
            return true;
    return false;
}

int server_prepare_consul(const struct server *s, struct arena *a, struct job *j)
{
    const struct identity *preset = s->o->consul_identity;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (struct task, t, g->tasks) {
            if (!preset || !task_consul(g, t) || has_identity(t, preset->name))
                continue;
            struct identity *own = model_copy(&identity_schema, a, preset);
            if (!own || objs_add(a, &t->identities, own) < 0)
                return -ENOMEM;
        }
    return 0;
}
