// SPDX-License-Identifier: Apache-2.0
/* What `job status` and `alloc status` say of services. */
#include "cli/verbs.h"
#include "model/job_services.h"

/* Consul's tell their own agent; where there is none, nobody. */
static const char *consul_text(struct cli *c)
{
    struct objs l;
    const char *path = "/v1/nodes?per_page=1&filter=";
    const char *filter = url_escape(c, "\"consul.version\" in Attributes");
    if (api_get_list(c, &node_stub_schema, arena_printf(c->arena, "%s%s", path, filter), &l))
        return "in Consul";
    return l.n ? "in Consul" : "not registered: no node has Consul";
}

static bool is_known(const struct objs *found, const char *name)
{
    OBJS_FOR (const struct service_registration, r, *found)
        if (streq(r->name, name))
            return true;
    return false;
}

/* Those of the job that no registration speaks of. */
static void add_others(struct cli *c, struct table *t, const struct objs *services,
                       const struct objs *found)
{
    OBJS_FOR (const struct service, s, *services) {
        bool ours = streq(s->provider, "nomad");
        if (is_known(found, s->name) || strstr(nonull(s->name), "${"))
            continue;
        table_row(t, s->name, ours ? "not registered" : consul_text(c));
    }
}

static void add_others_of(struct cli *c, struct table *t, const struct task_group *g,
                          const struct objs *found)
{
    add_others(c, t, &g->services, found);
    OBJS_FOR (const struct task, one, g->tasks)
        add_others(c, t, &one->services, found);
}

void say_alloc_services(struct cli *c, const struct allocation *a)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    struct objs found = {0};
    struct table t = {{0}};
    const char *path = arena_printf(c->arena, "/v1/allocation/%s/services", UUID_Z(&a->id));
    if (!g || !group_has_services(g) || alloc_client_terminal(a) ||
        api_get_list(c, &service_registration_schema, path, &found))
        return;
    table_head(&t, "Name|Address|Status");
    OBJS_FOR (const struct service_registration, r, found)
        table_row(&t, r->name, service_address_text(c, r),
                  isempty(r->status) ? "registered" : r->status);
    add_others_of(c, &t, g, &found);
    say("%s\n%s", colorize(c, "\n[bold]Services[reset]"), table_format(c->arena, &t));
}

static int by_name(const void *pa, const void *pb)
{
    const struct service_registration *a = *(void *const *)pa, *b = *(void *const *)pb;
    return strcmp(nonull(a->name), nonull(b->name));
}

/* "3", "2 of 3 passing" */
static const char *count_text(struct cli *c, const struct objs *found, size_t *i)
{
    const struct service_registration *first = found->items[*i], *r = first;
    int64_t all = 0, passing = 0;
    bool checked = false;
    for (; *i < found->n && (r = found->items[*i], streq(r->name, first->name)); ++*i) {
        all++;
        checked |= !isempty(r->status);
        passing += !streq(r->status, REGISTRATION_CRITICAL);
    }
    return checked ? arena_printf(c->arena, "%d of %d passing", (int)passing, (int)all)
                   : number(c, all);
}

void say_job_services(struct cli *c, const struct job *j)
{
    struct objs found = {0};
    struct table t = {{0}};
    bool any = false;
    const char *path = arena_printf(c->arena, "/v1/job/%s/services", url_escape(c, j->id));
    OBJS_FOR (const struct task_group, g, j->task_groups)
        any |= group_has_services(g);
    if (!any || j->stop || api_get_list(c, &service_registration_schema, path, &found))
        return;
    if (found.n)
        qsort(found.items, found.n, sizeof(*found.items), by_name);
    table_head(&t, "Name|Instances");
    for (size_t i = 0; i < found.n;) {
        const struct service_registration *r = found.items[i];
        table_row(&t, r->name, count_text(c, &found, &i));
    }
    OBJS_FOR (const struct task_group, g, j->task_groups)
        add_others_of(c, &t, g, &found);
    say("%s\n%s", colorize(c, "\n[bold]Services[reset]"), table_format(c->arena, &t));
}
