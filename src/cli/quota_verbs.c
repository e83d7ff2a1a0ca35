// SPDX-License-Identifier: Apache-2.0
/* Implements the `quota` commands. A quota limits the resources of namespaces in each region. */
#include "base/base64.h"
#include "cli/objects.h"
#include "cli/spec.h"

const struct object_view quota_view = {&quota_kind, "Name|Description"};

/* Fetches the quota's usage in a region. Returns NULL with c->err set on failure. */
static struct quota_usage *fetch_usage(struct cli *c, const struct quota *q, const char *region)
{
    const char *path = arena_printf(c->arena, "/v1/quota/usage/%s", url_escape(c, q->name));
    const char *own_region = c->region;
    struct quota_usage *u = NULL;
    c->region = region;
    int r = api_get(c, &quota_usage_schema, path, (void **)&u);
    c->region = own_region;
    return r ? NULL : u;
}

/* Returns the usage of a limit, or NULL if the region has a different version of the limit. */
static const struct quota_limit *find_usage(const struct quota_usage *u,
                                            const struct quota_limit *l)
{
    cleanup_buf struct buf key = {0};
    base64_encode(&key, l->hash);
    return u && !key.failed ? omap_get(&u->used, nonull(key.p)) : NULL;
}

static const char *limit_text(struct cli *c, int64_t limit)
{
    return limit == INT_UNSET ? "-" : limit == 0 ? "inf" : number(c, MAX(limit, (int64_t)0));
}

/* Formats "used / limit". `used` is INT_UNSET if it is unknown. */
static const char *usage_text(struct cli *c, int64_t used, int64_t limit)
{
    const char *n = used == INT_UNSET ? "-" : number(c, used);
    return arena_printf(c->arena, "%s / %s", n, limit_text(c, limit));
}

static const char *usage_cell(struct cli *c, const struct quota_limit *used,
                              const struct quota_resources *limits, enum quota_dimension i)
{
    int64_t n = used && used->region_limit ? used->region_limit->limit.of[i] : INT_UNSET;
    return usage_text(c, n, limits->limit.of[i]);
}

static void add_device_rows(struct cli *c, struct table *t, const struct quota_limit *l,
                            const struct quota_limit *used)
{
    const struct quota_resources *r = l->region_limit, *u = used ? used->region_limit : NULL;
    for (size_t i = 0; r && i < r->devices.n; i++) {
        const struct requested_device *d = r->devices.items[i];
        const struct requested_device *n = u && i < u->devices.n ? u->devices.items[i] : NULL;
        table_row(t, l->region, nonull(d->name), usage_text(c, n ? n->count : INT_UNSET, d->count));
    }
}

static int64_t volumes_mb(const struct quota_limit *l, int64_t none)
{
    const struct quota_storage *s = l && l->region_limit ? l->region_limit->storage : NULL;
    return s ? s->host_volumes_mb : none;
}

/* Prints the host volume limits, if there are any. `used` has one entry for each of q->limits. */
static void print_volumes(struct cli *c, const struct quota *q, const struct objs *used)
{
    struct table t = {{0}};
    bool limited = false;
    table_head(&t, "Region|Host Volumes Usage");
    for (size_t i = 0; i < q->limits.n; i++) {
        const struct quota_limit *l = q->limits.items[i];
        int64_t limit = volumes_mb(l, 0);
        limited |= limit != 0 && limit != INT_UNSET;
        table_row(&t, l->region, usage_text(c, volumes_mb(used->items[i], INT_UNSET), limit));
    }
    const char *text = table_format(c->arena, &t);
    if (limited)
        say("%s\n%s", colorize(c, "\n[bold]Quota Host Volume Limits[reset]"), text);
}

static int print_limits(struct cli *c, const struct quota *q)
{
    struct objs all_used = {0};
    const struct quota_resources *none = model_new(&quota_resources_schema, c->arena);
    struct table devices = {{0}}, disk = {{0}};
    bool limits_disk = false;
    const char *failures = "";
    struct table t = {{0}};
    say("%s", colorize(c, "\n[bold]Quota Limits[reset]"));
    if (!q->limits.n || !none) {
        say("No quota limits defined");
        return 0;
    }
    table_head(&t, "Region|CPU Usage|Core Usage|Memory Usage|Memory Max Usage|Variables Usage");
    table_head(&devices, "Region|Device Name|Device Usage");
    table_head(&disk, "Region|Disk Usage");
    OBJS_FOR (const struct quota_limit, l, q->limits) {
        const struct quota_resources *r = l->region_limit ? l->region_limit : none;
        const struct quota_usage *u = fetch_usage(c, q, l->region);
        const struct quota_limit *used = find_usage(u, l);
        if (!u)
            failures = arena_printf(c->arena, "%s\nRegion \"%s\" did not report its usage: %s",
                                    failures, l->region, c->err.text);
        table_row(&t, l->region, usage_cell(c, used, r, QUOTA_CPU),
                  usage_cell(c, used, r, QUOTA_CORES), usage_cell(c, used, r, QUOTA_MEMORY),
                  usage_cell(c, used, r, QUOTA_MEMORY_MAX),
                  usage_text(c, used ? used->variables_limit : INT_UNSET, quota_variables_mb(l)));
        add_device_rows(c, &devices, l, used);
        if (objs_add(c->arena, &all_used, (void *)used) < 0)
            abort();
        table_row(&disk, l->region, usage_cell(c, used, r, QUOTA_DISK));
        limits_disk |= r->limit.of[QUOTA_DISK] != INT_UNSET && r->limit.of[QUOTA_DISK] != 0;
    }
    say("%s", table_format(c->arena, &t));
    const char *of_devices = table_format(c->arena, &devices);
    const char *of_disk = table_format(c->arena, &disk);
    if (quota_has_devices(q))
        say("%s\n%s", colorize(c, "\n[bold]Quota Device Limits[reset]"), of_devices);
    if (limits_disk)
        say("%s\n%s", colorize(c, "\n[bold]Quota Disk Limits[reset]"), of_disk);
    print_volumes(c, q, &all_used);
    return *failures ? fail(c, "%s", failures) : 0;
}

int quota_show_limits(struct cli *c, const char *name)
{
    struct quota *q;
    if (api_get(c, &quota_schema, object_path(c, &quota_kind, name), (void **)&q))
        return fail_api(c, "retrieving quota");
    return q ? print_limits(c, q) : 0;
}

static int run_status(struct cli *c)
{
    struct quota *q;
    struct table t = {{0}};
    int r = object_find(c, &quota_view, c->args[0], (void **)&q);
    if (r)
        return r;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &quota_schema, q));
        return 0;
    }
    table_row(&t, "Name", q->name);
    table_row(&t, "Description", nonull(q->description));
    table_row(&t, "Limits", number(c, (int64_t)q->limits.n));
    say("%s", kv_format(c->arena, &t));
    return print_limits(c, q);
}

static void write_usages(struct cli *c, const struct quota *q, struct json_writer *w)
{
    struct smap failures = {0};
    jw_key(w, "Usages");
    jw_obj_begin(w);
    OBJS_FOR (const struct quota_limit, l, q->limits) {
        const struct quota_usage *u = fetch_usage(c, q, l->region);
        if (u) {
            jw_key(w, l->region);
            jw_obj(w, &quota_usage_schema, u);
        } else {
            smap_set(c->arena, &failures, l->region, arena_strdup(c->arena, c->err.text));
        }
    }
    jw_obj_end(w);
    jw_key(w, "UsageLookupErrors");
    jw_obj_begin(w);
    for (size_t i = 0; i < failures.n; i++) {
        jw_key(w, failures.items[i].key);
        jw_str(w, failures.items[i].value);
    }
    jw_obj_end(w);
}

/* Prints the quota and its usage. With -json or -t, only the quota is printed. */
static int run_inspect(struct cli *c)
{
    struct quota *q;
    struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_PRETTY);
    int r = object_find(c, &quota_view, c->args[0], (void **)&q);
    if (r)
        return r;
    if (c->template || flag_on(c, "json")) {
        say("%s", print_json(c, &quota_schema, q));
        return 0;
    }
    jw_obj_begin(&w);
    jw_key(&w, "Spec");
    jw_obj(&w, &quota_schema, q);
    write_usages(c, q, &w);
    jw_obj_end(&w);
    say("%s", print_text(c, &b));
    return 0;
}

static int run_apply(struct cli *c)
{
    static const struct spec_format format = {.schema = &quota_schema, .envelope = "Spec"};
    void *q;
    if (read_spec(c, c->args[0], &format, &q) < 0)
        return fail(c, "Error parsing quota specification: %s", c->err.text);
    return object_apply(c, &quota_kind, q);
}

static int run_init(struct cli *c)
{
    static const char example[] =
        "name        = \"default-quota\"\n"
        "description = \"Limit the shared default namespace\"\n"
        "\n"
        "# Add one block per region. An omitted value or 0 means no limit; -1 allows nothing.\n"
        "limit {\n"
        "  region = \"global\"\n"
        "\n"
        "  region_limit {\n"
        "    cpu        = 2500 # MHz\n"
        "    cores      = 0\n"
        "    memory     = 1000 # MB\n"
        "    memory_max = 1000\n"
        "\n"
        "    storage {\n"
        "      variables = 100 # MB\n"
        "    }\n"
        "  }\n"
        "}\n";
    static const char in_json[] = "{\n"
                                  "  \"Name\": \"default-quota\",\n"
                                  "  \"Description\": \"Limit the shared default namespace\",\n"
                                  "  \"Limits\": [\n"
                                  "    {\n"
                                  "      \"Region\": \"global\",\n"
                                  "      \"RegionLimit\": {\n"
                                  "        \"CPU\": 2500,\n"
                                  "        \"Cores\": 0,\n"
                                  "        \"MemoryMB\": 1000,\n"
                                  "        \"MemoryMaxMB\": 1000,\n"
                                  "        \"Storage\": {\n"
                                  "          \"VariablesMB\": 100\n"
                                  "        }\n"
                                  "      }\n"
                                  "    }\n"
                                  "  ]\n"
                                  "}\n";
    bool json = flag_on(c, "json");
    const char *path = c->n_args ? c->args[0] : json ? "spec.json" : "spec.hcl";
    int r = write_example_file(c, path, json ? in_json : example, 0644);
    if (r == 0)
        say("Example quota specification written to %s", path);
    return r;
}

static const struct flag_def apply_flags[] = {
    {"json", FLAG_BOOL, NULL, "Parse the file as JSON (detected by default)"},
    {NULL},
};
static const struct flag_def init_flags[] = {
    {"json", FLAG_BOOL, NULL, "Write the example in JSON"},
    {NULL},
};

const struct cli_command quota_commands[] = {
    {"quota apply", "<input>", 1, 1, apply_flags, run_apply, .synopsis = "Create or change a quota",
     .help = "Creates or updates a quota from an HCL or JSON file (\"-\" for standard input). "
             "Attach it to a namespace with `nomad namespace apply -quota`.",
     .example = "nomad quota apply spec.hcl"},
    {"quota init", "[<file>]", 0, 1, init_flags, run_init,
     .synopsis = "Write an example quota file",
     .help = "Writes an example for `nomad quota apply`, by default to spec.hcl.",
     .example = "nomad quota init"},
    {"quota inspect", "<quota>", 1, 1, json_flags, run_inspect,
     .synopsis = "Print a quota and its usage as JSON",
     .help = "Prints a quota and its usage in each region as JSON. -json and -t omit the usage.",
     .example = "nomad quota inspect team"},
    {"quota status", "<quota>", 1, 1, json_flags, run_status,
     .synopsis = "Show the limits and usage of a quota",
     .help = "Shows a quota's limits and usage by region. Exits with 1 if a region is unreachable.",
     .example = "nomad quota status team"},
    {NULL},
};
