// SPDX-License-Identifier: Apache-2.0
/* Prints the Services and Outages sections of `job status` and `alloc status`. An outage is a
 * failure of something that a task depends on. */
#include "cli/verbs.h"
#include "model/job_services.h"
#include "rpc/messages_stub.h"

static bool alloc_stub_is_live(const struct alloc_stub *a)
{
    return a->client_status == ALLOC_PENDING || a->client_status == ALLOC_RUNNING;
}

struct outage_row {
    const char *task, *text;
    const struct alloc_stub *first;
    size_t count;
};

/* Returns false if the table is full. */
static bool add_outage(struct cli *c, struct objs *rows, struct outage_row row)
{
    enum { ROWS_MAX = 20 };
    OBJS_FOR (struct outage_row, other, *rows)
        if (streq(other->task, row.task) && streq(other->text, row.text)) {
            other->count++;
            return true;
        }
    struct outage_row *copy = rows->n < ROWS_MAX ? arena_memdup(c->arena, &row, sizeof(row)) : NULL;
    return copy && objs_add(c->arena, rows, copy) == 0;
}

/* Allocations with the same outage share a row. */
static void print_outages(struct cli *c, const struct objs *allocs)
{
    struct objs rows = {0};
    size_t omitted = 0;
    struct table t = {{0}};
    OBJS_FOR (const struct alloc_stub, a, *allocs)
        for (size_t i = 0; alloc_stub_is_live(a) && i < a->task_states.n; i++) {
            const struct task_state *s = a->task_states.items[i].value;
            for (size_t k = 0; s && k < s->outages.n; k++)
                omitted += !add_outage(c, &rows,
                                       (struct outage_row){a->task_states.items[i].key,
                                                           s->outages.items[k].value, a, 1});
        }
    if (!rows.n)
        return;
    table_head(&t, "Allocation|Task|Cause");
    OBJS_FOR (const struct outage_row, row, rows)
        table_row(&t,
                  row->count == 1 ? id_short(c, &row->first->id)
                                  : arena_printf(c->arena, "%s and %zu more",
                                                 id_short(c, &row->first->id), row->count - 1),
                  row->task, row->text);
    say("%s\n%s", colorize(c, "\n[bold]Outages[reset]"), table_format(c->arena, &t));
    if (omitted)
        say("and %zu more outages, which `nomad alloc status` shows", omitted);
}

static bool has_service_outage(const struct omap *task_states, const char *quoted_name)
{
    for (size_t i = 0; i < task_states->n; i++) {
        const struct task_state *s = task_states->items[i].value;
        const char *text = s ? nonull(smap_get(&s->outages, "services")) : "";
        if (strstr(text, quoted_name) || has_suffix(text, " affected)"))
            return true;
    }
    return false;
}

/* Returns the status of a Consul service. The servers know only about its outages. */
static const char *consul_text(struct cli *c, const char *name, const struct objs *allocs)
{
    struct objs l;
    const char *path = "/v1/nodes?per_page=1&filter=";
    const char *filter =
        url_escape(c, "\"consul.version\" in Attributes or \"" CONSUL_DETECTED "\" in Attributes");
    OBJS_FOR (const struct alloc_stub, a, *allocs)
        if (alloc_stub_is_live(a) &&
            has_service_outage(&a->task_states, arena_printf(c->arena, "\"%s\"", name)))
            return "see Outages";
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

/* Adds a row for each service that has no registration in `found`. */
static void add_unregistered(struct cli *c, struct table *t, const struct objs *services,
                             const struct objs *found, const struct objs *allocs)
{
    OBJS_FOR (const struct service, s, *services) {
        bool ours = streq(s->provider, "nomad");
        if (is_known(found, s->name) || strstr(nonull(s->name), "${"))
            continue;
        table_row(t, s->name, ours ? "not registered" : consul_text(c, s->name, allocs));
    }
}

static void add_group_unregistered(struct cli *c, struct table *t, const struct task_group *g,
                                   const struct objs *found, const struct objs *allocs)
{
    add_unregistered(c, t, &g->services, found, allocs);
    OBJS_FOR (const struct task, one, g->tasks)
        add_unregistered(c, t, &one->services, found, allocs);
}

void say_alloc_services(struct cli *c, const struct allocation *a)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    struct objs found = {0};
    struct table t = {{0}};
    const char *path = arena_printf(c->arena, "/v1/allocation/%s/services", UUID_Z(&a->id));
    struct alloc_stub stub = {
        .id = a->id, .client_status = a->client_status, .task_states = a->task_states};
    const struct objs allocs = {(void *[]){&stub}, 1};
    print_outages(c, &allocs);
    if (!g || !group_has_services(g) || alloc_client_terminal(a) ||
        api_get_list(c, &service_registration_schema, path, &found))
        return;
    table_head(&t, "Name|Address|Status");
    OBJS_FOR (const struct service_registration, r, found)
        table_row(&t, r->name, service_address_text(c, r),
                  isempty(r->status) ? "registered" : r->status);
    add_group_unregistered(c, &t, g, &found, &allocs);
    say("%s\n%s", colorize(c, "\n[bold]Services[reset]"), table_format(c->arena, &t));
}

static int by_name(const void *pa, const void *pb)
{
    const struct service_registration *a = *(void *const *)pa, *b = *(void *const *)pb;
    return strcmp(nonull(a->name), nonull(b->name));
}

/* Returns "3" or "2 of 3 passing" for the service at `*i`, and advances `*i` to the next one. */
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

void say_job_services(struct cli *c, const struct job *j, const struct objs *allocs)
{
    struct objs found = {0};
    struct table t = {{0}};
    bool any = false;
    const char *path = arena_printf(c->arena, "/v1/job/%s/services", url_escape(c, j->id));
    OBJS_FOR (const struct task_group, g, j->task_groups)
        any |= group_has_services(g);
    print_outages(c, allocs);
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
        add_group_unregistered(c, &t, g, &found, allocs);
    say("%s\n%s", colorize(c, "\n[bold]Services[reset]"), table_format(c->arena, &t));
}
