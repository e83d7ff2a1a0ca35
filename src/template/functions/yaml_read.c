// SPDX-License-Identifier: Apache-2.0
/* The template function parseYAML, which reads the first document with libyaml. */
#include <errno.h>
#include <yaml.h>

#include "base/vec.h"
#include "template/functions/digest.h"
#include "template/functions/number.h"
#include "template/functions/yaml.h"

enum { DEPTH_MAX = 200 };

struct anchor {
    const char *name;
    struct any value;
    size_t nodes; /* Its number of nodes, which each alias counts again. */
    bool open;    /* its value is being read */
};

struct yaml_reader {
    const struct call *c;
    yaml_parser_t parser;
    VEC(struct anchor) anchors;
    size_t nodes;
    int depth;
};

static int yaml_fail(const struct yaml_reader *r, yaml_mark_t at, const char *why)
{
    return call_fail(r->c, "yaml: line %zu: %s", at.line + 1, why);
}

static int next_event(struct yaml_reader *r, yaml_event_t *ret)
{
    r->nodes++;
    if (call_steps(r->c, 1) < 0)
        return -EINVAL;
    if (yaml_parser_parse(&r->parser, ret))
        return 0;
    return yaml_fail(r, r->parser.problem_mark,
                     r->parser.problem ? r->parser.problem : "the text is not valid YAML");
}

/* ---- scalars ---- */

static int read_binary(const struct yaml_reader *r, yaml_mark_t at, struct str s, struct any *ret)
{
    size_t bad;
    int q = text_from_base64(r->c, s, false, ret, &bad);
    return q > 0 ? yaml_fail(r, at, "!!binary value contains invalid base64 data") : q;
}

/* A scalar with a tag must be valid for the tag's type. */
static int read_tagged(const struct yaml_reader *r, yaml_mark_t at, const char *tag, struct str s,
                       struct any *ret)
{
    static const struct {
        const char *tag;
        enum any_kind kind;
    } kinds[] = {{YAML_BOOL_TAG, ANY_BOOL},
                 {YAML_NULL_TAG, ANY_NIL},
                 {YAML_INT_TAG, ANY_INT},
                 {YAML_FLOAT_TAG, ANY_FLOAT64}};
    struct any v = yaml_resolve_scalar(s);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (!streq(tag, kinds[i].tag))
            continue;
        if (kinds[i].kind == ANY_FLOAT64 && any_is_int(v))
            v = any_float((double)v.i);
        if (any_kind(v) != kinds[i].kind && !(any_is_uint(v) && kinds[i].kind == ANY_INT))
            return yaml_fail(r, at, "cannot decode the value as its tag says");
        *ret = v;
        return 0;
    }
    return call_str(r->c, s, ret);
}

static int read_scalar(const struct yaml_reader *r, const yaml_event_t *e, struct any *ret)
{
    struct str s = str_n((const char *)e->data.scalar.value, e->data.scalar.length);
    const char *tag = (const char *)e->data.scalar.tag;
    if (streq(tag, "tag:yaml.org,2002:binary"))
        return read_binary(r, e->start_mark, s, ret);
    if (!isempty(tag))
        return read_tagged(r, e->start_mark, tag, s, ret);
    *ret = e->data.scalar.plain_implicit ? yaml_resolve_scalar(s) : any_str(s);
    return any_is_text(*ret) ? call_str(r->c, s, ret) : 0;
}

/* ---- lists and maps ---- */

static int read_node(struct yaml_reader *r, const yaml_event_t *e, struct any *ret);

static int read_sequence(struct yaml_reader *r, struct any *ret)
{
    VEC(struct any) items = {0};
    int q = 0;
    for (bool more = true; q == 0 && more;) {
        yaml_event_t e;
        struct any v;
        if ((q = next_event(r, &e)) < 0)
            break;
        more = e.type != YAML_SEQUENCE_END_EVENT;
        if (more && (q = read_node(r, &e, &v)) == 0)
            q = vec_push(&items, v);
        yaml_event_delete(&e);
    }
    struct any *kept = q == 0 ? arena_array(r->c->arena, struct any, items.n + 1) : NULL;
    if (kept && items.n)
        memcpy(kept, items.items, items.n * sizeof(*kept));
    *ret = any_list_of(&any_type_list, kept, items.n);
    vec_free(&items);
    return q == 0 && !kept ? -ENOMEM : q;
}

/* Handles `<<: *other`. In a list of maps, the first wins. */
static int merge_mapping(struct yaml_reader *r, yaml_mark_t at, struct any from, bool in_list,
                         struct any to)
{
    int q = 0;
    if (any_kind(from) == ANY_LIST && !in_list) {
        for (size_t i = from.list.n; q == 0 && i; i--)
            q = merge_mapping(r, at, from.list.items[i - 1], true, to);
        return q;
    }
    if (any_kind(from) != ANY_MAP)
        return yaml_fail(r, at, "map merge requires map or sequence of maps as the value");
    for (size_t i = 0; q == 0 && i < any_len(from); i++)
        q = any_set(r->c->arena, to, from.map->entries[i].key, from.map->entries[i].value);
    return q;
}

static int read_pair(struct yaml_reader *r, const yaml_event_t *k, struct any map)
{
    yaml_event_t e;
    struct any key, value;
    bool merges = k->type == YAML_SCALAR_EVENT && k->data.scalar.plain_implicit &&
                  streq((const char *)k->data.scalar.value, "<<");
    int q = read_node(r, k, &key);
    if (q < 0 || (q = next_event(r, &e)) < 0)
        return q;
    q = read_node(r, &e, &value);
    yaml_event_delete(&e);
    if (q == 0 && merges)
        return merge_mapping(r, k->start_mark, value, false, map);
    if (q == 0 && (any_kind(key) == ANY_MAP || any_kind(key) == ANY_LIST))
        return yaml_fail(r, k->start_mark, "invalid map key");
    return q < 0 ? q : any_set(r->c->arena, map, key, value);
}

static int read_mapping(struct yaml_reader *r, struct any *ret)
{
    int q = (*ret = any_map_new(r->c->arena, &any_type_any_map)).type ? 0 : -ENOMEM;
    for (bool more = true; q == 0 && more;) {
        yaml_event_t k;
        if ((q = next_event(r, &k)) < 0)
            break;
        more = k.type != YAML_MAPPING_END_EVENT;
        if (more)
            q = read_pair(r, &k, *ret);
        yaml_event_delete(&k);
    }
    return q;
}

/* ---- anchors ---- */

static int read_alias(struct yaml_reader *r, const yaml_event_t *e, struct any *ret)
{
    for (size_t i = r->anchors.n; i; i--) {
        const struct anchor *a = &r->anchors.items[i - 1];
        if (!streq(a->name, (const char *)e->data.alias.anchor))
            continue;
        if (a->open)
            return yaml_fail(r, e->start_mark, "anchor value contains itself");
        r->nodes += a->nodes;
        *ret = a->value;
        return call_steps(r->c, a->nodes);
    }
    return yaml_fail(r, e->start_mark, "unknown anchor referenced");
}

static const char *anchor_of(const yaml_event_t *e)
{
    return (const char *)(e->type == YAML_SCALAR_EVENT           ? e->data.scalar.anchor
                          : e->type == YAML_SEQUENCE_START_EVENT ? e->data.sequence_start.anchor
                          : e->type == YAML_MAPPING_START_EVENT  ? e->data.mapping_start.anchor
                                                                 : NULL);
}

static int read_node(struct yaml_reader *r, const yaml_event_t *e, struct any *ret)
{
    size_t at = r->anchors.n, before = r->nodes;
    const char *name = anchor_of(e);
    if (e->type == YAML_ALIAS_EVENT)
        return read_alias(r, e, ret);
    if (++r->depth > DEPTH_MAX)
        return yaml_fail(r, e->start_mark, "nested too deep");
    if (name && vec_push(&r->anchors, ((struct anchor){.name = arena_strdup(r->c->arena, name),
                                                       .open = true})) < 0)
        return -ENOMEM;
    int q = e->type == YAML_SCALAR_EVENT           ? read_scalar(r, e, ret)
            : e->type == YAML_SEQUENCE_START_EVENT ? read_sequence(r, ret)
                                                   : read_mapping(r, ret);
    if (q == 0 && name) {
        r->anchors.items[at].value = *ret;
        r->anchors.items[at].nodes = r->nodes - before + 1;
        r->anchors.items[at].open = false;
    }
    r->depth--;
    return q;
}

/* Anything after the first document is ignored. */
static int read_document(struct yaml_reader *r, struct any *ret)
{
    *ret = any_nil();
    for (bool done = false; !done;) {
        yaml_event_t e;
        int q = next_event(r, &e);
        if (q < 0)
            return q;
        bool begins = e.type == YAML_STREAM_START_EVENT || e.type == YAML_DOCUMENT_START_EVENT;
        done = !begins;
        if (done && e.type != YAML_STREAM_END_EVENT)
            q = read_node(r, &e, ret);
        yaml_event_delete(&e);
        if (q < 0)
            return q;
    }
    return 0;
}

static int fn_parse_yaml(const struct call *c, struct any *ret)
{
    struct yaml_reader r = {.c = c};
    struct str s = c->args[0].s;
    if (!s.n) {
        *ret = any_map_new(c->arena, &any_type_map);
        return ret->type ? 0 : -ENOMEM;
    }
    if (!yaml_parser_initialize(&r.parser))
        return -ENOMEM;
    yaml_parser_set_encoding(&r.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&r.parser, (const unsigned char *)s.p, s.n);
    int q = read_document(&r, ret);
    yaml_parser_delete(&r.parser);
    vec_free(&r.anchors);
    return q;
}

const struct function fn_yaml_read[] = {{"parseYAML", "s", fn_parse_yaml}, {0}};
