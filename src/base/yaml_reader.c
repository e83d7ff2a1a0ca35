// SPDX-License-Identifier: Apache-2.0
#include "base/yaml_reader.h"

#include "base/vec.h"

#define cleanup_event __attribute__((cleanup(yaml_event_delete)))

struct anchor {
    const char *name;
    struct yaml_value value;
    struct yaml_size size; /* This is zero while the value is being read. */
};

struct yaml_reader {
    const struct yaml_dialect *dialect;
    const void *ctx;
    struct arena *arena;
    yaml_parser_t parser;
    VEC(struct anchor) anchors;
    struct yaml_size total;
};

static int next_event(struct yaml_reader *y, yaml_event_t *ret)
{
    y->total.events++;
    const int r = y->dialect->charge_event(y->ctx);
    if (r < 0 || yaml_parser_parse(&y->parser, ret))
        return r;
    if (y->parser.error == YAML_MEMORY_ERROR)
        return -ENOMEM;
    return y->dialect->fail(y->ctx, y->parser.problem_mark, y->parser.problem ?: "invalid YAML");
}

static int read_alias(struct yaml_reader *y, const yaml_event_t *e, struct yaml_value *ret)
{
    for (size_t i = 1; i <= y->anchors.n; i++) {
        const struct anchor *a = &y->anchors.items[y->anchors.n - i];
        if (!streq(a->name, (const char *)e->data.alias.anchor))
            continue;
        if (!a->size.nodes)
            return y->dialect->fail(y->ctx, e->start_mark, y->dialect->recursive_alias);
        y->total.nodes += a->size.nodes;
        y->total.events += a->size.events;
        *ret = a->value;
        return y->dialect->charge_alias(y->ctx, e->start_mark, i, a->size, y->total);
    }
    return y->dialect->fail(y->ctx, e->start_mark, y->dialect->unknown_alias);
}

static int read_node(struct yaml_reader *y, const yaml_event_t *e, unsigned depth,
                     struct yaml_value *ret);

static int read_collection(struct yaml_reader *y, unsigned depth, struct yaml_value *ret)
{
    cleanup_vec VEC(struct yaml_item) all = {0};
    for (;;) {
        cleanup_event yaml_event_t e = {0};
        int r = next_event(y, &e);
        if (r < 0)
            return r;
        if (e.type == YAML_SEQUENCE_END_EVENT)
            return y->dialect->sequence(y->ctx, all.items, all.n, ret);
        if (e.type == YAML_MAPPING_END_EVENT)
            return y->dialect->mapping(y->ctx, all.items, all.n, ret);
        struct yaml_item item = {.at = e.start_mark};
        if (e.type == YAML_SCALAR_EVENT) {
            item.is_merge_key =
                e.data.scalar.plain_implicit && streq((const char *)e.data.scalar.value, "<<");
            item.has_tag = e.data.scalar.tag;
        }
        if ((r = read_node(y, &e, depth + 1, &item.value)) < 0 || (r = vec_push(&all, item)) < 0)
            return r;
    }
}

static int read_node(struct yaml_reader *y, const yaml_event_t *e, unsigned depth,
                     struct yaml_value *ret)
{
    if (e->type == YAML_ALIAS_EVENT)
        return read_alias(y, e, ret);
    if (depth > y->dialect->depth_max)
        return y->dialect->fail(y->ctx, e->start_mark, "nested too deep");
    const yaml_char_t *name = e->type == YAML_SCALAR_EVENT           ? e->data.scalar.anchor
                              : e->type == YAML_SEQUENCE_START_EVENT ? e->data.sequence_start.anchor
                                                                     : e->data.mapping_start.anchor;
    const struct yaml_size before = {y->total.nodes++, y->total.events - 1};
    const size_t index = y->anchors.n;
    struct anchor a = {name ? arena_strdup(y->arena, (const char *)name) : NULL};
    if (name && (!a.name || vec_push(&y->anchors, a) < 0))
        return -ENOMEM;
    const int r = e->type == YAML_SCALAR_EVENT ? y->dialect->scalar(y->ctx, e, ret)
                                               : read_collection(y, depth, ret);
    if (r == 0 && name)
        y->anchors.items[index] = (struct anchor){
            a.name, *ret, {y->total.nodes - before.nodes, y->total.events - before.events}};
    return r;
}

static int read_document(struct yaml_reader *y, struct yaml_value *ret)
{
    enum { START, DOCUMENT, VALUE, DOCUMENT_END, END };
    const bool needs_one = y->dialect->needs_one_document;
    int r = 0;
    for (int at = START; r == 0 && at <= (needs_one ? END : VALUE); at++) {
        cleanup_event yaml_event_t e = {0};
        if ((r = next_event(y, &e)) < 0)
            return r;
        if (at == DOCUMENT && e.type != YAML_DOCUMENT_START_EVENT)
            return needs_one ? y->dialect->fail(y->ctx, e.start_mark, "the text is empty") : 0;
        if (at == VALUE)
            r = read_node(y, &e, 1, ret);
        if (at == END && e.type != YAML_STREAM_END_EVENT)
            r = y->dialect->fail(y->ctx, e.start_mark, "there is something behind the value");
    }
    return r;
}

int yaml_read(const struct yaml_dialect *dialect, const void *ctx, struct arena *a, struct str text,
              struct yaml_value *ret)
{
    struct yaml_reader y = {dialect, ctx, a};
    if (!yaml_parser_initialize(&y.parser))
        return -ENOMEM;
    yaml_parser_set_encoding(&y.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&y.parser, (const unsigned char *)text.p, text.n);
    const int r = read_document(&y, ret);
    yaml_parser_delete(&y.parser);
    vec_free(&y.anchors);
    return r;
}
