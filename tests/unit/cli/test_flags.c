// SPDX-License-Identifier: Apache-2.0
/* Every flag that is given has its effect or causes a warning that names it. */
#include <stdio.h>

#include "base/arena.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/repeat.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define OBJECT "{\"ID\":\"" ID "\"}"
#define JOB "{\"ID\":\"web\",\"TaskGroups\":[{\"Name\":\"g\",\"Tasks\":[{\"Name\":\"t\"}]}]}"
#define ALLOC                                                                                      \
    "{\"ID\":\"" ID                                                                                \
    "\",\"TaskGroup\":\"g\",\"ClientStatus\":\"running\",\"DesiredStatus\":\"run\",\"Job\":" JOB   \
    "}"

static char directory[] = "/tmp/nomad-flags-XXXXXX";

static const struct canned agent[] = {
    {"GET", "/v1/jobs", 200, "[{\"ID\":\"web\"},{\"ID\":\"cron\"}]"},
    {"PUT", "/v1/jobs", 200, "{}"},
    {"GET", "/v1/job/web", 200, JOB},
    {"DELETE", "/v1/job/web", 200, "{}"},
    {"PUT", "/v1/job/web/plan", 200, "{\"Diff\":{\"Type\":\"Added\"}}"},
    {"GET", "/v1/job/web/summary", 200, "{}"},
    {"GET", "/v1/job/web/deployment", 200, "null"},
    {"GET", "/v1/job/web/evaluations", 200, "[]"},
    {"GET", "/v1/job/web/allocations", 200, "[" ALLOC "," ALLOC "]"},
    {"GET", "/v1/job/cron", 200,
     "{\"ID\":\"cron\",\"Periodic\":{\"Enabled\":true,\"SpecType\":\"cron\",\"Spec\":\"0 3 * * "
     "*\",\"TimeZone\":\"Asia/Kolkata\"}}"},
    {"GET", "/v1/job/cron/summary", 200, "{}"},
    {"GET", "/v1/allocations", 200, "[" ALLOC "]"},
    {"GET", "/v1/allocation/" ID, 200, ALLOC},
    {"GET", "/v1/client/fs/logs/" ID, 200, ""},
    {"GET", "/v1/client/fs/stat/" ID, 200, "{\"IsDir\":true,\"Name\":\"d\"}"},
    {"GET", "/v1/client/fs/ls/" ID, 200, "[]"},
    {"GET", "/v1/client/allocation/" ID "/pause", 200, "{}"},
    {"PUT", "/v1/client/allocation/" ID "/signal", 200, "{}"},
    {"GET", "/v1/client/stats", 200, "{}"},
    {"POST", "/v1/client/metadata", 200, "{}"},
    {"GET", "/v1/nodes", 200, "[" OBJECT "]"},
    {"GET", "/v1/node/" ID, 200, OBJECT},
    {"GET", "/v1/node/" ID "/allocations", 200, "[]"},
    {"PUT", "/v1/node/" ID "/drain", 200, "{}"},
    {"PUT", "/v1/node/" ID "/eligibility", 200, "{}"},
    {"GET", "/v1/evaluations", 200, "[" OBJECT "]", "page2"},
    {"GET", "/v1/evaluation/" ID, 200, OBJECT},
    {"GET", "/v1/deployments", 200, "[]"},
    {"GET", "/v1/services", 200, "[]"},
    {"GET", "/v1/metrics", 200, "{}"},
    {"GET", "/v1/agent/self", 200,
     "{\"stats\":{\"client\":{\"node_id\":\"" ID "\",\"known_servers\":\"a\"}}}"},
    {"GET", "/v1/agent/servers", 200, "[]"},
    {"PUT", "/v1/agent/servers", 200, ""},
    {"GET", "/v1/agent/members", 200,
     "{\"Members\":[{\"Name\":\"s\",\"Addr\":\"10.0.0.1\",\"Status\":\"alive\",\"Tags\":{"
     "\"region\":\"global\",\"port\":\"4647\"}}]}"},
    {"GET", "/v1/status/leader", 200, "\"10.0.0.1:4647\""},
    {"GET", "/v1/acl/token/" ID, 200, "{}"},
    {"PUT", "/v1/acl/token/" ID, 200, "{}"},
    {"GET", "/v1/acl/role/" ID, 200, "{}"},
    {"PUT", "/v1/acl/role/" ID, 200, "{}"},
    {"GET", "/v1/acl/binding-rule/" ID, 200, "{}"},
    {"PUT", "/v1/acl/binding-rule/" ID, 200, "{}"},
    {NULL},
};

static int set_up(void **state)
{
    if (!mkdtemp(directory) || chdir(directory) < 0 || !freopen("/dev/null", "r", stdin))
        return -1;
    FILE *f = fopen("web.hcl", "w");
    if (!f)
        return -1;
    fputs("job \"web\" {\n namespace = \"shop\"\n region = \"eu\"\n}\n", f);
    return fclose(f);
}

static int tear_down(void **state)
{
    unlink("web.hcl");
    unlink("nomad-agent-ca.pem");
    unlink("nomad-agent-ca-key.pem");
    return rmdir(directory);
}

static struct ran run_against(const struct canned *responses, const char *line, int code)
{
    fake_start(responses);
    struct ran r = run_cli(line);
    fake_stop();
    if (r.code != code)
        fail_msg("%s: exit code %d: %s", line, r.code, r.err);
    return r;
}

static struct ran run(const char *line, int code)
{
    return run_against(agent, line, code);
}

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void a_boolean_flag_is_true_only_if_its_value_says_so(void **state)
{
    static const char *const rows[][2] = {
        {"job stop -purge=False web", "purge=false"}, {"job stop -purge=f web", "purge=false"},
        {"job stop -purge=no web", "purge=false"},    {"job stop -purge=True web", "purge=true"},
        {"job stop -purge=yes web", "purge=true"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        run(rows[i][0], 0);
        assert_has(fake_url, rows[i][1]);
    }
    assert_has(run("job stop -purge= web", 1).err, "invalid boolean value \"\" for -purge");
}

static void input_without_an_effect_gets_one_warning(void **state)
{
    static const char *const rows[][2] = {
        {"alloc logs -stdout -stderr " ID, "-stdout"},
        {"alloc logs -task t " ID " x", "the argument \"x\""},
        {"alloc logs -group g " ID, "-group"},
        {"alloc signal -task t " ID " x", "the argument \"x\""},
        {"alloc fs -tail " ID, "-tail"},
        {"alloc pause -status -state run " ID, "-state"},
        {"alloc status -short -stats " ID, "-stats"},
        {"acl token update -name= " ID, "-name"},
        {"acl role update -name=n -description= " ID, "-description"},
        {"acl binding-rule update -description=d -selector= " ID, "-selector"},
        {"check -min-peers 1", "-min-peers"},
        {"deployment status -monitor", "-monitor"},
        {"deployment status -wait 1s", "-wait"},
        {"eval status -json -monitor " ID, "-monitor"},
        {"job deployments -latest -all web", "-all"},
        {"job inspect -hcl -t x web", "-t"},
        {"job inspect -with-vars web", "-with-vars"},
        {"job plan -policy-override web.hcl", "-policy-override"},
        {"job restart -group x -no-shutdown-delay web", "-no-shutdown-delay"},
        {"job restart -group x -reschedule -all-tasks web", "-all-tasks"},
        {"job run -policy-override web.hcl", "-policy-override"},
        {"job run -output -check-index 1 web.hcl", "-check-index"},
        {"job run -namespace other web.hcl", "-namespace"},
        {"job run -region us web.hcl", "-region"},
        {"job status -evals", "-evals"},
        {"job status -json -ui web", "-ui"},
        {"node config -servers x", "the argument \"x\""},
        {"node config -servers -update-servers x", "-servers"},
        {"node drain -monitor -force " ID, "-force"},
        {"node status -self x", "the argument \"x\""},
        {"node status -quiet " ID, "-quiet"},
        {"node status -stats", "-stats"},
        {"operator metrics -json -format prometheus", "-format"},
        {"status -stats job web", "-stats"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct ran r = run(rows[i][0], 0);
        if (!has_prefix(r.err, arena_printf(a, "Warning: %s has no effect", rows[i][1])) ||
            strstr(r.err + 1, "Warning"))
            fail_msg("%s: %s", rows[i][0], r.err);
    }
}

static void ordinary_command_lines_get_no_warning(void **state)
{
    static const char *const lines[] = {
        "alloc fs -H " ID,
        "alloc logs -f -stdout -stderr " ID,
        "alloc logs -stdout -task t " ID " t",
        "alloc status -stats " ID,
        "eval list -t x",
        "job inspect -hcl -with-vars web",
        "job restart -all-tasks -group x web",
        "job run -detach -namespace shop -region eu -verbose -policy-override=false web.hcl",
        "job status -json -evals -ui=false -no-color web",
        "job status -short",
        "job status -verbose -all-allocs cron",
        "job status -verbose -all-allocs web",
        "job stop -purge -detach -yes web",
        "node drain -disable -keep-ineligible -yes " ID,
        "node drain -enable -ignore-system -deadline 1s -yes -detach " ID,
        "node eligibility -enable -self 1111",
        "node status -allocs " ID,
        "operator metrics -json -pretty",
    };
    for (size_t i = 0; i < ARRAY_LEN(lines); i++)
        assert_string_equal(run(lines[i], 0).err, "");
}

static void a_restart_stops_at_an_error_despite_yes(void **state)
{
    assert_has(run("job restart -yes -on-error=fail web", 1).out, "Stopping job restart");
    assert_has(run("job restart -yes web", 1).out, "finished with errors");
}

static void a_restart_that_cannot_prompt_does_not_begin(void **state)
{
    assert_has(run("job restart -batch-wait=ask web", 1).err, "terminal is not interactive");
}

static void self_does_not_replace_another_node(void **state)
{
    assert_has(run("node eligibility -disable -self 2222", 1).err, "-self");
}

static void a_ca_is_not_created_without_the_requested_constraint(void **state)
{
    assert_has(run("tls ca create -additional-domain x", 1).err, "-name-constraint");
}

static void a_dry_run_prints_the_request_that_would_be_sent(void **state)
{
    const struct ran r = run(
        "operator api -dryrun -namespace x -region y -token s -ca-cert it's -tls-skip-verify jobs",
        0);
    assert_has(r.out, "/v1/jobs?region=y&namespace=x'");
    assert_has(r.out, "-H \"X-Nomad-Token: ${NOMAD_TOKEN}\"");
    assert_has(r.out, "--cacert 'it'\\''s'");
    assert_has(r.out, "--insecure");
}

static void a_page_of_json_is_followed_by_the_next_token(void **state)
{
    assert_string_equal(run("eval list -json -per-page 1", 0).err, "Next page token: page2\n");
    assert_string_equal(run("eval list -per-page 1", 0).err, "");
}

static void an_empty_result_is_json_too(void **state)
{
    assert_string_equal(run("service list -json", 0).out, "[]\n");
    assert_string_equal(run("job deployments -latest -json web", 0).out, "null\n");
}

static void a_plan_in_json_can_omit_the_diff(void **state)
{
    assert_null(strstr(run("job plan -json-output -diff=false web.hcl", 0).out, "Added"));
}

static void every_unset_flag_counts(void **state)
{
    run("node meta apply -unset a,b -unset c", 0);
    assert_string_equal(fake_body, "{\"Meta\":{\"a\":null,\"b\":null,\"c\":null}}");
}

static void detailed_json_names_the_leader(void **state)
{
    assert_has(run("server members -json -detailed", 0).out, "\"Leader\": \"true\"");
}

static void the_next_launch_is_shown_in_the_time_zone_of_the_job(void **state)
{
    assert_has(run("job status -short cron", 0).out, "T03:00:00+05:30");
}

static void outages_beyond_the_table_are_counted(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct canned responses[ARRAY_LEN(agent) + 1] = {
        {"GET", "/v1/job/web/allocations", 200,
         arena_printf(a, "[{\"ClientStatus\":\"running\",\"TaskStates\":{%s\"u\":{}}}]",
                      repeated(a, "\"t#\":{\"Outages\":{\"vault\":\"down\"}},", 23))}};
    memcpy(responses + 1, agent, sizeof(agent));
    assert_has(run_against(responses, "job status web", 0).out, "and 3 more outages");
}

static void a_long_meta_key_of_a_service_is_shown_in_full(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *key = repeated(a, "k", 400);
    const struct canned responses[] = {
        {"GET", "/v1/services", 200, "[{\"Services\":[{\"ServiceName\":\"s\"}]}]"},
        {"GET", "/v1/service/s", 200, arena_printf(a, "[{\"Meta\":{\"%s\":\"v\"}}]", key)},
        {NULL}};
    assert_has(run_against(responses, "service info -verbose s", 0).out, key);
}

static void the_login_for_a_proxy_is_sent(void **state)
{
    setenv("NOMAD_HTTP_AUTH", "a:b", 1);
    run("job status", 0);
    unsetenv("NOMAD_HTTP_AUTH");
    assert_string_equal(fake_authorization, "Basic YTpi");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_boolean_flag_is_true_only_if_its_value_says_so),
        cmocka_unit_test(input_without_an_effect_gets_one_warning),
        cmocka_unit_test(ordinary_command_lines_get_no_warning),
        cmocka_unit_test(a_restart_stops_at_an_error_despite_yes),
        cmocka_unit_test(a_restart_that_cannot_prompt_does_not_begin),
        cmocka_unit_test(self_does_not_replace_another_node),
        cmocka_unit_test(a_ca_is_not_created_without_the_requested_constraint),
        cmocka_unit_test(a_dry_run_prints_the_request_that_would_be_sent),
        cmocka_unit_test(a_page_of_json_is_followed_by_the_next_token),
        cmocka_unit_test(an_empty_result_is_json_too),
        cmocka_unit_test(a_plan_in_json_can_omit_the_diff),
        cmocka_unit_test(every_unset_flag_counts),
        cmocka_unit_test(detailed_json_names_the_leader),
        cmocka_unit_test(the_next_launch_is_shown_in_the_time_zone_of_the_job),
        cmocka_unit_test(outages_beyond_the_table_are_counted),
        cmocka_unit_test(a_long_meta_key_of_a_service_is_shown_in_full),
        cmocka_unit_test(the_login_for_a_proxy_is_sent),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
