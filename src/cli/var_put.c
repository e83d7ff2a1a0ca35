// SPDX-License-Identifier: Apache-2.0
/* Implements `var put`. */
#include <ctype.h>
#include <errno.h>

#include "base/text.h"
#include "cli/var.h"

static void log_verbose(struct cli *c, const char *fmt, const char *what)
{
    if (flag_on(c, "verbose"))
        fprintf(stderr, fmt, what);
}

/* Resolves "text", "@file", "\@text" or "-" (standard input). Returns NULL after printing an
 * error. */
static const char *read_value(struct cli *c, const char *text)
{
    struct str s;
    if (text[0] == '\\' && text[1] == '@')
        return text + 1;
    if (text[0] != '@' && !streq(text, "-"))
        return text;
    if (read_text(c, text[0] == '@' ? text + 1 : "-", &s) < 0) {
        fail(c, "Failed to parse K=V data: %s", c->err.text);
        return NULL;
    }
    return arena_str(c->arena, s);
}

static void remove_item(struct cli *c, struct variable *v, const char *key)
{
    for (size_t i = 0; i < v->items.n; i++)
        if (streq(v->items.items[i].key, key)) {
            log_verbose(c, "Removed item \"%s\"\n", key);
            v->items.n--;
            memmove(&v->items.items[i], &v->items.items[i + 1],
                    (v->items.n - i) * sizeof(*v->items.items));
            return;
        }
    log_verbose(c, "Item \"%s\" does not exist, continuing...\n", key);
}

/* Warns about a key that templates can access only with the `index` function. */
static void warn_of_key(const char *key)
{
    for (const char *p = key; *p; p++)
        if (!isalnum((unsigned char)*p) && *p != '_' && !((unsigned char)*p & 0x80)) {
            fprintf(stderr,
                    "Variable Warnings:\n\n* \"%s\" contains the character \"%c\": templates need "
                    "the 'index' function for it\n\n",
                    key, *p);
            return;
        }
}

/* Applies a "key=value" argument. An empty value removes the item. */
static int set_item(struct cli *c, struct variable *v, const char *arg)
{
    const char *eq = strchr(arg, '='), *value;
    if (!eq || eq == arg)
        return fail(c,
                    "Failed to parse K=V data: invalid key/value pair \"%s\": format must be "
                    "key=value",
                    arg);
    const char *key = arena_strndup(c->arena, arg, (size_t)(eq - arg));
    if (!(value = read_value(c, eq + 1)))
        return 1;
    if (!*value) {
        remove_item(c, v, key);
        return 0;
    }
    if (utf8_bad(str_of(key)) < strlen(key) || utf8_bad(str_of(value)) < strlen(value))
        return fail(
            c,
            "Failed to parse K=V data: item \"%s\" is not UTF-8 text; convert it, or encode "
            "binary data, as with base64",
            key);
    warn_of_key(key);
    return smap_set(c->arena, &v->items, key, value) < 0 ? fail(c, "out of memory") : 0;
}

static bool is_file(const char *arg)
{
    return streq(arg, "-") || arg[0] == '@';
}

/* Converts "-" or "@file" to a path for read_spec(). */
static const char *spec_path(struct cli *c, const char *arg)
{
    log_verbose(c, "Reading the variable's specification from %s\n", arg);
    return arg[0] == '@' ? arg + 1 : arg;
}

/* Parses "[path] [file] [key=value]...". */
static int read_args(struct cli *c, struct variable **ret)
{
    const char *path = NULL, *file = NULL;
    int i = 0;
    if (!is_file(c->args[i]) && !(path = var_path(c, c->args[i++])))
        return 1;
    if (i < c->n_args && is_file(c->args[i]))
        file = spec_path(c, c->args[i++]);
    if (var_read_spec(c, file, path, ret))
        return 1;
    for (; i < c->n_args; i++)
        if (set_item(c, *ret, c->args[i]))
            return 1;
    return 0;
}

static int print_created(struct cli *c, const char *format, const struct variable *v)
{
    const char *text = arena_printf(c->arena, "Created variable \"%s\" with modify index %llu",
                                    v->path, (unsigned long long)v->modify_index);
    if (streq(format, "none"))
        say("%s", text);
    else
        log_verbose(c, "%s\n", text);
    return var_show(c, format, v);
}

static int run_put(struct cli *c)
{
    struct variable *v, *out;
    bool checks, force = flag_on(c, "force");
    uint64_t index = 0;
    const char *in = flag_text(c, "in"),
               *format = var_format(c, isatty(1) ? "none" : "json",
                                    "go-template, hcl, json, none, table");
    if (c->n_args == 1 && !is_file(c->args[0]))
        return fail(c, "Must supply data");
    if (in && !streq(in, "hcl") && !streq(in, "json"))
        return fail(c, "Invalid value for \"-in\"; valid values are [hcl, json]");
    if (!format || var_check_index(c, &index, &checks) || read_args(c, &v))
        return 1;
    if (force)
        flag_warn_ignored(c, "check-index", "with -force");
    if (checks)
        v->modify_index = index;
    index = v->modify_index;
    const char *query = force ? "" : arena_printf(c->arena, "?cas=%llu", (unsigned long long)index);
    int r = var_send(c, "PUT", var_url(c, v->path, query), v, &out);
    if (r == 409 && out)
        return var_conflict(c, index, out);
    if (r || !out)
        return fail(c, "Error creating variable: %s", c->err.text);
    web_page(c, "View variable details", "/variables/var/", out->path, out->ns);
    return print_created(c, format, out);
}

static const struct flag_def put_flags[] = {
    {"check-index", FLAG_TEXT, "<index>",
     "Write only if the modify index matches; 0 means that the variable must not exist (default "
     "the specification's modify_index)"},
    {"force", FLAG_BOOL, NULL, "Overwrite the variable without checking its modify index"},
    {"in", FLAG_TEXT, "<format>", "Input format: hcl or json (detected by default)"},
    {"out", FLAG_TEXT, "<format>",
     "Output as go-template, hcl, json, none or table (default none in a terminal, else json)"},
    VAR_TEMPLATE_FLAG,
    {"verbose", FLAG_BOOL, NULL, "Report progress on standard error"},
    WEB_FLAG,
    {NULL},
};

const struct cli_command var_put_commands[] = {
    {"var put", "<path> | @<file> | - [@<file> | -] [<key>=<value>...]", 1, -1, put_flags, run_put,
     .synopsis = "Write a variable",
     .help = "Writes a variable from a specification file, from <key>=<value> arguments, or from "
             "both, in which case arguments take precedence. A value can be @<file> or \"-\" for "
             "standard input, and an empty value removes the item. Replacing a variable requires "
             "its current index or -force. Pass secrets in files, because other local users can "
             "see command lines.",
     .example = "nomad var put nomad/jobs/web user=app password=@password.txt"},
    {NULL},
};
