// SPDX-License-Identifier: Apache-2.0
/* Web tokens against the examples of RFC 7515 and 8037, and our own ones. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <jansson.h>
#include <openssl/evp.h>

#include "base/base64.h"
#include "jwt/internal.h"

static const char rfc_keys[] =
    "{\"keys\":["
    "{\"kty\":\"RSA\",\"n\":\"ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-"
    "4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_"
    "7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-"
    "UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5"
    "ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_"
    "h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ\","
    "\"e\":\"AQAB\"},"
    "{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU\","
    "\"y\":\"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0\"},"
    "{\"kty\":\"EC\",\"crv\":\"P-521\",\"x\":"
    "\"AekpBQ8ST8a8VcfVOTNl353vSrDCLLJXmPk06wTjxrrjcBpXp5EOnYG_"
    "NjFZ6OvLFV1jSfS9tsz4qUxcWceqwQGk\",\"y\":\"ADSmRA43Z1DSNx_RvcLI87cdL07l6jQyyBXMoxVg_l2Th-"
    "x3S1WDhjDly79ajL4Kkd0AZMaZmh9ubmf63e3kyMj2\"},"
    "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\"},"
    "{\"kty\":\"oct\",\"k\":\"AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ\"},"
    "{\"kty\":\"RSA\",\"use\":\"enc\",\"n\":\"AQAB\",\"e\":\"AQAB\"},{\"kty\":\"new\"},7]}";

#define RFC_CLAIMS                                                                                 \
    "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVl" \
    "fQ"
static const char rs256[] =
    "eyJhbGciOiJSUzI1NiJ9." RFC_CLAIMS
    ".cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_"
    "O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_"
    "nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQB"
    "MHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-"
    "eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QO"
    "YEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";
static const char es256[] =
    "eyJhbGciOiJFUzI1NiJ9." RFC_CLAIMS
    ".DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxf"
    "KTUJqPP3-Kg6NU1Q";
/* The payload of these two tokens is plain text instead of claims. */
static const char es512[] =
    "eyJhbGciOiJFUzUxMiJ9.UGF5bG9hZA.AdwMgeerwtHoh-l192l60hp9wAHZFVJbLfD_"
    "UxMi70cwnZOYaRI1bKPWROc-mZZqwqT2SI-KGDKB34XO0aw_"
    "7XdtAG8GaSwFKdCAPZgoXD2YBJZCPEX3xKpRwcdOO8KpEHwJjyqOgzDO7iKvU8vcnwNrmxYbS"
    "W9ERBXukOXolLzeO_Jn";
static const char eddsa[] =
    "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc.hgyY0il_"
    "MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_"
    "MuM0KAg";

static const struct jwt_rules rfc_time = {.now = 1300819000 * NSEC_SEC};

/* The code of jwt_verify(); the claims are forgotten. */
static int verify(const struct jwt_keys *keys, const char *token, const struct jwt_rules *rules)
{
    json_t *claims = NULL;
    struct err err = {0};
    int r = jwt_verify(keys, str_of(token), rules, &claims, &err);
    assert_true((r == 0) == (claims != NULL));
    assert_true((r == 0) == isempty(err.text));
    json_decref(claims);
    return r;
}

static void tokens_of_the_rfcs_are_verified(void **state)
{
    cleanup_jwt_keys struct jwt_keys keys = {0};
    struct err err = {0};
    assert_int_equal(jwt_keys_read(str_of(rfc_keys), &keys, &err), 0);
    assert_int_equal(keys.n, 4);
    assert_int_equal(verify(&keys, rs256, &rfc_time), 0);
    assert_int_equal(verify(&keys, es256, &rfc_time), 0);
    /* A bad signature would give -ENOKEY. */
    assert_int_equal(verify(&keys, es512, &rfc_time), -EBADMSG);
    assert_int_equal(verify(&keys, eddsa, &rfc_time), -EBADMSG);
    assert_int_equal(verify(&keys, rs256, &(struct jwt_rules){.now = 1300819380 * NSEC_SEC}),
                     -EKEYEXPIRED);
}

static const char *const algs[] = {"EdDSA", "RS256", "RS384", "RS512", "PS256",
                                   "PS384", "PS512", "ES256", "ES384", "ES512"};

static char *sign(const struct jwt_key *k, const char *claims)
{
    struct buf b = {0};
    json_t *c = json_loads(claims, 0, NULL);
    assert_int_equal(jwt_sign(k, NULL, c, &b), 0);
    json_decref(c);
    return buf_steal(&b);
}

static struct jwt_key *make(const char *alg, const char *id)
{
    struct jwt_key *k;
    struct err err = {0};
    if (jwt_key_new(alg, id, &k, &err) < 0)
        fail_msg("%s", err.text);
    return k;
}

/* Round-trips a private key through DER, and its public key through a JWKS. */
static void check_round_trip(const char *alg)
{
    cleanup_buf struct buf der = {0}, set = {0}, damaged = {0};
    cleanup_jwt_keys struct jwt_keys own = {0}, read = {0};
    struct jwt_key *first = make(alg, "k1"), *k;
    struct err err = {0};
    assert_int_equal(jwt_key_private(first, &der), 0);
    assert_int_equal(jwt_key_read(buf_str(&der), alg, "k1", &k, &err), 0);
    jwt_key_unref(first);
    assert_int_equal(vec_push(&own, k), 0);
    assert_int_equal(jwt_keys_write(&own, &set), 0);
    assert_int_equal(jwt_keys_read(buf_str(&set), &read, &err), 0);
    assert_int_equal(read.n, 1);
    assert_string_equal(jwt_key_id(read.items[0]), "k1");
    assert_string_equal(jwt_key_alg(read.items[0]), alg);
    cleanup_free char *token = sign(k, "{\"sub\":\"a\"}");
    assert_true(jwt_is_token(str_of(token)));
    assert_int_equal(verify(&read, token, &rfc_time), 0);
    buf_addz(&damaged, token);
    damaged.p[damaged.n - 10] = damaged.p[damaged.n - 10] == 'A' ? 'B' : 'A';
    assert_int_equal(verify(&read, damaged.p, &rfc_time), -ENOKEY);
}

static void each_algorithm_signs_and_its_keys_survive_as_bytes(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(algs); i++)
        check_round_trip(algs[i]);
}

static void public_halves_travel_as_nomads(void **state)
{
    static const char *const those[] = {"EdDSA", "RS256"};
    for (size_t i = 0; i < ARRAY_LEN(those); i++) {
        cleanup_buf struct buf b = {0};
        cleanup_jwt_keys struct jwt_keys keys = {0};
        struct jwt_key *k = make(those[i], "a"), *public;
        struct err err = {0};
        assert_int_equal(jwt_key_public(k, &b), 0);
        assert_int_equal(jwt_key_from_public(buf_str(&b), those[i], "a", &public, &err), 0);
        assert_int_equal(vec_push(&keys, public), 0);
        assert_int_equal(jwt_key_private(public, &b), -EINVAL);
        assert_int_equal(jwt_sign(public, NULL, NULL, &b), -EINVAL);
        cleanup_free char *token = sign(k, "{}");
        assert_int_equal(verify(&keys, token, &rfc_time), 0);
        jwt_key_unref(k);
    }
}

/* A header and claims of one's own, signed by nobody. */
static char *unsigned_token(const char *header, const char *signature)
{
    struct buf b = {0};
    base64url_encode(&b, str_of(header));
    buf_addz(&b, ".e30.");
    buf_addz(&b, signature);
    return buf_steal(&b);
}

static void the_key_decides_about_the_algorithm(void **state)
{
    static const char *const headers[] = {
        "{\"alg\":\"none\"}",  "{\"alg\":\"None\"}", "{\"alg\":\"\"}", "{\"alg\":null}", "{}",
        "{\"alg\":\"HS256\"}", "{\"alg\":7}"};
    cleanup_jwt_keys struct jwt_keys keys = {0};
    assert_int_equal(vec_push(&keys, make("RS256", NULL)), 0);
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        cleanup_free char *t = unsigned_token(headers[i], ""),
                          *u = unsigned_token(headers[i], "AA");
        assert_int_equal(verify(&keys, t, &rfc_time), -EACCES);
        assert_int_equal(verify(&keys, u, &rfc_time), -EACCES);
    }
    cleanup_free char *critical = unsigned_token("{\"alg\":\"RS256\",\"crit\":[\"b64\"]}", "AA");
    assert_int_equal(verify(&keys, critical, &rfc_time), -EACCES);
    cleanup_free char *twice = unsigned_token("{\"alg\":\"RS256\",\"alg\":\"RS256\"}", "AA");
    assert_int_equal(verify(&keys, twice, &rfc_time), -EBADMSG);

    /* The same key, made for another algorithm. */
    cleanup_buf struct buf der = {0};
    struct jwt_key *other;
    struct err err = {0};
    assert_int_equal(jwt_key_private(keys.items[0], &der), 0);
    assert_int_equal(jwt_key_read(buf_str(&der), "RS512", NULL, &other, &err), 0);
    cleanup_free char *token = sign(other, "{}");
    assert_int_equal(verify(&keys, token, &rfc_time), -ENOKEY);
    assert_int_equal(vec_push(&keys, other), 0);
    assert_int_equal(verify(&keys, token, &rfc_time), 0);
    static const char *const only[] = {"EdDSA", "RS256"};
    assert_int_equal(
        verify(&keys, token, &(struct jwt_rules){.algorithms = only, .n_algorithms = 2}), -EACCES);
    assert_int_equal(jwt_key_read(buf_str(&der), "EdDSA", NULL, &other, &err), -EINVAL);
}

static void a_token_names_its_key(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_jwt_keys struct jwt_keys keys = {0};
    struct jwt_key *k = make("EdDSA", "right");
    cleanup_free char *token = sign(k, "{}");
    assert_string_equal(jwt_peek_key_id(a, str_of(token)), "right");
    assert_int_equal(vec_push(&keys, make("EdDSA", "right")), 0);
    assert_int_equal(vec_push(&keys, k), 0);
    assert_int_equal(verify(&keys, token, &rfc_time), 0);
    jwt_key_unref(keys.items[--keys.n]);
    assert_int_equal(verify(&keys, token, &rfc_time), -ENOKEY);
    assert_null(jwt_peek_key_id(a, str_of("a.b")));
    assert_false(jwt_is_token(str_of("9b5ad9b0-11b7-4d0b-86d3-8ac7f8b2a3a1")));
    assert_false(jwt_is_token(str_of("a.b.c.d")));
    assert_false(jwt_is_token(str_of("")));
}

static int check(const char *claims, struct jwt_rules rules)
{
    struct err err = {0};
    json_t *c = json_loads(claims, 0, NULL);
    int r = jwt_check_claims(c, &rules, &err);
    json_decref(c);
    return r;
}

static void times_are_checked(void **state)
{
    const struct jwt_rules at = {.now = 1000 * NSEC_SEC}, about = {at.now, 10 * NSEC_SEC},
                           lasting = {.now = at.now, .default_ttl = 60 * NSEC_SEC};
    assert_int_equal(check("{}", at), 0);
    assert_int_equal(check("{\"exp\":1001}", at), 0);
    assert_int_equal(check("{\"exp\":1000}", at), -EKEYEXPIRED);
    assert_int_equal(check("{\"exp\":999.5}", about), 0);
    assert_int_equal(check("{\"exp\":990}", about), -EKEYEXPIRED);
    assert_int_equal(check("{\"nbf\":1001}", at), -EACCES);
    assert_int_equal(check("{\"nbf\":1001}", about), 0);
    assert_int_equal(check("{\"iat\":1011}", about), -EACCES);
    assert_int_equal(check("{\"exp\":\"2000\"}", at), -EACCES);
    assert_int_equal(check("{\"exp\":0}", at), -EKEYEXPIRED);
    assert_int_equal(check("{\"exp\":-5}", at), -EKEYEXPIRED);
    assert_int_equal(check("{\"exp\":1e300}", at), 0);
    assert_int_equal(check("{\"nbf\":0,\"iat\":0.5,\"exp\":1001}", at), 0);
    assert_int_equal(check("{\"nbf\":-1e300,\"iat\":-5}", at), 0);
    assert_int_equal(check("{\"nbf\":0}", lasting), -EKEYEXPIRED);
    assert_int_equal(check("{}", lasting), -EACCES);
    assert_int_equal(check("{\"iat\":941}", lasting), 0);
    assert_int_equal(check("{\"iat\":940}", lasting), -EKEYEXPIRED);
}

static void issuer_and_audience_are_checked(void **state)
{
    static const char *const wanted[] = {"nomad", "vault"};
    const struct jwt_rules from = {.issuer = "https://a"},
                           to = {.audiences = wanted, .n_audiences = 2};
    assert_int_equal(check("{\"iss\":\"https://a\"}", from), 0);
    assert_int_equal(check("{\"iss\":\"https://a/\"}", from), -EACCES);
    assert_int_equal(check("{}", from), -EACCES);
    assert_int_equal(check("{\"aud\":\"vault\"}", to), 0);
    assert_int_equal(check("{\"aud\":[\"x\",\"nomad\"]}", to), 0);
    assert_int_equal(check("{\"aud\":[\"x\"]}", to), -EACCES);
    assert_int_equal(check("{\"aud\":{\"nomad\":1}}", to), -EACCES);
    assert_int_equal(check("{}", to), -EACCES);
}

static const char pem_public[] = "-----BEGIN PUBLIC KEY-----\n"
                                 "MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\n"
                                 "-----END PUBLIC KEY-----\n";

static void keys_are_read_from_pem(void **state)
{
    struct err err = {0};
    cleanup_jwt_keys struct jwt_keys keys = {0};
    struct jwt_key *k = NULL;
    assert_int_equal(jwt_key_read(str_of(pem_public), NULL, NULL, &k, &err), 0);
    assert_int_equal(vec_push(&keys, k), 0);
    assert_string_equal(jwt_key_alg(k), "EdDSA");
    assert_int_equal(verify(&keys, eddsa, &rfc_time), -EBADMSG);
    assert_int_equal(jwt_key_read(str_of("-----BEGIN nothing"), NULL, NULL, &k, &err), -EINVAL);
    assert_int_equal(jwt_key_read(str_of("x"), NULL, NULL, &k, &err), -EINVAL);
    assert_int_equal(jwt_key_read(str_of(""), NULL, NULL, &k, &err), -EINVAL);
    assert_int_equal(jwt_key_new("none", NULL, &k, &err), -EINVAL);
}

static void url_text_has_one_form(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct str s;
    base64url_encode(&b, str_n("\xfb\xff\xfe\xff", 4));
    assert_string_equal(b.p, "-__-_w");
    assert_int_equal(base64url_decode(a, buf_str(&b), &s), 0);
    assert_true(str_eq(s, str_n("\xfb\xff\xfe\xff", 4)));
    static const char *const wrong[] = {"-__-_w==", "+//+/w", "-__-_x", "-__-_", "-__ _w"};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_int_equal(base64url_decode(a, str_of(wrong[i]), &s), -EINVAL);
}

static void an_unusual_claim_does_not_spoil_the_token(void **state)
{
    static const char text[] = "{\"id\":123456789012345678901234567890,\"iss\":\"a\\u0000b\","
                               "\"k\\u0000\":\"\\ud800\",\"exact\":9007199254740993}";
    cleanup_jwt_keys struct jwt_keys keys = {0};
    cleanup_buf struct buf token = {0};
    struct jwt_key *k = make("EdDSA", NULL);
    unsigned char signature[64];
    size_t n = sizeof(signature);
    assert_int_equal(vec_push(&keys, k), 0);
    base64url_encode(&token, str_of("{\"alg\":\"EdDSA\"}"));
    buf_addc(&token, '.');
    base64url_encode(&token, str_of(text));
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    assert_int_equal(EVP_DigestSignInit(ctx, NULL, NULL, NULL, k->pkey), 1);
    assert_int_equal(EVP_DigestSign(ctx, signature, &n, (unsigned char *)token.p, token.n), 1);
    EVP_MD_CTX_free(ctx);
    buf_addc(&token, '.');
    base64url_encode(&token, str_n((const char *)signature, n));

    json_t *claims = NULL;
    assert_int_equal(jwt_verify(&keys, buf_str(&token), &rfc_time, &claims, NULL), 0);
    assert_int_equal(json_integer_value(json_object_get(claims, "exact")), 9007199254740993);
    json_decref(claims);
    /* The NUL must not end the string. */
    assert_int_equal(verify(&keys, token.p, &(struct jwt_rules){.issuer = "a"}), -EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unusual_claim_does_not_spoil_the_token),
        cmocka_unit_test(tokens_of_the_rfcs_are_verified),
        cmocka_unit_test(each_algorithm_signs_and_its_keys_survive_as_bytes),
        cmocka_unit_test(public_halves_travel_as_nomads),
        cmocka_unit_test(the_key_decides_about_the_algorithm),
        cmocka_unit_test(a_token_names_its_key),
        cmocka_unit_test(times_are_checked),
        cmocka_unit_test(issuer_and_audience_are_checked),
        cmocka_unit_test(keys_are_read_from_pem),
        cmocka_unit_test(url_text_has_one_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
