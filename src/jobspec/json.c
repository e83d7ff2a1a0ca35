// SPDX-License-Identifier: Apache-2.0
/* Parses jobs in JSON, either in the API's format or in HCL's JSON syntax. The latter is converted
 * to HCL text, so that the HCL parser alone decides what it means. */
#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <strings.h>

#include "base/number.h"
#include "hcl/write.h"
#include "jobspec/jobspec.h"
#include "model/json.h"

static void tree_free(json_t **j)
{
    json_decref(*j);
}

struct writer {
    struct buf *out;
    enum hcl_dialect dialect; /* Jobs are HCL2, and other specifications are HCL1. */
};

/* Returns the position after the "}" of the ${…} or %{…} that starts at `p`. Strings inside may
 * contain braces. */
static const char *skip_template(const char *p)
{
    int depth = 0;
    bool quoted = false;
    for (; *p; p++) {
        if (quoted && *p == '\\' && p[1])
            p++;
        else if (*p == '"')
            quoted = !quoted;
        else if (!quoted && *p == '{')
            depth++;
        else if (!quoted && *p == '}' && --depth == 0)
            return p + 1;
    }
    return p;
}

/* In HCL2 a string is a template, whose expressions in ${…} are copied without escapes. */
static void add_text(const struct writer *w, const char *p)
{
    if (w->dialect == HCL_DIALECT_1) {
        hcl_write_string(w->out, p, w->dialect);
        return;
    }
    buf_addc(w->out, '"');
    while (*p) {
        bool opens = (*p == '$' || *p == '%') && p[1] == '{';
        if ((*p == '$' || *p == '%') && p[1] == *p && p[2] == '{') {
            buf_add(w->out, p, 3);
            p += 3;
        } else if (opens) {
            const char *end = skip_template(p);
            buf_add(w->out, p, (size_t)(end - p));
            p = end;
        } else {
            hcl_write_char(w->out, *p++);
        }
    }
    buf_addc(w->out, '"');
}

static void add_value(const struct writer *w, json_t *j)
{
    const char *key;
    json_t *item;
    switch (json_typeof(j)) {
    case JSON_OBJECT:
        buf_addz(w->out, "{");
        json_object_foreach(j, key, item)
        {
            add_text(w, key);
            buf_addz(w->out, " = ");
            add_value(w, item);
            buf_addz(w->out, ", ");
        }
        buf_addz(w->out, "}");
        return;
    case JSON_ARRAY:
        buf_addz(w->out, "[");
        for (size_t i = 0; i < json_array_size(j); i++) {
            add_value(w, json_array_get(j, i));
            buf_addz(w->out, ", ");
        }
        buf_addz(w->out, "]");
        return;
    case JSON_STRING:
        add_text(w, json_string_value(j));
        return;
    case JSON_INTEGER:
        number_add(w->out, val_int(json_integer_value(j)));
        return;
    case JSON_REAL:
        number_add(w->out, val_num(json_real_value(j)));
        return;
    default:
        buf_addz(w->out, json_is_null(j) ? "null" : json_is_true(j) ? "true" : "false");
    }
}

static void add_body(const struct writer *w, const struct schema *s, json_t *j);

static bool is_labelled(const struct schema *s)
{
    for (size_t i = 0; i < s->n_fields; i++)
        if (s->fields[i].flags & FF_LABEL)
            return true;
    return false;
}

/* An object becomes a block, and a list becomes one block per object. */
static void add_blocks(const struct writer *w, const char *type, const char *label,
                       const struct schema *s, json_t *j)
{
    for (size_t i = 0; i < json_array_size(j); i++)
        add_blocks(w, type, label, s, json_array_get(j, i));
    if (json_is_array(j))
        return;
    buf_addz(w->out, type);
    if (label) {
        buf_addc(w->out, ' ');
        add_text(w, label);
    }
    buf_addz(w->out, " {\n");
    add_body(w, s, j);
    buf_addz(w->out, "}\n");
}

static void add_labelled(const struct writer *w, const char *type, const struct schema *s,
                         json_t *j)
{
    const char *label;
    json_t *item;
    for (size_t i = 0; i < json_array_size(j); i++)
        add_labelled(w, type, s, json_array_get(j, i));
    json_object_foreach(j, label, item)
    {
        add_blocks(w, type, label, s, item);
    }
}

/* A map of strings is written as an attribute, because its keys need not be identifiers. */
static void add_member(const struct writer *w, const struct schema *s, const char *key, json_t *j)
{
    const struct field *f = NULL;
    for (size_t i = 0; s && i < s->n_fields && !f; i++)
        f = streq(s->fields[i].hcl, key) ? &s->fields[i] : NULL;
    const struct schema *sub = f && f->flags & FF_BLOCK ? f->sub : NULL;
    if (s == &job_schema && streq(key, "task"))
        sub = &task_schema;
    bool blocks = json_is_object(j) || (json_array_size(j) && json_is_object(json_array_get(j, 0)));
    if (blocks && sub && is_labelled(sub)) {
        add_labelled(w, key, sub, j);
    } else if (blocks && f && f->flags & FF_BLOCK && (f->type != FT_SMAP || json_is_array(j))) {
        add_blocks(w, key, NULL, sub, j);
    } else {
        hcl_write_key(w->out, key, w->dialect);
        buf_addz(w->out, " = ");
        add_value(w, j);
        buf_addc(w->out, '\n');
    }
}

static void add_body(const struct writer *w, const struct schema *s, json_t *j)
{
    const char *key;
    json_t *item;
    json_object_foreach(j, key, item)
    {
        if (!streq(key, "//")) /* This key is a comment. */
            add_member(w, s, key, item);
    }
}

/* A variable's type is written as an expression, not as a string. */
static void add_variable(const struct writer *w, const char *name, json_t *j)
{
    const char *key;
    json_t *item;
    buf_addz(w->out, "variable ");
    add_text(w, name);
    buf_addz(w->out, " {\n");
    json_object_foreach(j, key, item)
    {
        if (streq(key, "type") && json_is_string(item))
            buf_printf(w->out, "type = %s\n", json_string_value(item));
        else if (streq(key, "validation"))
            add_blocks(w, key, NULL, NULL, item);
        else
            add_member(w, NULL, key, item);
    }
    buf_addz(w->out, "}\n");
}

static void add_variables(const struct writer *w, json_t *j)
{
    const char *name;
    json_t *item;
    json_object_foreach(j, name, item)
    {
        add_variable(w, name, item);
    }
}

static void add_file(const struct writer *w, json_t *root)
{
    const char *key;
    json_t *item;
    json_object_foreach(root, key, item)
    {
        if (streq(key, "job"))
            add_labelled(w, key, &job_schema, item);
        else if (streq(key, "variable"))
            add_variables(w, item);
        else if (streq(key, "variables") || streq(key, "locals"))
            add_blocks(w, key, NULL, NULL, item);
        else if (!streq(key, "//"))
            add_member(w, NULL, key, item);
    }
}

/* The API's names begin with a capital letter, and those of HCL never do. */
static bool has_api_names(json_t *root)
{
    for (void *at = json_object_iter(root); at; at = json_object_iter_next(root, at))
        if (isupper((unsigned char)*json_object_iter_key(at)))
            return true;
    return false;
}

int jobspec_spec_of_json(const char *filename, struct str text, const struct schema *s,
                         const char *block, struct buf *out, struct err *err)
{
    __attribute__((cleanup(tree_free))) json_t *root = NULL;
    json_error_t e;
    if (!(root = json_loadb(text.n ? text.p : "", text.n, 0, &e)))
        return err_set(err, -EINVAL, "%s:%d:%d: %s", filename, e.line, e.column, e.text);
    if (!json_is_object(root))
        return err_set(err, -EINVAL, "%s: a specification is one object, not a list", filename);
    const struct writer w = {out, HCL_DIALECT_1};
    if (block && json_object_get(root, block))
        add_labelled(&w, block, s, json_object_get(root, block));
    else if (!block && !has_api_names(root))
        add_body(&w, s, root);
    return out->failed ? -ENOMEM : 0;
}

/* Distinguishes HCL's {"job": {"name": {…}}} from an API job under a lower-case "job" key. */
static bool is_job_file(json_t *root)
{
    json_t *job = json_object_get(root, "job");
    if (json_is_array(job))
        return true;
    return json_is_object(job) && !json_object_get(job, "ID") &&
           !json_object_get(job, "TaskGroups");
}

/* Clears a field that the file does not set, so that it does not keep the field table's default. */
static void drop_unset(json_t *job, const char *name, const char **field)
{
    const char *key;
    json_t *item;
    json_object_foreach(job, key, item)
    {
        if (strcasecmp(key, name) == 0 && !json_is_null(item))
            return;
    }
    *field = NULL;
}

int jobspec_parse_json(struct arena *a, const char *filename, struct str text,
                       const struct hcl_options *opts, struct strs *unknown, struct job **ret,
                       struct err *err)
{
    __attribute__((cleanup(tree_free))) json_t *root = NULL;
    cleanup_buf struct buf b = {0};
    json_error_t e;
    if (!(root = json_loadb(text.n ? text.p : "", text.n, 0, &e)))
        return err_set(err, -EINVAL, "%s:%d:%d: %s", filename, e.line, e.column, e.text);
    if (is_job_file(root)) {
        add_file(&(struct writer){&b, HCL_DIALECT_2}, root);
        return b.failed ? -ENOMEM
                        : jobspec_parse_hcl(a, arena_printf(a, "%s, written as HCL", filename),
                                            buf_str(&b), opts, ret, err);
    }
    json_t *inner = json_object_get(root, "Job");
    char *own = inner ? json_dumps(inner, 0) : NULL;
    int r = model_from_json_noting(&job_schema, a, own ? str_of(own) : text, "Job", 0, unknown,
                                   (void **)ret, err);
    free(own);
    if (r == 0)
        r = job_check_limits(*ret, err);
    if (r == 0 && unknown)
        r = jobspec_refuse_fields(&job_schema, unknown, err);
    if (opts && opts->notes && (opts->n_var_files || (opts->vars && *opts->vars)))
        buf_addz(opts->notes,
                 "Warning: -var and -var-file have no effect on a job in the API's JSON\n");
    if (r < 0)
        return err_wrap(err, r, "%s", filename);
    drop_unset(inner ? inner : root, "Region", &(*ret)->region);
    drop_unset(inner ? inner : root, "Namespace", &(*ret)->ns);
    return 0;
}
