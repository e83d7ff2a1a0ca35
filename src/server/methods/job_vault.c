// SPDX-License-Identifier: Apache-2.0
/* Adds what a `vault` block implies: the task's workload identity for that Vault cluster, and a
 * constraint for nodes that can reach it. */
#include <errno.h>

#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"

static const struct identity *find_identity(const struct objs *all, const char *name)
{
    OBJS_FOR (const struct identity, i, *all)
        if (streq(i->name, name))
            return i;
    return NULL;
}

/* Adds the same constraint as Nomad, unless the group already has one on that attribute. */
static int add_vault_constraint(struct arena *a, struct task_group *g, const struct vault_access *v)
{
    bool main = streq(v->cluster, VAULT_CLUSTER);
    const char *attribute =
        main ? "${attr.vault.version}" : arena_printf(a, "${attr.vault.%s.version}", v->cluster);
    struct constraint *c = model_new(&constraint_schema, a);
    if (!attribute || !c)
        return -ENOMEM;
    OBJS_FOR (const struct constraint, x, g->constraints)
        if (streq(x->ltarget, attribute))
            return 0;
    *c = (struct constraint){attribute, main ? ">= 0.6.1" : ">= 1.11.0", "semver"};
    return objs_add(a, &g->constraints, c);
}

static int prepare_task(struct server *s, struct arena *a, struct task_group *g, struct task *t,
                        struct strs *errors)
{
    const char *name = arena_printf(a, IDENTITY_VAULT "%s", t->vault->cluster);
    const struct identity *preset = name ? find_identity(&s->o->vault_identities, name) : NULL;
    if (name && !preset) {
        const char *text = arena_printf(a,
                                        "Vault \"%s\" not enabled but used in the job: the "
                                        "servers' configuration has no such vault block",
                                        t->vault->cluster);
        return text ? strs_add(a, errors, text) : -ENOMEM;
    }
    if (!name || add_vault_constraint(a, g, t->vault) < 0)
        return -ENOMEM;
    if (find_identity(&t->identities, name))
        return 0;
    struct identity *own = model_copy(&identity_schema, a, preset);
    return own ? objs_add(a, &t->identities, own) : -ENOMEM;
}

int server_prepare_vault(struct server *s, struct arena *a, struct job *j, struct strs *errors)
{
    int r = 0;
    OBJS_FOR (struct task_group, g, j->task_groups)
        OBJS_FOR (struct task, t, g->tasks)
            r = r == 0 && t->vault ? prepare_task(s, a, g, t, errors) : r;
    return r;
}
