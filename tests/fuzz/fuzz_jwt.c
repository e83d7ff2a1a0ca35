// SPDX-License-Identifier: Apache-2.0
/* Fuzzes JWTs, the claims of a validly signed JWT, key sets and keys. A parsed key set must survive
 * a round trip. */
#include <jansson.h>

#include "base/base64.h"
#include "jwt/jwt.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct jwt_keys ours;

static void fuzz_token(struct str bytes)
{
    cleanup_arena struct arena *a = arena_new(0);
    json_t *claims = NULL;
    struct err err;
    static const char *const audience[] = {"nomadproject.io"};
    const struct jwt_rules rules = {
        .now = NSEC_HOUR, .issuer = "x", .audiences = audience, .n_audiences = 1};
    if (jwt_verify(&ours, bytes, &rules, &claims, &err) == 0)
        abort();
    if (a && jwt_peek_key_id(a, bytes) && !jwt_is_token(bytes))
        abort();
}

/* Signs the input as claims, because a key's owner can sign anything. */
static void fuzz_claims(struct str bytes)
{
    cleanup_buf struct buf b = {0};
    json_error_t e;
    struct err err;
    json_t *in = json_loadb(bytes.n ? bytes.p : "", bytes.n, JSON_REJECT_DUPLICATES, &e);
    json_t *out = NULL;
    if (json_is_object(in) && jwt_sign(ours.items[0], NULL, in, &b) == 0) {
        int r = jwt_verify(&ours, buf_str(&b), &(struct jwt_rules){.now = 1}, &out, &err);
        if (r == 0 && !json_equal(in, out))
            abort();
    }
    json_decref(in);
    json_decref(out);
}

static void fuzz_key_set(struct str bytes)
{
    cleanup_jwt_keys struct jwt_keys keys = {0}, again = {0};
    cleanup_buf struct buf b = {0};
    struct err err;
    if (jwt_keys_read(bytes, &keys, &err) == 0 &&
        (jwt_keys_write(&keys, &b) < 0 || jwt_keys_read(buf_str(&b), &again, &err) < 0 ||
         again.n != keys.n))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = str_n((const char *)data, size);
    struct jwt_key *k = NULL;
    struct err err;
    if (!ours.n && (jwt_key_new("EdDSA", "a", &k, &err) < 0 || vec_push(&ours, k) < 0))
        abort();
    fuzz_token(bytes);
    fuzz_claims(bytes);
    fuzz_key_set(bytes);
    if (jwt_key_read(bytes, NULL, NULL, &k, &err) == 0)
        jwt_key_unref(k);
    if (jwt_key_from_public(bytes, "RS256", NULL, &k, &err) == 0)
        jwt_key_unref(k);
    return 0;
}
