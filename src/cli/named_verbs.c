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

static const struct flag_def json_flag[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def list_flags[] = {
    LIST_FLAGS,
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def no_flags[] = {{NULL}};
static const struct flag_def inspect_flags[] = {TEMPLATE_FLAG, {NULL}};

static void print_pool_meta(struct cli *c, const void *pool)
{
    print_meta(c, &((const struct node_pool *)pool)->meta);
}

const struct object_view quota_view = {&quota_kind, "Name|Description"};
static const struct object_view namespace_view = {&namespace_kind, "Name|Description"};
static const struct object_view node_pool_view = {&node_pool_kind, "Name|Description",
                                                  "Name|Description", .print_more = print_pool_meta,
                                                  .matches_prefix = true};

const struct cli_command cmd_namespace_list = {
    "namespace list",       "", "List namespaces", NULL, list_flags, 0, 0, object_list,
    .view = &namespace_view};
const struct cli_command cmd_namespace_delete = {
    "namespace delete", "<namespace>",          "Delete a namespace", NULL, no_flags, 1, 1,
    object_delete,      .view = &namespace_view};
const struct cli_command cmd_quota_list = {
    "quota list", "", "List quotas", NULL, list_flags, 0, 0, object_list, .view = &quota_view};
const struct cli_command cmd_quota_delete = {
    "quota delete", "<quota>",          "Delete a quota", NULL, no_flags, 1, 1,
    object_delete,  .view = &quota_view};
const struct cli_command cmd_node_pool_list = {
    "node pool list",       "", "List node pools", NULL, list_flags, 0, 0, object_list,
    .view = &node_pool_view};
const struct cli_command cmd_node_pool_delete = {
    "node pool delete",     "<pool>", "Delete a node pool", NULL, no_flags, 1, 1, object_delete,
    .view = &node_pool_view};
const struct cli_command cmd_node_pool_info = {"node pool info",
                                               "<pool>",
                                               "Fetch information on an existing node pool",
                                               NULL,
                                               json_flag,
                                               1,
                                               1,
                                               object_info,
                                               .view = &node_pool_view};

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

static int run_ns_status(struct cli *c)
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
    {"description", FLAG_TEXT, "<text>", "What the namespace is for"},
    {"quota", FLAG_TEXT, "<quota>", "The quota that its jobs share (\"\": none)"},
    {"json", FLAG_BOOL, NULL, "The file is JSON (also found out by itself)"},
    {NULL},
};

const struct cli_command cmd_namespace_inspect = {
    "namespace inspect", "<namespace>", "Inspect a namespace", NULL, inspect_flags, 1, 1,
    run_ns_inspect};
const struct cli_command cmd_namespace_status = {
    "namespace status", "<namespace>", "Display a namespace's status", NULL, json_flag, 1, 1,
    run_ns_status};
const struct cli_command cmd_namespace_apply = {
    "namespace apply",
    "<input>",
    "Create or update a namespace",
    "Create or update a namespace: <input> is a specification file, \"-\" for standard input, or "
    "the namespace's name",
    ns_apply_flags,
    1,
    1,
    run_ns_apply};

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
    {"json", FLAG_BOOL, NULL, "The file is JSON (also found out by itself)"},
    {NULL},
};
static const struct flag_def nodes_flags[] = {
    LIST_FLAGS,
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def init_flags[] = {
    {"out", FLAG_TEXT, "<format>", "\"hcl\" (default) or \"json\""},
    {"quiet", FLAG_BOOL, NULL, "Say nothing where all went well"},
    {NULL},
};

const struct cli_command cmd_node_pool_apply = {
    "node pool apply", "<input>", "Create or update a node pool", NULL, json_in_flag, 1, 1,
    run_pool_apply};
const struct cli_command cmd_node_pool_jobs = {
    "node pool jobs", "<pool>", "Fetch a list of jobs in a node pool", NULL, list_flags, 1, 1,
    run_pool_jobs};
const struct cli_command cmd_node_pool_nodes = {
    "node pool nodes", "<pool>", "Fetch a list of nodes in a node pool", NULL, nodes_flags, 1, 1,
    run_pool_nodes};
const struct cli_command cmd_node_pool_init = {"node pool init",
                                               "[<file>]",
                                               "Create an example node pool specification file",
                                               NULL,
                                               init_flags,
                                               0,
                                               1,
                                               run_pool_init};
