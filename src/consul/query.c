// SPDX-License-Identifier: Apache-2.0
#include "consul/query.h"

#include <errno.h>
#include <stdlib.h>

#include "base/base64.h"
#include "base/percent.h"
#include "base/text.h"
#include "consul/consul.h"
#include "model/json.h"

#define ONLY_PASSING "&passing=1"

enum consul_status { PASSING, WARNING, CRITICAL, MAINTENANCE, N_STATUSES };
static const char *const statuses[] = {"passing", "warning", "critical", "maintenance"};

typedef int shape_cb(const struct consul_query *q, struct arena *a, struct val *v);
static shape_cb key_text, key_values, filter_services, sort_nodes, sort_strings, sort_tags;

struct consul_form {
    const char *function, *path;
    const char *params; /* Fixed query parameters. */
    const char *parts; /* The marks that may follow the name: "?query @datacenter ~near |filter". */
    const char *name;  /* The punctuation allowed in the name, or NULL for any. */
    const char *separator; /* The separator that joins several arguments. */
    shape_cb *shape;       /* Optionally transforms the response. Returns 0, -EINVAL or -ENOMEM. */
    bool nameless, tagged, polled;
};

#define KEYS(FUNCTION)                                                                             \
    {                                                                                              \
        FUNCTION, "/v1/kv/", "&recurse=", "?@", .shape = key_values                                \
    }
#define KEY(FUNCTION)                                                                              \
    {                                                                                              \
        FUNCTION, "/v1/kv/", "", "?@", .shape = key_text                                           \
    }

/* The template engine requests keyExists and keyOrDefault as "key", and safeLs as "ls". */
static const struct consul_form forms[] = {
    KEY("key"),
    KEYS("ls"),
    KEYS("tree"),
    {"service", "/v1/health/service/", "", "?@~|", "_-.=:", "|", filter_services, .tagged = true},
    {"services", "/v1/catalog/services", "", "?@", "", "", sort_tags, .nameless = true},
    {"node", "/v1/catalog/node/", "", "?@", "_-.", "", NULL, .nameless = true},
    {"nodes", "/v1/catalog/nodes", "", "?@~", "", "", sort_nodes, .nameless = true},
    {"datacenters", "/v1/catalog/datacenters", "", "", "", "", sort_strings, .nameless = true,
     .polled = true},
};

const char *const consul_query_functions[] = {"key",  "ls",    "tree",        "service", "services",
                                              "node", "nodes", "datacenters", NULL};

/* ---- parsing queries ---- */

struct query_parser {
    struct arena *arena;
    const struct consul_form *form;
    const char *text; /* The whole query, for error messages. */
    struct buf params;
    struct consul_query *q;
    struct err *err;
};

static int syntax_error(const struct query_parser *r, const char *why)
{
    return err_set(r->err, -EINVAL, "%s \"%s\": %s", r->form->function, r->text, why);
}

static bool is_word(char c, const char *more)
{
    return (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z') || (c && strchr(more, c));
}

static size_t word_length(const char *s, const char *more)
{
    size_t n = 0;
    while (is_word(s[n], more))
        n++;
    return n;
}

/* Consul redirects a path with empty parts to the one without them, so they are left out. */
static void add_path(struct buf *b, struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != '/')
            percent_encode(b, str_n(s.p + i, 1));
        else if (!str_has_suffix(buf_str(b), "/"))
            buf_addc(b, '/');
}

static void add_param(struct query_parser *r, const char *name, struct str value)
{
    buf_printf(&r->params, "&%s=", name);
    percent_encode(&r->params, value);
}

/* "ns=team&partition=x" */
static int read_params(struct query_parser *r, struct str s)
{
    static const char *const known[] = {"partition", "peer", "sameness-group"};
    while (s.n) {
        const char *amp = memchr(s.p, '&', s.n);
        struct str one = str_n(s.p, amp ? (size_t)(amp - s.p) : s.n);
        const char *eq = memchr(nonull(one.p), '=', one.n);
        struct str name = str_n(one.p, eq ? (size_t)(eq - one.p) : one.n);
        struct str value = eq ? str_n(eq + 1, one.n - name.n - 1) : str_of("");
        size_t i = 0;
        s = str_n(s.p + one.n + (amp != NULL), s.n - one.n - (amp != NULL));
        if (one.n == 0)
            continue;
        if (str_eqz(name, "ns")) {
            r->q->ns = value.n ? arena_strndup(r->arena, value.p, value.n) : NULL;
            continue;
        }
        while (i < ARRAY_LEN(known) && !str_eqz(name, known[i]))
            i++;
        if (i == ARRAY_LEN(known))
            return syntax_error(r, "of queries it takes ns, partition, peer and sameness-group");
        if (value.n)
            add_param(r, known[i], value);
    }
    return 0;
}

static int read_statuses(struct query_parser *r, struct str s)
{
    r->q->statuses = 0;
    while (s.n) {
        const char *comma = memchr(s.p, ',', s.n);
        struct str one = str_n(s.p, comma ? (size_t)(comma - s.p) : s.n);
        unsigned found = str_eqz(one, "any") ? (1U << N_STATUSES) - 1 : 0;
        for (unsigned i = 0; i < N_STATUSES; i++)
            if (str_eqz(one, statuses[i]))
                found = 1U << i;
        if (!found && one.n)
            return syntax_error(r, "a filter is any, passing, warning, critical or maintenance");
        r->q->statuses |= found;
        s = str_n(s.p + one.n + (comma != NULL), s.n - one.n - (comma != NULL));
    }
    return 0;
}

static int read_part(struct query_parser *r, char mark, struct str s)
{
    switch (mark) {
    case '?':
        return read_params(r, s);
    case '|':
        return read_statuses(r, s);
    case '~':
        r->q->near = true;
        add_param(r, "near", s);
        return 0;
    default:
        add_param(r, "dc", s);
        return 0;
    }
}

/* Parses the parts after the name, which must be in the order of `form->parts`. */
static int read_parts(struct query_parser *r, const char *s)
{
    for (const char *mark = r->form->parts; *mark; mark++) {
        if (*s != *mark)
            continue;
        size_t n = word_length(s + 1, *mark == '?' ? "_-=&" : *mark == '|' ? "_," : "_-.");
        int e = n ? read_part(r, *mark, str_n(s + 1, n)) : syntax_error(r, "something is missing");
        if (e < 0)
            return e;
        s += 1 + n;
    }
    return *s ? syntax_error(r, "not in the form that Consul's functions take") : 0;
}

/* "tag.name" */
static int parse_tag(struct query_parser *r, struct str *name)
{
    const char *dot = memrchr(nonull(name->p), '.', name->n);
    if (dot) {
        struct str tag = str_n(name->p, (size_t)(dot - name->p));
        if (!tag.n)
            return syntax_error(r, "its tag is missing");
        add_param(r, "tag", tag);
        *name = str_n(dot + 1, name->n - tag.n - 1);
    }
    if (!name->n || word_length(name->p, "_-") < name->n)
        return syntax_error(r, "not the name of a service");
    return 0;
}

static int read_text(struct query_parser *r)
{
    const struct consul_form *f = r->form;
    const char *s = r->text;
    bool named = has_suffix(f->path, "/");
    struct str name = str_n(s, !named    ? 0
                               : f->name ? word_length(s, f->name)
                                         : strcspn(s, f->parts));
    if (named && !name.n && (*s || !f->nameless))
        return syntax_error(r, "its name is missing");
    if (consul_name_escapes_path(name))
        return syntax_error(r, "a name may not have the parts \".\" and \"..\"");
    int e = f->tagged ? parse_tag(r, &name) : 0;
    r->q->statuses = 1U << PASSING;
    if (e == 0)
        e = read_parts(r, name.p + name.n);
    if (e < 0)
        return e;
    if (f->tagged && r->q->statuses == 1U << PASSING)
        buf_addz(&r->params, ONLY_PASSING);
    r->q->is_local_node = named && !name.n;
    cleanup_buf struct buf path = {0};
    buf_addz(&path, f->path);
    add_path(&path, name);
    buf_printf(&path, "?stale=%s%s", f->params, nonull(r->params.p));
    r->q->path = path.failed || r->params.failed ? NULL : arena_strdup(r->arena, path.p);
    return r->q->path ? 0 : -ENOMEM;
}

static const struct consul_form *find_form(const char *function)
{
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        if (streq(forms[i].function, function))
            return &forms[i];
    return NULL;
}

int consul_query_parse(struct arena *a, const struct strs *words, struct consul_query *ret,
                       struct err *err)
{
    const struct consul_form *f = words->n ? find_form(words->items[0]) : NULL;
    cleanup_buf struct buf text = {0};
    if (!f)
        return err_set(err, -EINVAL, "not a function of Consul's");
    buf_addz(&text, "");
    for (size_t i = 1; i < words->n && !f->polled; i++)
        buf_printf(&text, "%s%s", i > 1 ? nonull(f->separator) : "", words->items[i]);
    if (text.failed)
        return -ENOMEM;
    struct consul_query q = {.form = f, .polled = f->polled};
    struct query_parser r = {.arena = a, .form = f, .text = nonull(text.p), .q = &q, .err = err};
    int e = read_text(&r);
    buf_free(&r.params);
    if (e == 0)
        *ret = q;
    return e;
}

int consul_query_path(const struct consul_query *q, const char *self, uint64_t index, nsec_t wait,
                      struct buf *ret)
{
    size_t n = strcspn(q->path, "?");
    if (q->is_local_node && isempty(self))
        return -ENOENT;
    buf_add(ret, q->path, n);
    if (q->is_local_node)
        add_path(ret, str_of(self));
    const bool drops_filter = q->wants_failing && has_suffix(q->path, ONLY_PASSING);
    buf_add(ret, q->path + n, strlen(q->path + n) - (drops_filter ? strlen(ONLY_PASSING) : 0));
    if (index && !q->polled)
        buf_printf(ret, "&index=%llu&wait=%llds", (unsigned long long)index,
                   (long long)(wait / NSEC_SEC));
    return ret->failed ? -ENOMEM : 0;
}

/* ---- responses ---- */

/* Bytes that are not UTF-8 cannot be a JSON string, and become {"Base64": "…"}. */
static int decode_value(struct arena *a, struct val *value)
{
    struct str bytes = str_of("");
    int r = value->type == VAL_NULL  ? 0
            : value->type == VAL_STR ? base64_decode(a, value->s, &bytes)
                                     : -EINVAL;
    if (r < 0)
        return r;
    if (utf8_bad(bytes) == bytes.n) {
        *value = val_str(bytes.n ? bytes : str_of(""));
        return 0;
    }
    struct val_entry *encoded = arena_new_of(a, struct val_entry);
    if (!encoded)
        return -ENOMEM;
    *encoded = (struct val_entry){str_of("Base64"), *value};
    *value = val_map_of(encoded, 1);
    return 0;
}

static int key_values(const struct consul_query *q unused_arg, struct arena *a, struct val *v)
{
    if (v->type == VAL_NULL)
        *v = (struct val){.type = VAL_LIST};
    for (size_t i = 0; v->type == VAL_LIST && i < v->list.n; i++) {
        struct val *value = (struct val *)val_get(v->list.items[i], str_of("Value"));
        int r = value ? decode_value(a, value) : -EINVAL;
        if (r < 0)
            return r;
    }
    return v->type == VAL_LIST ? 0 : -EINVAL;
}

static int key_text(const struct consul_query *q, struct arena *a, struct val *v)
{
    if (v->type == VAL_NULL)
        return 0;
    int r = key_values(q, a, v);
    if (r == 0)
        *v = v->list.n ? val_at(v->list.items[0], "Value") : val_null();
    return r;
}

/* Aggregates checks as Consul does: the worst status wins, and maintenance is a check with a
 * special ID. Returns -1 for an unknown status. */
static int status_of(struct val checks)
{
    int worst = PASSING;
    for (size_t i = 0; checks.type == VAL_LIST && i < checks.list.n; i++) {
        const char *id = val_text_at(checks.list.items[i], "CheckID");
        const char *said = val_text_at(checks.list.items[i], "Status");
        int status = MAINTENANCE;
        if (!streq(id, "_node_maintenance") && !has_prefix(id, "_service_maintenance:"))
            for (status = CRITICAL; status >= 0 && !streq(said, statuses[status]);)
                status--;
        if (status < 0)
            return -1;
        worst = MAX(worst, status);
    }
    return worst;
}

static int by_node_and_id(const void *pa, const void *pb)
{
    const struct val *a = pa, *b = pb;
    int r =
        strcmp(val_text_at(val_at(*a, "Node"), "Node"), val_text_at(val_at(*b, "Node"), "Node"));
    return r ? r
             : strcmp(val_text_at(val_at(*a, "Service"), "ID"),
                      val_text_at(val_at(*b, "Service"), "ID"));
}

static int filter_services(const struct consul_query *q, struct arena *a unused_arg, struct val *v)
{
    size_t n = 0;
    if (v->type != VAL_LIST)
        return v->type == VAL_NULL ? 0 : -EINVAL;
    for (size_t i = 0; i < v->list.n; i++) {
        int status = status_of(val_at(v->list.items[i], "Checks"));
        if (status >= 0 ? q->statuses >> status & 1 : q->statuses == (1U << N_STATUSES) - 1)
            v->list.items[n++] = v->list.items[i];
    }
    v->list.n = n;
    if (!q->near && n)
        qsort(v->list.items, n, sizeof(*v->list.items), by_node_and_id);
    return 0;
}

static int by_node_and_address(const void *pa, const void *pb)
{
    const struct val *a = pa, *b = pb;
    int r = strcmp(val_text_at(*a, "Node"), val_text_at(*b, "Node"));
    return r ? r : strcmp(val_text_at(*a, "Address"), val_text_at(*b, "Address"));
}

static int sort_nodes(const struct consul_query *q, struct arena *a unused_arg, struct val *v)
{
    if (v->type == VAL_LIST && v->list.n && !q->near)
        qsort(v->list.items, v->list.n, sizeof(*v->list.items), by_node_and_address);
    return v->type == VAL_LIST ? 0 : -EINVAL;
}

static int by_text(const void *pa, const void *pb)
{
    const struct val *a = pa, *b = pb;
    return a->type == VAL_STR && b->type == VAL_STR ? str_cmp(a->s, b->s)
                                                    : (int)a->type - (int)b->type;
}

static int sort_strings(const struct consul_query *q unused_arg, struct arena *a unused_arg,
                        struct val *v)
{
    if (v->type == VAL_LIST && v->list.n)
        qsort(v->list.items, v->list.n, sizeof(*v->list.items), by_text);
    return v->type == VAL_LIST ? 0 : -EINVAL;
}

/* Consul lists the tags of each service in random order. */
static int sort_tags(const struct consul_query *q, struct arena *a, struct val *v)
{
    for (size_t i = 0; v->type == VAL_MAP && i < v->map.n; i++)
        (void)sort_strings(q, a, &v->map.entries[i].value);
    return 0;
}

int consul_query_result(const struct consul_query *q, int status, struct str body, struct buf *ret,
                        struct err *err)
{
    bool none = status == 404 && has_prefix(q->path, "/v1/kv/");
    if (status != 200 && !none)
        return err_set(err, -EIO, status ? "Consul answers %d: " STR_FMT : "%.0dConsul: " STR_FMT,
                       status, STR_ARG(body));
    cleanup_arena struct arena *a = arena_new(0);
    struct val v = val_null();
    int r = !a ? -ENOMEM : none ? 0 : val_from_json_exact(a, body, &v, err);
    if (r == 0 && q->form->shape)
        r = q->form->shape(q, a, &v);
    if (r == -ENOMEM)
        return r;
    if (r < 0)
        return err_set(err, -EIO, "what Consul answers is not of \"%s\"", q->form->function);
    val_to_json(v, ret, JSONF_EXACT);
    return ret->failed ? -ENOMEM : 0;
}
