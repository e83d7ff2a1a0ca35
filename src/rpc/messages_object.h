// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses for the stored objects of model/kinds.h, such as namespaces
 * and ACL roles. All kinds share these structs; only the names on the wire differ, and those come
 * from the kind's struct object_kind. The comments name the operations (enum object_op) that use
 * each struct. */
#pragma once
#include "model/kinds.h"
#include "rpc/rpc.h"

struct object_list_args { /* OBJECT_LIST, for a kind of which only some objects are replicated */
    struct rpc_common c;
    bool global_only;
};
struct object_args { /* OBJECT_GET. The kind determines which of the two keys is set. */
    struct rpc_common c;
    const char *name;
    struct uuid id;
};
struct object_keys_args { /* OBJECT_GET_MANY, OBJECT_DELETE and OBJECT_CHECK_DELETE */
    struct rpc_common c;
    union object_keys keys;
};
struct object_upsert_args { /* OBJECT_UPSERT */
    struct rpc_common c;
    struct objs objects;
};
struct object_reply { /* OBJECT_GET. The object is NULL if it does not exist. */
    struct rpc_meta m;
    void *object;
};
struct object_list_reply { /* OBJECT_LIST, and OBJECT_UPSERT if the kind returns the objects */
    struct rpc_meta m;
    struct objs objects;
};
struct object_map_reply { /* OBJECT_GET_MANY. The map's keys are the names or IDs. */
    struct rpc_meta m;
    struct omap items;
};

/* The memory for one schema that is built from a struct object_kind. */
struct object_message_schema {
    struct schema schema;
    struct field fields[16];
};

/* These build the schema of an operation's request and response in `storage`, and return it. */
const struct schema *object_request_schema(const struct object_kind *kind, enum object_op op,
                                           struct object_message_schema *storage);
const struct schema *object_response_schema(const struct object_kind *kind, enum object_op op,
                                            struct object_message_schema *storage);

/* The methods for quota usage reuse the structs above. */
extern const struct schema quota_usage_args_schema, quota_usage_reply_schema,
    quota_usages_reply_schema;
