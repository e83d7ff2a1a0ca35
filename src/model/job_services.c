// SPDX-License-Identifier: Apache-2.0
#include "model/job_services.h"

bool services_have_checks(const struct objs *services)
{
    OBJS_FOR (const struct service, s, *services)
        if (s->checks.n)
            return true;
    return false;
}

bool group_has_services(const struct task_group *g)
{
    bool any = g->services.n;
    OBJS_FOR (const struct task, t, g->tasks)
        any |= t->services.n > 0;
    return any;
}

bool group_has_checks(const struct task_group *g)
{
    bool any = services_have_checks(&g->services);
    OBJS_FOR (const struct task, t, g->tasks)
        any |= services_have_checks(&t->services);
    return any;
}
