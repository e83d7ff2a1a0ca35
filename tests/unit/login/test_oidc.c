// SPDX-License-Identifier: Apache-2.0
/* Tests the requests to an OIDC provider and the validation of its responses. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "base/arena.h"
#include "base/vec.h"
#include "login/oidc.h"
#include "tests/unit/cmocka_all.h"

#define ISSUER "https://idp.example/realm"
#define NOW (1800000000 * NSEC_SEC)

static struct arena *a;
static struct jwt_keys keys;

static int set_up(void **state)
{
    struct jwt_key *k;
    struct err err;
    a = arena_new(0);
    return jwt_key_new("ES256", "k1", &k, &err) < 0 ? -1 : vec_push(&keys, k);
}

static int tear_down(void **state)
{
    jwt_keys_free(&keys);
    arena_free(a);
    return 0;
}

static void a_provider_is_who_it_says(void **state)
{
    static const char text[] =
        "{\"issuer\":\"" ISSUER "\",\"authorization_endpoint\":\"" ISSUER
        "/auth\",\"jwks_uri\":\"" ISSUER "/keys\",\"token_endpoint\":\"" ISSUER
        "/token\",\"token_endpoint_auth_methods_supported\":"
        "[\"client_secret_post\"]}";
    struct oidc_provider p;
    struct err err;
    assert_string_equal(oidc_discovery_url(a, ISSUER "/"),
                        ISSUER "/.well-known/openid-configuration");
    assert_int_equal(oidc_read_provider(a, ISSUER, str_of(text), &p, &err), 0);
    assert_true(p.secret_in_body);
    assert_int_equal(oidc_read_provider(a, "https://other", str_of(text), &p, &err), -EINVAL);
    assert_string_equal(err.text,
                        "the provider calls itself \"" ISSUER "\", not \"https://other\"");
    assert_int_equal(oidc_read_provider(a, ISSUER, str_of("<html>"), &p, &err), -EINVAL);
    assert_int_equal(oidc_read_provider(a, ISSUER, str_of("{\"issuer\":\"" ISSUER "\"}"), &p, &err),
                     -EINVAL);
}

static void browsers_are_sent_where_the_method_allows(void **state)
{
    static const char *uris[] = {"http://localhost:4649/oidc/callback", "https://ui.example/cb"};
    const struct auth_config any = {0}, some = {.redirect_uris = {uris, 2}};
    static const struct {
        const char *uri;
        bool may;
    } cases[] = {
        {"http://localhost:4649/oidc/callback", true},
        {"http://localhost:9/oidc/callback", true},
        {"http://127.0.0.1:4649/oidc/callback", false},
        {"http://localhost:4649/other", false},
        {"http://localhost.evil:4649/oidc/callback", false},
        {"https://ui.example/cb", true},
        {"https://ui.example:1/cb", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        if (oidc_may_redirect(&some, cases[i].uri) != cases[i].may)
            fail_msg("%s", cases[i].uri);
        assert_true(oidc_may_redirect(&any, cases[i].uri));
    }
}

static void requests_carry_what_the_standard_wants(void **state)
{
    static const char *scopes[] = {"groups", "openid"};
    const struct auth_config c = {
        .client_id = "no mad", .client_secret = "s:1", .scopes = {scopes, 2}};
    const struct oidc_request r = {"n", "s", "http://localhost:1/cb",
                                   "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"};
    struct oidc_provider p = {.authorization = "https://idp/auth?x=1"};
    /* the challenge is that of RFC 7636, appendix B */
    assert_string_equal(
        oidc_auth_url(a, &p, &c, &r),
        "https://idp/auth?x=1&response_type=code&client_id=no%20mad&redirect_uri=http%3A%2F%2F"
        "localhost%3A1%2Fcb&scope=openid%20groups&state=s&nonce=n&code_challenge="
        "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&code_challenge_method=S256");
    assert_string_equal(oidc_code_form(a, &p, &c, &r, "c&", NULL),
                        "grant_type=authorization_code&code=c%26&redirect_uri=http%3A%2F%2F"
                        "localhost%3A1%2Fcb&code_verifier="
                        "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
    assert_string_equal(oidc_basic_auth(a, &p, &c), "Basic bm8lMjBtYWQ6cyUzQTE=");
    p.secret_in_body = true;
    assert_null(oidc_basic_auth(a, &p, &c));
    assert_non_null(strstr(oidc_code_form(a, &p, &c, &r, "c", NULL),
                           "&client_id=no%20mad&client_secret=s%3A1"));
}

/* Validates a token with these claims. Returns the error, or NULL if it is valid. */
static const char *verdict(const char *claims, const struct auth_config *c, bool browser)
{
    static const struct oidc_provider p = {.issuer = ISSUER};
    static const struct oidc_request r = {.nonce = "n1"};
    cleanup_buf struct buf token = {0};
    json_t *sent = json_loads(claims, 0, NULL), *got = NULL;
    struct err err = {{0}};
    assert_int_equal(jwt_sign(keys.items[0], NULL, sent, &token), 0);
    json_decref(sent);
    int q =
        oidc_verify(&keys, token.p, c, browser ? &p : NULL, browser ? &r : NULL, NOW, &got, &err);
    json_decref(got);
    return q < 0 ? arena_strdup(a, err.text) : NULL;
}

static void tokens_are_for_this_cluster_and_this_login(void **state)
{
    static const char *issuers[] = {"me"}, *audiences[] = {"nomad"}, *algorithms[] = {"RS256"};
    const struct auth_config plain = {.client_id = "nomad"},
                             strict = {.issuers = {issuers, 1}, .audiences = {audiences, 1}},
                             rsa = {.algorithms = {algorithms, 1}};
#define LIFE "\"iat\":1799999990,\"exp\":1800000100"
    const struct {
        const struct auth_config *c;
        bool browser;
        const char *claims, *want; /* `want` is a substring of the error, or NULL for success. */
    } cases[] = {
        {&plain, true,
         "{\"iss\":\"" ISSUER "\",\"aud\":\"nomad\",\"sub\":\"x\",\"nonce\":\"n1\"," LIFE "}",
         NULL},
        {&plain, true,
         "{\"iss\":\"" ISSUER "\",\"aud\":\"nomad\",\"sub\":\"x\",\"nonce\":\"n2\"," LIFE "}",
         "its nonce differs"},
        {&plain, true, "{\"iss\":\"x\",\"aud\":\"nomad\",\"sub\":\"x\",\"nonce\":\"n1\"," LIFE "}",
         "issuer"},
        {&plain, true,
         "{\"iss\":\"" ISSUER "\",\"aud\":\"wiki\",\"sub\":\"x\",\"nonce\":\"n1\"," LIFE "}",
         "audience"},
        {&plain, true,
         "{\"iss\":\"" ISSUER "\",\"aud\":[\"nomad\",\"wiki\"],\"azp\":\"wiki\",\"sub\":\"x\","
         "\"nonce\":\"n1\"," LIFE "}",
         "was made for client \"wiki\""},
        {&plain, false, "{" LIFE "}", NULL},
        {&strict, false, "{\"iss\":\"me\",\"aud\":[\"nomad\"]," LIFE "}", NULL},
        {&strict, false, "{\"iss\":\"you\",\"aud\":[\"nomad\"]," LIFE "}",
         "invalid JWT issuer: you"},
        {&strict, false, "{\"aud\":[\"nomad\"]," LIFE "}", "names no issuer"},
        {&strict, false, "{\"iss\":\"me\"," LIFE "}", "audience"},
        {&rsa, false, "{" LIFE "}", ""},
        {&plain, false, "{\"iat\":1799999000,\"exp\":1799999900}", "expired"},
        {&plain, false, "{\"iat\":1799999000}", "expired"},
        {&plain, false, "{\"iat\":1799999900}", NULL},
        {&plain, false, "{\"exp\":1800000100}", NULL},
        {&plain, false, "{\"exp\":1800009000}", "does not say since when"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *got = verdict(cases[i].claims, cases[i].c, cases[i].browser);
        if (!got != !cases[i].want || (got && !strstr(got, cases[i].want)))
            fail_msg("%s: %s", cases[i].claims, nonull(got));
    }
}

static void what_is_said_of_the_user_changes_neither_who_nor_by_whom(void **state)
{
    json_t *claims = json_loads("{\"iss\":\"i\",\"sub\":\"ann\",\"x\":1}", 0, NULL);
    struct err err;
    assert_int_equal(oidc_merge_userinfo(claims, str_of("{\"sub\":\"bob\",\"x\":2}"), &err),
                     -EINVAL);
    assert_int_equal(
        oidc_merge_userinfo(claims, str_of("{\"sub\":\"ann\",\"iss\":\"j\",\"x\":2}"), &err), 0);
    assert_string_equal(json_string_value(json_object_get(claims, "iss")), "i");
    assert_int_equal(json_integer_value(json_object_get(claims, "x")), 2);
    json_decref(claims);
}

static void a_refusal_is_passed_on(void **state)
{
    struct oidc_tokens t;
    struct err err;
    assert_int_equal(oidc_read_tokens(a, str_of("{\"error\":\"invalid_grant\"}"), &t, &err),
                     -EINVAL);
    assert_string_equal(err.text, "the provider says: invalid_grant");
    assert_int_equal(oidc_read_tokens(a, str_of("{\"error\":\"invalid_client\"}"), &t, &err),
                     -EACCES);
    assert_int_equal(oidc_read_tokens(a, str_of("{\"access_token\":\"x\"}"), &t, &err), -EINVAL);
    assert_int_equal(oidc_read_tokens(a, str_of("{\"id_token\":\"x\"}"), &t, &err), 0);
    assert_int_equal(
        oidc_read_tokens(a, str_of("{\"id_token\":\"x\",\"access_token\":\"a\\r\\nb: c\"}"), &t,
                         &err),
        -EINVAL);
}

static void a_cluster_may_show_who_it_is_by_a_signature(void **state)
{
    static const char *to[] = {"https://idp/token"}, *const audience[] = {"https://idp/token"};
    struct client_key key = {.id = "k9"};
    struct client_assertion how = {.source = "private_key", .key = &key, .audience = {to, 1}};
    struct auth_config c = {.client_id = "nomad", .client_secret = "s", .assertion = &how};
    const struct jwt_rules rules = {
        .now = NOW, .issuer = "nomad", .audiences = audience, .n_audiences = 1};
    struct jwt_keys rsa = {0};
    struct jwt_key *k;
    struct err err;
    const char *token;
    json_t *claims;
    assert_int_equal(jwt_key_new("RS256", "k9", &k, &err), 0);
    assert_int_equal(vec_push(&rsa, k), 0);
    assert_string_equal(oidc_assertion_error(&c), "PrivateKey is to have PemKey or PemKeyFile");
    how.source = "nomad";
    assert_null(oidc_assertion_error(&c));
    assert_int_equal(oidc_assertion(a, &c, k, "id", NOW, &token, &err), 0);
    assert_int_equal(jwt_verify(&rsa, str_of(token), &rules, &claims, &err), 0);
    assert_string_equal(json_string_value(json_object_get(claims, "jti")), "id");
    json_decref(claims);
    how.source = "client_secret";
    assert_int_equal(oidc_assertion(a, &c, NULL, "id", NOW, &token, &err), 0);
    assert_true(jwt_is_token(str_of(token)));
    how.source = "private_key";
    key.pem_file = "/dev/zero";
    assert_int_equal(oidc_assertion(a, &c, NULL, "id", NOW, &token, &err), -EFBIG);
    key.pem_file = "/nonexistent";
    assert_int_equal(oidc_assertion(a, &c, NULL, "id", NOW, &token, &err), -ENOENT);
    assert_string_equal(err.text, "/nonexistent: No such file or directory");
    const struct oidc_provider p = {.token = "x"};
    const struct oidc_request r = {"n", "s", "http://localhost", NULL};
    const char *form = oidc_code_form(a, &p, &c, &r, "c", "a.b.c");
    assert_non_null(strstr(form, "&client_assertion=a.b.c"));
    assert_null(strstr(form, "client_secret"));
    assert_null(oidc_basic_auth(a, &p, &c));
    jwt_keys_free(&rsa);
}

static void a_short_redirect_uri_is_not_read_past_its_end(void **state unused_arg)
{
    cleanup_free char *uri = strdup("a:b");
    const struct auth_config config = {.redirect_uris = {(const char *[]){uri}, 1}};
    assert_true(oidc_may_redirect(&config, "a:b"));
    assert_false(oidc_may_redirect(&config, "http://localhost/"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_provider_is_who_it_says),
        cmocka_unit_test(browsers_are_sent_where_the_method_allows),
        cmocka_unit_test(requests_carry_what_the_standard_wants),
        cmocka_unit_test(tokens_are_for_this_cluster_and_this_login),
        cmocka_unit_test(what_is_said_of_the_user_changes_neither_who_nor_by_whom),
        cmocka_unit_test(a_refusal_is_passed_on),
        cmocka_unit_test(a_cluster_may_show_who_it_is_by_a_signature),
        cmocka_unit_test(a_short_redirect_uri_is_not_read_past_its_end),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
