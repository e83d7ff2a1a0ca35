// SPDX-License-Identifier: Apache-2.0
#include "state/enrollment.h"

#include "state/state_impl.h"

static const struct key ca_key = {1, "1"};

const struct cluster_ca *state_cluster_ca(const struct snap *v)
{
    return table_data(v, TABLE_CLUSTER_CA, &ca_key);
}

const struct join_token *state_get_join_token(const struct snap *v, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    return table_data(v, TABLE_JOIN_TOKENS, &k);
}

const struct client_certificate *state_get_client_certificate(const struct snap *v,
                                                              const struct uuid *key_id)
{
    const struct key k = key_of_uuid(key_id);
    return table_data(v, TABLE_CLIENT_CERTIFICATES, &k);
}

bool state_node_is_revoked(const struct snap *v, const struct node *n)
{
    const struct client_certificate *c;
    struct state_iter it;
    bool is_revoked = false;
    if (!n || !snap_count(v, TABLE_CLIENT_CERTIFICATES))
        return false;
    if (!uuid_is_zero(&n->certificate_key))
        return (c = state_get_client_certificate(v, &n->certificate_key)) && c->revoked;
    /* The name may also belong to the machine's new certificate, or to another machine. */
    state_iter_all(&it, v, TABLE_CLIENT_CERTIFICATES);
    while ((c = state_next(&it))) {
        if (!streq(c->name, n->name))
            continue;
        if (!c->revoked)
            return false;
        is_revoked = true;
    }
    return is_revoked;
}

void state_set_cluster_ca(struct state *st, const struct cluster_ca *ca)
{
    (void)upsert_plain(st, TABLE_CLUSTER_CA, &ca_key, ca);
}

void state_upsert_join_token(struct state *st, const struct join_token *t)
{
    const struct key k = key_of_uuid(&t->id);
    (void)upsert_plain(st, TABLE_JOIN_TOKENS, &k, t);
}

void state_delete_join_token(struct state *st, const struct uuid *id)
{
    const struct key k = key_of_uuid(id);
    (void)delete_plain(st, TABLE_JOIN_TOKENS, &k);
}

void state_upsert_client_certificate(struct state *st, const struct client_certificate *c)
{
    const struct key k = key_of_uuid(&c->key_id);
    (void)upsert_plain(st, TABLE_CLIENT_CERTIFICATES, &k, c);
}

void state_delete_client_certificate(struct state *st, const struct uuid *key_id)
{
    const struct key k = key_of_uuid(key_id);
    (void)delete_plain(st, TABLE_CLIENT_CERTIFICATES, &k);
}

static const void *first_object(struct state *st, enum state_table table)
{
    struct state_iter it;
    state_iter_all(&it, state_txn(st), table);
    return state_next(&it);
}

void state_clear_enrollments(struct state *st)
{
    for (const struct join_token *t; (t = first_object(st, TABLE_JOIN_TOKENS));)
        state_delete_join_token(st, &t->id);
    for (const struct client_certificate *c; (c = first_object(st, TABLE_CLIENT_CERTIFICATES));)
        state_delete_client_certificate(st, &c->key_id);
}

static const struct acl_token *next_root_token(struct state_iter *it)
{
    const struct acl_token *t;
    while ((t = state_next(it)) && !has_prefix(nonull(t->name), ROOT_TOKEN_PREFIX))
        ;
    return t;
}

static void keep_root_access(struct state *restored, const struct snap *current)
{
    cleanup_snap struct snap *saved = state_pin(restored);
    struct state_iter it;
    state_iter_all(&it, saved, TABLE_ACL_TOKENS);
    for (const struct acl_token *t; (t = next_root_token(&it));)
        (void)state_delete_object(restored, TABLE_ACL_TOKENS, object_key_of(&acl_token_kind, t));
    state_iter_all(&it, current, TABLE_ACL_TOKENS);
    for (const struct acl_token *t; (t = next_root_token(&it));)
        (void)state_upsert_object(restored, TABLE_ACL_TOKENS, t);
    (void)state_note_bootstrap(restored);
}

/* The jobs of a snapshot from before the conversion need the policies that it gave them. */
static void keep_job_policies(struct state *restored, const struct snap *current)
{
    struct state_iter it;
    state_iter_all(&it, current, TABLE_ACL_POLICIES);
    for (const struct acl_policy *p; (p = state_next(&it));)
        if (has_prefix(p->name, JOB_POLICY_PREFIX))
            (void)state_upsert_object(restored, TABLE_ACL_POLICIES, p);
}

void state_keep_enrollments(struct state *restored, const struct snap *current)
{
    const struct cluster_ca *ca = state_cluster_ca(current);
    struct state_iter it;
    if (!ca)
        return;
    state_note_entry_version(restored, ENROLLMENT_FORMAT);
    if (!state_cluster_ca(state_txn(restored)))
        keep_job_policies(restored, current);
    keep_root_access(restored, current);
    state_clear_enrollments(restored);
    state_set_cluster_ca(restored, ca);
    state_iter_all(&it, current, TABLE_JOIN_TOKENS);
    for (const struct join_token *t; (t = state_next(&it));)
        state_upsert_join_token(restored, t);
    state_iter_all(&it, current, TABLE_CLIENT_CERTIFICATES);
    for (const struct client_certificate *c; (c = state_next(&it));)
        state_upsert_client_certificate(restored, c);
}
