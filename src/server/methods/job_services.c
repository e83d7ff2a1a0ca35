// SPDX-License-Identifier: Apache-2.0
/* Who keeps a job's services. Most job files mean Consul, by not saying otherwise. */
#include <errno.h>

#include "server/server_parts.h"

static bool means_consul(const struct service *s)
{
    return isempty(s->provider) || streq(s->provider, "consul");
}

static void keep_here(const struct objs *services)
{
    OBJS_FOR (struct service, s, *services)
        if (means_consul(s))
            s->provider = "nomad";
}

/* "a", "b"; a long list ends with an ellipsis. */
static int name_them(struct arena *a, const struct objs *services, const char **names)
{
    enum { SHOWN_BYTES = 1024 };
    OBJS_FOR (const struct service, s, *services) {
        if (!means_consul(s) || has_suffix(*names, "…"))
            continue;
        *names = strlen(*names) > SHOWN_BYTES
                     ? arena_printf(a, "%s, …", *names)
                     : arena_printf(a, "%s%s\"%s\"", *names, **names ? ", " : "", nonull(s->name));
        if (!*names)
            return -ENOMEM;
    }
    return 0;
}

static bool is_there(const struct server *s)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct state_iter it;
    const struct node *n;
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it)))
        if (smap_get(&n->attributes, "consul.version"))
            return true;
    return false;
}

int server_settle_services(struct server *s, struct arena *a, struct job *j, struct strs *warnings)
{
    const char *names = "";
    OBJS_FOR (struct task_group, g, j->task_groups) {
        if (s->o.services_without_consul)
            keep_here(&g->services);
        int r = name_them(a, &g->services, &names);
        OBJS_FOR (struct task, t, g->tasks) {
            if (s->o.services_without_consul)
                keep_here(&t->services);
            r = r < 0 ? r : name_them(a, &t->services, &names);
        }
        if (r < 0)
            return r;
    }
    if (!*names || is_there(s))
        return 0;
    const char *text = arena_printf(
        a,
        "no node has Consul, so nobody is told of service %s: provider = \"nomad\" in the service "
        "block, or services_without_consul = true in the servers' configuration, registers it here",
        names);
    return text ? strs_add(a, warnings, text) : -ENOMEM;
}
