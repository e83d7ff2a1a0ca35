// SPDX-License-Identifier: Apache-2.0
#include "client/template/members.h"

#include <errno.h>

#include "base/hash.h"
#include "model/json.h"

static int compare_ids(const void *a, const void *b)
{
    const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static uint64_t hash_field(struct val object, const char *name, uint64_t seed)
{
    const char *text = val_text_at(object, name);
    return hash_bytes(text, strlen(text), seed);
}

/* A restart changes these fields of a stored object. Templates cannot read the status of one of
 * Nomad's registrations. */
static bool is_ignored(struct val object, struct str name, bool with_output)
{
    if (!val_is_number(val_at(object, "ModifyIndex"))) /* Metadata has only strings. */
        return false;
    if (str_eqz(name, "Status") || str_eqz(name, "Phase"))
        return val_get(object, str_of("AllocID"));
    if (str_eqz(name, "Output"))
        return !with_output && val_get(object, str_of("CheckID"));
    return str_eqz(name, "CreateIndex") || str_eqz(name, "ModifyIndex");
}

static uint64_t hash_value(struct val v, bool with_output, uint64_t hash)
{
    cleanup_buf struct buf text = {0};
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n; i++)
        hash = hash_value(v.list.items[i], with_output, hash + 1);
    for (size_t i = 0; v.type == VAL_MAP && i < v.map.n; i++) {
        const struct val_entry *e = &v.map.entries[i];
        if (!is_ignored(v, e->key, with_output))
            hash = hash_value(e->value, with_output, hash_bytes(e->key.p, e->key.n, hash));
    }
    if (v.type != VAL_LIST && v.type != VAL_MAP)
        val_to_json(v, &text, JSONF_EXACT);
    return hash_bytes(nonull(text.p), text.n, hash);
}

uint64_t members_hash(struct str json, bool with_output, uint64_t seed)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val v;
    return a && val_from_json_exact(a, json, &v, NULL) == 0 ? hash_value(v, with_output, seed)
                                                            : hash_bytes(json.p, json.n, seed);
}

/* An item has only some of these fields. In Consul, an ID is unique within its node. A list may
 * include failing instances, and a template may show that, so one of those, or one with other tags,
 * is another member. */
static uint64_t member_id(struct val item)
{
    const struct val checks = val_at(item, "Checks");
    bool fails = false;
    for (size_t i = 0; checks.type == VAL_LIST && i < checks.list.n; i++)
        fails |= !streq(val_text_at(checks.list.items[i], "Status"), "passing");
    const uint64_t in_nomad =
        hash_field(item, "ID",
                   hash_field(item, "ServiceName", hash_value(val_at(item, "Tags"), false, fails)));
    return hash_field(val_at(item, "Service"), "ID",
                      hash_field(val_at(item, "Node"), "Node", in_nomad));
}

/* `services` is a map by name, the services of a `node` are a map by ID, and `nomadServices` has
 * one list for each namespace. */
static int add_members(struct val v, member_ids *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && v.type == VAL_MAP && i < v.map.n; i++)
        r = vec_push(ret, (int64_t)hash_bytes(v.map.entries[i].key.p, v.map.entries[i].key.n,
                                              hash_value(v.map.entries[i].value, false, 0)));
    for (size_t i = 0; r == 0 && v.type == VAL_LIST && i < v.list.n; i++) {
        const struct val nested = val_at(v.list.items[i], "Services");
        r = nested.type == VAL_LIST ? add_members(nested, ret)
                                    : vec_push(ret, (int64_t)member_id(v.list.items[i]));
    }
    return r;
}

int members_parse(struct str json, member_ids *ret)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val v;
    ret->n = 0;
    int r = a ? val_from_json_exact(a, json, &v, NULL) : -ENOMEM;
    if (r == 0)
        r = add_members(val_at(v, "Node").type == VAL_MAP ? val_at(v, "Services") : v, ret);
    if (ret->n)
        qsort(ret->items, ret->n, sizeof(*ret->items), compare_ids);
    return r;
}
