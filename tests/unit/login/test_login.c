// SPDX-License-Identifier: Apache-2.0
/* Tests claims, binding rules, token names, and the validation of stored objects. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "base/arena.h"
#include "login/login.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/repeat.h"

static struct arena *a;

static int set_up(void **state)
{
    a = arena_new(0);
    return a ? 0 : -1;
}

static int tear_down(void **state)
{
    a = arena_free(a);
    return 0;
}

static void *object(const struct schema *s, const char *text)
{
    void *o;
    struct err err;
    if (model_from_json(s, a, str_of(text), "", 0, &o, &err) < 0)
        fail_msg("%s", err.text);
    return o;
}

static struct auth_method *method(void)
{
    return object(
        &auth_method_schema,
        "{\"Name\":\"corp\",\"Type\":\"JWT\",\"TokenLocality\":\"local\",\"MaxTokenTTL\":\"1h\","
        "\"Config\":{\"JWKSURL\":\"https://idp.example/keys\",\"ClaimMappings\":{\"email\":"
        "\"mail\",\"/org/team\":\"team\",\"n\":\"n\",\"gone\":\"gone\"},\"ListClaimMappings\":{"
        "\"groups\":\"groups\",\"one\":\"one\"}}}");
}

#define CLAIMS                                                                                     \
    "{\"email\":\"Ann@Example\",\"org\":{\"team\":\"Ops\"},\"n\":7.9,\"groups\":[\"Dev\",\"qa\","  \
    "\"\",\"dev\"],\"one\":\"x\"}"

static int read_claims(const char *text, struct login_claims *ret, struct err *err)
{
    json_t *claims = json_loads(text, 0, NULL);
    int r = login_read_claims(a, method()->config, claims, ret, err);
    json_decref(claims);
    return r;
}

static void claims_are_found_by_name_and_by_pointer(void **state)
{
    struct login_claims c;
    struct err err;
    assert_int_equal(read_claims(CLAIMS, &c, &err), 0);
    assert_string_equal(smap_get(&c.value, "mail"), "Ann@Example");
    assert_string_equal(smap_get(&c.value, "team"), "Ops");
    assert_string_equal(smap_get(&c.value, "n"), "7");
    assert_null(smap_get(&c.value, "gone"));
    assert_int_equal(val_get(c.list, str_of("groups"))->list.n, 3);
    assert_int_equal(val_get(c.list, str_of("one"))->list.n, 1);
    assert_int_equal(read_claims("{\"email\":{}}", &c, &err), -EINVAL);
    assert_string_equal(err.text, "claim \"email\" is neither text nor number");
}

/* The rule's fields behind "AuthMethod"; returns "management", or "roles|policies", or the error.
 */
static const char *bound(const char *rules)
{
    struct objs l = {0};
    struct login_claims c;
    struct login_binding b;
    struct err err;
    char *copy = arena_strdup(a, rules);
    for (char *one; (one = strsep(&copy, "|"));)
        objs_add(
            a, &l,
            object(&binding_rule_schema, arena_printf(a, "{\"AuthMethod\":\"corp\",%s}", one)));
    assert_int_equal(read_claims(CLAIMS, &c, &err), 0);
    if (login_bind(a, &l, method(), &c, &b, &err) < 0)
        return arena_strdup(a, err.text);
    return b.management
               ? "management"
               : arena_printf(a, "%s|%s", strs_join(a, &b.roles), strs_join(a, &b.policies));
}

static void rules_that_fit_give_roles_and_policies(void **state)
{
    static const char *const cases[][2] = {
        {"\"BindType\":\"role\",\"BindName\":\"dev\"", "dev|"},
        {"\"BindType\":\"policy\",\"BindName\":\"team-${value.team}\"", "|team-ops"},
        {"\"BindType\":\"role\",\"BindName\":\"r-${list.groups}\"", "r-dev, r-qa|"},
        {"\"BindType\":\"role\",\"BindName\":\"${list.one}_x\"", "|"},
        {"\"Selector\":\"value.team == Ops\",\"BindType\":\"role\",\"BindName\":\"x\"", "x|"},
        {"\"Selector\":\"value.team == ops\",\"BindType\":\"role\",\"BindName\":\"x\"", "|"},
        {"\"Selector\":\"qa in list.groups\",\"BindType\":\"role\",\"BindName\":\"x\"", "x|"},
        {"\"Selector\":\"admin in list.groups\",\"BindType\":\"management\"", "|"},
        {"\"Selector\":\"value.team ==\",\"BindType\":\"management\"", "|"},
        {"\"BindType\":\"role\",\"BindName\":\"x\"|\"BindType\":\"management\"", "management"},
        {"\"AuthMethod\":\"other\",\"BindType\":\"management\"", "|"},
        {"\"BindType\":\"policy\",\"BindName\":\"${value.mail}\"",
         "binding rule : \"ann@example\" is no name of a policy (from \"${value.mail}\")"},
        {"\"BindType\":\"policy\",\"BindName\":\"${value.gone}\"",
         "binding rule : \"\" is no name of a policy (from \"${value.gone}\")"},
        {"\"BindType\":\"policy\",\"BindName\":\"ops${value.gone}\"", "|"},
        {"\"BindType\":\"policy\",\"BindName\":\"${value.x}\"",
         "binding rule : \"${value.x}\": there is no \"value.x\""},
        {"\"BindType\":\"policy\",\"BindName\":\"${value.x\"",
         "binding rule : \"${value.x\": \"${\" has no end"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (!streq(bound(cases[i][0]), cases[i][1]))
            fail_msg("%s: %s", cases[i][0], bound(cases[i][0]));
}

static void tokens_are_named_after_who_signs_in(void **state)
{
    struct auth_method *m = method();
    struct login_claims c;
    struct err err;
    const char *name;
    assert_int_equal(read_claims(CLAIMS, &c, &err), 0);
    assert_int_equal(login_token_name(a, m, &c, &name, &err), 0);
    assert_string_equal(name, "JWT-corp");
    m->token_name = "$${x}-${value.mail}";
    assert_int_equal(login_token_name(a, m, &c, &name, &err), 0);
    assert_string_equal(name, "${x}-Ann@Example");
}

static void what_cannot_work_is_not_stored(void **state)
{
    static const struct {
        const char *text, *want;
    } methods[] =
        {
            {"{}",
             "invalid name ''; invalid token locality ''; invalid token type ''; invalid config: "
             "missing auth method Config; invalid MaxTokenTTL value '0s' (should be between "
             "1m0s and 24h0m0s)"},
            {"{\"Name\":\"x\",\"Type\":\"OIDC\",\"TokenLocality\":\"global\",\"MaxTokenTTL\":"
             "\"1h\","
             "\"Config\":{}}",
             "missing OIDCDiscoveryURL; missing OIDCClientID"},
            {"{\"Name\":\"x\",\"Type\":\"JWT\",\"TokenLocality\":\"global\",\"MaxTokenTTL\":\"1h\","
             "\"Config\":{\"JWKSURL\":\"file:///etc/passwd\"}}",
             "JWKSURL \"file:///etc/passwd\" does not begin with https:// or http://"},
        },
      rules[] = {
          {"{}", "auth method is missing; bind type is missing"},
          {"{\"AuthMethod\":\"x\",\"BindType\":\"role\"}", "bind name is missing"},
          {"{\"AuthMethod\":\"x\",\"BindType\":\"management\",\"BindName\":\"x\"}",
           "bind name should be empty"},
          {"{\"AuthMethod\":\"x\",\"BindType\":\"management\",\"Selector\":\"values.x == 1\"}",
           "selector is invalid: error finding value in datum: /values/x at part 0: couldn't find "
           "key: struct field with name \"values\": Claims has no "
           "field \"values\"; did you mean \"value\"?"},
      };
    struct err err;
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        assert_int_equal(login_check_method(object(&auth_method_schema, methods[i].text),
                                            60 * NSEC_SEC, 24 * NSEC_HOUR, &err),
                         -EINVAL);
        assert_string_equal(err.text, methods[i].want);
    }
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        assert_int_equal(login_check_rule(object(&binding_rule_schema, rules[i].text), &err),
                         -EINVAL);
        assert_string_equal(err.text, rules[i].want);
    }
    assert_int_equal(login_check_method(method(), 60 * NSEC_SEC, 24 * NSEC_HOUR, &err), 0);
}

static void a_selector_that_never_ends_fails_the_login(void **state)
{
    const char *rule =
        arena_printf(a, "\"BindType\":\"management\",\"Selector\":\"%sg != x%s\"",
                     repeated(a, "all list.groups as g {", 60), repeated(a, "}", 60));
    assert_non_null(strstr(bound(rule), "the selector takes too many steps"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(claims_are_found_by_name_and_by_pointer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(rules_that_fit_give_roles_and_policies, set_up, tear_down),
        cmocka_unit_test_setup_teardown(tokens_are_named_after_who_signs_in, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_cannot_work_is_not_stored, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_selector_that_never_ends_fails_the_login, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
