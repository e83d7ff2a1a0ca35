// SPDX-License-Identifier: Apache-2.0
/* Tests names in arguments, tables and shell completion. */
#include "cli/internal.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define TAIL "-2222-3333-4444-555555555555"
#define WORKER "db111111" TAIL
#define SHADOWED "22222222" TAIL
#define OLD_TWIN "33333333" TAIL
#define NEW_TWIN "33444444" TAIL
#define HEX "55555555" TAIL
#define LETTER "66666666" TAIL
#define CANARY "aaaaaaaa" TAIL
#define VOLUME_ID "cccccccc" TAIL
#define NODE(id, name) "{\"ID\":\"" id "\",\"Name\":\"" name "\"}"
#define ALLOC                                                                                      \
    "{\"ID\":\"" CANARY "\",\"NodeID\":\"" WORKER "\",\"NodeName\":\"worker\","                    \
    "\"JobID\":\"shop\",\"DeploymentStatus\":{\"Canary\":true}}"
#define VOLUME "{\"ID\":\"" VOLUME_ID "\",\"Name\":\"data\",\"NodeID\":\"" WORKER "\"}"

static const char nodes[] =
    // clang-format off
    "[" NODE(WORKER, "worker")
    "," NODE(SHADOWED, "db1")
    "," NODE(OLD_TWIN, "twin")
    "," NODE(NEW_TWIN, "twin")
    "," NODE(HEX, "cafe")
    "," NODE(LETTER, "d")
    "," NODE("77777777" TAIL, "33")
    "," NODE("88888888" TAIL, "x; y") "]";
// clang-format on

static struct canned answers[] = {
    {"GET", "/v1/nodes", 200, nodes},
    {"GET", "/v1/node/" WORKER, 200, NODE(WORKER, "worker")},
    {"GET", "/v1/node/" HEX, 200, NODE(HEX, "cafe")},
    {"GET", "/v1/node/" LETTER, 200, NODE(LETTER, "d")},
    {"GET", "/v1/node/" WORKER "/allocations", 200, "[" ALLOC "]"},
    {"PUT", "/v1/node/" WORKER "/eligibility", 200, "{}"},
    {"PUT", "/v1/node/" WORKER "/drain", 200, "{}"},
    {"GET", "/v1/agent/self", 200, "{\"stats\":{\"client\":{\"node_id\":\"" WORKER "\"}}}"},
    {"PUT", "/v1/search", 200, "{\"Matches\":{}}"},
    {"GET", "/v1/jobs", 200, "[{\"ID\":\"shop\"}]"},
    {"GET", "/v1/job/shop", 200, "{\"ID\":\"shop\"}"},
    {"GET", "/v1/job/shop/allocations", 200, "[" ALLOC "]"},
    {"GET", "/v1/job/shop/deployments", 200,
     "[{\"ID\":\"" HEX "\",\"CreateIndex\":1},{\"ID\":\"" LETTER "\",\"CreateIndex\":2}]"},
    {"GET", "/v1/allocations", 200, "[" ALLOC "]"},
    {"GET", "/v1/allocation/" CANARY, 200, ALLOC},
    {"GET", "/v1/services", 200, "[{\"Services\":[{\"ServiceName\":\"http\"}]}]"},
    {"GET", "/v1/service/http", 200,
     "[{\"JobID\":\"shop\",\"NodeID\":\"" WORKER "\",\"AllocID\":\"" CANARY "\"}]", "page2"},
    {"GET", "/v1/volumes?type=host", 200, "[" VOLUME "]", "page2"},
    {"GET", "/v1/volume/host/" VOLUME_ID, 200, VOLUME},
    {"GET", "/v1/evaluations", 200, "[{\"ID\":\"" HEX "\",\"NodeID\":\"" WORKER "\"}]", "page2"},
    {"GET", "/v1/acl/policies", 200, "[{\"Name\":\"deploy\"},{\"Name\":\"read\"}]"},
    {NULL},
};

static int start_agent(void **state)
{
    answers[0].status = 200;
    fake_start(answers);
    return 0;
}

static int stop_agent(void **state)
{
    fake_stop();
    return 0;
}

static void check_output(const char *line, const char *want)
{
    const struct ran r = run_cli(line);
    if (r.code || !strstr(r.out, want))
        fail_msg("%s: exit code %d, expected \"%s\" in\n%s%s", line, r.code, want, r.out, r.err);
}

static void check_error(const char *line, const char *want)
{
    const struct ran r = run_cli(line);
    if (r.code != 1 || !strstr(r.err, want))
        fail_msg("%s: exit code %d, expected \"%s\" in\n%s", line, r.code, want, r.err);
}

static void check_completion(const char *line, const char *want)
{
    setenv("COMP_LINE", line, 1);
    const struct ran r = run_cli("nomad word previous");
    unsetenv("COMP_LINE");
    assert_string_equal(r.out, want);
    assert_string_equal(r.err, "");
}

static void commands_accept_the_name_of_a_node(void **state)
{
    static const char *const lines[] = {
        "node status -json worker",         "node drain -disable -yes worker",
        "node eligibility -enable worker",  "node eligibility -enable -self worker",
        "node meta read -node-id=worker",   "node identity renew worker",
        "node stop-orphans worker",         "monitor -node-id=worker",
        "volume status -json -node=worker", "status -json worker",
    };
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        const struct ran r = run_cli(lines[i]);
        if (!strstr(fake_url, WORKER))
            fail_msg("%s: the last request was %s: %s", lines[i], fake_url, r.err);
    }
    check_output("ui -show-url worker", "/ui/clients/" WORKER);
    check_output("node status -json cafe", HEX);
    check_output("node status -json d", LETTER);
    check_error("node status work", "No node(s) with prefix");
    check_error("node status 5", "at least two characters");
    check_error("node eligibility -enable -self cafe", "-self selects");
}

static void a_name_that_begins_another_nodes_id_is_refused(void **state)
{
    check_error("node drain -enable -yes db1", "Prefix matched multiple nodes");
    assert_string_equal(run_cli("node status -json DB11").err, "");
}

static void an_ambiguous_name_is_refused(void **state)
{
    check_error("node drain -enable -yes twin", "Name matched multiple nodes");
    check_error("node drain -enable -yes twin", "\n33444444 ");
    check_error("ui -show-url twin", "Name matched multiple nodes");
    check_error("node drain -enable -yes 33", "\n77777777 ");
}

static void tables_end_with_names_and_mark_canaries(void **state)
{
    check_output("job allocs shop", "Node Name  Role\n");
    check_output("job allocs shop", "  worker     canary\n");
    check_output("node status -short worker", "  shop    canary\n");
    check_output("alloc status aaaa", "\nCanary              = true\n");
    check_output("service info http", "aaaaaaaa  worker     canary\n");
    check_output("service info -verbose http", "Node Name    = worker\n");
    check_output("volume status", "  worker\n");
    check_output("volume status data", "Node Name = worker\n");
    check_output("eval list", "  worker\n");
    check_output("eval status 5555", "= worker\n");
}

static void looking_up_names_keeps_the_next_page(void **state)
{
    check_output("service info -per-page=1 http", "page2");
    check_output("volume status -per-page=1", "page2");
    check_output("eval list -per-page=1", "page2");
}

static void tables_need_no_permission_to_read_nodes(void **state)
{
    answers[0].status = 403;
    check_output("volume status", "  <unknown>\n");
    assert_string_equal(run_cli("eval list").err, "");
    check_output("service info http", "  worker ");
    check_error("node drain -enable -yes worker", "403");
    check_error("status worker", "Unable to resolve");
    check_completion("nomad node status ", "");
}

static void only_the_table_of_deployments_is_sorted_by_age(void **state)
{
    struct ran r = run_cli("job deployments shop");
    assert_non_null(strstr(nonull(strstr(r.out, "66666666")), "55555555"));
    r = run_cli("job deployments -json shop");
    assert_non_null(strstr(nonull(strstr(r.out, HEX)), LETTER));
}

static void completion_offers_a_name_only_if_it_selects_its_node(void **state)
{
    check_completion("nomad node drain ", "worker\n" SHADOWED "\n" OLD_TWIN "\n" NEW_TWIN
                                          "\ncafe\nd\n77777777" TAIL "\n88888888" TAIL "\n");
    check_completion("nomad node drain 55", HEX "\n");
    check_completion("nomad monitor -node-id wo", "worker\n");
    check_completion("nomad volume status -node=wo", "worker\n");
    check_completion("nomad operator debug -node-id cafe,wo", "cafe,worker\n");
    check_completion("nomad status wo", "worker\n");
}

static void completion_offers_services_and_policies(void **state)
{
    check_completion("nomad service info ", "http\n");
    check_completion("nomad acl policy info d", "deploy\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commands_accept_the_name_of_a_node, start_agent,
                                        stop_agent),
        cmocka_unit_test_setup_teardown(a_name_that_begins_another_nodes_id_is_refused, start_agent,
                                        stop_agent),
        cmocka_unit_test_setup_teardown(an_ambiguous_name_is_refused, start_agent, stop_agent),
        cmocka_unit_test_setup_teardown(tables_end_with_names_and_mark_canaries, start_agent,
                                        stop_agent),
        cmocka_unit_test_setup_teardown(looking_up_names_keeps_the_next_page, start_agent,
                                        stop_agent),
        cmocka_unit_test_setup_teardown(tables_need_no_permission_to_read_nodes, start_agent,
                                        stop_agent),
        cmocka_unit_test_setup_teardown(only_the_table_of_deployments_is_sorted_by_age, start_agent,
                                        stop_agent),
        cmocka_unit_test_setup_teardown(completion_offers_a_name_only_if_it_selects_its_node,
                                        start_agent, stop_agent),
        cmocka_unit_test_setup_teardown(completion_offers_services_and_policies, start_agent,
                                        stop_agent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
