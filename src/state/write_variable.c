// SPDX-License-Identifier: Apache-2.0
/* Writes and deletes variables and root keys. */
#include <errno.h>

#include "state/state_impl.h"

static int64_t stored_variable_bytes(struct state *st, const struct key *k)
{
    const struct variable *v = table_data(state_txn(st), TABLE_VARIABLES, k);
    return v ? (int64_t)v->sealed.n : 0;
}

int state_upsert_variable(struct state *st, const struct variable *v)
{
    struct key k = key_of_id(v->ns, v->path);
    int64_t growth = (int64_t)v->sealed.n - stored_variable_bytes(st, &k);
    int r = upsert_plain(st, TABLE_VARIABLES, &k, v);
    if (r == 0)
        count_variables(st, v->ns, growth);
    return r;
}

int state_reseal_variable(struct state *st, const struct variable *v)
{
    struct key k = key_of_id(v->ns, v->path);
    const struct variable *old = table_data(state_txn(st), TABLE_VARIABLES, &k);
    if (!old)
        return -ENOENT;
    struct variable now = *old;
    count_variables(st, v->ns, (int64_t)v->sealed.n - (int64_t)old->sealed.n);
    now.key_id = v->key_id;
    now.sealed = v->sealed;
    return put_record(st, TABLE_VARIABLES, record_new(st->scratch, &variable_schema, &now));
}

int state_delete_variable(struct state *st, const char *ns, const char *path)
{
    struct key k = key_of_id(ns, path);
    count_variables(st, ns, -stored_variable_bytes(st, &k));
    return delete_plain(st, TABLE_VARIABLES, &k);
}

int state_upsert_root_key(struct state *st, const struct root_key *r)
{
    struct key k = key_of_uuid(&r->id);
    return upsert_plain(st, TABLE_ROOT_KEYS, &k, r);
}

int state_delete_root_key(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return delete_plain(st, TABLE_ROOT_KEYS, &k);
}
