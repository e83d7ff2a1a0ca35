// SPDX-License-Identifier: Apache-2.0
/* Converts the `vault` blocks into connection settings for clients and default identities for
 * servers. */
#include "vault/vault.h"

#include <errno.h>

#include "agent/config.h"
#include "agent/parts.h"

#define AUDIENCE "vault.io"

static const struct vault_settings *next_enabled_vault(const struct agent_config *c, size_t *at)
{
    while (*at <= c->other_vaults.n) {
        const struct vault_settings *v = *at ? c->other_vaults.items[*at - 1].value : &c->vault;
        ++*at;
        if (v->enabled)
            return v;
    }
    return NULL;
}

int agent_vaults(struct arena *a, const struct agent_config *c, struct objs *ret)
{
    const struct vault_settings *v;
    for (size_t i = 0; (v = next_enabled_vault(c, &i));) {
        struct vault_config *cf = arena_new_of(a, struct vault_config);
        if (!cf || objs_add(a, ret, cf) < 0)
            return -ENOMEM;
        *cf = (struct vault_config){
            .name = v->name,
            .ns = isempty(v->namespace) ? getenv("VAULT_NAMESPACE") : v->namespace,
            .role = v->create_from_role,
            .method_path = v->jwt_auth_backend_path,
            .token = v->token,
            .remote = {.address = v->address,
                       .ca_file = v->ca_file,
                       .ca_path = v->ca_path,
                       .cert_file = v->cert_file,
                       .key_file = v->key_file,
                       .server_name = v->tls_server_name,
                       .ssl = true,
                       .timeout = v->timeout,
                       .redirects = REDIRECT_ONCE,
                       .skip_verify = v->tls_skip_verify},
        };
    }
    return 0;
}

int agent_vault_identities(struct arena *a, const struct agent_config *c, struct objs *ret)
{
    const struct vault_settings *v;
    for (size_t i = 0; (v = next_enabled_vault(c, &i));) {
        struct identity *id = model_new(&identity_schema, a);
        if (!id || !(id->name = arena_printf(a, IDENTITY_VAULT "%s", v->name)) ||
            objs_add(a, ret, id) < 0)
            return -ENOMEM;
        id->audience = v->default_identity.aud;
        if (!id->audience.n && strs_add(a, &id->audience, AUDIENCE) < 0)
            return -ENOMEM;
        id->env = v->default_identity.env;
        id->file = v->default_identity.file || !isempty(v->default_identity.filepath);
        id->filepath = v->default_identity.filepath;
        id->ttl = v->default_identity.ttl;
    }
    return 0;
}
