// SPDX-License-Identifier: Apache-2.0
/* Describes the kinds of stored objects that users list, read, write and delete, such as
 * namespaces and ACL roles. Each kind is one row of kinds.def. The state table, the snapshot
 * section, the Raft log entry, the RPC methods with their ACL checks, the HTTP routes, events,
 * replication between regions, prefix search and the CLI's list, info and delete commands are all
 * derived from that row. CONTRIBUTING.md explains how to add one.
 *
 * A kind's key is the first member of its struct and of its schema, and the struct also has the
 * members `create_index` and `modify_index`. The rows are constant, so any thread may read them. */
#pragma once
#include "model/capability.h"
#include "model/schema.h"

/* These are the lowest numbers that a new state table and a new type of log entry can take. */
enum { NEXT_TABLE = 42, NEXT_ENTRY = 51 };
enum { OBJECT_KINDS_MAX = 16 };

enum object_op {
    OBJECT_LIST,
    OBJECT_GET,
    OBJECT_GET_MANY, /* Optional. Returns the objects for a list of keys. */
    OBJECT_UPSERT,
    OBJECT_DELETE,
    OBJECT_CHECK_DELETE, /* Optional. Fails if this region still uses one of the objects. */
    OBJECT_OP_MAX
};

/* An RPC request or response: the name of its type in Nomad, and the name of its only field besides
 * the common ones. A message without a type has only the common fields. */
struct object_message {
    const char *type, *field;
};

struct object_method {
    const char *name; /* The RPC method, or NULL if the kind does not support the operation. */
    enum capability capability;
    struct object_message request, response;
};

struct object_kind {
    const struct schema *schema;
    const struct schema *stub_schema; /* The fields that lists show, or NULL for all of them. */
    const char *text;                 /* The name in messages, such as "node pool". */
    bool has_id;                      /* The key is a struct uuid. Otherwise it is a name. */
    /* If names are unique only within a namespace, this is the offset of the namespace member. */
    size_t namespace_offset;
    bool needs_acls;  /* The methods fail while ACLs are disabled. */
    bool has_secrets; /* Responses other than lists include the FF_SECRET fields. */

    /* These numbers are part of the stored data and must never change. */
    uint8_t table, entry; /* enum state_table and enum command_type */
    struct {
        /* The numbers of the entry's fields for the objects to store and the keys to delete. A new
         * kind uses 30 and 32. */
        uint16_t objects_field, keys_field;
        uint8_t since; /* The log format that introduced the kind. */
    } log;

    struct object_method methods[OBJECT_OP_MAX];
    struct {
        const char *list, *object; /* An object's path is `object`, a slash and its key. */
        const char *create;        /* A path that accepts writes without a key, or NULL. */
        const char *not_found;     /* The body of a 404 response. */
        const char *key_text;      /* The key's name in messages, such as "ACL role ID". */
        bool accepts_any_id;       /* A malformed ID results in 404 instead of 400. */
        /* A write may omit the name, because it is merged into the stored object. It is refused if
         * it has unknown fields. */
        bool merges;
    } http;
    struct {
        const char *topic, *payload; /* `payload` is the JSON key of the object in an event. */
        const char *filter_field;    /* A second field that subscribers can filter by, or NULL. */
    } events;
    /* A kind that has this is written in the authoritative region and copied to the others. Kinds
     * with a namespace cannot be replicated. */
    struct {
        const char *text, *label; /* The plural in log messages, and the label of the metrics. */
        /* If only some objects are replicated, this is the offset of the bool that marks them. */
        size_t global_offset;
    } replication;
    const char *search_context; /* The context in /v1/search, or NULL. */
};

#define KIND(type, ...) extern const struct object_kind type##_kind;
#include "model/kinds.def"

extern const struct object_kind *const object_kinds[]; /* The list ends with NULL. */
#define FOR_EACH_KIND(kind)                                                                        \
    for (const struct object_kind *const *kind##_at = object_kinds, *(kind);                       \
         ((kind) = *kind##_at++);)

/* Identifies one object. Only the members that its kind uses are set. Strings are borrowed. */
struct object_key {
    const char *ns, *name;
    struct uuid id;
};

/* A list of keys, as requests and log entries carry it. The kind selects the member. */
union object_keys {
    struct strs names;
    struct uuids ids;
};

struct object_key object_key_of(const struct object_kind *kind, const void *object);
/* Returns the name or the formatted ID, or NULL if `a` has no memory for the ID. */
const char *object_key_text(const struct object_kind *kind, struct arena *a, struct object_key key);
/* Returns whether the object is replicated to all regions. */
bool object_is_global(const struct object_kind *kind, const void *object);

size_t object_keys_count(const struct object_kind *kind, const union object_keys *keys);
/* Returns key number `i`. All keys of a list share the namespace `ns`. */
struct object_key object_keys_at(const struct object_kind *kind, const union object_keys *keys,
                                 size_t i, const char *ns);
/* Appends a copy of the key. Returns 0 or -ENOMEM. */
int object_keys_add(const struct object_kind *kind, struct arena *a, union object_keys *keys,
                    struct object_key key);
