// SPDX-License-Identifier: Apache-2.0
/* Tests the requests to Vault and the parsing of its responses. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "model/json.h"
#include "vault/vault.h"

static struct val read_json(struct arena *a, const char *text)
{
    struct val v;
    struct err err = {0};
    if (val_from_json(a, str_of(text), &v, &err) < 0)
        fail_msg("%s", err.text);
    return v;
}

static void a_task_signs_in_with_its_identity(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_request q;
    assert_int_equal(vault_request_login(a, "jwt-nomad", "web", "a.b.c", &q), 0);
    assert_string_equal(q.method, "POST");
    assert_string_equal(q.path, "/v1/auth/jwt-nomad/login");
    assert_string_equal(q.body.p, "{\"jwt\":\"a.b.c\",\"role\":\"web\"}");
}

static void a_token_of_the_node_makes_those_of_tasks(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *names[] = {"read"};
    struct vault_request q;
    assert_int_equal(vault_request_token(a, "nomad-cluster", &(struct strs){names, 1}, &q), 0);
    assert_string_equal(q.path, "/v1/auth/token/create/nomad-cluster");
    assert_string_equal(q.body.p, "{\"policies\":[\"read\"],\"display_name\":\"nomad\"}");
    assert_int_equal(vault_request_token(a, "", &(struct strs){0}, &q), 0);
    assert_string_equal(q.path, "/v1/auth/token/create");
}

static void a_role_is_a_name(void **state)
{
    static const char *const roles[] = {"../../../sys/seal",
                                        "x/../../create-orphan",
                                        "..",
                                        ".",
                                        "%2e%2e%2fcreate",
                                        "x?y=z",
                                        "x#",
                                        "x y"};
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_request q;
    for (size_t i = 0; i < ARRAY_LEN(roles); i++)
        assert_int_equal(vault_request_token(a, roles[i], &(struct strs){0}, &q), -EINVAL);
    assert_int_equal(vault_request_token(a, "Web_1.eu-west", &(struct strs){0}, &q), 0);
}

static void a_namespace_is_a_plain_path(void **state)
{
    static const char *const wrong[] = {"..", "a/../b", "a\r\n", " ", "sys/seal?", "a%2f"};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_false(vault_namespace_is_valid(wrong[i]));
    assert_true(vault_namespace_is_valid(NULL) && vault_namespace_is_valid("/admin/team-1.eu/"));
}

static void the_path_of_a_secret_stays_below_the_api(void **state)
{
    static const char *const paths[] = {"../x",      "kv/../../x", "kv/..",    "kv/%2e%2E/x",
                                        "kv%2f../x", "kv/./x",     "a%00/../x"};
    cleanup_arena struct arena *a = arena_new(0);
    const struct vault_mount m = {0};
    const struct strs none = {0};
    struct vault_request q;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        assert_int_equal(vault_request_secret(a, VAULT_READ, paths[i], &m, &none, &q, NULL),
                         -EINVAL);
    assert_int_equal(
        vault_request_secret(a, VAULT_READ, "kv/.a/b../...?x=/../", &m, &none, &q, NULL), 0);
}

/* The expected values come from consul-template 0.42.1. */
static void paths_of_a_store_with_versions_get_their_part(void **state)
{
    static const struct {
        enum vault_verb verb;
        const char *path, *mount, *want;
    } cases[] = {
        {VAULT_READ, "secret/data/foo/bar", "secret/", "/v1/secret/data/foo/bar"},
        {VAULT_READ, " /secret/foo/bar/ ", "secret/", "/v1/secret/data/foo/bar"},
        {VAULT_READ, "secret/datafoo/bar", "secret/", "/v1/secret/data/datafoo/bar"},
        {VAULT_READ, "secret/metadata/foo", "secret/", "/v1/secret/metadata/foo"},
        {VAULT_READ, "secret/subkeys/foo", "secret/", "/v1/secret/subkeys/foo"},
        {VAULT_READ, "secret/subkeysfoo/x", "secret/", "/v1/secret/data/subkeysfoo/x"},
        {VAULT_READ, "secret", "secret/", "/v1/secret/data"},
        {VAULT_READ, "c/secret/foo", "a/b/c/secret/", "/v1/c/secret/data/foo"},
        {VAULT_READ, "c/secret/x/data/y", "a/b/c/secret/", "/v1/c/secret/data/x/data/y"},
        {VAULT_READ, "secret/foo?version=2", "secret/", "/v1/secret/data/foo?version=2"},
        {VAULT_READ, "kv/a b/\xc3\xa4", NULL, "/v1/kv/a%20b/%C3%A4"},
        {VAULT_READ, "database/creds/app", NULL, "/v1/database/creds/app"},
        {VAULT_LIST, "secret/foo", "secret/", "/v1/secret/metadata/foo"},
        {VAULT_LIST, "secret/", "secret/", "/v1/secret/metadata"},
        {VAULT_LIST, "secret/metadata", "secret/", "/v1/secret/metadata"},
        {VAULT_WRITE, "secret/foo", "secret/", "/v1/secret/data/foo"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct vault_mount m = {cases[i].mount, cases[i].mount};
        struct vault_request q;
        assert_int_equal(
            vault_request_secret(a, cases[i].verb, cases[i].path, &m, &(struct strs){0}, &q, NULL),
            0);
        assert_string_equal(q.path, cases[i].want);
    }
}

static void what_is_written_is_in_pairs(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *pairs[] = {"common_name=a.example=b", "", "ttl=1h"}, *bad[] = {"hidden"};
    const struct vault_mount pki = {0}, kv = {"kv/", true};
    struct vault_request q;
    struct err err = {0};
    assert_int_equal(vault_request_secret(a, VAULT_WRITE, "pki/issue/web", &pki,
                                          &(struct strs){pairs, 3}, &q, &err),
                     0);
    assert_string_equal(q.body.p, "{\"common_name\":\"a.example=b\",\"ttl\":\"1h\"}");
    assert_int_equal(
        vault_request_secret(a, VAULT_WRITE, "kv/x", &kv, &(struct strs){pairs + 2, 1}, &q, &err),
        0);
    assert_string_equal(q.body.p, "{\"data\":{\"ttl\":\"1h\"}}");
    assert_int_equal(
        vault_request_secret(a, VAULT_WRITE, "kv/x", &kv, &(struct strs){bad, 1}, &q, &err),
        -EINVAL);
    assert_null(strstr(err.text, "hidden"));
    assert_null(q.wrap_ttl);
    assert_int_equal(vault_request_secret(a, VAULT_WRITE, "sys/wrapping/wrap", &pki,
                                          &(struct strs){0}, &q, &err),
                     0);
    assert_string_equal(q.wrap_ttl, "5m");
    assert_int_equal(vault_request_secret(a, VAULT_READ, " / ", &kv, &(struct strs){0}, &q, &err),
                     -EINVAL);
}

static void a_mount_says_whether_it_has_versions(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_request q;
    assert_int_equal(vault_request_mount(a, "/kv/a b?version=1", &q), 0);
    assert_string_equal(q.path, "/v1/sys/internal/ui/mounts/kv/a%20b");
    struct vault_mount m = vault_mount_of(read_json(
        a, "{\"data\":{\"path\":\"kv/\",\"type\":\"kv\",\"options\":{\"version\":\"2\"}}}"));
    assert_string_equal(m.path, "kv/");
    assert_true(m.is_kv2);
    m = vault_mount_of(
        read_json(a, "{\"data\":{\"path\":\"pki/\",\"type\":\"pki\",\"options\":null}}"));
    assert_false(m.is_kv2);
    assert_null(vault_mount_of(val_null()).path);
}

static void answers_say_what_to_do_next(void **state)
{
    static const struct {
        int status;
        const char *body;
        int want;
        const char *text;
    } cases[] = {
        {200, "{\"data\":{\"a\":1}}", 0, ""},
        {204, "", 0, ""},
        {0, "Connection refused", -EAGAIN, "Connection refused"},
        {200, "<html>", -EAGAIN, "the answer is not Vault's"},
        {403, "{\"errors\":[\"1 error occurred:\\n\\t* permission denied\\n\\n\"]}", -EACCES,
         "HTTP status 403: 1 error occurred: * permission denied"},
        {404, "{\"errors\":[]}", -ENOENT, "HTTP status 404"},
        {400, "{\"errors\":[\"role \\\"x\\\" could not be found\", 7]}", -EINVAL,
         "HTTP status 400: role \"x\" could not be found"},
        {503, "{\"errors\":[\"Vault is sealed\"]}", -EAGAIN, "HTTP status 503: Vault is sealed"},
        {404, "{\"request_id\":\"1\",\"data\":{}}", -ENOENT, "HTTP status 404"},
        {404, "404 page not found", -EAGAIN, "HTTP status 404: the answer is not Vault's"},
        {403, "{\"message\":\"x\"}", -EAGAIN, "HTTP status 403: the answer is not Vault's"},
        {400, "{\"errors\":[\"fetching keys oidc\"]}", -EAGAIN,
         "HTTP status 400: fetching keys oidc"},
        {400, "{\"errors\":[\"keyset configuration error\"]}", -EAGAIN,
         "HTTP status 400: keyset configuration error"},
        {400, "{\"errors\":[\"failed to refresh all 1 JWKS caches\"]}", -EAGAIN,
         "HTTP status 400: failed to refresh all 1 JWKS caches"},
        {429, "", -EAGAIN, "HTTP status 429"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct vault_response x;
        struct err err = {0};
        assert_int_equal(vault_response_parse(a, cases[i].status, str_of(cases[i].body), &x, &err),
                         cases[i].want);
        assert_string_equal(err.text, cases[i].text);
    }
}

static struct vault_response answer(struct arena *a, const char *body)
{
    struct vault_response x;
    assert_int_equal(vault_response_parse(a, 200, str_of(body), &x, NULL), 0);
    return x;
}

static void a_login_gives_a_token_with_a_lease(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_response x =
        answer(a, "{\"lease_id\":\"\",\"lease_duration\":0,\"auth\":{\"client_token\":\"hvs.x\","
                  "\"lease_duration\":3600,\"renewable\":true}}");
    assert_string_equal(x.token, "hvs.x");
    assert_int_equal(x.lease, NSEC_HOUR);
    assert_true(x.renewable);
    assert_int_equal(vault_refresh_delay(&x, 0, NSEC_MIN), 40 * NSEC_MIN);
}

static void secrets_are_read_again_before_they_expire(void **state)
{
    static const struct {
        const char *body;
        nsec_t want;
    } cases[] = {
        {"{\"lease_id\":\"db/1\",\"lease_duration\":3600,\"data\":{}}", 40 * NSEC_MIN},
        {"{\"lease_duration\":2764800,\"data\":{\"a\":\"b\"}}", 5 * NSEC_MIN}, /* KV, version 1 */
        {"{\"lease_duration\":60,\"data\":{\"ttl\":\"1m\"}}", NSEC_MIN},
        {"{\"lease_duration\":600,\"data\":{\"rotation_period\":\"90d\"}}", 5 * NSEC_MIN},
        {"{\"lease_duration\":600,\"data\":{\"certificate\":\"x\",\"expiration\":4000}}",
         5 * NSEC_MIN},
        {"{\"lease_duration\":0,\"data\":{\"data\":{}}}", 5 * NSEC_MIN},
        {"{\"data\":{\"certificate\":\"x\",\"expiration\":4000}}", 2000 * NSEC_SEC},
        {"{\"data\":{\"certificate\":\"x\",\"expiration\":\"4000\"}}", 2000 * NSEC_SEC},
        {"{\"data\":{\"rotation_period\":86400,\"ttl\":100}}", 101 * NSEC_SEC},
        {"{\"data\":{\"rotation_schedule\":\"0 0 * * *\",\"ttl\":9000}}", 5 * NSEC_MIN},
        {"{\"wrap_info\":{\"token\":\"x\",\"ttl\":90}}", NSEC_MIN},
        {"{\"data\":{\"secret_id\":\"x\",\"secret_id_ttl\":30}}", 20 * NSEC_SEC},
        {"{\"data\":null}", 5 * NSEC_MIN},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct vault_response x = answer(a, cases[i].body);
        assert_int_equal(vault_refresh_delay(&x, 1000 * NSEC_SEC, 5 * NSEC_MIN), cases[i].want);
    }
}

static void a_deleted_version_is_none(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_response gone =
                              answer(a, "{\"data\":{\"data\":null,\"metadata\":{\"deletion_time\":"
                                        "\"2020-01-02T03:04:05.6Z\"}}}"),
                          there = answer(
                              a, "{\"data\":{\"data\":{},\"metadata\":{\"deletion_time\":\"\"}}}");
    assert_true(vault_is_deleted(&gone, now_wall()));
    assert_false(vault_is_deleted(&gone, 0));
    assert_false(vault_is_deleted(&there, now_wall()));
}

static void a_node_says_which_vault_it_reaches(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct smap m = {0};
    struct val status = read_json(a, "{\"sealed\":false,\"version\":\"1.18.2\",\"cluster_name\":"
                                     "\"main\",\"cluster_id\":\"i-d\"}");
    assert_int_equal(vault_attributes(a, "default", status, &m), 0);
    assert_int_equal(vault_attributes(a, "infra", status, &m), 0);
    assert_int_equal(m.n, 8);
    assert_string_equal(smap_get(&m, "vault.accessible"), "true");
    assert_string_equal(smap_get(&m, "vault.version"), "1.18.2");
    assert_string_equal(smap_get(&m, "vault.cluster_id"), "i-d");
    assert_string_equal(smap_get(&m, "vault.infra.cluster_name"), "main");
    m = (struct smap){0};
    assert_int_equal(vault_attributes(a, "default", read_json(a, "{}"), &m), 0);
    assert_int_equal(m.n, 0);
}

static void the_path_of_the_auth_method_is_cleaned_and_escaped(void **state)
{
    static const char *const cases[][2] = {
        {"jwt-nomad/", "/v1/auth/jwt-nomad/login"},
        {"/team//jwt//", "/v1/auth/team/jwt/login"},
        {"a b?c#d%41", "/v1/auth/a%20b%3Fc%23d%2541/login"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct vault_request q;
        assert_int_equal(vault_request_login(a, cases[i][0], "web", "a.b.c", &q), 0);
        assert_string_equal(q.path, cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_path_of_the_auth_method_is_cleaned_and_escaped),
        cmocka_unit_test(a_task_signs_in_with_its_identity),
        cmocka_unit_test(a_token_of_the_node_makes_those_of_tasks),
        cmocka_unit_test(a_role_is_a_name),
        cmocka_unit_test(a_namespace_is_a_plain_path),
        cmocka_unit_test(the_path_of_a_secret_stays_below_the_api),
        cmocka_unit_test(paths_of_a_store_with_versions_get_their_part),
        cmocka_unit_test(what_is_written_is_in_pairs),
        cmocka_unit_test(a_mount_says_whether_it_has_versions),
        cmocka_unit_test(answers_say_what_to_do_next),
        cmocka_unit_test(a_login_gives_a_token_with_a_lease),
        cmocka_unit_test(secrets_are_read_again_before_they_expire),
        cmocka_unit_test(a_deleted_version_is_none),
        cmocka_unit_test(a_node_says_which_vault_it_reaches),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
