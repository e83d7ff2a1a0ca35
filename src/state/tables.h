// SPDX-License-Identifier: Apache-2.0
/* Private to src/state: what each table holds and how it is keyed. */
#pragma once
#include "state/record.h"
#include "state/state.h"

struct instance;
struct reservation;

struct table_def {
    const struct schema *schema;
    uint16_t create_index, modify_index; /* offsets; 0: it has none */
    bool derived;
    const struct object_kind *kind; /* NULL unless the table comes from model/kinds.def */
};

extern const struct table_def table_defs[STATE_TABLE_MAX];
extern const struct store_table state_tables[STATE_TABLE_MAX];
extern const struct schema node_usage_schema, job_stats_schema, quota_sum_schema;

/* Keys as the tables build them. n > STORE_KEY_MAX: too long for anything to be there. */
struct key {
    size_t n;
    char b[STORE_KEY_MAX];
};
static inline struct str key_str(const struct key *k)
{
    return str_n(k->b, k->n);
}
static inline struct key key_of_uuid(const struct uuid *id)
{
    struct key k;
    k.n = key_bytes(k.b, 0, id->b, sizeof(id->b));
    return k;
}
static inline struct key key_of_text(const char *z)
{
    struct key k;
    k.n = key_text(k.b, 0, z);
    return k;
}
static inline struct key key_of_id(const char *ns, const char *id)
{
    struct key k;
    k.n = key_text(k.b, key_text(k.b, 0, ns), id);
    return k;
}
static inline struct key key_of_version(const char *ns, const char *id, uint64_t version)
{
    struct key k = key_of_id(ns, id);
    k.n = key_be64(k.b, k.n, ~version); /* newest first */
    return k;
}
static inline struct key key_of_object(const struct object_kind *kind, struct object_key key)
{
    return kind->has_id             ? key_of_uuid(&key.id)
           : kind->namespace_offset ? key_of_id(key.ns, key.name)
                                    : key_of_text(key.name);
}
/* The object under the key; NULL: none. */
struct record *table_get(const struct snap *v, enum state_table t, const struct key *k);
static inline void *table_data(const struct snap *v, enum state_table t, const struct key *k)
{
    struct record *r = table_get(v, t, k);
    return r ? r->data : NULL;
}
/* The first is the prefix of the keys of all the job's instances. */
struct key key_of_instances(uint64_t job_create_index, const char *job_id);
struct key key_of_instance(const struct instance *i);
struct key key_of_reservation(const struct reservation *r);
/* The first has the job and the instance's index, and the second a hash of the name. */
struct key key_of_volume_user(const char *ns, const char *job_id, const char *instance);
struct key key_of_volume_name(const char *name);
struct key key_of_token(const char *ns, const char *parent_id, const char *token);
/* Iterates over the objects whose key in the index begins with `k`. */
void iter_key(struct state_iter *it, const struct snap *v, enum state_table t,
              enum state_index index, const struct key *k);
