// SPDX-License-Identifier: Apache-2.0
/* Rules of what several blocks hold. */
#include "jobspec/validate.h"
#include "model/constraint.h"

bool path_escapes(const char *path)
{
    int depth = 1;
    if (path[0] == '/')
        path++;
    while (*path) {
        size_t n = strcspn(path, "/");
        if (n == 2 && path[0] == '.' && path[1] == '.')
            depth--;
        else if (n && !(n == 1 && path[0] == '.'))
            depth++;
        if (depth < 0)
            return true;
        path += n + (path[n] == '/');
    }
    return false;
}

void validate_constraints(struct findings *f, const struct objs *list, bool at_task)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct constraint *c = list->items[i];
        struct err err = {{0}};
        if (at_task && has_prefix(c->operand, "distinct_"))
            find(f, "Constraint %zu has disallowed operand at task level: %s", i + 1, c->operand);
        if (constraint_validate(c->ltarget, c->operand, c->rtarget, &err) < 0)
            find(f, "Constraint %zu validation failed: %s", i + 1, err.text);
    }
}

void validate_affinities(struct findings *f, const struct job *j, const struct objs *list)
{
    if (j->type == JOB_SYSTEM && list->n)
        find(f, "System jobs may not have an affinity block");
    for (size_t i = 0; i < list->n; i++) {
        const struct affinity *c = list->items[i];
        struct err err = {{0}};
        if (has_prefix(c->operand, "distinct_"))
            find(f, "Affinity %zu validation failed: %s is only for constraints", i + 1,
                 c->operand);
        else if (constraint_validate(c->ltarget, c->operand, c->rtarget, &err) < 0)
            find(f, "Affinity %zu validation failed: %s", i + 1, err.text);
        if (c->weight == 0 || c->weight > 100 || c->weight < -100)
            find(f, "Affinity %zu validation failed: weight must be within [-100, 100] and not 0",
                 i + 1);
    }
}

void validate_restart_mode(struct findings *f, const struct restart_policy *p)
{
    if (!streq(p->mode, "delay") && !streq(p->mode, "fail"))
        find(f, "Unsupported restart mode: \"%s\" (\"delay\" or \"fail\")", nonull(p->mode));
}

static bool same_host_network(const struct port *a, const struct port *b)
{
    const char *x = isempty(a->host_network) ? "default" : a->host_network;
    return streq(x, isempty(b->host_network) ? "default" : b->host_network);
}

static void validate_network_ports(struct findings *f, const struct network_resource *n)
{
    const struct objs *lists[] = {&n->reserved_ports, &n->dynamic_ports};
    for (size_t l = 0; l < 2; l++)
        OBJS_FOR (struct port, p, *lists[l]) {
            if (isempty(p->label))
                find(f, "Port without a label");
            if (p->value < 0 || p->value > 65535 || p->to < -1 || p->to > 65535)
                find(f, "Port \"%s\" is out of range [1, 65535]", nonull(p->label));
            for (size_t m = 0; m <= l; m++)
                for (size_t i = 0; i < (m == l ? p_i : lists[m]->n); i++) {
                    const struct port *q = lists[m]->items[i];
                    if (streq(p->label, q->label))
                        find(f, "Port label \"%s\" is already in use", nonull(p->label));
                    else if (p->value && p->value == q->value && !p->ignore_collision &&
                             same_host_network(p, q))
                        find(f, "Static port %lld is already reserved by \"%s\"",
                             (long long)p->value, nonull(q->label));
                }
        }
}

void validate_ports(struct findings *f, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, n, *networks)
        validate_network_ports(f, n);
}
