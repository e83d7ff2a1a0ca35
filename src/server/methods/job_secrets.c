// SPDX-License-Identifier: Apache-2.0
/* A `secret` block whose provider is a program goes to nodes that have the program. */
#include <errno.h>

#include "model/provider.h"
#include "server/server_parts.h"

static int want_nodes(struct arena *a, struct task_group *g, const char *provider)
{
    const char *attribute = arena_printf(a, "${attr." PROVIDER_ATTRIBUTE "}", provider);
    struct constraint *c = model_new(&constraint_schema, a);
    if (!attribute || !c)
        return -ENOMEM;
    OBJS_FOR (const struct constraint, x, g->constraints)
        if (streq(x->ltarget, attribute))
            return 0;
    *c = (struct constraint){.ltarget = attribute, .operand = "is_set"};
    return objs_add(a, &g->constraints, c);
}

int server_settle_secrets(struct arena *a, struct job *j)
{
    int r = 0;
    OBJS_FOR (struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            OBJS_FOR (const struct secret_source, s, t->secrets)
                if (r == 0 && provider_is_program(s->provider))
                    r = want_nodes(a, g, s->provider);
    return r;
}
