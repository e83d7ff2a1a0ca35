// SPDX-License-Identifier: Apache-2.0
#include "vault/revoke.h"

const struct vault_config *vault_config_of(const struct vault *v)
{
    return &v->cf;
}

int vault_send(struct vault *v, const struct vault_ask *q, const char *token, const char *ns,
               remote_answer_cb answer, void *user, struct remote_call **ret)
{
    const struct remote_request r = {
        .method = q->method,
        .path = q->path,
        .body = q->body,
        .headers = {{"X-Vault-Token", token},
                    {"X-Vault-Namespace", isempty(ns) ? v->cf.ns : ns},
                    {"X-Vault-Request", "true"}}, /* its agent's listeners may want that */
    };
    return remote_ask(v->remote, &r, answer, user, ret);
}
