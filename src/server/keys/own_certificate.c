// SPDX-License-Identifier: Apache-2.0
#include "server/keys/own_certificate.h"

#include "server/keys/authority.h"
#include "server/server_internal.h"

int server_sign_own_certificate(struct server *s, struct arena *a, const char *csr,
                                struct strs names, const char **ret, struct err *err)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct authority_request request = {csr, s->o->region, .server = true, .names = names,
                                              .now = s->env->now(s->env)};
    return authority_sign(s->keys, snap, a, &request, ret, err);
}

void server_apply_revocations(struct server *s, struct tls_config *tls, uint64_t *seen)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const uint64_t index = snap_table_index(snap, TABLE_CLIENT_CERTIFICATES);
    cleanup_arena struct arena *a = index == *seen ? NULL : arena_new(0);
    struct uuids revoked = {0};
    struct state_iter it;
    if (!a)
        return;
    state_iter_all(&it, snap, TABLE_CLIENT_CERTIFICATES); /* The table is sorted by key ID. */
    for (const struct client_certificate *c; (c = state_next(&it));)
        if (c->revoked && uuids_add(a, &revoked, &c->key_id) < 0)
            return;
    if (tls_config_set_revoked(tls, revoked.items, revoked.n) == 0)
        *seen = index;
}

const char *server_setup_warning(struct server *s)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct cluster_ca *ca = state_cluster_ca(snap);
    if (ca && !s->o->acl)
        return WARNING_ACLS_OFF
            ", although `nomad setup` has secured this cluster; if setup.hcl was "
            "lost, repeat this machine's setup command";
    if (ca && s->leader && s->o->renews_certificate && !keyring_get_kek(s->keys, &ca->kek_id, NULL))
        return WARNING_KEK_MISSING ", so variables and certificates fail; run `nomad "
                                   "operator root keyring import` with the recovery key";
    return NULL;
}
