// SPDX-License-Identifier: Apache-2.0
/* Identifies the members of a list of services or instances, for both providers. It is pure. */
#pragma once
#include "base/str.h"
#include "base/vec.h"

/* Hashes of the members' IDs or names, in ascending order. */
typedef VEC(int64_t) member_ids;

/* Returns whether the answer to a template's key is such a list. */
static inline bool key_lists_services(const char *key)
{
    return has_prefix(key, "nomadService") || has_prefix(key, "service") || streq(key, "node") ||
           has_prefix(key, "node ");
}

/* Returns whether its members are the names of services, and not instances. */
static inline bool key_lists_names(const char *key)
{
    return has_prefix(key, "nomadServices") || has_prefix(key, "services");
}

/* Replaces the contents of `ret` with the members of an answer. Returns 0, -EINVAL or -ENOMEM. */
int members_parse(struct str json, member_ids *ret);
/* Hashes an answer without the indexes and other fields that each restart of an instance changes.
 * `with_output` includes the output of Consul's checks. */
uint64_t members_hash(struct str json, bool with_output, uint64_t seed);
