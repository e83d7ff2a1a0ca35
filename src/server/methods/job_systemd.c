// SPDX-License-Identifier: Apache-2.0
/* Constrains groups with a `systemd` block or `logs.journal` to the nodes that can provide them. An
 * older client would ignore these fields. */
#include <errno.h>

#include "model/task_systemd.h"
#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"

enum { FORMAT_WITH_SYSTEMD = 8 };

/* A job that was read back from the servers has the constraint for its earlier ports. */
int server_set_constraint(struct arena *a, struct task_group *g, struct constraint wanted,
                          bool is_needed)
{
    size_t kept = 0;
    OBJS_FOR (struct constraint, c, g->constraints)
        if (!streq(c->ltarget, wanted.ltarget) || !streq(c->operand, wanted.operand))
            g->constraints.items[kept++] = c;
    g->constraints.n = kept;
    if (!is_needed)
        return 0;
    struct constraint *c = model_copy(&constraint_schema, a, &wanted);
    return c ? objs_add(a, &g->constraints, c) : -ENOMEM;
}

static int require_privileged_ports(struct arena *a, struct task_group *g)
{
    cleanup_buf struct buf ports = {0};
    OBJS_FOR (const struct task, t, g->tasks)
        OBJS_FOR (const struct task_socket, s, task_systemd(t)->sockets) {
            const struct port *p = task_socket_static_port(g, s);
            if (p && p->value < FIRST_UNPRIVILEGED_PORT)
                buf_printf(&ports, "%s%d", ports.n ? "," : "", (int)p->value);
        }
    const struct constraint c = {"${attr." ATTRIBUTE_PRIVILEGED_PORTS "}", ports.p, "set_contains"};
    return ports.failed ? -ENOMEM : server_set_constraint(a, g, c, ports.n);
}

static int prepare_group(struct server *s, struct arena *a, struct task_group *g,
                         struct strs *errors)
{
    bool needs_client = false, needs_format = false;
    OBJS_FOR (const struct task, t, g->tasks) {
        needs_client |= t->systemd || t->logs->journal == 1;
        needs_format |= t->systemd || t->logs->journal != TRI_UNSET;
    }
    if (needs_format && s->env->command_version < FORMAT_WITH_SYSTEMD)
        return strs_add(a, errors,
                        "the systemd block and logs.journal need all servers to be upgraded");
    if (!needs_client)
        return 0;
    const struct constraint c = {.ltarget = "${attr." ATTRIBUTE_SYSTEMD_SERVICES "}",
                                 .operand = "is_set"};
    const int r = server_set_constraint(a, g, c, true);
    return r < 0 ? r : require_privileged_ports(a, g);
}

int server_prepare_systemd(struct server *s, struct arena *a, struct job *j, struct strs *errors)
{
    int r = 0;
    for (size_t i = 0; r == 0 && !errors->n && i < j->task_groups.n; i++)
        r = prepare_group(s, a, j->task_groups.items[i], errors);
    return r;
}
