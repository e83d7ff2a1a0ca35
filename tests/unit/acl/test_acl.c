// SPDX-License-Identifier: Apache-2.0
#include "../cmocka_all.h"

#include <errno.h>

#include "acl/acl.h"
#include "model/access.h"

#define END ((const char *)NULL)

static struct acl *made(const struct acl_task *task, ...)
{
    struct acl_rules rules[8];
    const struct acl_rules *all[8];
    struct arena *a = arena_new(0);
    struct err err = {{0}};
    size_t n = 0;
    va_list ap;
    va_start(ap, task);
    for (const char *text; (text = va_arg(ap, const char *)); n++) {
        if (acl_parse(a, str_of(text), true, &rules[n], &err) < 0)
            fail_msg("%s", err.text);
        all[n] = &rules[n];
    }
    va_end(ap);
    struct acl *ret = acl_new(all, n, task, true);
    arena_free(a);
    assert_non_null(ret);
    return ret;
}

static void assert_refused(const char *text, const char *why)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct acl_rules rules;
    struct err err = {{0}};
    assert_int_equal(acl_parse(a, str_of(text), true, &rules, &err), -EINVAL);
    if (!strstr(err.text, why))
        fail_msg("\"%s\" is not in: %s", why, err.text);
}

static void a_policy_allows_what_it_names(void **state)
{
    struct acl *a =
        made(NULL,
             "namespace \"web\" { policy = \"read\" capabilities = [\"alloc-exec\"] }\n"
             "node { policy = \"read\" } operator { capabilities = [\"snapshot-save\"] }",
             END);
    assert_true(acl_may(a, CAP_READ_JOB, "web", NULL));
    assert_true(acl_may(a, CAP_LIST_SCALING_POLICIES, "web", NULL));
    assert_true(acl_may(a, CAP_ALLOC_EXEC, "web", NULL));
    assert_true(acl_may(a, CAP_ANY_IN_NAMESPACE, "web", NULL));
    assert_false(acl_may(a, CAP_SUBMIT_JOB, "web", NULL));
    assert_false(acl_may(a, CAP_READ_LOGS, "web", NULL));
    assert_false(acl_may(a, CAP_READ_JOB, "default", NULL));
    assert_false(acl_may(a, CAP_ANY_IN_NAMESPACE, "default", NULL));
    assert_true(acl_may(a, CAP_READ_JOB, "*", NULL));
    assert_false(acl_may(a, CAP_SUBMIT_JOB, "*", NULL));
    assert_true(acl_may(a, CAP_NODE_READ, NULL, NULL));
    assert_false(acl_may(a, CAP_NODE_WRITE, NULL, NULL));
    assert_true(acl_may(a, CAP_SNAPSHOT_SAVE, NULL, NULL));
    assert_false(acl_may(a, CAP_OPERATOR_READ, NULL, NULL));
    assert_true(acl_may(a, CAP_SIGNED_IN, NULL, NULL));
    assert_false(acl_may(a, CAP_MANAGEMENT, NULL, NULL));
    acl_unref(a);
}

static void submit_job_includes_what_is_finer(void **state)
{
    struct acl *a = made(NULL, "namespace \"a\" { capabilities = [\"submit-job\"] }",
                         "namespace \"b\" { capabilities = [\"purge-job\"] }", END);
    static const enum capability finer[] = {CAP_REGISTER_JOB, CAP_DEREGISTER_JOB, CAP_PLAN_JOB,
                                            CAP_SCALE_JOB, CAP_PROMOTE_DEPLOYMENT};
    for (size_t i = 0; i < ARRAY_LEN(finer); i++)
        assert_true(acl_may(a, finer[i], "a", NULL));
    assert_false(acl_may(a, CAP_DISPATCH_JOB, "a", NULL));
    assert_false(acl_may(a, CAP_READ_JOB, "a", NULL));
    assert_true(acl_may(a, CAP_DEREGISTER_JOB, "b", NULL));
    assert_false(acl_may(a, CAP_SUBMIT_JOB, "b", NULL));
    acl_unref(a);
}

static void a_deny_wins_over_other_policies(void **state)
{
    struct acl *a = made(NULL, "namespace \"x\" { policy = \"write\" } node { policy = \"write\" }",
                         "namespace \"x\" { policy = \"deny\" } node { policy = \"deny\" }",
                         "namespace \"*\" { policy = \"write\" } agent { policy = \"read\" }", END);
    assert_false(acl_may(a, CAP_READ_JOB, "x", NULL));
    assert_false(acl_may(a, CAP_NODE_READ, NULL, NULL));
    assert_true(acl_may(a, CAP_AGENT_READ, NULL, NULL));
    assert_true(acl_may(a, CAP_READ_JOB, "y", NULL));
    acl_unref(a);
}

static void the_closest_name_counts(void **state)
{
    struct acl *a = made(
        NULL, "namespace \"*\" { policy = \"read\" } namespace \"prod-*\" { policy = \"write\" }",
        "namespace \"prod-api-*\" { policy = \"deny\" }",
        "namespace \"prod-api-7\" { policy = \"read\" }", END);
    assert_false(acl_may(a, CAP_SUBMIT_JOB, "test", NULL));
    assert_true(acl_may(a, CAP_SUBMIT_JOB, "prod-web", NULL));
    assert_false(acl_may(a, CAP_READ_JOB, "prod-api-1", NULL));
    assert_true(acl_may(a, CAP_READ_JOB, "prod-api-7", NULL));
    assert_false(acl_may(a, CAP_SUBMIT_JOB, "prod-api-7", NULL));
    acl_unref(a);
}

static void variables_have_paths(void **state)
{
    struct acl *a = made(NULL,
                         "namespace \"default\" {\n  variables {\n"
                         "    path \"app/*\" { capabilities = [\"read\"] }\n"
                         "    path \"app/db\" { capabilities = [\"write\", \"destroy\"] }\n"
                         "    path \"app/key/*\" { capabilities = [\"deny\"] }\n  }\n}",
                         END);
    assert_true(acl_may(a, CAP_READ_VARIABLE, "default", "app/web"));
    assert_true(acl_may(a, CAP_LIST_VARIABLE, "default", "app/web"));
    assert_false(acl_may(a, CAP_READ_VARIABLE, "other", "app/web"));
    assert_false(acl_may(a, CAP_READ_VARIABLE, "default", "app/db"));
    assert_true(acl_may(a, CAP_DESTROY_VARIABLE, "default", "app/db"));
    assert_false(acl_may(a, CAP_READ_VARIABLE, "default", "app/key/1"));
    assert_false(acl_may(a, CAP_ANY_IN_NAMESPACE, "default", NULL));
    acl_unref(a);
}

static void a_task_reads_what_is_its_own(void **state)
{
    const struct acl_task task = {"default", "api/v1", "web", "server"};
    struct acl *a = made(&task, END);
    static const char *const own[] = {"nomad/jobs", "nomad/jobs/api/v1", "nomad/jobs/api/v1/web",
                                      "nomad/jobs/api/v1/web/server"};
    static const char *const foreign[] = {"nomad/jobs/api",
                                          "nomad/jobs/api/v11",
                                          "nomad/jobs/",
                                          "nomad/jobs/api/v1/db",
                                          "nomad/jobs/api/v1/web/server/x",
                                          "app",
                                          ""};
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        assert_true(acl_may(a, CAP_READ_VARIABLE, "default", own[i]));
    for (size_t i = 0; i < ARRAY_LEN(foreign); i++)
        assert_false(acl_may(a, CAP_READ_VARIABLE, "default", foreign[i]));
    assert_false(acl_may(a, CAP_READ_VARIABLE, "other", own[0]));
    assert_false(acl_may(a, CAP_WRITE_VARIABLE, "default", own[3]));
    assert_true(acl_may(a, CAP_READ_SERVICES, "default", NULL));
    assert_false(acl_may(a, CAP_READ_SERVICES, "other", NULL));
    assert_false(acl_may(a, CAP_READ_JOB, "default", NULL));
    acl_unref(a);
    a = made(
        &task,
        "namespace \"*\" { variables { path \"*\" { capabilities = [\"deny\"] } } }\n"
        "namespace \"default\" { variables { path \"nomad/jobs\" { capabilities = [\"deny\"] } } }",
        END);
    assert_false(acl_may(a, CAP_READ_VARIABLE, "default", "nomad/jobs"));
    assert_true(acl_may(a, CAP_READ_VARIABLE, "default", "nomad/jobs/api/v1"));
    acl_unref(a);
}

static void json_says_the_same(void **state)
{
    struct acl *a = made(NULL,
                         "{\"namespace\": {\"web\": {\"policy\": \"write\", \"variables\": "
                         "{\"path\": {\"a/*\": {\"capabilities\": [\"read\"]}}}}}, "
                         "\"agent\": {\"policy\": \"write\"}}",
                         END);
    assert_true(acl_may(a, CAP_SUBMIT_JOB, "web", NULL));
    assert_true(acl_may(a, CAP_READ_VARIABLE, "web", "a/b"));
    assert_true(acl_may(a, CAP_AGENT_WRITE, NULL, NULL));
    acl_unref(a);
}

static void management_may_everything_but_be_a_node(void **state)
{
    struct acl *a = &acl_management;
    assert_true(acl_may(a, CAP_MANAGEMENT, NULL, NULL));
    assert_true(acl_may(a, CAP_PURGE_JOB, "x", NULL));
    assert_true(acl_may(a, CAP_DESTROY_VARIABLE, "x", "y"));
    assert_true(acl_may(a, CAP_DELETE_NODE_POOL, NULL, "gpu"));
    assert_true(acl_may(a, CAP_OPERATOR_WRITE, NULL, NULL));
    assert_false(acl_may(a, CAP_NODE_SELF, NULL, NULL));
    assert_false(acl_may(a, CAP_SERVER, NULL, NULL));
    assert_true(acl_may(&acl_of_nodes, CAP_NODE_SELF, NULL, NULL));
    assert_true(acl_may(&acl_of_nodes, CAP_READ_SERVICES, "x", NULL));
    assert_false(acl_may(&acl_of_nodes, CAP_READ_JOB, "x", NULL));
    assert_false(acl_may(&acl_of_nobody, CAP_FILTERED, NULL, NULL));
}

static void mistakes_are_named(void **state)
{
    assert_refused("namespace \"web\" { policy = \"reed\" }",
                   "namespace \"web\": invalid policy 'reed'");
    assert_refused("namespace \"web\" { capabilities = [\"read-jobs\"] }",
                   "invalid capability 'read-jobs'");
    assert_refused("namespace \"web\" { capabilities = [\"any capability\"] }",
                   "invalid capability");
    assert_refused("namespace \"web\" { polcy = \"read\" }", "polcy");
    assert_refused("namespace { policy = \"read\" }", "name is missing");
    assert_refused("namespace \"a b\" { policy = \"read\" }", "invalid name");
    assert_refused("namespaces \"a\" { policy = \"read\" }", "namespaces");
    assert_refused("agent = \"read\"", "is a block");
    assert_refused("namespace \"a\" { variables { path \"/x\" { capabilities = [\"read\"] } } }",
                   "starts with a '/'");
    assert_refused("namespace \"a\" { variables { } }", "has no path");
    assert_refused("namespace \"a\" {", "policy:1");
    assert_refused("{\"namespace\": {\"a\\u0000b\": {\"policy\": \"read\"}}}", "NUL");
    assert_refused("# nothing\n", "empty");
}

static void an_old_policy_may_have_keys_that_nobody_knows(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct acl_rules rules;
    const char *text = "namespace \"web\" { policy = \"read\" colour = \"red\" } flavour = 7";
    assert_int_equal(acl_parse(a, str_of(text), false, &rules, NULL), 0);
    assert_int_equal(rules.n, 1);
}

static void a_policy_that_cannot_be_read_grants_nothing_beside_it(void **state)
{
    struct acl_policy grants = {.rules = "namespace \"*\" { policy = \"read\" }"},
                      broken = {.rules = "namespace \"a\" { policy = \"deny\""};
    void *both[] = {&grants, &broken};
    for (size_t n = 1; n <= 2; n++) {
        struct acl *a = acl_of_policies(&(struct objs){both, n}, NULL, true);
        assert_int_equal(acl_may(a, CAP_READ_JOB, "a", NULL), n == 1);
        acl_unref(a);
    }
}

static void of_two_equally_close_patterns_the_deny_wins(void **state)
{
    static const char *const pairs[][2] = {
        {"namespace \"a\" { variables { path \"w/*\" { capabilities = [\"deny\"] } } }",
         "namespace \"a\" { variables { path \"*/x\" { capabilities = [\"read\"] } } }"},
        {"namespace \"w*\" { policy = \"deny\" }", "namespace \"*x\" { policy = \"read\" }"},
        {"node_pool \"w*\" { policy = \"deny\" }", "node_pool \"*x\" { policy = \"read\" }"},
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(pairs); i++) {
        struct acl *a = made(NULL, pairs[i / 2][i % 2], pairs[i / 2][1 - i % 2], END);
        assert_false(acl_may(a, CAP_READ_VARIABLE, "a", "w/x"));
        assert_false(acl_may(a, CAP_READ_JOB, "wx", NULL));
        assert_false(acl_may(a, CAP_READ_NODE_POOL, NULL, "wx"));
        acl_unref(a);
    }
}

static void the_order_of_policies_decides_nothing(void **state)
{
    static const char *const rules[] = {"namespace \"w*\" { policy = \"write\" }",
                                        "namespace \"*x\" { policy = \"read\" }"};
    for (size_t i = 0; i < 2; i++) {
        struct acl *a = made(NULL, rules[i], rules[1 - i], END);
        assert_true(acl_may(a, CAP_READ_JOB, "wx", NULL));
        assert_false(acl_may(a, CAP_SUBMIT_JOB, "wx", NULL));
        acl_unref(a);
    }
}

static void a_denied_namespace_hides_its_variables(void **state)
{
    struct acl *a =
        made(NULL, "namespace \"*\" { variables { path \"*\" { capabilities = [\"read\"] } } }",
             "namespace \"a\" { policy = \"deny\" }", END);
    assert_false(acl_may(a, CAP_READ_VARIABLE, "a", "x"));
    assert_true(acl_may(a, CAP_READ_VARIABLE, "b", "x"));
    acl_unref(a);
    a = made(NULL, "namespace \"a\" { variables { path \"*\" { capabilities = [\"read\"] } } }",
             "namespace \"*\" { policy = \"deny\" }", END);
    assert_true(acl_may(a, CAP_READ_VARIABLE, "a", "x"));
    acl_unref(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_policy_allows_what_it_names),
        cmocka_unit_test(a_policy_that_cannot_be_read_grants_nothing_beside_it),
        cmocka_unit_test(of_two_equally_close_patterns_the_deny_wins),
        cmocka_unit_test(the_order_of_policies_decides_nothing),
        cmocka_unit_test(a_denied_namespace_hides_its_variables),
        cmocka_unit_test(submit_job_includes_what_is_finer),
        cmocka_unit_test(a_deny_wins_over_other_policies),
        cmocka_unit_test(the_closest_name_counts),
        cmocka_unit_test(variables_have_paths),
        cmocka_unit_test(a_task_reads_what_is_its_own),
        cmocka_unit_test(json_says_the_same),
        cmocka_unit_test(management_may_everything_but_be_a_node),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(an_old_policy_may_have_keys_that_nobody_knows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
