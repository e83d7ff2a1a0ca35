// SPDX-License-Identifier: Apache-2.0
/* A job as a job file, by the field tables: what equals its default is left out. */
#include <errno.h>

#include "base/number.h"
#include "hcl/write.h"
#include "jobspec/jobspec.h"

struct printer {
    struct buf *out;
    struct arena *arena; /* for objects with the defaults */
    int depth;
};

static void indent(struct printer *p)
{
    buf_printf(p->out, "%*s", p->depth * 2, "");
}

static size_t name_len(const char *z)
{
    size_t n = 0;
    while ((z[n] >= 'a' && z[n] <= 'z') || (z[n] >= 'A' && z[n] <= 'Z') || z[n] == '_' ||
           (n && ((z[n] >= '0' && z[n] <= '9') || z[n] == '-')))
        n++;
    return n;
}

/* The length of a ["name"], or 0. */
static size_t index_len(const char *z)
{
    size_t n = has_prefix(z, "[\"") ? strcspn(z + 2, "\"\\$%\n") : 0;
    return n && has_prefix(z + 2 + n, "\"]") ? n + 4 : 0;
}

/* The length of a ${attr.name} or ${env["NAME"]}, which job files leave for the node, or 0. Any
 * other ${ was written as $${. */
static size_t reference_len(const char *z)
{
    static const char *const heads[] = {"${attr.", "${meta.",   "${node.",  "${env.",
                                        "${env[",  "${device.", "${NOMAD_", "${meta["};
    bool known = false;
    for (size_t i = 0; i < ARRAY_LEN(heads); i++)
        known |= has_prefix(z, heads[i]);
    size_t at = known ? 2 + name_len(z + 2) : 0, n = 0;
    do {
        at += n;
        n = z[at] == '.' ? name_len(z + at + 1) : index_len(z + at);
        n += n && z[at] == '.';
    } while (known && n);
    return known && z[at] == '}' ? at + 1 : 0;
}

static void add_text(struct printer *p, const char *text, bool quoted)
{
    for (const char *c = text; *c;) {
        size_t n = c > text && c[-1] == '$' ? 0 : reference_len(c); /* $${ would be a plain ${ */
        if (n) {
            buf_add(p->out, c, n);
            c += n;
            continue;
        }
        if (has_prefix(c, "${") || has_prefix(c, "%{"))
            buf_addc(p->out, *c);
        if (quoted)
            hcl_write_char(p->out, *c++);
        else
            buf_addc(p->out, *c++);
    }
}

static void add_string(struct printer *p, const char *text)
{
    text = nonull(text);
    size_t n = strlen(text);
    bool lines = n > 1 && text[n - 1] == '\n' && !strstr(text, "EOT") && !strchr(text, '\r');
    buf_addz(p->out, lines ? "<<EOT\n" : "\"");
    add_text(p, text, !lines);
    buf_addz(p->out, lines ? "EOT" : "\"");
}

/* The end mark of a heredoc wants a line of its own. */
static void end_item(struct printer *p, bool last)
{
    if (p->out->n > 3 && memcmp(p->out->p + p->out->n - 3, "EOT", 3) == 0)
        buf_addc(p->out, '\n');
    buf_addz(p->out, last ? "" : ", ");
}

static void add_val(struct printer *p, struct val v)
{
    switch (v.type) {
    case VAL_BOOL:
        buf_addz(p->out, v.b ? "true" : "false");
        return;
    case VAL_INT:
    case VAL_NUM:
        number_add(p->out, v);
        return;
    case VAL_STR:
        add_string(p, v.s.p);
        return;
    case VAL_LIST:
        buf_addc(p->out, '[');
        for (size_t i = 0; i < v.list.n; i++) {
            add_val(p, v.list.items[i]);
            end_item(p, i + 1 == v.list.n);
        }
        buf_addc(p->out, ']');
        return;
    case VAL_MAP:
        buf_addz(p->out, "{\n");
        p->depth++;
        for (size_t i = 0; i < v.map.n; i++) {
            indent(p);
            hcl_write_key(p->out, v.map.entries[i].key.p, HCL_DIALECT_2);
            buf_addz(p->out, " = ");
            add_val(p, v.map.entries[i].value);
            buf_addc(p->out, '\n');
        }
        p->depth--;
        indent(p);
        buf_addc(p->out, '}');
        return;
    default:
        buf_addz(p->out, "null");
    }
}

static void open_block(struct printer *p, const char *type, const char *label)
{
    indent(p);
    buf_addz(p->out, type);
    if (label) {
        buf_addc(p->out, ' ');
        hcl_write_string(p->out, label, HCL_DIALECT_2);
    }
    buf_addz(p->out, " {\n");
    p->depth++;
}

static void close_block(struct printer *p)
{
    p->depth--;
    indent(p);
    buf_addz(p->out, "}\n");
}

static int print_fields(struct printer *p, const struct schema *s, const void *obj);

/* Every job gets these blocks with their defaults. Any other block has a meaning even when it is
 * empty, as `parameterized` and `vault` have. */
static bool is_implied(const struct schema *s)
{
    return s == &log_config_schema || s == &ephemeral_disk_schema || s == &resources_schema;
}

static int print_object(struct printer *p, const char *type, const struct schema *s,
                        const void *obj)
{
    size_t before = p->out->n;
    const char *label = NULL;
    for (size_t i = 0; i < s->n_fields; i++)
        if (s->fields[i].flags & FF_LABEL)
            label = nonull(*(const char **)field_ptr(&s->fields[i], obj));
    open_block(p, type, label);
    size_t start = p->out->n;
    int r = print_fields(p, s, obj);
    const bool moot = p->out->n == start && is_implied(s);
    close_block(p);
    if (moot && !p->out->failed)
        p->out->n = before;
    return r;
}

static void print_smap(struct printer *p, const char *type, const struct smap *m)
{
    open_block(p, type, NULL);
    for (size_t i = 0; i < m->n; i++) {
        indent(p);
        hcl_write_key(p->out, m->items[i].key, HCL_DIALECT_2);
        buf_addz(p->out, " = ");
        add_string(p, m->items[i].value);
        buf_addc(p->out, '\n');
    }
    close_block(p);
}

static void print_map(struct printer *p, const char *type, struct val v)
{
    open_block(p, type, NULL);
    for (size_t i = 0; i < v.map.n; i++) {
        indent(p);
        hcl_write_key(p->out, v.map.entries[i].key.p, HCL_DIALECT_2);
        buf_addz(p->out, " = ");
        add_val(p, v.map.entries[i].value);
        buf_addc(p->out, '\n');
    }
    close_block(p);
}

static void add_scalar(struct printer *p, const struct field *f, const void *at)
{
    const struct strs *l = at;
    switch ((enum ftype)f->type) {
    case FT_BOOL:
    case FT_TRI:
        buf_addz(p->out, *(const int8_t *)at ? "true" : "false");
        return;
    case FT_INT:
    case FT_UINT:
        buf_printf(p->out, "%lld", (long long)*(const int64_t *)at);
        return;
    case FT_DUR:
        buf_addc(p->out, '"');
        duration_format(p->out, *(const nsec_t *)at);
        buf_addc(p->out, '"');
        return;
    case FT_ENUM:
        buf_printf(p->out, "\"%s\"", enum_text(f->texts, *(const int32_t *)at));
        return;
    case FT_STR:
        add_string(p, *(const char *const *)at);
        return;
    case FT_STRS:
        buf_addc(p->out, '[');
        for (size_t i = 0; i < l->n; i++) {
            add_string(p, l->items[i]);
            end_item(p, i + 1 == l->n);
        }
        buf_addc(p->out, ']');
        return;
    default:
        assert(!"job files have no other scalars");
    }
}

static bool is_default(const struct field *f, const void *obj, const void *plain)
{
    const void *a = field_ptr(f, obj), *b = field_ptr(f, plain);
    if (f->type == FT_STR)
        return streq(*(const char *const *)a, *(const char *const *)b);
    return f->type == FT_STRS ? field_is_empty(f, obj) : memcmp(a, b, f->size) == 0;
}

static int print_field(struct printer *p, const struct field *f, const void *obj, const void *plain)
{
    const void *at = field_ptr(f, obj);
    const struct omap *m = at;
    int r = 0;
    switch ((enum ftype)f->type) {
    case FT_OBJ:
        return *(void *const *)at ? print_object(p, f->hcl, f->sub, *(void *const *)at) : 0;
    case FT_OBJS:
        OBJS_FOR (void, o, *(const struct objs *)at)
            r = r < 0 ? r : print_object(p, f->hcl, f->sub, o);
        return r;
    case FT_OMAP:
        for (size_t i = 0; r == 0 && i < m->n; i++)
            r = print_object(p, f->hcl, f->sub, m->items[i].value);
        return r;
    case FT_SMAP:
        if (!field_is_empty(f, obj))
            print_smap(p, f->flags & FF_BLOCK ? f->hcl : arena_printf(p->arena, "%s =", f->hcl),
                       at);
        return 0;
    case FT_VAL:
        if (((const struct val *)at)->type == VAL_MAP)
            print_map(p, f->hcl, *(const struct val *)at);
        return 0;
    default:
        if (is_default(f, obj, plain) || (f->flags & FF_OPT && field_is_empty(f, obj)))
            return 0;
        indent(p);
        buf_printf(p->out, "%s = ", f->hcl);
        add_scalar(p, f, at);
        buf_addc(p->out, '\n');
        return 0;
    }
}

static int print_fields(struct printer *p, const struct schema *s, const void *obj)
{
    void *plain = model_new(s, p->arena);
    int r = plain ? 0 : -ENOMEM;
    if (plain && s == &job_schema) { /* without a region and namespace, a file goes anywhere */
        struct job *j = plain;
        j->name = ((const struct job *)obj)->id;
        j->region = j->ns = NULL;
    }
    if (s == &network_resource_schema) /* static ports are a list of their own */
        OBJS_FOR (struct port, port, ((const struct network_resource *)obj)->reserved_ports)
            r = r < 0 ? r : print_object(p, "port", &port_schema, port);
    if (s == &task_schema && ((const struct task *)obj)->identity)
        r = print_object(p, "identity", &identity_schema, ((const struct task *)obj)->identity);
    for (size_t i = 0; r == 0 && i < s->n_fields; i++)
        if (s->fields[i].hcl && !(s->fields[i].flags & FF_LABEL))
            r = print_field(p, &s->fields[i], obj, plain);
    return r;
}

int job_print_hcl(const struct job *j, struct buf *out)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct printer p = {.out = out, .arena = a};
    struct job copy = *j;
    int r = a && job_expand_update(a, &copy) == 0 ? print_object(&p, "job", &job_schema, &copy)
                                                  : -ENOMEM;
    return r < 0 || out->failed ? -ENOMEM : 0;
}
