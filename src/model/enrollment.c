// SPDX-License-Identifier: Apache-2.0
#include "model/enrollment.h"

#include "model/table.h"

#define S struct cluster_ca
static const struct field cluster_ca_fields[] = {
    F(1, certificate, "Certificate", NULL, FT_STR, CHG_NONE),
    F(2, kek_id, "OuterKeyID", NULL, FT_UUID, CHG_NONE, .flags = FF_LOCAL),
    F(3, sealed, "Data", NULL, FT_BYTES, CHG_NONE, .flags = FF_LOCAL),
    F(4, certificate_ttl, "CertificateTTL", NULL, FT_DUR, CHG_NONE),
    F(5, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE),
    F(6, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(cluster_ca_schema, "ClusterCA", cluster_ca_fields);
#undef S

#define S struct join_token
static const struct field join_token_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, CHG_NONE),
    F(2, server, "Server", NULL, FT_BOOL, CHG_NONE),
    F(3, node_pool, "NodePool", NULL, FT_STR, CHG_NONE),
    F(4, expires_at, "ExpiresAt", NULL, FT_TIME, CHG_NONE),
    F(5, max_uses, "MaxUses", NULL, FT_INT, CHG_NONE),
    F(6, used_by, "UsedBy", NULL, FT_UUIDS, CHG_NONE),
    F(7, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE),
    F(8, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(join_token_schema, "JoinToken", join_token_fields);
#undef S

#define S struct client_certificate
static const struct field client_certificate_fields[] = {
    F(1, key_id, "ID", NULL, FT_UUID, CHG_NONE),
    F(2, name, "Name", NULL, FT_STR, CHG_NONE),
    F(3, expires_at, "ExpiresAt", NULL, FT_TIME, CHG_NONE),
    F(4, revoked, "Revoked", NULL, FT_BOOL, CHG_NONE),
    F(5, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE),
    F(6, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(7, address, "Address", NULL, FT_STR, CHG_NONE),
};
SCHEMA(client_certificate_schema, "ClientCertificate", client_certificate_fields);
#undef S

bool join_token_was_used_by(const struct join_token *t, const struct uuid *key_id)
{
    for (size_t i = 0; i < t->used_by.n; i++)
        if (uuid_eq(&t->used_by.items[i], key_id))
            return true;
    return false;
}

bool join_token_has_use_for(const struct join_token *t, const struct uuid *key_id)
{
    return (int64_t)t->used_by.n < t->max_uses || join_token_was_used_by(t, key_id);
}
