// SPDX-License-Identifier: Apache-2.0
#include "rpc/move_token.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include "base/base64.h"
#include "rpc/rpc.h"
#include "rpc/subject.h"

#define MAC_LEN 64

static bool compute_mac(const struct uuid *alloc, const struct uuid *secret,
                        unsigned char ret[MAC_LEN])
{
    const struct uuid_text text = uuid_text(alloc), key = uuid_text(secret);
    EVP_MAC *mac = EVP_MAC_fetch(NULL, "BLAKE2BMAC", NULL);
    EVP_MAC_CTX *ctx = mac ? EVP_MAC_CTX_new(mac) : NULL;
    size_t n = 0;
    bool ok = ctx && EVP_MAC_init(ctx, (const unsigned char *)key.z, strlen(key.z), NULL) &&
              EVP_MAC_update(ctx, (const unsigned char *)text.z, strlen(text.z)) &&
              EVP_MAC_final(ctx, ret, &n, MAC_LEN) && n == MAC_LEN;
    EVP_MAC_CTX_free(ctx);
    EVP_MAC_free(mac);
    return ok;
}

const char *move_token_new(struct arena *a, const struct uuid *alloc, const struct uuid *secret)
{
    unsigned char mac[MAC_LEN];
    cleanup_buf struct buf b = {0};
    if (!compute_mac(alloc, secret, mac))
        return NULL;
    base64url_encode(&b, str_n((const char *)mac, MAC_LEN));
    buf_addz(&b, "==");
    return b.failed ? NULL : arena_strdup(a, b.p);
}

bool move_token_is_valid(const char *token, const struct uuid *alloc, const struct uuid *secret)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *right = a ? move_token_new(a, alloc, secret) : NULL;
    return right && !isempty(token) && strlen(token) == strlen(right) &&
           CRYPTO_memcmp(token, right, strlen(right)) == 0;
}

bool move_token_authorizes(const struct rpc_call *call, const struct uuid *secret)
{
    const struct rpc_common *common = call->args;
    return call->method->capability == CAP_NONE &&
           move_token_is_valid(common->auth_token, rpc_subject_of(call), secret);
}
