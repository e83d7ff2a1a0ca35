// SPDX-License-Identifier: Apache-2.0
/* Servers of several regions, and the keys they share. */
#include <string.h>

#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define MEMBER(NAME, IP, STATUS, REGION, MORE)                                                     \
    "{\"Name\":\"" NAME "\",\"Addr\":\"" IP "\",\"Port\":4648,\"Status\":\"" STATUS                \
    "\",\"ProtocolCur\":2,\"Tags\":{\"region\":\"" REGION                                          \
    "\",\"dc\":\"dc1\",\"port\":\"4647\",\"build\":\"1.0.18\",\"raft_vsn\":\"3\"" MORE "}}"

#define OURS ",\"release\":\"0.9.1\""

static const struct canned servers[] = {
    {"GET", "/v1/agent/members", 200,
     "{\"Members\":[" MEMBER("b.us", "10.0.0.2", "alive", "us", OURS) "," MEMBER(
         "a.eu", "127.0.0.1", "alive", "eu",
         OURS
         ",\"rpc_addr\":\"10.0.0.1\"") "," MEMBER("c.mars", "10.0.0.3", "left", "mars", "") "]}"},
    {"GET", "/v1/status/leader", 200, "\"10.0.0.1:4647\""},
    {"GET", "/v1/agent/keyring/list", 200, "{\"Keys\":{\"a2V5\":2},\"NumNodes\":2}"},
    {"PUT", "/v1/agent/keyring/install", 200, "{}"},
    {"PUT", "/v1/agent/keyring/use", 500, "1/2 nodes reported failure: it has no such key"},
    {"PUT", "/v1/agent/force-leave", 200, ""},
    {0},
};

static int start(void **state)
{
    fake_start(servers);
    return 0;
}

static int stop(void **state)
{
    fake_stop();
    return 0;
}

/* Ours have a version of their own; Nomad's have one. A leader may have gossip on loopback only. */
static void members_stand_with_who_leads_their_region(void **state)
{
    struct ran r = run_cli("server members");
    assert_int_equal(r.code, 0);
    assert_string_equal(
        r.out, "Name    Address    Port  Status  Leader  Protocol  Build   Datacenter  Region\n"
               "a.eu    127.0.0.1  4648  alive   true    2         0.9.1   dc1         eu\n"
               "b.us    10.0.0.2   4648  alive   false   2         0.9.1   dc1         us\n"
               "c.mars  10.0.0.3   4648  left    false   2         1.0.18  dc1         mars\n");
    assert_non_null(strstr(fake_url, "region=us")); /* nobody is left on mars to be asked */
    r = run_cli("server members -verbose");
    assert_non_null(strstr(r.out, "Raft Version"));
    assert_non_null(strstr(r.out, "dc=dc1,port=4647"));
    r = run_cli("server members -detailed");
    assert_non_null(strstr(r.out, "Name    Address    Port  Tags\n"));
    r = run_cli("server members -json");
    assert_non_null(strstr(r.out, "\"Leader\": \"true\""));
}

static void a_server_is_forced_to_leave(void **state)
{
    assert_int_equal(run_cli("server force-leave -prune b.us").code, 0);
    assert_non_null(strstr(fake_url, "node=b.us&prune=true"));
}

static void keys_are_made_listed_and_changed(void **state)
{
    struct ran r = run_cli("operator gossip keyring generate");
    assert_int_equal(strlen(r.out), 45); /* 32 bytes, and a newline */
    assert_string_equal(run_cli("operator gossip keyring list").out,
                        "Gathering installed encryption keys...\nKey\na2V5\n");
    assert_int_equal(run_cli("operator gossip keyring install a2V5").code, 0);
    assert_string_equal(fake_body, "{\"Key\":\"a2V5\"}");
    r = run_cli("operator gossip keyring use a2V5");
    assert_int_equal(r.code, 1);
    assert_non_null(strstr(r.err, "it has no such key"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(members_stand_with_who_leads_their_region, start, stop),
        cmocka_unit_test_setup_teardown(a_server_is_forced_to_leave, start, stop),
        cmocka_unit_test_setup_teardown(keys_are_made_listed_and_changed, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
