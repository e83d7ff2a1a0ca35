// SPDX-License-Identifier: Apache-2.0
#include "client/template/peer_env.h"

#include <errno.h>

#include "vault/vault.h"

static const struct remote_config *find_vault(const struct client_config *cf, const struct task *t)
{
    static const struct remote_config none;
    const char *name = t->vault && !isempty(t->vault->cluster) ? t->vault->cluster : "default";
    OBJS_FOR (const struct vault_config, v, cf->vaults)
        if (streq(v->name, name))
            return &v->remote;
    return &none;
}

/* An address may have the form "https://user:password@host". */
static const char *without_credentials(struct arena *a, const char *address)
{
    const char *scheme_end = strstr(nonull(address), "://");
    const char *host = scheme_end ? scheme_end + 3 : nonull(address);
    const char *at = memrchr(host, '@', strcspn(host, "/"));
    return at ? arena_printf(a, "%.*s%s", (int)(host - address), address, at + 1) : address;
}

int template_peer_env(const struct client_config *cf, const struct task *t, struct arena *a,
                      struct smap *env)
{
    const struct consul_config *consul = &cf->consul;
    const struct remote_config *vault = find_vault(cf, t);
    const bool consul_ssl = consul->ssl || has_prefix(nonull(consul->address), "https://");
    const char *const variables[][2] = {
        {"CONSUL_HTTP_ADDR", without_credentials(a, consul->address)},
        {"CONSUL_HTTP_SSL", consul_ssl ? "true" : "false"},
        {"CONSUL_HTTP_SSL_VERIFY", consul->skip_verify ? "false" : "true"},
        {"VAULT_ADDR", without_credentials(a, vault->address)},
        {"VAULT_SKIP_VERIFY", vault->skip_verify ? "true" : NULL},
        {"VAULT_CACERT", vault->ca_file},
        {"VAULT_CAPATH", vault->ca_path},
        {"VAULT_CLIENT_CERT", vault->cert_file},
        {"VAULT_CLIENT_KEY", vault->key_file},
        {"VAULT_TLS_SERVER_NAME", vault->server_name},
    };
    for (size_t i = 0; i < ARRAY_LEN(variables); i++) {
        if (isempty(variables[i][1]))
            continue;
        const char *value = arena_strdup(a, variables[i][1]);
        if (!value || smap_push(a, env, variables[i][0], value) < 0)
            return -ENOMEM;
    }
    return 0;
}
