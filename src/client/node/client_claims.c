// SPDX-License-Identifier: Apache-2.0
/* The NodeIdentity RPC methods, which show the claims of the node's identity and request a new
 * one. */
#include <errno.h>

#include "base/base64.h"
#include "client/node/client_internal.h"
#include "client/node/client_methods.h"
#include "model/json.h"
#include "rpc/messages_node.h"

/* Decodes the JWT's claims. Unlike its signature, they are not secret. */
static int read_claims(struct arena *a, const char *identity, struct val *ret, struct err *err)
{
    const char *from = strchr(nonull(identity), '.'), *to = from ? strchr(from + 1, '.') : NULL;
    struct str json;
    if (!to)
        return err_set(err, -ENOENT, "the servers have signed no identity for this node");
    int r = base64url_decode(a, str_n(from + 1, (size_t)(to - from - 1)), &json);
    return r < 0 ? err_set(err, r, "the node's identity is damaged")
                 : val_from_json(a, json, ret, err);
}

/* Leaves the claims that Nomad shows. The others only tie the identity to one registration. */
static void drop_internal_claims(struct val *claims)
{
    size_t kept = 0;
    for (size_t i = 0; i < claims->map.n; i++) {
        const struct val_entry e = claims->map.entries[i];
        if (!str_eqz(e.key, "nomad_node_secret_digest") && !str_eqz(e.key, "nomad_node_name") &&
            (e.value.type != VAL_STR || e.value.s.n))
            claims->map.entries[kept++] = e;
    }
    claims->map.n = kept;
}

void client_identity_get(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    struct node_identity_reply *reply = rpc_reply(call);
    struct err err = {{0}};
    int r = reply ? read_claims(call->arena, c->credentials->identity, &reply->claims, &err)
                  : err_set(&err, -ENOMEM, "out of memory");
    if (r == 0 && reply->claims.type == VAL_MAP)
        drop_internal_claims(&reply->claims);
    if (r < 0)
        rpc_fail(call, r == -ENOENT ? 404 : 500, "%s", err.text);
    else
        rpc_finish(call);
}

void client_identity_renew(void *impl, struct rpc_call *call)
{
    ((struct client *)impl)->credentials->renew_identity = true;
    if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}
