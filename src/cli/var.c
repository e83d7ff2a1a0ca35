// SPDX-License-Identifier: Apache-2.0
#include "cli/var.h"

#include <errno.h>

#include "cli/spec.h"
#include "hcl/write.h"
#include "template/template.h"

/* --- output --- */

const char *var_format(struct cli *c, const char *def, const char *allowed)
{
    const char *out = flag_text(c, "out"), *template = flag_text(c, "template");
    struct template *t;
    out = out ? out : def;
    if (!list_has(allowed, out)) {
        fail(c, "Invalid value for \"-out\"; valid values are [%s]", allowed);
        return NULL;
    }
    if (!streq(out, "go-template")) {
        if (isempty(template))
            return out;
        fail(c, "The '-template' flag is only valid when using 'go-template' formatting");
        return NULL;
    }
    if (isempty(template)) {
        fail(c, "A template must be supplied using '-template' when using go-template formatting");
        return NULL;
    }
    if (template_parse(c->arena, str_of(template), &t, &c->err) < 0) {
        fail(c, "Error parsing the template: %s", c->err.text);
        return NULL;
    }
    c->template = t; /* print_json() applies the template. */
    return out;
}

static void show_table(struct cli *c, const struct variable *v)
{
    struct table t = {{0}}, items = {{0}};
    table_row(&t, "Namespace", v->ns);
    table_row(&t, "Path", v->path);
    table_row(&t, "Create Time", time_text(c, v->create_time));
    if (v->create_time != v->modify_time)
        table_row(&t, "Modify Time", time_text(c, v->modify_time));
    table_row(&t, "Check Index", number(c, (int64_t)v->modify_index));
    say("%s", kv_format(c->arena, &t));
    say("%s", colorize(c, "\n[bold]Items[reset]"));
    for (size_t i = 0; i < v->items.n; i++)
        table_row(&items, v->items.items[i].key, nonull(v->items.items[i].value));
    say("%s", kv_format(c->arena, &items));
}

/* Specifications of variables are HCL1. */
static const char *quoted(struct cli *c, const char *text)
{
    cleanup_buf struct buf b = {0};
    hcl_write_string(&b, text, HCL_DIALECT_1);
    return arena_str(c->arena, buf_str(&b));
}

static const char *key_text(struct cli *c, const char *key)
{
    cleanup_buf struct buf b = {0};
    hcl_write_key(&b, key, HCL_DIALECT_1);
    return arena_str(c->arena, buf_str(&b));
}

static void show_hcl(struct cli *c, const struct variable *v)
{
    size_t width = 0;
    say_data_follows();
    say("\nnamespace    = %s", quoted(c, v->ns));
    say("path         = %s", quoted(c, v->path));
    say("create_index = %llu  # Set by server", (unsigned long long)v->create_index);
    say("modify_index = %llu  # Set by server; consulted for check-and-set",
        (unsigned long long)v->modify_index);
    say("create_time  = %lld   # Set by server", (long long)v->create_time);
    say("modify_time  = %lld   # Set by server", (long long)v->modify_time);
    say("\nitems = {");
    for (int printing = 0; printing < 2; printing++)
        for (size_t i = 0; i < v->items.n; i++) {
            const struct skv *e = &v->items.items[i];
            const char *key = key_text(c, e->key);
            if (printing)
                say("  %*s = %s", (int)width, key, quoted(c, e->value));
            width = MAX(width, strlen(key));
        }
    say("}");
}

int var_show(struct cli *c, const char *format, const struct variable *v)
{
    if (streq(format, "table"))
        show_table(c, v);
    else if (streq(format, "hcl"))
        show_hcl(c, v);
    else if (!streq(format, "none"))
        say("%s", print_json(c, &variable_schema, v));
    return 0;
}

/* --- requests --- */

const char *var_path(struct cli *c, const char *text)
{
    if (streq(c->ns, "*")) {
        fail(c, "The wildcard namespace (\"*\") is not valid for this command.");
        return NULL;
    }
    text += strspn(text, " \t\n/");
    size_t n = strlen(text);
    while (n && strchr(" \t\n/", text[n - 1]))
        n--;
    return arena_strndup(c->arena, text, n);
}

/* Slashes in the path are not escaped. */
const char *var_url(struct cli *c, const char *path, const char *query)
{
    struct buf b = {0};
    for (const char *p = url_escape(c, path); *p; p++) {
        bool slash = strncmp(p, "%2F", 3) == 0;
        buf_addc(&b, slash ? '/' : *p);
        p += slash ? 2 : 0;
    }
    const char *url = arena_printf(c->arena, "/v1/var/%s%s", nonull(b.p), query);
    buf_free(&b);
    return url;
}

int var_send(struct cli *c, const char *method, const char *url, const struct variable *v,
             struct variable **ret)
{
    struct buf body = {0};
    *ret = NULL;
    if (v)
        model_json(&variable_schema, v, &body, 0);
    struct answer a = api_call(c, method, url, body.p);
    int r = a.status == 200 || a.status == 204 ? 0 : a.status ? (int)a.status : -EIO;
    if ((a.status == 200 || a.status == 409) && a.body.n &&
        model_from_json(&variable_schema, c->arena, buf_str(&a.body), "", 0, (void **)ret,
                        r == 0 ? &c->err : &(struct err){0}) < 0 &&
        r == 0)
        r = -EBADMSG;
    buf_free(&body);
    buf_free(&a.body);
    return r;
}

int var_conflict(struct cli *c, uint64_t index, const struct variable *current)
{
    unsigned long long stored = current ? current->modify_index : 0;
    if (current && !stored && current->lock)
        return fail(c, "Variable \"%s\" is locked by another holder", current->path);
    fail(c, "%s", colorize(c, "\n[bold]Check-and-Set conflict[reset]\n"));
    fail(c, "    The check-index %llu does not match the server's, which is %llu.",
         (unsigned long long)index, stored);
    if (stored)
        fail(c, "    The variable was last changed on %s.", time_text(c, current->modify_time));
    return fail(c, "    To proceed anyway, %s -check-index=%llu.\n",
                streq(c->cmd->name, "var put") ? "add -force or" : "use", stored);
}

int var_check_index(struct cli *c, uint64_t *ret, bool *ret_given)
{
    const char *text = flag_text(c, "check-index");
    *ret_given = !isempty(text);
    int r = *ret_given ? parse_u64(str_of(text), ret) : 0;
    return r < 0 ? fail(c, "Invalid -check-index value \"%s\": %s", text,
                        r == -ERANGE ? "out of range for uint64" : "not parsable as uint64")
                 : 0;
}

/* --- specifications --- */

int var_read_spec(struct cli *c, const char *file, const char *path, struct variable **ret)
{
    static const struct spec_format format = {.schema = &variable_schema};
    struct variable *v;
    if (file && read_spec(c, file, &format, (void **)&v) < 0)
        return fail(c, "Failed to parse variable data: %s", c->err.text);
    if (!file && !(v = model_new(&variable_schema, c->arena)))
        return fail(c, "out of memory");
    bool moved =
        (!isempty(path) && !streq(path, v->path)) || (!isempty(c->ns) && !streq(c->ns, v->ns));
    if (!isempty(path))
        v->path = path;
    if (!isempty(c->ns))
        v->ns = c->ns;
    if (moved) /* The copy is a new variable. */
        v->create_index = v->modify_index = 0, v->create_time = v->modify_time = 0;
    if (isempty(v->path))
        return fail(c, "Failed to parse variable data: a path is missing");
    *ret = v;
    return 0;
}
