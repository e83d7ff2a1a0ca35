// SPDX-License-Identifier: Apache-2.0
/* Limits the length of every list and map in a request, at any depth, before its handler runs. A
 * field needs no declaration to be limited. One that needs another limit than the default sets
 * `max_items` in its schema. Any thread may call this. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

enum {
    /* A handler usually does a write or a call for each object that the request itself lists. */
    REQUEST_OBJECTS_MAX = 1000,
    NESTED_OBJECTS_MAX = 10000,
    LIST_VALUES_MAX = 50000, /* This is for strings, numbers, IDs and the entries of their maps. */
    NODE_BATCH_MAX = 100000, /* Nodes report and query all their allocations in one request. */
};

/* Returns 0, or -E2BIG with the field and its limit in `err`. Jobs are left to jobspec/limits.h. */
int rpc_check_list_limits(const struct schema *s, const void *args, struct err *err);
