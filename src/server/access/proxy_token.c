// SPDX-License-Identifier: Apache-2.0
#include "server/access/proxy_token.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "base/base64.h"
#include "jwt/jwt.h"
#include "server/server_internal.h"

#define PREFIX "proxy:"

/* The token is derived from the node's secret, so every server can verify it. Returns NULL on
 * failure. */
static const char *derive_token(struct server *s, struct arena *a, const struct uuid *node_id)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    cleanup_buf struct buf text = {0};
    const struct node *n = state_get_node(snap, node_id);
    unsigned char mac[SHA256_DIGEST_LENGTH];
    buf_printf(&text, PREFIX "%s:", UUID_Z(node_id));
    if (!n || text.failed ||
        !HMAC(EVP_sha256(), n->secret_id.b, sizeof(n->secret_id.b), (unsigned char *)text.p, text.n,
              mac, NULL))
        return NULL;
    base64url_encode(&text, str_n((char *)mac, sizeof(mac)));
    return text.failed ? NULL : arena_strdup(a, text.p);
}

const char *proxy_token_for(struct server *s, struct rpc_call *call, const struct uuid *node_id)
{
    const char *token = nonull(rpc_common_of(call)->auth_token);
    struct uuid secret;
    if (s->settings->legacy_clients) /* Legacy clients do not know ACL.WhoAmI. */
        return token;
    if (call->method->capability == CAP_NONE) /* The node itself checks a migration's token. */
        return jwt_is_token(str_of(token)) || uuid_parse(str_of(token), &secret) == 0 ? NULL
                                                                                      : token;
    return s->o->acl ? derive_token(s, call->arena, node_id) : NULL;
}

bool proxy_token_verify(struct server *s, struct rpc_call *call, struct uuid *ret_node_id)
{
    const struct str token = str_of(rpc_common_of(call)->auth_token);
    struct uuid id;
    if (!has_prefix(token.p, PREFIX) || token.n < strlen(PREFIX) + UUID_TEXT_LEN ||
        uuid_parse(str_n(token.p + strlen(PREFIX), UUID_TEXT_LEN), &id) < 0)
        return false;
    const char *expected = derive_token(s, call->arena, &id);
    if (!expected || strlen(expected) != token.n || CRYPTO_memcmp(expected, token.p, token.n) != 0)
        return false;
    *ret_node_id = id;
    return true;
}
