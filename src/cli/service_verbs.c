// SPDX-License-Identifier: Apache-2.0
/* Implements the `service` commands. */
#include "cli/node_names.h"
#include "cli/verbs.h"
#include "rpc/messages_service.h"

static bool all_namespaces(const struct cli *c)
{
    return streq(c->ns, "*");
}

/* Formats tags as "[a,b]". */
static const char *tags_text(struct cli *c, const struct strs *tags)
{
    return arena_printf(c->arena, "[%s]", strs_text(c, tags, ","));
}

static const char *list_text(struct cli *c, const struct objs *list)
{
    struct table t = {{0}};
    table_head(&t, all_namespaces(c) ? "Service Name|Namespace|Tags" : "Service Name|Tags");
    OBJS_FOR (const struct namespace_services, of, *list)
        OBJS_FOR (const struct service_stub, s, of->services) {
            table_cells(&t, s->name);
            if (all_namespaces(c))
                table_cells(&t, of->ns);
            sort_texts(&s->tags);
            table_row(&t, tags_text(c, &s->tags));
        }
    return table_format(c->arena, &t);
}

static int run_list(struct cli *c)
{
    struct objs l;
    const char *path =
        arena_printf(c->arena, "/v1/services?prefix=%s", url_escape(c, flag_text(c, "name")));
    if (api_get_list(c, &namespace_services_schema, path, &l))
        return fail_api(c, "listing service registrations");
    if (l.n == 0 && !flag_on(c, "json"))
        say("No service registrations found");
    else
        say("%s", flag_on(c, "json") ? print_json_list(c, &namespace_services_schema, &l)
                                     : list_text(c, &l));
    return 0;
}

/* Finds a service by its exact name or a unique prefix. Returns the exit code. */
static int find_service(struct cli *c, const char *prefix, const char **ret)
{
    struct objs l;
    size_t begin = 0, same = 0;
    const char *path = arena_printf(c->arena, "/v1/services?prefix=%s", url_escape(c, prefix));
    const char *name = NULL, *ns = NULL;
    if (api_get_list(c, &namespace_services_schema, path, &l))
        return fail_api(c, "listing service registrations");
    OBJS_FOR (const struct namespace_services, of, l)
        OBJS_FOR (const struct service_stub, s, of->services) {
            bool is_it = streq(s->name, prefix);
            begin++;
            same += is_it;
            if (!name || is_it) {
                name = s->name;
                ns = of->ns;
            }
        }
    if (!name)
        return fail(c,
                    "Error listing service registrations: No service registrations with prefix "
                    "\"%s\" found",
                    prefix);
    if (same != 1 && begin != 1)
        return fail(c, "Prefix matched multiple services\n\n%s", list_text(c, &l));
    c->ns = ns;
    *ret = name;
    return 0;
}

const char *service_address_text(struct cli *c, const struct service_registration *r)
{
    const char *address = nonull(r->address);
    if (r->port == 0)
        return address;
    return arena_printf(c->arena, strchr(address, ':') ? "[%s]:%d" : "%s:%d", address,
                        (int)r->port);
}

static int by_job(const void *pa, const void *pb)
{
    const struct service_registration *a = *(void *const *)pa, *b = *(void *const *)pb;
    int order = strcmp(nonull(a->job_id), nonull(b->job_id));
    return order ? order : strcmp(nonull(a->id), nonull(b->id));
}

/* A registration lacks these facts about its allocation. */
struct instance {
    const char *node_name;
    bool is_known, is_canary;
};

/* Returns an element for each registration of `l`, which is sorted by job. Allocations are the
 * first source of node names, because reading them does not need node:read. */
static struct instance *read_instances(struct cli *c, const struct objs *l)
{
    struct instance *all = arena_array(c->arena, struct instance, l->n);
    struct node_names names = {0};
    struct objs allocs = {0};
    const char *job_id = NULL;
    OBJS_FOR (const struct service_registration, r, *l) {
        if (!streq(job_id, r->job_id))
            allocs = api_try_list(
                c, &alloc_stub_schema,
                arena_printf(c->arena, "/v1/job/%s/allocations", url_escape(c, r->job_id)));
        job_id = r->job_id;
        OBJS_FOR (const struct alloc_stub, a, allocs)
            if (uuid_eq(&a->id, &r->alloc_id))
                all[r_i] = (struct instance){a->node_name, true, alloc_stub_is_canary(a)};
        if (!all[r_i].is_known)
            all[r_i].node_name = node_name_of(c, &names, &r->node_id);
    }
    return all;
}

/* The Status column, which Nomad lacks, appears only if an instance has health checks. */
static const char *info_text(struct cli *c, const struct objs *l, const struct instance *instances)
{
    struct table t = {{0}};
    bool checked = false, has_canary = false;
    OBJS_FOR (const struct service_registration, r, *l) {
        checked |= !isempty(r->status);
        has_canary |= instances[r_i].is_canary;
    }
    table_head(&t, arena_printf(c->arena, "Job ID|Address|Tags|Node ID|Alloc ID%s|Node Name%s",
                                checked ? "|Status" : "", has_canary ? "|Role" : ""));
    OBJS_FOR (const struct service_registration, r, *l) {
        const struct instance *instance = &instances[r_i];
        table_cells(&t, r->job_id, service_address_text(c, r), tags_text(c, &r->tags),
                    id_short(c, &r->node_id), id_short(c, &r->alloc_id));
        if (checked)
            table_cells(&t, r->status);
        table_cells(&t, instance->node_name);
        if (has_canary)
            table_cells(&t,
                        instance->is_known ? alloc_role_text(instance->is_canary) : "<unknown>");
        table_end(&t);
    }
    return table_format(c->arena, &t);
}

static void add_map_rows(struct table *t, const char *name, const struct smap *m)
{
    for (size_t i = 0; i < m->n; i++) {
        cleanup_buf struct buf key = {0};
        buf_printf(&key, "%s %s", name, m->items[i].key);
        table_row(t, key.p, m->items[i].value);
    }
}

static void print_registration(struct cli *c, const struct service_registration *r,
                               const struct instance *instance)
{
    struct table t = {{0}};
    table_row(&t, "ID", r->id);
    table_row(&t, "Service Name", r->name);
    table_row(&t, "Namespace", r->ns);
    table_row(&t, "Job ID", r->job_id);
    table_row(&t, "Alloc ID", arena_strdup(c->arena, UUID_Z(&r->alloc_id)));
    table_row(&t, "Node ID", arena_strdup(c->arena, UUID_Z(&r->node_id)));
    table_row(&t, "Datacenter", r->datacenter);
    table_row(&t, "Address", service_address_text(c, r));
    table_row(&t, "Tags", tags_text(c, &r->tags));
    if (!isempty(r->status))
        table_row(&t, "Status", r->status);
    table_row(&t, "Node Name", instance->node_name);
    if (instance->is_canary)
        table_row(&t, "Canary", "true");
    add_map_rows(&t, "Meta", &r->meta);
    add_map_rows(&t, "Address", &r->tagged_addresses);
    say("%s\n", kv_format(c->arena, &t));
}

static int run_info(struct cli *c)
{
    const char *name = NULL;
    struct objs l;
    int r = find_service(c, c->args[0], &name);
    if (r)
        return r;
    const char *path =
        arena_printf(c->arena, "/v1/service/%s?critical=" CRITICAL_INCLUDE, url_escape(c, name));
    if (api_get_list(c, &service_registration_schema, list_path(c, path), &l))
        return fail_api(c, "listing service registrations");
    if (l.n == 0 && !flag_on(c, "json")) {
        say("No service registrations found");
        return 0;
    }
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &service_registration_schema, &l));
        return 0;
    }
    qsort(l.items, l.n, sizeof(*l.items), by_job);
    const struct instance *instances = read_instances(c, &l);
    if (!flag_on(c, "verbose"))
        say("%s", info_text(c, &l, instances));
    else
        OBJS_FOR (const struct service_registration, one, l)
            print_registration(c, one, &instances[one_i]);
    say_next_page(c);
    return 0;
}

static int run_delete(struct cli *c)
{
    const char *path = arena_printf(c->arena, "/v1/service/%s/%s", url_escape(c, c->args[0]),
                                    url_escape(c, c->args[1]));
    if (api_send(c, "DELETE", path, NULL, NULL, NULL))
        return fail_api(c, "deleting service registration");
    say("Successfully deleted service registration");
    return 0;
}

static const struct flag_def list_flags[] = {
    {"name", FLAG_TEXT, "<prefix>", "Filter by name prefix"},
    JSON_FLAGS,
    {NULL},
};
static const struct flag_def info_flags[] = {
    LIST_FLAGS,
    {"verbose", FLAG_BOOL, NULL, "Show all fields of each instance"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command service_commands[] = {
    {"service list", "", 0, 0, list_flags, run_list, .synopsis = "List registered services",
     .help = "Lists the names and tags of the services that use the \"nomad\" provider.",
     .example = "nomad service list"},
    {"service info", "<service>", 1, 1, info_flags, run_info,
     .synopsis = "List the instances of a service",
     .help = "Lists the address, tags, node and allocation of each instance of a service.",
     .example = "nomad service info web"},
    {"service delete", "<service> <id>", 2, 2, NULL, run_delete,
     .synopsis = "Deregister a service instance",
     .help = "Removes one registration, whose ID `nomad service info -verbose` shows. If its "
             "allocation still runs, the node may register it again when the allocation changes "
             "or the agent restarts or reconnects.",
     .example = "nomad service delete web \"$REGISTRATION_ID\""},
    {NULL},
};
