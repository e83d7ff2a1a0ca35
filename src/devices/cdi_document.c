// SPDX-License-Identifier: Apache-2.0
#include "devices/cdi_document.h"

#include <errno.h>

#include "base/text_file.h"
#include "base/yaml_reader.h"
#include "model/json.h"

enum { EVENTS_MAX = 200000, ANCHORS_MAX = 256 };

struct reading {
    struct arena *arena;
    struct err *err;
    size_t *n_events;
};

static int report_error(const void *ctx, yaml_mark_t at, const char *why)
{
    const struct reading *r = ctx;
    return err_set(r->err, -EINVAL, "line %zu: %s", at.line + 1, why);
}

static int charge_event(const void *ctx)
{
    const struct reading *r = ctx;
    return ++*r->n_events > EVENTS_MAX ? err_set(r->err, -E2BIG, "it has too many values") : 0;
}

static int charge_alias(const void *ctx, yaml_mark_t at, size_t n_compared,
                        struct yaml_size size unused_arg, struct yaml_size total)
{
    return n_compared > ANCHORS_MAX || total.events > EVENTS_MAX
               ? report_error(ctx, at, "there are too many aliases")
               : 0;
}

static int build_scalar(const void *ctx, const yaml_event_t *e, void *ret)
{
    const struct reading *r = ctx;
    const size_t n = e->data.scalar.length;
    const char *text = arena_strndup(r->arena, (const char *)e->data.scalar.value, n);
    if (!text)
        return -ENOMEM;
    if (strlen(text) != n || n > 4096)
        return report_error(ctx, e->start_mark, "a string is too long or contains a NUL byte");
    const bool is_null = e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                         (n == 0 || streq(text, "~") || streq(text, "null"));
    *(struct val *)ret = is_null ? val_null() : val_str(str_n(text, n));
    return 0;
}

static int build_list(const void *ctx, const struct yaml_item *items, size_t n, void *ret)
{
    const struct reading *r = ctx;
    struct val *values = arena_array(r->arena, struct val, n + 1);
    if (!values)
        return -ENOMEM;
    for (size_t i = 0; i < n; i++)
        values[i] = YAML_VALUE_AS(const struct val, items[i].value);
    *(struct val *)ret = (struct val){.type = VAL_LIST, .list = {values, n}};
    return 0;
}

static int build_map(const void *ctx, const struct yaml_item *items, size_t n, void *ret)
{
    const struct reading *r = ctx;
    struct val_entry *entries = arena_array(r->arena, struct val_entry, n / 2 + 1);
    if (!entries)
        return -ENOMEM;
    for (size_t i = 0; i + 1 < n; i += 2) {
        const struct val key = YAML_VALUE_AS(const struct val, items[i].value);
        if (key.type != VAL_STR || items[i].is_merge_key)
            return report_error(ctx, items[i].at, "not supported: merge keys and complex keys");
        entries[i / 2] =
            (struct val_entry){key.s, YAML_VALUE_AS(const struct val, items[i + 1].value)};
    }
    *(struct val *)ret = val_map_of(entries, n / 2);
    return 0;
}

int cdi_document_parse(struct arena *a, struct str text, struct val *ret, struct err *err)
{
    static const struct yaml_dialect dialect = {
        .depth_max = 16,
        .recursive_alias = "an alias refers to itself",
        .unknown_alias = "an alias has no anchor",
        .fail = report_error,
        .charge_event = charge_event,
        .charge_alias = charge_alias,
        .scalar = build_scalar,
        .sequence = build_list,
        .mapping = build_map,
    };
    if (text_is_json(text))
        return val_from_json(a, text, ret, err);
    size_t n_events = 0;
    struct yaml_value document = {0};
    const int r = yaml_read(&dialect, &(struct reading){a, err, &n_events}, a, text, &document);
    if (r == 0)
        *ret = YAML_VALUE_AS(struct val, document);
    return r;
}
