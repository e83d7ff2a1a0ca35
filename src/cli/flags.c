// SPDX-License-Identifier: Apache-2.0
/* Go-style flags: -name, --name, -name=value, -name value; flags and arguments in any order. */
#include <errno.h>

#include "agent/settings.h"
#include "cli/internal.h"

const struct flag_def global_flags[] = {
    {"address", FLAG_TEXT, "<addr>", "Address of the agent (NOMAD_ADDR)"},
    {"region", FLAG_TEXT, "<region>", "Target region (NOMAD_REGION)"},
    {"namespace", FLAG_TEXT, "<namespace>", "Target namespace (NOMAD_NAMESPACE)"},
    {"token", FLAG_TEXT, "<token>", "Secret ID of an ACL token (NOMAD_TOKEN)"},
    {"ca-cert", FLAG_TEXT, "<path>", "CA certificate to trust (NOMAD_CACERT)"},
    {"ca-path", FLAG_TEXT, "<path>", "Directory of CA certificates (NOMAD_CAPATH)"},
    {"client-cert", FLAG_TEXT, "<path>", "TLS client certificate (NOMAD_CLIENT_CERT)"},
    {"client-key", FLAG_TEXT, "<path>", "Key of the client certificate (NOMAD_CLIENT_KEY)"},
    {"tls-server-name", FLAG_TEXT, "<name>", "Expected certificate name (NOMAD_TLS_SERVER_NAME)"},
    {"tls-skip-verify", FLAG_BOOL, NULL, "Skip certificate verification (NOMAD_SKIP_VERIFY)"},
    {"no-color", FLAG_BOOL, NULL, "Disable colors (NOMAD_CLI_NO_COLOR)"},
    {"force-color", FLAG_BOOL, NULL, "Use colors even without a terminal"},
    {NULL},
};

const struct flag_def json_flags[] = {JSON_FLAGS, {NULL}};
const struct flag_def paged_json_flags[] = {JSON_FLAGS, LIST_FLAGS, {NULL}};
const struct flag_def verbose_flags[] = {VERBOSE_FLAG, {NULL}};
const struct flag_def verbose_json_flags[] = {JSON_FLAGS, VERBOSE_FLAG, {NULL}};
const struct flag_def detach_flags[] = {DETACH_FLAG, VERBOSE_FLAG, {NULL}};

static const struct flag_def *find_in(const struct flag_def *list, struct str name)
{
    for (; list && list->name; list++)
        if (str_eqz(name, list->name))
            return list;
    return NULL;
}

static const struct flag_def *find(const struct cli_command *cmd, struct str name)
{
    const struct flag_def *d = find_in(cmd->flags, name);
    return d ? d : find_in(global_flags, name);
}

static int unknown(struct cli *c, struct str name)
{
    const char *names[64];
    size_t n = 0;
    for (const struct flag_def *d = c->cmd->flags; d && d->name && n < 64; d++)
        names[n++] = d->name;
    for (const struct flag_def *d = global_flags; d->name && n < 64; d++)
        names[n++] = d->name;
    const char *near = nearest_name(name, names, n);
    return err_set(&c->err, -EINVAL, "flag provided but not defined: -%.*s%s%s%s", STR_ARG(name),
                   near ? " (did you mean -" : "", nonull(near), near ? "?)" : "");
}

static void add_value(struct cli *c, const struct flag_def *d, const char *text)
{
    c->values[c->n_values++] = (struct flag_value){d, text};
}

static int add_boolean(struct cli *c, const struct flag_def *d, const char *text)
{
    bool value;
    if (parse_switch(text, &value) < 0)
        return err_set(&c->err, -EINVAL, "invalid boolean value \"%s\" for -%s: use true or false",
                       text, d->name);
    add_value(c, d, value ? "true" : "false");
    return 0;
}

int flags_parse(struct cli *c, int argc, char **argv)
{
    bool only_args = false;
    c->args = arena_array(c->arena, const char *, (size_t)argc + 1);
    c->values = arena_array(c->arena, struct flag_value, (size_t)argc + 1);
    for (int i = 0; i < argc; i++) {
        const char *a = argv[i];
        if (only_args || a[0] != '-' || a[1] == '\0') {
            c->args[c->n_args++] = a;
            only_args |= c->cmd->flags_first;
            continue;
        }
        if (streq(a, "--")) {
            only_args = true;
            continue;
        }
        a += a[1] == '-' ? 2 : 1;
        const char *eq = strchr(a, '=');
        struct str name = eq ? str_n(a, (size_t)(eq - a)) : str_of(a);
        if (str_eqz(name, "h") || str_eqz(name, "help"))
            return 1;
        const struct flag_def *d = find(c->cmd, name);
        if (!d)
            return unknown(c, name);
        if (d->kind != FLAG_BOOL && !eq && i + 1 == argc)
            return err_set(&c->err, -EINVAL, "flag needs an argument: -%s", d->name);
        if (d->kind != FLAG_BOOL)
            add_value(c, d, eq ? eq + 1 : argv[++i]);
        else if (add_boolean(c, d, eq ? eq + 1 : "true") < 0)
            return -EINVAL;
    }
    return 0;
}

void flag_accept(const struct cli *c, const char *name)
{
    for (size_t i = 0; i < c->n_values; i++)
        if (!name || streq(c->values[i].def->name, name))
            c->values[i].was_read = true;
}

const char *flag_text(const struct cli *c, const char *name)
{
    flag_accept(c, name);
    for (size_t i = c->n_values; i-- > 0;)
        if (streq(c->values[i].def->name, name))
            return c->values[i].text;
    return NULL;
}

bool flag_on(const struct cli *c, const char *name)
{
    const char *t = flag_text(c, name);
    return t && !streq(t, "false") && !streq(t, "0");
}

const char **flag_list(struct cli *c, const char *name)
{
    const char **l = arena_array(c->arena, const char *, c->n_values + 1);
    size_t n = 0;
    for (size_t i = 0; i < c->n_values; i++)
        if (streq(c->values[i].def->name, name))
            l[n++] = c->values[i].text;
    flag_accept(c, name);
    return l;
}

void flag_warn_ignored(const struct cli *c, const char *name, const char *reason)
{
    const struct flag_def *d = find(c->cmd, str_of(name));
    if (!d || !flag_text(c, name) || (d->kind == FLAG_BOOL && !flag_on(c, name)))
        return;
    fflush(stdout);
    fprintf(stderr, "Warning: -%s has no effect %s\n", name, reason);
}

void argument_warn_ignored(const char *argument, const char *reason)
{
    fprintf(stderr, "Warning: the argument \"%s\" has no effect %s\n", argument, reason);
}

void flags_warn_unread(const struct cli *c)
{
    /* A command that has not read one of these had nothing more to show, to ask or to wait for. */
    static const char fulfilled[] = "verbose, yes, y, detach, early-return";
    for (size_t i = 0; i < c->n_values; i++) {
        const struct flag_value *v = &c->values[i];
        if (!v->was_read && !isempty(v->text) && !list_has(fulfilled, v->def->name) &&
            !find_in(global_flags, str_of(v->def->name)))
            flag_warn_ignored(c, v->def->name, "in this use of the command");
    }
}

static void add_flags(struct buf *out, const char *title, const struct flag_def *d)
{
    if (d)
        buf_printf(out, "\n%s:\n", title);
    for (; d && d->name; d++)
        usage_add_option(out, d->name, d->arg, d->help);
}

/* Breaks a long example between unquoted words, so that it can be pasted into a shell. */
static void add_example(struct buf *out, const char *text)
{
    enum { WIDTH = 73 };
    buf_addz(out, "\nExample:\n  ");
    while (strlen(text) > WIDTH) {
        const char *end = memrchr(text, ' ', MIN(strcspn(text, "'\""), (size_t)WIDTH));
        if (!end)
            break;
        buf_printf(out, "%.*s \\\n    ", (int)(end - text), text);
        text = end + 1;
    }
    buf_printf(out, "%s\n", text);
}

void usage_format(const struct cli_command *cmd, struct buf *out)
{
    const size_t start = out->n;
    buf_printf(out, "Usage: nomad %s [options]", cmd->name);
    if (!isempty(cmd->args))
        buf_addz(out, out->n - start + strlen(cmd->args) < USAGE_WIDTH ? " " : "\n         ");
    buf_printf(out, "%s\n\n  ", cmd->args);
    usage_add_wrapped(out, cmd->help, 2);
    add_flags(out, "Options", cmd->flags);
    add_example(out, cmd->example);
    add_flags(out, "General Options", global_flags);
}

int misused(const struct cli_command *cmd)
{
    fprintf(stderr, "For additional help try 'nomad %s -help'\n", cmd->name);
    return streq(cmd->name, "job plan") ? 255 : 1;
}

int wrong_arguments(const struct cli_command *cmd)
{
    if (isempty(cmd->args))
        fprintf(stderr, "This command takes no arguments\n");
    else
        fprintf(stderr, "This command takes %s: %s\n",
                cmd->max_args == 1 ? "one argument" : "these arguments", cmd->args);
    return misused(cmd);
}
