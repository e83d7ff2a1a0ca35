// SPDX-License-Identifier: Apache-2.0
/* Chooses the provider of a job's services, which defaults to Consul, and warns if nodes lack
 * it. */
#include <errno.h>

#include "model/job_services.h"
#include "sched/rules/feasible.h"
#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"

static bool uses_consul(const struct service *s)
{
    return isempty(s->provider) || streq(s->provider, "consul");
}

static void use_nomad_provider(const struct objs *services)
{
    OBJS_FOR (struct service, s, *services)
        if (uses_consul(s))
            s->provider = "nomad";
}

/* Appends the quoted names of the Consul services to *names. A long list ends with an ellipsis. */
static int list_consul_names(struct arena *a, const struct objs *services, const char **names,
                             bool *has_checks)
{
    enum { SHOWN_BYTES = 1024 };
    OBJS_FOR (const struct service, s, *services) {
        *has_checks |= uses_consul(s) && s->checks.n;
        if (!uses_consul(s) || has_suffix(*names, "…"))
            continue;
        *names = strlen(*names) > SHOWN_BYTES
                     ? arena_printf(a, "%s, …", *names)
                     : arena_printf(a, "%s%s\"%s\"", *names, **names ? ", " : "", nonull(s->name));
        if (!*names)
            return -ENOMEM;
    }
    return 0;
}

struct consul_count {
    size_t with, without; /* The second counts only nodes on which the job may run. */
};

static bool requires_consul(const struct objs *constraints)
{
    OBJS_FOR (const struct constraint, c, *constraints)
        if (has_prefix(nonull(c->ltarget), "${attr.consul.") && !streq(c->operand, "is_not_set") &&
            !streq(c->operand, "!=") && !streq(c->operand, "not"))
            return true;
    return false;
}

static struct consul_count count_nodes(const struct server *s, const struct job *j)
{
    enum { STEPS_MAX = 1000 };
    cleanup_snap struct snap *snap = state_pin(s->state);
    const bool is_cheap = job_targets_steps(j) <= STEPS_MAX;
    struct consul_count count = {0};
    struct state_iter it;
    const struct node *n;
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it)))
        if (attributes_have_consul(&n->attributes))
            count.with++;
        else
            count.without += node_is_ready(n) && (!is_cheap || job_targets(j, n));
    return count;
}

static const char *missing_consul_text(struct arena *a, struct consul_count nodes,
                                       const char *names, bool has_checks)
{
    if (!nodes.with)
        return arena_printf(a,
                            "no node has Consul, so service %s is not registered%s: provider = "
                            "\"nomad\" in the service "
                            "block, or services_without_consul = true in the servers' "
                            "configuration, registers it here",
                            names, has_checks ? " and its checks are not run" : "");
    return arena_printf(a,
                        "%zu of the job's nodes %s never had Consul, so service %s is not "
                        "registered there%s: a constraint on "
                        "${attr.consul.version} keeps the job away from them",
                        nodes.without, nodes.without == 1 ? "has" : "have", names,
                        has_checks ? " and its checks are not run" : "");
}

int server_prepare_services(struct server *s, struct arena *a, struct job *j, struct strs *warnings)
{
    const char *names = "";
    bool has_checks = false, is_constrained = true;
    OBJS_FOR (struct task_group, g, j->task_groups) {
        is_constrained &= !group_has_services(g) || requires_consul(&g->constraints) ||
                          requires_consul(&j->constraints);
        if (s->settings->services_without_consul)
            use_nomad_provider(&g->services);
        int r = list_consul_names(a, &g->services, &names, &has_checks);
        OBJS_FOR (struct task, t, g->tasks) {
            if (s->settings->services_without_consul)
                use_nomad_provider(&t->services);
            r = r < 0 ? r : list_consul_names(a, &t->services, &names, &has_checks);
        }
        if (r < 0)
            return r;
    }
    const struct consul_count nodes = *names ? count_nodes(s, j) : (struct consul_count){1, 0};
    if (nodes.with && (!nodes.without || is_constrained))
        return 0;
    const char *text = missing_consul_text(a, nodes, names, has_checks);
    return text ? strs_add(a, warnings, text) : -ENOMEM;
}
