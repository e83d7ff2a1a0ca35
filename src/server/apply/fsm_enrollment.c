// SPDX-License-Identifier: Apache-2.0
/* Applies the entries that change the cluster's CA, its join tokens and the records of client
 * certificates. */
#include "server/apply/fsm_parts.h"
#include "state/enrollment.h"

/* The handlers have checked these conditions and explain a failure, but another entry may have been
 * applied since. Then the handler runs again. */
static bool is_outdated(const struct snap *snap, const struct command *c)
{
    const struct cluster_ca *ca = state_cluster_ca(snap);
    const struct join_token *token = state_get_join_token(snap, &c->enrollment.used_token);
    const struct client_certificate *old =
        c->enrollment.issued ? state_get_client_certificate(snap, &c->enrollment.issued->key_id)
                             : NULL;
    if (c->enrollment.ca && c->enrollment.ca->modify_index != (ca ? ca->modify_index : 0))
        return true;
    if (!uuid_is_zero(&c->enrollment.used_token) &&
        !(token && join_token_has_use_for(token, &c->enrollment.used_by)))
        return true;
    return (old && old->revoked) || (c->enrollment.root_token &&
                                     state_get_token(snap, &c->enrollment.root_token->accessor_id));
}

static void store_ca(struct fsm_apply *f, const struct cluster_ca *ca)
{
    const struct cluster_ca *old = state_cluster_ca(f->snap);
    if (old && !streq(old->certificate, ca->certificate))
        state_clear_enrollments(f->st);
    state_set_cluster_ca(f->st, ca);
}

static void count_use(struct fsm_apply *f, const struct uuid *id, const struct uuid *key_id)
{
    const struct join_token *old = state_get_join_token(f->snap, id);
    if (!old || join_token_was_used_by(old, key_id))
        return;
    struct join_token t = *old;
    t.used_by = (struct uuids){0};
    for (size_t i = 0; i <= old->used_by.n; i++)
        if (uuids_add(f->arena, &t.used_by, i < old->used_by.n ? &old->used_by.items[i] : key_id) <
            0)
            abort();
    state_upsert_join_token(f->st, &t);
}

/* Otherwise the machine could come back by repeating its command. */
static void exhaust_tokens_of(struct fsm_apply *f, const struct uuid *key_id)
{
    cleanup_snap struct snap *before = state_pin(f->st);
    struct state_iter it;
    state_iter_all(&it, before, TABLE_JOIN_TOKENS);
    for (const struct join_token *old; (old = state_next(&it));) {
        struct join_token t = *old;
        t.max_uses = (int64_t)t.used_by.n;
        if (t.max_uses < old->max_uses && join_token_was_used_by(old, key_id))
            state_upsert_join_token(f->st, &t);
    }
}

static void revoke_credential(struct fsm_apply *f, const struct uuid *id)
{
    const struct client_certificate *old = state_get_client_certificate(f->snap, id);
    state_delete_join_token(f->st, id);
    if (!old)
        return;
    struct client_certificate c = *old;
    c.revoked = true;
    exhaust_tokens_of(f, id);
    state_upsert_client_certificate(f->st, &c);
}

void fsm_enrollment(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    if (is_outdated(f->snap, c)) {
        fsm_refuse(f, 409, "a concurrent request has changed the CA, the token or the certificate");
        f->result->outdated = true;
        return;
    }
    if (c->enrollment.ca)
        store_ca(f, c->enrollment.ca);
    for (size_t i = 0; i < c->enrollment.expired.n; i++) {
        state_delete_join_token(f->st, &c->enrollment.expired.items[i]);
        state_delete_client_certificate(f->st, &c->enrollment.expired.items[i]);
    }
    if (c->enrollment.token)
        state_upsert_join_token(f->st, c->enrollment.token);
    count_use(f, &c->enrollment.used_token, &c->enrollment.used_by);
    if (c->enrollment.root_token)
        state_upsert_object(f->st, TABLE_ACL_TOKENS, c->enrollment.root_token);
    if (c->enrollment.issued)
        state_upsert_client_certificate(f->st, c->enrollment.issued);
    revoke_credential(f, &c->enrollment.revoked);
}
