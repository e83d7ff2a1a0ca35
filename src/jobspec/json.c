// SPDX-License-Identifier: Apache-2.0
/* Jobs in JSON: as the API has them, or as job files in the JSON form of HCL. That one is written
 * as a job file, whose reader then has the only word on what is in it. */
#include <errno.h>
#include <jansson.h>
#include <strings.h>

#include "base/number.h"
#include "jobspec/jobspec.h"
#include "model/json.h"

static void tree_free(json_t **j)
{
    json_decref(*j);
}

static void add_plain(struct buf *b, char c)
{
    if (c == '"' || c == '\\')
        buf_printf(b, "\\%c", c);
    else if (c == '\n')
        buf_addz(b, "\\n");
    else if ((unsigned char)c < 0x20)
        buf_printf(b, "\\u%04x", (unsigned char)c);
    else
        buf_addc(b, c);
}

/* Behind the "}" of the ${…} or %{…} that starts at p; its texts may hold braces. */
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

/* A text is a template: what stands in ${…} is an expression as it is. */
static void add_text(struct buf *b, const char *p)
{
    buf_addc(b, '"');
    while (*p) {
        bool opens = (*p == '$' || *p == '%') && p[1] == '{';
        if ((*p == '$' || *p == '%') && p[1] == *p && p[2] == '{') {
            buf_add(b, p, 3);
            p += 3;
        } else if (opens) {
            const char *end = skip_template(p);
            buf_add(b, p, (size_t)(end - p));
            p = end;
        } else {
            add_plain(b, *p++);
        }
    }
    buf_addc(b, '"');
}

static void add_value(struct buf *b, json_t *j)
{
    const char *key;
    json_t *item;
    switch (json_typeof(j)) {
    case JSON_OBJECT:
        buf_addz(b, "{");
        json_object_foreach(j, key, item)
        {
            add_text(b, key);
            buf_addz(b, " = ");
            add_value(b, item);
            buf_addz(b, ", ");
        }
        buf_addz(b, "}");
        return;
    case JSON_ARRAY:
        buf_addz(b, "[");
        for (size_t i = 0; i < json_array_size(j); i++) {
            add_value(b, json_array_get(j, i));
            buf_addz(b, ", ");
        }
        buf_addz(b, "]");
        return;
    case JSON_STRING:
        add_text(b, json_string_value(j));
        return;
    case JSON_INTEGER:
        number_add(b, val_int(json_integer_value(j)));
        return;
    case JSON_REAL:
        number_add(b, val_num(json_real_value(j)));
        return;
    default:
        buf_addz(b, json_is_null(j) ? "null" : json_is_true(j) ? "true" : "false");
    }
}

static void add_body(struct buf *b, const struct schema *s, json_t *j);

static bool is_labelled(const struct schema *s)
{
    for (size_t i = 0; i < s->n_fields; i++)
        if (s->fields[i].flags & FF_LABEL)
            return true;
    return false;
}

/* An object is a block, a list one for each of its objects. */
static void add_blocks(struct buf *b, const char *type, const char *label, const struct schema *s,
                       json_t *j)
{
    for (size_t i = 0; i < json_array_size(j); i++)
        add_blocks(b, type, label, s, json_array_get(j, i));
    if (json_is_array(j))
        return;
    buf_addz(b, type);
    if (label) {
        buf_addc(b, ' ');
        add_text(b, label);
    }
    buf_addz(b, " {\n");
    add_body(b, s, j);
    buf_addz(b, "}\n");
}

static void add_labelled(struct buf *b, const char *type, const struct schema *s, json_t *j)
{
    const char *label;
    json_t *item;
    for (size_t i = 0; i < json_array_size(j); i++)
        add_labelled(b, type, s, json_array_get(j, i));
    json_object_foreach(j, label, item)
    {
        add_blocks(b, type, label, s, item);
    }
}

/* A map of texts is an argument: its keys may be no names. */
static void add_member(struct buf *b, const struct schema *s, const char *key, json_t *j)
{
    const struct field *f = NULL;
    for (size_t i = 0; s && i < s->n_fields && !f; i++)
        f = streq(s->fields[i].hcl, key) ? &s->fields[i] : NULL;
    const struct schema *sub = f && f->flags & FF_BLOCK ? f->sub : NULL;
    if (s == &job_schema && streq(key, "task"))
        sub = &task_schema;
    bool blocks = json_is_object(j) || (json_array_size(j) && json_is_object(json_array_get(j, 0)));
    if (blocks && sub && is_labelled(sub)) {
        add_labelled(b, key, sub, j);
    } else if (blocks && f && f->flags & FF_BLOCK && (f->type != FT_SMAP || json_is_array(j))) {
        add_blocks(b, key, NULL, sub, j);
    } else {
        buf_printf(b, "%s = ", key);
        add_value(b, j);
        buf_addc(b, '\n');
    }
}

static void add_body(struct buf *b, const struct schema *s, json_t *j)
{
    const char *key;
    json_t *item;
    json_object_foreach(j, key, item)
    {
        if (!streq(key, "//")) /* a remark */
            add_member(b, s, key, item);
    }
}

/* The type is an expression, not a text. */
static void add_variable(struct buf *b, const char *name, json_t *j)
{
    const char *key;
    json_t *item;
    buf_addz(b, "variable ");
    add_text(b, name);
    buf_addz(b, " {\n");
    json_object_foreach(j, key, item)
    {
        if (streq(key, "type") && json_is_string(item))
            buf_printf(b, "type = %s\n", json_string_value(item));
        else if (streq(key, "validation"))
            add_blocks(b, key, NULL, NULL, item);
        else
            add_member(b, NULL, key, item);
    }
    buf_addz(b, "}\n");
}

static void add_variables(struct buf *b, json_t *j)
{
    const char *name;
    json_t *item;
    json_object_foreach(j, name, item)
    {
        add_variable(b, name, item);
    }
}

static void add_file(struct buf *b, json_t *root)
{
    const char *key;
    json_t *item;
    json_object_foreach(root, key, item)
    {
        if (streq(key, "job"))
            add_labelled(b, key, &job_schema, item);
        else if (streq(key, "variable"))
            add_variables(b, item);
        else if (streq(key, "variables") || streq(key, "locals"))
            add_blocks(b, key, NULL, NULL, item);
        else if (!streq(key, "//"))
            add_member(b, NULL, key, item);
    }
}

int jobspec_spec_of_json(const char *filename, struct str text, const struct schema *s,
                         const char *block, struct buf *out, struct err *err)
{
    __attribute__((cleanup(tree_free))) json_t *root = NULL;
    json_error_t e;
    if (!(root = json_loadb(text.n ? text.p : "", text.n, 0, &e)))
        return err_set(err, -EINVAL, "%s:%d:%d: %s", filename, e.line, e.column, e.text);
    if (block && json_object_get(root, block))
        add_labelled(out, block, s, json_object_get(root, block));
    else if (!block && !json_object_get(root, "Name"))
        add_body(out, s, root);
    return out->failed ? -ENOMEM : 0;
}

/* {"job": {"name": {…}}}, and not a job of the API under a key of any case. */
static bool is_job_file(json_t *root)
{
    json_t *job = json_object_get(root, "job");
    if (json_is_array(job))
        return true;
    return json_is_object(job) && !json_object_get(job, "ID") &&
           !json_object_get(job, "TaskGroups");
}

/* What the file leaves open stays open, where the schema has a default. */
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
        add_file(&b, root);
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
    if (r < 0)
        return err_wrap(err, r, "%s", filename);
    drop_unset(inner ? inner : root, "Region", &(*ret)->region);
    drop_unset(inner ? inner : root, "Namespace", &(*ret)->ns);
    return 0;
}
