// SPDX-License-Identifier: Apache-2.0
/* Warnings about the fields of a job that are accepted, as in Nomad, and have no effect.
 * tests/unread_fields.py finds those that are missing here. */
#include "jobspec/validate.h"

static void warn_networks(struct findings *f, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, n, *networks) {
        if (!isempty(n->hostname) && (isempty(n->mode) || streq(n->mode, "host")))
            find(f, "hostname of a network has no effect in mode \"host\"");
        if (n->mbits)
            find(f, "mbits has been deprecated and has no effect: bandwidth is not scheduled");
        if (!isempty(n->device) || !isempty(n->cidr) || !isempty(n->ip))
            find(f,
                 "device, cidr and ip of a network have no effect: give its ports a host_network");
    }
}

static void warn_check_fields(struct findings *f, const struct service_check *c)
{
    const struct {
        const char *name, *type;
        bool is_set;
    } fields[] = {
        {"path", "http", !isempty(c->path)},
        {"method", "http", !isempty(c->method)},
        {"body", "http", !isempty(c->body)},
        {"header", "http", c->headers.type == VAL_MAP && c->headers.map.n},
        {"command", "script", !isempty(c->command)},
        {"args", "script", c->args.n > 0},
        {"grpc_service", "grpc", !isempty(c->grpc_service)},
        {"grpc_use_tls", "grpc", c->grpc_use_tls},
    };
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        if (fields[i].is_set && strcasecmp(fields[i].type, nonull(c->type)) != 0)
            find(f, "%s of check \"%s\" has an effect only with type \"%s\"", fields[i].name,
                 nonull(c->name), fields[i].type);
    if (!isempty(c->advertise))
        find(f, "advertise of check \"%s\" has no effect: use address_mode", nonull(c->name));
}

static void warn_service_fields(struct findings *f, const struct objs *services)
{
    OBJS_FOR (const struct service, s, *services) {
        const char *name = nonull(s->name);
        if (!isempty(s->cluster) && !streq(s->cluster, CONSUL_CLUSTER))
            find(f, "cluster of service \"%s\" has no effect: there is one Consul agent", name);
        if (streq(s->provider, "nomad") && (!isempty(s->kind) || s->enable_tag_override))
            find(f, "kind and enable_tag_override of service \"%s\" have an effect only in Consul",
                 name);
        if (streq(s->provider, "nomad") && (s->weights || s->identity))
            find(f, "weights and identity of service \"%s\" have an effect only in Consul", name);
        if (s->check_restart && !s->checks.n)
            find(f, "check_restart of service \"%s\" has no effect without a check", name);
        OBJS_FOR (const struct service_check, c, s->checks)
            warn_check_fields(f, c);
    }
}

static void warn_template_fields(struct findings *f, const struct template *t)
{
    if (!isempty(t->source) && !isempty(t->data))
        find(f, "data of template \"%s\" has no effect, because it has a source", nonull(t->dest));
    if (t->change_script && !streq(t->change_mode, "script"))
        find(f, "change_script of template \"%s\" has no effect without change_mode = \"script\"",
             nonull(t->dest));
    if (!isempty(t->change_signal) && !streq(t->change_mode, "signal"))
        find(f, "change_signal of template \"%s\" has no effect without change_mode = \"signal\"",
             nonull(t->dest));
}

static void warn_task_fields(struct findings *f, const struct job *j, const struct task *t)
{
    const char *name = nonull(t->name);
    warn_service_fields(f, &t->services);
    if (!isempty(t->kind))
        find(f, "kind of task \"%s\" has no effect: it belongs to Consul Connect", name);
    if (t->scaling.n)
        find(f, "scaling of task \"%s\" has no effect: only groups have scaling policies", name);
    OBJS_FOR (const struct identity, i, t->identities)
        if (!isempty(i->service_name))
            find(f, "service_name of identity \"%s\" has no effect in a task", nonull(i->name));
    OBJS_FOR (const struct template, x, t->templates)
        warn_template_fields(f, x);
    if (t->vault && !streq(t->vault->change_mode, "signal") && !isempty(t->vault->change_signal) &&
        !streq(t->vault->change_signal, "SIGHUP"))
        find(f, "change_signal of a vault block has no effect without change_mode = \"signal\"");
    if (t->dispatch_payload && !j->parameterized && !j->payload.n)
        find(f, "dispatch_payload of task \"%s\" has no effect unless the job is parameterized",
             name);
    if (!t->resources)
        return;
    warn_networks(f, &t->resources->networks);
    if (t->resources->iops)
        find(f, "IOPS has been deprecated, and iops of task \"%s\" has no effect", name);
    if (t->resources->disk_mb)
        find(f, "disk of task \"%s\" has no effect: set size in the group's ephemeral_disk", name);
}

void warn_ignored_fields(struct findings *f, const struct job *j, const struct task_group *g)
{
    warn_networks(f, &g->networks);
    warn_service_fields(f, &g->services);
    OBJS_FOR (const struct task, t, g->tasks)
        warn_task_fields(f, j, t);
}
