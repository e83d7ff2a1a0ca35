// SPDX-License-Identifier: Apache-2.0
/* Fills in the defaults of the fields that Nomad's Go library cannot omit, and for which it sends
 * "" or 0. */
#include "jobspec/jobspec.h"

struct blanks {
    bool fills, found;
};

static void visit_text(struct blanks *b, const char **text, const char *fallback)
{
    b->found |= isempty(*text);
    if (b->fills && isempty(*text))
        *text = fallback;
}

static void visit_weight(struct blanks *b, int64_t *weight)
{
    b->found |= *weight == 0;
    if (b->fills && *weight == 0)
        *weight = 1;
}

static void visit_networks(struct blanks *b, const struct objs *networks)
{
    OBJS_FOR (const struct network_resource, n, *networks) {
        OBJS_FOR (struct port, p, n->reserved_ports)
            visit_text(b, &p->host_network, "default");
        OBJS_FOR (struct port, p, n->dynamic_ports)
            visit_text(b, &p->host_network, "default");
    }
}

static void visit_services(struct blanks *b, const struct objs *services)
{
    OBJS_FOR (struct service, s, *services) {
        visit_text(b, &s->address_mode, "auto");
        visit_text(b, &s->provider, "consul");
        if (s->weights) {
            visit_weight(b, &s->weights->passing);
            visit_weight(b, &s->weights->warning);
        }
    }
}

static bool visit_job(const struct job *j, bool fills)
{
    struct blanks b = {.fills = fills};
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        if (g->scaling)
            visit_text(&b, &g->scaling->type, "horizontal");
        visit_networks(&b, &g->networks);
        visit_services(&b, &g->services);
        OBJS_FOR (const struct task, t, g->tasks) {
            visit_services(&b, &t->services);
            if (t->resources)
                visit_networks(&b, &t->resources->networks);
            if (t->resources && t->resources->numa)
                visit_text(&b, &t->resources->numa->affinity, "none");
        }
    }
    return b.found;
}

void job_fill_blanks(struct job *j, const struct job *stored)
{
    if (!stored || !visit_job(stored, false))
        visit_job(j, true);
}
