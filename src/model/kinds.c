// SPDX-License-Identifier: Apache-2.0
#include "model/kinds.h"

#include <errno.h>

#include "model/access.h"
#include "model/cluster.h"
#include "model/login.h"

#define KIND(type, NAME, table_name, table_number, entry_number, ...)                              \
    const struct object_kind type##_kind = {&type##_schema, .table = (table_number),               \
                                            .entry = (entry_number), __VA_ARGS__};
#include "model/kinds.def"

const struct object_kind *const object_kinds[] = {
#define KIND(type, ...) &type##_kind,
#include "model/kinds.def"
    NULL,
};
_Static_assert(ARRAY_LEN(object_kinds) - 1 <= OBJECT_KINDS_MAX, "raise OBJECT_KINDS_MAX");

struct object_key object_key_of(const struct object_kind *kind, const void *object)
{
    if (kind->has_id)
        return (struct object_key){.id = *(const struct uuid *)object};
    const char *const *ns = (const void *)((const char *)object + kind->namespace_offset);
    return (struct object_key){kind->namespace_offset ? nonull(*ns) : NULL,
                               nonull(*(const char *const *)object)};
}

const char *object_key_text(const struct object_kind *kind, struct arena *a, struct object_key key)
{
    return kind->has_id ? arena_strdup(a, UUID_Z(&key.id)) : key.name;
}

bool object_is_global(const struct object_kind *kind, const void *object)
{
    const size_t offset = kind->replication.global_offset;
    return kind->replication.text && (!offset || *(const bool *)((const char *)object + offset));
}

size_t object_keys_count(const struct object_kind *kind, const union object_keys *keys)
{
    return kind->has_id ? keys->ids.n : keys->names.n;
}

struct object_key object_keys_at(const struct object_kind *kind, const union object_keys *keys,
                                 size_t i, const char *ns)
{
    if (kind->has_id)
        return (struct object_key){.id = keys->ids.items[i]};
    return (struct object_key){ns, nonull(keys->names.items[i])};
}

int object_keys_add(const struct object_kind *kind, struct arena *a, union object_keys *keys,
                    struct object_key key)
{
    if (kind->has_id)
        return uuids_add(a, &keys->ids, &key.id);
    const char *name = arena_strdup(a, key.name);
    return name ? strs_add(a, &keys->names, name) : -ENOMEM;
}
