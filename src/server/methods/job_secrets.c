// SPDX-License-Identifier: Apache-2.0
/* Constrains groups whose `secret` blocks use a provider plugin to nodes that have the plugin. */
#include <errno.h>

#include "base/hash.h"
#include "model/provider.h"
#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"

/* `constrained` has the attributes that the group's constraints name. */
static int require_provider(struct arena *a, struct task_group *g, struct map *constrained,
                            const char *provider)
{
    const char *attribute = arena_printf(a, "${attr." PROVIDER_ATTRIBUTE "}", provider);
    struct constraint *c = model_new(&constraint_schema, a);
    void *known = NULL;
    if (!attribute || !c || map_put(constrained, str_of(attribute), c, &known) < 0)
        return -ENOMEM;
    *c = (struct constraint){.ltarget = attribute, .operand = "is_set"};
    return known ? 0 : objs_add(a, &g->constraints, c);
}

static int constrain_group(struct arena *a, struct task_group *g)
{
    cleanup_map struct map constrained = {0};
    int r = 0;
    OBJS_FOR (struct constraint, c, g->constraints)
        r = r == 0 ? map_put(&constrained, str_of(nonull(c->ltarget)), c, NULL) : r;
    OBJS_FOR (const struct task, t, g->tasks)
        OBJS_FOR (const struct secret_source, s, t->secrets)
            if (r == 0 && provider_is_program(s->provider))
                r = require_provider(a, g, &constrained, s->provider);
    return r;
}

int server_prepare_secrets(struct arena *a, struct job *j)
{
    int r = 0;
    OBJS_FOR (struct task_group, g, j->task_groups)
        r = r == 0 ? constrain_group(a, g) : r;
    return r;
}
