// SPDX-License-Identifier: Apache-2.0
/* Implements `var get`, `var list`, `var purge` and `var init`. */
#include "cli/objects.h"
#include "cli/var.h"

#define FORMATS "go-template, hcl, json, none, table"

static const char not_found[] = "Variable not found";

/* --- get --- */

static int run_get(struct cli *c)
{
    const char *format = var_format(c, isatty(1) ? "table" : "json", FORMATS),
               *item = flag_text(c, "item"), *path = format ? var_path(c, c->args[0]) : NULL;
    struct variable *v;
    if (!path)
        return 1;
    int r = api_get(c, &variable_schema, var_url(c, path, ""), (void **)&v);
    if (r == 404 || (r == 0 && !v))
        return fail(c, "%s", not_found);
    if (r)
        return fail(c, "Error retrieving variable: %s", c->err.text);
    web_page(c, "View variable details", "/variables/var/", v->path, v->ns);
    if (isempty(item))
        return var_show(c, format, v);
    flag_warn_ignored(c, "out", "with -item");
    flag_warn_ignored(c, "template", "with -item");
    const char *value = smap_get(&v->items, item);
    if (!value)
        return fail(c, "Variable does not contain \"%s\" item", item);
    fputs(value, stdout); /* The value is printed verbatim for scripts. */
    return 0;
}

static const struct flag_def get_flags[] = {
    {"item", FLAG_TEXT, "<key>", "Print only this item's value, without a trailing newline"},
    {"out", FLAG_TEXT, "<format>",
     "Output as go-template, hcl, json, none or table (default table in a terminal, else json)"},
    VAR_TEMPLATE_FLAG,
    WEB_FLAG,
    {NULL},
};

/* --- list --- */

static void show_paths(struct cli *c, const struct objs *l)
{
    struct table t = {{0}};
    OBJS_FOR (const struct variable, v, *l)
        if (streq(c->ns, "*"))
            table_row(&t, v->ns, v->path);
        else
            table_row(&t, v->path);
    if (l->n)
        say("%s", table_format(c->arena, &t));
}

static void show_list(struct cli *c, const struct objs *l)
{
    struct table t = {{0}};
    table_head(&t, "Namespace|Path|Last Updated");
    OBJS_FOR (const struct variable, v, *l)
        table_row(&t, v->ns, v->path, time_text(c, v->modify_time));
    say("%s", l->n ? table_format(c->arena, &t) : "No matching variables found");
}

static int run_list(struct cli *c)
{
    struct objs l;
    const char *format =
        var_format(c, isatty(1) ? "table" : "json", "go-template, json, table, terse");
    const char *path = "/v1/vars";
    if (!format)
        return 1;
    if (c->n_args)
        path = arena_printf(c->arena, "%s?prefix=%s", path, url_escape(c, c->args[0]));
    if (api_get_list(c, &variable_schema, list_path(c, path), &l))
        return fail(c, "Error retrieving vars: %s", c->err.text);
    if (c->n_args && !streq(format, "json"))
        web_page(c, "View Nomad variables at this path", "/variables/path/", c->args[0], NULL);
    else if (!streq(format, "json"))
        web_page(c, "View Nomad variables", "/variables", NULL, NULL);
    if (streq(format, "terse"))
        show_paths(c, &l);
    else if (streq(format, "table"))
        show_list(c, &l);
    else
        say("%s", print_json_list(c, &variable_schema, &l));
    if (c->next_token)
        fprintf(stderr, "Next page token: %s\n", c->next_token);
    return 0;
}

static const struct flag_def list_flags[] = {
    LIST_FLAGS,
    {"out", FLAG_TEXT, "<format>",
     "Output as go-template, json, table or terse (default table in a terminal, else json)"},
    VAR_TEMPLATE_FLAG,
    WEB_FLAG,
    {NULL},
};

/* --- purge --- */

static int run_purge(struct cli *c)
{
    uint64_t index = 0;
    bool checks;
    struct variable *current;
    const char *path = var_check_index(c, &index, &checks) ? NULL : var_path(c, c->args[0]);
    if (!path)
        return 1;
    const char *query =
        checks ? arena_printf(c->arena, "?cas=%llu", (unsigned long long)index) : "";
    int r = var_send(c, "DELETE", var_url(c, path, query), NULL, &current);
    if (r == 409 && current)
        return var_conflict(c, index, current);
    if (r)
        return fail(c, "Error purging variable: %s", c->err.text);
    say("Successfully purged variable \"%s\"!", path);
    return 0;
}

static const struct flag_def purge_flags[] = {
    {"check-index", FLAG_TEXT, "<index>", "Delete only if the modify index matches"},
    {NULL},
};

/* --- init --- */

static const char example_hcl[] =
    "# The variable's location. `nomad var put PATH @FILE` and -namespace override these.\n"
    "# path      = \"path/to/variable\"\n"
    "# namespace = \"default\"\n"
    "\n"
    "# The items are encrypted, and limited to 64 KiB in total. Keys of letters, digits and\n"
    "# underscores are the easiest to use in templates.\n"
    "items {\n"
    "  key1 = \"value 1\"\n"
    "  key2 = \"value 2\"\n"
    "}\n";
static const char example_json[] = "{\n"
                                   "  \"Namespace\": \"default\",\n"
                                   "  \"Path\": \"path/to/variable\",\n"
                                   "  \"Items\": {\n"
                                   "    \"key1\": \"value 1\",\n"
                                   "    \"key2\": \"value 2\"\n"
                                   "  }\n"
                                   "}\n";

static int run_init(struct cli *c)
{
    const char *format = flag_text(c, "out");
    bool json = streq(format, "json");
    if (format && !json && !streq(format, "hcl"))
        return fail(c, "-out must be \"hcl\" or \"json\", found \"%s\"", format);
    const char *path = c->n_args ? c->args[0] : json ? "spec.nv.json" : "spec.nv.hcl";
    int r = write_example_file(c, path, json ? example_json : example_hcl, 0660);
    if (r)
        return r;
    if (!flag_on(c, "quiet"))
        say("Example variable specification written to %s", path);
    return 0;
}

static const struct flag_def init_flags[] = {
    {"out", FLAG_TEXT, "<format>", "File format: hcl (default) or json"},
    {"quiet", FLAG_BOOL, NULL, "Print nothing on success"},
    {NULL},
};

const struct cli_command var_commands[] = {
    {"var get", "<variable path>", 1, 1, get_flags, run_get, .synopsis = "Print a variable",
     .help = "Prints a variable with the decrypted values of its items.",
     .example = "nomad var get -item=password nomad/jobs/web"},
    {"var list", "[<prefix>]", 0, 1, list_flags, run_list, .synopsis = "List variables",
     .help = "Lists the variables whose paths start with the prefix, without their items.",
     .example = "nomad var list nomad/jobs"},
    {"var purge", "<variable path>", 1, 1, purge_flags, run_purge, .synopsis = "Delete a variable",
     .help = "Permanently deletes a variable and all its items, without confirmation.",
     .example = "nomad var purge nomad/jobs/web"},
    {"var init", "[<file>]", 0, 1, init_flags, run_init,
     .synopsis = "Write an example variable file",
     .help = "Writes an example for `nomad var put`, by default to spec.nv.hcl.",
     .example = "nomad var init"},
    {NULL},
};
