// SPDX-License-Identifier: Apache-2.0
/* Warnings about the fields of a job that are accepted, as in Nomad, and have no effect.
 * tests/unread_fields.py finds those that are missing here. */
#include "jobspec/validate.h"

static void warn_networks(struct findings *f, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, n, *networks) {
        if (n->mbits)
            find(f, "mbits has been deprecated and has no effect: bandwidth is not scheduled");
        if (!isempty(n->device) || !isempty(n->cidr) || !isempty(n->ip))
            find(f,
                 "device, cidr and ip of a network have no effect: give its ports a host_network");
    }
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
        OBJS_FOR (const struct service_check, c, s->checks)
            if (!isempty(c->advertise))
                find(f, "advertise of check \"%s\" has no effect: use address_mode",
                     nonull(c->name));
    }
}

static void warn_task_fields(struct findings *f, const struct task *t)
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
    if (!t->resources)
        return;
    warn_networks(f, &t->resources->networks);
    if (t->resources->iops)
        find(f, "IOPS has been deprecated, and iops of task \"%s\" has no effect", name);
    if (t->resources->disk_mb)
        find(f, "disk of task \"%s\" has no effect: set size in the group's ephemeral_disk", name);
}

void warn_ignored_fields(struct findings *f, const struct task_group *g)
{
    warn_networks(f, &g->networks);
    warn_service_fields(f, &g->services);
    OBJS_FOR (const struct task, t, g->tasks)
        warn_task_fields(f, t);
}
