// SPDX-License-Identifier: Apache-2.0
/* namespace ..., node pool ... */
#include <sys/stat.h>

#include "cli/objects.h"
#include "cli/spec.h"

static void print_meta(struct cli *c, const struct smap *meta)
{
    struct table t = {{0}};
    for (size_t i = 0; i < meta->n; i++)
        table_row(&t, meta->items[i].key, meta->items[i].value);
    say("%s", colorize(c, "\n[bold]Metadata[reset]"));
    say("%s", meta->n ? kv_format(c->arena, &t) : "No metadata");
}

static const struct flag_def inspect_flags[] = {TEMPLATE_FLAG, {NULL}};

static void print_pool_meta(struct cli *c, const void *pool)
{
    print_meta(c, &((const struct node_pool *)pool)->meta);
}

static const struct object_view namespace_view = {&namespace_kind, "Name|Description"};
static const struct object_view node_pool_view = {&node_pool_kind, "Name|Description",
                                                  "Name|Description", .print_more = print_pool_meta,
                                                  .matches_prefix = true};

/* --- namespace --- */

static int run_ns_inspect(struct cli *c)
{
    void *n;
    int r = object_find(c, &namespace_view, c->args[0], &n);
    if (r == 0)
        say("%s", print_json(c, &namespace_schema, n));
    return r;
}

static const char *or_all(struct cli *c, const struct strs *l)
{
    return l->n ? strs_text(c, l, ",") : "*";
}

static void print_pools(struct cli *c, const struct namespace_pools *p)
{
    struct table t = {{0}};
    table_row(&t, "Default", nonull(p->preset));
    if (p->allowed.n)
        table_row(&t, "Allowed", strs_join(c->arena, &p->allowed));
    if (p->denied.n)
        table_row(&t, "Denied", strs_join(c->arena, &p->denied));
    say("%s", colorize(c, "\n[bold]Node Pool Configuration[reset]"));
    say("%s", kv_format(c->arena, &t));
}

int namespace_status_run(struct cli *c)
{
    static const struct namespace_capabilities all;
    struct namespace *n;
    struct table t = {{0}};
    int r = object_find(c, &namespace_view, c->args[0], (void **)&n);
    if (r)
        return r;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &namespace_schema, n));
        return 0;
    }
    const struct namespace_capabilities *cap = n->capabilities ? n->capabilities : &all;
    table_row(&t, "Name", n->name);
    table_row(&t, "Description", nonull(n->description));
    table_row(&t, "Quota", nonull(n->quota));
    table_row(&t, "Enabled Drivers", or_all(c, &cap->enabled_task_drivers));
    table_row(&t, "Disabled Drivers", strs_text(c, &cap->disabled_task_drivers, ","));
    table_row(&t, "Enabled Network Modes", or_all(c, &cap->enabled_network_modes));
    table_row(&t, "Disabled Network Modes", strs_text(c, &cap->disabled_network_modes, ","));
    say("%s", kv_format(c->arena, &t));
    if (n->meta.n)
        print_meta(c, &n->meta);
    if (n->node_pools)
        print_pools(c, n->node_pools);
    return isempty(n->quota) ? 0 : quota_show_limits(c, n->quota);
}

/* A file when there is one of that name, else the namespace's name. */
static int run_ns_apply(struct cli *c)
{
    static const struct spec_format format = {.schema = &namespace_schema};
    const char *input = c->args[0], *text;
    struct namespace *n = NULL;
    struct stat st;
    if (streq(input, "-") || (stat(input, &st) == 0 && !S_ISDIR(st.st_mode))) {
        if (read_spec(c, input, &format, (void **)&n) < 0)
            return fail(c, "Error parsing namespace specification: %s", c->err.text);
        return object_apply(c, &namespace_kind, n);
    }
    int r = api_get(c, &namespace_schema, object_path(c, &namespace_kind, input), (void **)&n);
    if (r && r != 404)
        return fail_api(c, "looking up namespace");
    if ((r || !n) && !(n = model_new(&namespace_schema, c->arena)))
        return fail(c, "out of memory");
    n->name = input;
    if ((text = flag_text(c, "description")))
        n->description = text;
    if ((text = flag_text(c, "quota")))
        n->quota = text;
    return object_apply(c, &namespace_kind, n);
}

static const struct flag_def ns_apply_flags[] = {
    {"description", FLAG_TEXT, "<text>", "Description of the namespace"},
    {"quota", FLAG_TEXT, "<quota>", "Quota to attach, or \"\" to detach the current one"},
    {"json", FLAG_BOOL, NULL, "Parse the file as JSON (detected by default)"},
    {NULL},
};

/* --- node pool --- */

static int run_pool_apply(struct cli *c)
{
    static const struct spec_format format = {.schema = &node_pool_schema, .block = "node_pool"};
    void *p;
    if (read_spec(c, c->args[0], &format, &p) < 0)
        return fail(c, "Failed to parse input content: %s", c->err.text);
    return object_apply(c, &node_pool_kind, p);
}

static int run_pool_jobs(struct cli *c)
{
    struct node_pool *p;
    int r = object_find(c, &node_pool_view, c->args[0], (void **)&p);
    return r ? r
             : job_list_of(
                   c, arena_printf(c->arena, "%s/jobs", object_path(c, &node_pool_kind, p->name)),
                   "No jobs");
}

static int run_pool_nodes(struct cli *c)
{
    struct node_pool *p;
    int r = object_find(c, &node_pool_view, c->args[0], (void **)&p);
    return r ? r
             : node_list_of(
                   c, arena_printf(c->arena, "%s/nodes", object_path(c, &node_pool_kind, p->name)));
}

static int run_pool_init(struct cli *c)
{
    static const char example[] = "node_pool \"example\" {\n"
                                  "  description = \"Example node pool\"\n"
                                  "\n"
                                  "  # Kept with the pool; it does not decide where jobs run.\n"
                                  "  meta {\n"
                                  "    owner = \"sre\"\n"
                                  "  }\n"
                                  "}\n";
    static const char in_json[] = "{\n"
                                  "  \"Name\": \"example\",\n"
                                  "  \"Description\": \"Example node pool\",\n"
                                  "  \"Meta\": {\n"
                                  "    \"owner\": \"sre\"\n"
                                  "  }\n"
                                  "}\n";
    const char *format = flag_text(c, "out");
    bool json = format && streq(format, "json");
    if (format && !json && !streq(format, "hcl"))
        return fail(c, "-out wants \"hcl\" or \"json\", found \"%s\"", format);
    const char *path = c->n_args ? c->args[0] : json ? "pool.nomad.json" : "pool.nomad.hcl";
    int r = write_example_file(c, path, json ? in_json : example, 0644);
    if (r)
        return r;
    if (!flag_on(c, "quiet"))
        say("Example node pool specification written to %s", path);
    return 0;
}

static const struct flag_def json_in_flag[] = {
    {"json", FLAG_BOOL, NULL, "Parse the file as JSON (detected by default)"},
    {NULL},
};
static const struct flag_def nodes_flags[] = {LIST_FLAGS, VERBOSE_FLAG, JSON_FLAGS, {NULL}};
static const struct flag_def init_flags[] = {
    {"out", FLAG_TEXT, "<format>", "File format: hcl (default) or json"},
    {"quiet", FLAG_BOOL, NULL, "Print nothing on success"},
    {NULL},
};

const struct cli_command named_commands[] = {
    {"namespace list", "", 0, 0, paged_json_flags, object_list, .view = &namespace_view,
     .synopsis = "List namespaces",
     .help = "Lists the names and descriptions of the namespaces that your token may access.",
     .example = "nomad namespace list"},
    {"namespace delete", "<namespace>", 1, 1, NULL, object_delete, .view = &namespace_view,
     .synopsis = "Delete a namespace",
     .help = "Deletes a namespace. This fails if it has running jobs, tagged job versions, "
             "volumes or variables in any region.",
     .example = "nomad namespace delete staging"},
    {"quota list", "", 0, 0, paged_json_flags, object_list, .view = &quota_view,
     .synopsis = "List quotas", .help = "Lists the names and descriptions of the resource quotas.",
     .example = "nomad quota list"},
    {"quota delete", "<quota>", 1, 1, NULL, object_delete, .view = &quota_view,
     .synopsis = "Delete a quota", .help = "Deletes a quota. Detach it from all namespaces first.",
     .example = "nomad quota delete team"},
    {"node pool list", "", 0, 0, paged_json_flags, object_list, .view = &node_pool_view,
     .synopsis = "List node pools",
     .help = "Lists the names and descriptions of the node pools, including the built-in ones.",
     .example = "nomad node pool list"},
    {"node pool delete", "<pool>", 1, 1, NULL, object_delete, .view = &node_pool_view,
     .synopsis = "Delete a node pool",
     .help = "Deletes a node pool that is no longer in use. Built-in pools cannot be deleted.",
     .example = "nomad node pool delete gpu"},
    {"node pool info", "<pool>", 1, 1, json_flags, object_info, .view = &node_pool_view,
     .synopsis = "Show a node pool",
     .help = "Shows the description and metadata of the node pool with this name or prefix.",
     .example = "nomad node pool info gpu"},
    {"namespace inspect", "<namespace>", 1, 1, inspect_flags, run_ns_inspect,
     .synopsis = "Print a namespace as JSON",
     .help = "Prints a namespace as JSON, which `nomad namespace apply` accepts as input.",
     .example = "nomad namespace inspect staging"},
    {"namespace status", "<namespace>", 1, 1, json_flags, namespace_status_run,
     .synopsis = "Show a namespace",
     .help = "Shows the settings of a namespace, and the usage of its quota if it has one.",
     .example = "nomad namespace status staging"},
    {"namespace apply", "<input>", 1, 1, ns_apply_flags, run_ns_apply,
     .synopsis = "Create or change a namespace",
     .help = "Creates or updates a namespace. <input> is the namespace's name, a specification "
             "file, or \"-\" for standard input.",
     .example = "nomad namespace apply -description='Test systems' staging"},
    {"node pool apply", "<input>", 1, 1, json_in_flag, run_pool_apply,
     .synopsis = "Create or change a node pool",
     .help = "Creates or updates a node pool from an HCL or JSON file (\"-\" for standard input).",
     .example = "nomad node pool apply pool.nomad.hcl"},
    {"node pool jobs", "<pool>", 1, 1, paged_json_flags, run_pool_jobs,
     .synopsis = "List the jobs of a node pool",
     .help = "Lists the jobs that are configured to run in a node pool.",
     .example = "nomad node pool jobs gpu"},
    {"node pool nodes", "<pool>", 1, 1, nodes_flags, run_pool_nodes,
     .synopsis = "List the nodes of a node pool",
     .help = "Lists the nodes that belong to a node pool, with their status.",
     .example = "nomad node pool nodes gpu"},
    {"node pool init", "[<file>]", 0, 1, init_flags, run_pool_init,
     .synopsis = "Write an example node pool file",
     .help = "Writes an example for `nomad node pool apply`, by default to pool.nomad.hcl.",
     .example = "nomad node pool init"},
    {NULL},
};
