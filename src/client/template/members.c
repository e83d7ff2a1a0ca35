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

/* An item has only some of these fields. In Consul, an ID is unique within its node. A list may
 * include failing instances, and a template may show that, so one of those is another member. */
static uint64_t id_of(struct val item)
{
    const struct val checks = val_at(item, "Checks");
    bool fails = false;
    for (size_t i = 0; checks.type == VAL_LIST && i < checks.list.n; i++)
        fails |= !streq(val_text_at(checks.list.items[i], "Status"), "passing");
    const uint64_t in_nomad = hash_field(item, "ID", hash_field(item, "ServiceName", fails));
    return hash_field(val_at(item, "Service"), "ID",
                      hash_field(val_at(item, "Node"), "Node", in_nomad));
}

/* `services` is a map by name, the services of a `node` are a map by ID, and `nomadServices` has
 * one list for each namespace. */
static int add_members(struct val v, member_ids *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && v.type == VAL_MAP && i < v.map.n; i++)
        r = vec_push(ret, (int64_t)hash_bytes(v.map.entries[i].key.p, v.map.entries[i].key.n, 0));
    for (size_t i = 0; r == 0 && v.type == VAL_LIST && i < v.list.n; i++) {
        const struct val nested = val_at(v.list.items[i], "Services");
        r = nested.type == VAL_LIST ? add_members(nested, ret)
                                    : vec_push(ret, (int64_t)id_of(v.list.items[i]));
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
