// SPDX-License-Identifier: Apache-2.0
/* Validates the elements that occur in several kinds of block: paths, constraints, affinities,
 * restart modes and ports. */
#include "jobspec/validate.h"
#include <stdio.h>
#include "model/constraint.h"
#include "model/device.h"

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

/* A constraint that the budget does not cover passes: the job is refused for that already. */
static int check_constraint(struct findings *f, bool of_device, const char *ltarget,
                            const char *operand, const char *rtarget, struct err *err)
{
    uint64_t steps = constraint_compile_steps(ltarget, rtarget);
    return findings_charge(f, steps)
               ? (of_device ? constraint_validate_for_device
                            : constraint_validate)(ltarget, operand, rtarget, &f->budget, err)
               : 0;
}

void validate_constraints(struct findings *f, const struct objs *list, bool at_task)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct constraint *c = list->items[i];
        struct err err = {{0}};
        if (at_task && has_prefix(c->operand, "distinct_"))
            find(f, "Constraint %zu has disallowed operand at task level: %s", i + 1, c->operand);
        if (check_constraint(f, false, c->ltarget, c->operand, c->rtarget, &err) < 0)
            find(f, "Constraint %zu validation failed: %s", i + 1, err.text);
    }
}

/* `device` is the beginning of a message about a device block, or is empty. */
static void check_affinities(struct findings *f, const char *device, const struct objs *list)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct affinity *c = list->items[i];
        struct err err = {{0}};
        if (has_prefix(c->operand, "distinct_"))
            find(f, "%sAffinity %zu validation failed: %s is only for constraints", device, i + 1,
                 c->operand);
        else if (check_constraint(f, *device, c->ltarget, c->operand, c->rtarget, &err) < 0)
            find(f, "%sAffinity %zu validation failed: %s", device, i + 1, err.text);
        if (c->weight == 0 || c->weight > 100 || c->weight < -100)
            find(f, "%sAffinity %zu validation failed: weight must be within [-100, 100] and not 0",
                 device, i + 1);
    }
}

void validate_affinities(struct findings *f, const struct job *j, const struct objs *list)
{
    if (j->type == JOB_SYSTEM && list->n)
        find(f, "System jobs may not have an affinity block");
    check_affinities(f, "", list);
}

void validate_device(struct findings *f, const struct requested_device *d, size_t position)
{
    char where[64];
    snprintf(where, sizeof(where), "device %zu failed validation: ", position + 1);
    if (!device_name_parse(d->name).type.n)
        find(f,
             "%sdevice name must be given as one of the following: type, vendor/type, or "
             "vendor/type/name",
             where);
    if (d->count < 1 || d->count > DEVICE_INSTANCES_MAX)
        find(f, "%scount must be from 1 to %d; got %lld", where, DEVICE_INSTANCES_MAX,
             (long long)d->count);
    OBJS_FOR (const struct constraint, c, d->constraints) {
        struct err err = {{0}};
        if (check_constraint(f, true, c->ltarget, c->operand, c->rtarget, &err) < 0)
            find(f, "%sConstraint %zu validation failed: %s", where, c_i + 1, err.text);
    }
    check_affinities(f, where, &d->affinities);
}

void validate_restart_mode(struct findings *f, const struct restart_policy *p)
{
    if (!streq(p->mode, "delay") && !streq(p->mode, "fail"))
        find(f, "Unsupported restart mode: \"%s\" (\"delay\" or \"fail\")", nonull(p->mode));
}

/* The ports of one network that have been checked. */
struct seen_ports {
    struct map labels;
    struct map numbers; /* "NUMBER HOST_NETWORK" -> the first port that has both */
};

static void validate_static_port(struct findings *f, struct seen_ports *seen, struct port *p)
{
    const char *key = arena_printf(f->arena, "%lld %s", (long long)p->value,
                                   isempty(p->host_network) ? "default" : p->host_network);
    const struct port *first = key ? map_get(&seen->numbers, str_of(key)) : NULL;
    if (!first)
        f->no_memory |= !key || map_put(&seen->numbers, str_of(key), p, NULL) < 0;
    else if (!p->ignore_collision && !streq(p->label, first->label))
        find(f, "Static port %lld is already reserved by \"%s\"", (long long)p->value,
             nonull(first->label));
}

static void validate_port(struct findings *f, struct seen_ports *seen, struct port *p)
{
    size_t position = seen->labels.n;
    if (isempty(p->label))
        find(f, "Port without a label");
    if (p->value < 0 || p->value > 65535 || p->to < -1 || p->to > 65535)
        find(f, "Port \"%s\" is out of range [1, 65535]", nonull(p->label));
    if (first_named(f, &seen->labels, p->label, position) != position)
        find(f, "Port label \"%s\" is already in use", nonull(p->label));
    if (p->value)
        validate_static_port(f, seen, p);
}

static void validate_network_ports(struct findings *f, const struct network_resource *n)
{
    struct seen_ports seen = {0};
    OBJS_FOR (struct port, p, n->reserved_ports)
        validate_port(f, &seen, p);
    OBJS_FOR (struct port, p, n->dynamic_ports)
        validate_port(f, &seen, p);
    map_free(&seen.labels);
    map_free(&seen.numbers);
}

void validate_ports(struct findings *f, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, n, *networks)
        validate_network_ports(f, n);
}
