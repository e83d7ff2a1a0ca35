// SPDX-License-Identifier: Apache-2.0
/* Identifies the entries ("members") of the service lists that templates read from Nomad or Consul,
 * so that two versions of a list can be compared (see damping.h). `json` is always the value of a
 * template key (keys.h). The functions are pure. */
#pragma once
#include "base/str.h"
#include "base/vec.h"

/* Hashes of the members' IDs or names, in ascending order. */
typedef VEC(int64_t) member_ids;

/* Returns whether the key's value is a list of services or instances. */
static inline bool key_lists_services(const char *key)
{
    return has_prefix(key, "nomadService") || has_prefix(key, "service") || streq(key, "node") ||
           has_prefix(key, "node ");
}

/* Returns whether the key lists the names of services rather than instances. */
static inline bool key_lists_names(const char *key)
{
    return has_prefix(key, "nomadServices") || has_prefix(key, "services");
}

/* Replaces the contents of `ret` with the members of a list. Returns 0, -EINVAL or -ENOMEM. */
int members_parse(struct str json, member_ids *ret);
/* Hashes a list without the indexes and other fields that each restart of an instance changes.
 * `with_output` includes the output of Consul's checks. */
uint64_t members_hash(struct str json, bool with_output, uint64_t seed);
