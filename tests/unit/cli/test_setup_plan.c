// SPDX-License-Identifier: Apache-2.0
/* Tests the pure parts of `nomad setup`: setup.hcl, the text of tokens, and the policies of jobs.
 */
#include <errno.h>

#include "acl/acl.h"
#include "cli/setup/grants.h"
#include "cli/setup/setup.h"
#include "cli/setup/token_text.h"
#include "tests/unit/cmocka_all.h"

static struct cli cli;

static int open_cli(void **state)
{
    cli = (struct cli){.arena = arena_new(0)};
    return 0;
}

static int close_cli(void **state)
{
    arena_free(cli.arena);
    return 0;
}

static struct agent_config *read_over(struct agent_config *c, const char *text)
{
    const char *path;
    assert_int_equal(setup_memory_file(&cli, text, &path), 0);
    if (agent_config_read(cli.arena, c, path, &cli.err) < 0)
        fail_msg("%s", cli.err.text);
    return c;
}

static struct agent_config *parse(const char *text)
{
    return read_over(agent_config_new(cli.arena), text);
}

static void a_plan_is_read_back_from_its_file(void **state)
{
    const struct strs two = {(const char *[]){"a.example", "b.example"}, 2};
    const struct setup_plan plans[] = {
        {.servers = two},
        {.server = true, .advertise = "fd00::1"},
        {true, true, true, "quote\" ${x}", "eu", "dc2", "gpu", "192.0.2.1", "10.0.0.1", "a2V5", two,
         two},
    };
    for (size_t i = 0; i < ARRAY_LEN(plans); i++) {
        const char *text = setup_plan_render(cli.arena, &plans[i]);
        const struct setup_plan again = setup_plan_of(cli.arena, parse(text));
        assert_string_equal(setup_plan_render(cli.arena, &again), text);
    }
    assert_string_equal(parse(setup_plan_render(cli.arena, &plans[1]))->addresses.rpc, "::");
}

static void only_a_different_value_counts_as_an_override(void **state)
{
    const char *text = setup_plan_render(cli.arena, &(struct setup_plan){.server = true});
    struct agent_config *all =
        read_over(parse(text), "acl { enabled = true }\nlog_level = \"WARN\"");
    assert_int_equal(setup_check_overrides(parse(""), parse(text), all, &cli.err), 0);
    read_over(all, "tls { verify_server_hostname = false }");
    assert_int_equal(setup_check_overrides(parse(""), parse(text), all, &cli.err), -EINVAL);
    assert_non_null(strstr(cli.err.text, "tls.verify_server_hostname"));
    assert_int_equal(setup_check_overrides(parse(text), parse(text), all, &cli.err), 0);
}

static void the_settings_of_another_cluster_are_recognized(void **state)
{
    static const char *const foreign[] = {
        "tls { rpc = true }",
        "server { bootstrap_expect = 3 }",
        "server { retry_join = [\"a\"] }",
        "client { servers = [\"a\"] }",
        "server { authoritative_region = \"us\" }",
    };
    for (size_t i = 0; i < ARRAY_LEN(foreign); i++)
        assert_int_equal(setup_check_standalone(parse(foreign[i]), &cli.err), -EINVAL);
    assert_int_equal(
        setup_check_standalone(parse("server { bootstrap_expect = 1 }\nacl { enabled = true }"),
                               &cli.err),
        0);
}

static void only_a_whole_token_is_accepted(void **state)
{
    struct arena *a = cli.arena;
    struct token_text made = {true, token_text_ca_hash(a, "abc"),
                              "0123456789abcdef0123456789abcdef"},
                      parsed;
    const char *text = token_text_format(a, &made);
    assert_true(has_prefix(text, "nomad-server-ba7816bf8f01cfea"));
    assert_int_equal(token_text_parse(a, arena_printf(a, " %s\r\n", text), &parsed, NULL), 0);
    assert_string_equal(token_text_format(a, &parsed), text);
    for (size_t n = 0; n < strlen(text); n++)
        assert_int_equal(token_text_parse(a, arena_strndup(a, text, n), &parsed, NULL), -EINVAL);
    assert_int_equal(token_text_parse(a, arena_printf(a, "%s -server", text), &parsed, NULL),
                     -EINVAL);
}

static struct acl_policy *policy_for(const char *task_json)
{
    struct job *j;
    const char *json =
        arena_printf(cli.arena,
                     "{\"ID\":\"web\",\"Namespace\":\"prod\",\"TaskGroups\":[{\"Name\":\"g\","
                     "\"Tasks\":[{\"Name\":\"t\",%s}]}]}",
                     task_json);
    assert_int_equal(
        model_from_json(&job_schema, cli.arena, str_of(json), "", 0, (void **)&j, NULL), 0);
    return setup_policy_for_job(cli.arena, j);
}

static bool allows(struct acl_policy *policy, const char *ns, const char *path)
{
    assert_non_null(policy);
    struct acl *acl = acl_of_policies(&(struct objs){(void *[]){policy}, 1}, NULL, true);
    const bool may = acl_may(acl, CAP_READ_VARIABLE, ns, path);
    acl_unref(acl);
    return may;
}

#define TEMPLATE(text) "\"Templates\":[{\"EmbeddedTmpl\":\"" text "\"}]"

static void a_job_keeps_only_the_variables_that_it_names(void **state)
{
    assert_null(
        policy_for(TEMPLATE("{{ nomadVar `nomad/jobs/web/g` }}{{ nomadVar `nomad/jobs` }}")));
    struct acl_policy *p =
        policy_for(TEMPLATE("{{ nomadVar `db@ops.eu` }}{{ nomadVarListSafe `certs` }}"));
    assert_true(allows(p, "ops", "db") && allows(p, "prod", "certs/a"));
    assert_false(allows(p, "prod", "db") || allows(p, "ops", "db2"));
    assert_true(allows(policy_for(TEMPLATE("{{ nomadVar `nomad` }}")), "prod", "nomad"));
    assert_true(
        allows(policy_for("\"Secrets\":[{\"Provider\":\"nomad\",\"Path\":\"s\"}]"), "prod", "s"));
}

static void a_path_that_cannot_be_known_opens_the_jobs_namespace(void **state)
{
    struct acl_policy *p = policy_for(TEMPLATE("{{ nomadVar (env `P`) }}"));
    assert_true(allows(p, "prod", "any"));
    assert_false(allows(p, "ops", "any"));
    assert_true(allows(policy_for(TEMPLATE("{{ nomadVar (printf `a/%s@ops` .) }}")), "ops", "a/b"));
    assert_true(allows(policy_for("\"Templates\":[{\"SourcePath\":\"f\"}]"), "prod", "any"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_plan_is_read_back_from_its_file, open_cli, close_cli),
        cmocka_unit_test_setup_teardown(only_a_different_value_counts_as_an_override, open_cli,
                                        close_cli),
        cmocka_unit_test_setup_teardown(the_settings_of_another_cluster_are_recognized, open_cli,
                                        close_cli),
        cmocka_unit_test_setup_teardown(only_a_whole_token_is_accepted, open_cli, close_cli),
        cmocka_unit_test_setup_teardown(a_job_keeps_only_the_variables_that_it_names, open_cli,
                                        close_cli),
        cmocka_unit_test_setup_teardown(a_path_that_cannot_be_known_opens_the_jobs_namespace,
                                        open_cli, close_cli),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
