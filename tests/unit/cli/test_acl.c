// SPDX-License-Identifier: Apache-2.0
/* Tests that acl bootstrap, token, policy and role print what Nomad prints for the same
 * responses. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID "aaaaaaaa-2222-3333-4444-555555555555"
#define SECRET "bbbbbbbb-2222-3333-4444-555555555555"
#define TOKEN                                                                                      \
    "{\"AccessorID\":\"" ID "\",\"SecretID\":\"" SECRET                                            \
    "\",\"Name\":\"ci\",\"Type\":\"client\",\"Policies\":[\"a\",\"b\"],\"Roles\":[{\"ID\":\"" ID   \
    "\",\"Name\":\"dev\"}],\"CreateTime\":\"2026-12-20T10:11:12.5Z\","                             \
    "\"ExpirationTime\":\"2026-12-20T11:11:12.5Z\",\"CreateIndex\":7,\"ModifyIndex\":8}"
#define FIRST                                                                                      \
    "{\"AccessorID\":\"" ID "\",\"SecretID\":\"" SECRET "\",\"Name\":\"Bootstrap Token\","         \
    "\"Type\":\"management\",\"Global\":true,\"CreateTime\":\"2026-12-20T10:11:12Z\","             \
    "\"CreateIndex\":7,\"ModifyIndex\":7}"
#define ROLE                                                                                       \
    "{\"ID\":\"" ID "\",\"Name\":\"dev\",\"Policies\":[{\"Name\":\"b\"},{\"Name\":\"a\"}],"        \
    "\"CreateIndex\":7,\"ModifyIndex\":8}"

static const struct canned agent[] = {
    {"PUT", "/v1/acl/bootstrap", 200, FIRST},
    {"PUT", "/v1/acl/token", 200, TOKEN},
    {"PUT", "/v1/acl/token/" ID, 200, TOKEN},
    {"GET", "/v1/acl/token/" ID, 200, TOKEN},
    {"GET", "/v1/acl/token/self", 200, TOKEN},
    {"DELETE", "/v1/acl/token/" ID, 200, ""},
    {"GET", "/v1/acl/tokens", 200, "[" TOKEN "," FIRST "]"},
    {"GET", "/v1/acl/policies", 200, "[{\"Name\":\"a\",\"Description\":\"all\"},{\"Name\":\"b\"}]"},
    {"GET", "/v1/acl/policy/a", 200,
     "{\"Name\":\"a\",\"Rules\":\"node { policy = \\\"read\\\" }\",\"CreateIndex\":7,"
     "\"ModifyIndex\":8,\"JobACL\":{\"Namespace\":\"default\",\"JobID\":\"web\"}}"},
    {"GET", "/v1/acl/policy/self", 200,
     "[{\"Name\":\"a\",\"JobACL\":{\"JobID\":\"web\"}},{\"Name\":\"b\"}]"},
    {"PUT", "/v1/acl/policy/a", 200, ""},
    {"DELETE", "/v1/acl/policy/a", 200, ""},
    {"GET", "/v1/acl/roles", 200, "[" ROLE "]"},
    {"GET", "/v1/acl/role/" ID, 200, ROLE},
    {"GET", "/v1/acl/role/name/dev", 200, ROLE},
    {"PUT", "/v1/acl/role", 200, ROLE},
    {"PUT", "/v1/acl/role/" ID, 200, ROLE},
    {"DELETE", "/v1/acl/role/" ID, 200, ""},
    {NULL},
};

#define TOKEN_TEXT                                                                                 \
    "Accessor ID  = " ID "\nSecret ID    = " SECRET "\nName         = ci\nType         = client\n" \
    "Global       = false\nCreate Time  = 2026-12-20 10:11:12.5 +0000 UTC\n"                       \
    "Expiry Time  = 2026-12-20 11:11:12.5 +0000 UTC\nCreate Index = 7\nModify Index = 8\n"         \
    "Policies     = [a b]\n\nRoles\nID                                    Name\n" ID "  dev\n"
#define FIRST_TEXT                                                                                 \
    "Accessor ID  = " ID "\nSecret ID    = " SECRET "\nName         = Bootstrap Token\n"           \
    "Type         = management\nGlobal       = true\n"                                             \
    "Create Time  = 2026-12-20 10:11:12 +0000 UTC\nExpiry Time  = <none>\nCreate Index = 7\n"      \
    "Modify Index = 7\nPolicies     = n/a\nRoles        = n/a\n"
#define ROLE_TEXT                                                                                  \
    "ID           = " ID "\nName         = dev\nDescription  = <none>\nPolicies     = a,b\n"       \
    "Create Index = 7\nModify Index = 8\n"

struct one {
    const char *line, *out, *err; /* the command line and its expected output */
    const char *body;             /* a substring of the last request body, or NULL */
    int code;
};

static void run_each(const struct one *cases, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        fake_start(agent);
        struct ran r = run_cli(cases[i].line);
        fake_stop();
        if (r.code != cases[i].code || strcmp(r.out, cases[i].out) != 0 ||
            strcmp(r.err, cases[i].err) != 0)
            fail_msg("%s: exit %d\n%s%s", cases[i].line, r.code, r.out, r.err);
        if (cases[i].body && !strstr(fake_body, cases[i].body))
            fail_msg("%s: no %s in %s", cases[i].line, cases[i].body, fake_body);
    }
}

static void tokens_are_made_shown_and_changed(void **state)
{
    static const struct one cases[] = {
        {"acl bootstrap", FIRST_TEXT, "", "{\"BootstrapSecret\":\"\"}", 0},
        {"acl token create -name=ci -policy a -policy b -role-name dev -role-name dev -ttl 1h",
         TOKEN_TEXT,
         "Error fetching info on b policy: Unexpected response code: 404 (nothing here)\n",
         "\"Roles\":[{\"ID\":\"\",\"Name\":\"dev\"}]", 0},
        {"acl token create -ttl 1h -policy a", TOKEN_TEXT, "", "\"ExpirationTTL\":\"1h0m0s\"", 0},
        {"acl token create -ttl soon", "",
         "Failed to parse TTL as time duration: time: invalid duration \"soon\"\n", NULL, 1},
        {"acl token create -accessor " ID, "",
         "-accessor requires a SecretID supplied as a file path or \"-\" for stdin\n"
         "For additional help try 'nomad acl token create -help'\n",
         NULL, 1},
        {"acl token create -t {{.Name}}", "ci\n", "", "\"Type\":\"client\"", 0},
        {"acl token info " ID, TOKEN_TEXT, "", NULL, 0},
        {"acl token info x", "",
         "Error fetching token: Unexpected response code: 404 (nothing here)\n", NULL, 1},
        {"acl token update -name=new " ID, TOKEN_TEXT, "", "\"Policies\":[\"a\",\"b\"]", 0},
        {"acl token update -policy=c " ID, TOKEN_TEXT, "", "\"Policies\":[\"c\"]", 0},
        {"acl token delete " ID, "Token " ID " successfully deleted\n", "", NULL, 0},
        {"acl token list",
         "Name             Type        Global  Accessor ID                           Expired\n"
         "ci               client      false   " ID "  true\n"
         "Bootstrap Token  management  true    " ID "  false\n",
         "", NULL, 0},
        {"acl token self", "", "No token present in the environment or set via the CLI flag\n",
         NULL, 1},
        {"acl token self -token " SECRET, TOKEN_TEXT, "", NULL, 0},
        {"acl token self -token a.b.c",
         "No ACL token found but there are ACL policies attached to this workload identity. You "
         "can query them with acl policy self command.\n",
         "", NULL, 0},
    };
    run_each(cases, ARRAY_LEN(cases));
}

static void policies_show_their_rules(void **state)
{
    static const struct one cases[] = {
        {"acl policy list", "Name  Description\na     all\nb     <none>\n", "", NULL, 0},
        {"acl policy info a",
         "Name        = a\nDescription = <none>\nCreateIndex = 7\nModifyIndex = 8\n\n"
         "Associated Workload\nNamespace = default\nJobID     = web\nGroup     = <none>\n"
         "Task      = <none>\n\nRules\n\nnode { policy = \"read\" }\n",
         "", NULL, 0},
        {"acl policy self -token a.b.c",
         "Name  Job ID         Group Name       Task Name\n"
         "a     web            <not specified>  <not specified>\n"
         "b     <unavailable>  <unavailable>    <unavailable>\n",
         "", NULL, 0},
        {"acl policy delete a", "Successfully deleted a policy!\n", "", NULL, 0},
        {"acl policy apply a /dev/null", "Successfully wrote \"a\" ACL policy!\n", "",
         "\"JobACL\":null", 0},
        {"acl policy apply -namespace default -job web a /dev/null",
         "Successfully wrote \"a\" ACL policy!\n", "",
         "\"JobACL\":{\"Namespace\":\"default\",\"JobID\":\"web\"", 0},
        {"acl policy apply -job web a /dev/null", "", "-namespace is required if -job is set\n",
         NULL, 1},
        {"acl policy apply -namespace=default -group=g a /dev/null", "",
         "-job is required if -group is set\n", NULL, 1},
    };
    run_each(cases, ARRAY_LEN(cases));
}

static void roles_take_more_policies_or_others(void **state)
{
    static const struct one cases[] = {
        {"acl role create -name=dev -policy=b -policy=a -policy=b", ROLE_TEXT, "",
         "\"Policies\":[{\"Name\":\"b\"},{\"Name\":\"a\"}]", 0},
        {"acl role create -name=dev", "",
         "At least one policy name must be specified using the -policy flag\n", NULL, 1},
        {"acl role create -policy=a", "", "ACL role name must be specified using the -name flag\n",
         NULL, 1},
        {"acl role info " ID, ROLE_TEXT, "", NULL, 0},
        {"acl role info -by-name dev", ROLE_TEXT, "", NULL, 0},
        {"acl role list",
         "ID                                    Name  Description  Policies\n" ID
         "  dev   <none>       a,b\n",
         "", NULL, 0},
        {"acl role update -policy=c " ID, ROLE_TEXT, "",
         "\"Policies\":[{\"Name\":\"b\"},{\"Name\":\"a\"},{\"Name\":\"c\"}]", 0},
        {"acl role update -no-merge -name=x -policy=c " ID, ROLE_TEXT, "",
         "\"Policies\":[{\"Name\":\"c\"}]", 0},
        {"acl role update " ID, "",
         "Please provide at least one flag to update the ACL role\n"
         "For additional help try 'nomad acl role update -help'\n",
         NULL, 1},
        {"acl role delete " ID, "ACL role " ID " successfully deleted\n", "", NULL, 0},
    };
    run_each(cases, ARRAY_LEN(cases));
}

static void a_secret_of_ones_own_comes_from_a_file(void **state)
{
    char path[] = "/tmp/nomad-secret-XXXXXX", line[200];
    int fd = mkstemp(path);
    assert_int_equal(write(fd, SECRET "\n", strlen(SECRET) + 1), strlen(SECRET) + 1);
    close(fd);
    snprintf(line, sizeof(line), "acl bootstrap %s", path);
    run_each(&(struct one){line, FIRST_TEXT, "", "{\"BootstrapSecret\":\"" SECRET "\"}", 0}, 1);
    snprintf(line, sizeof(line), "acl token create -policy a -accessor " ID " %s", path);
    run_each(&(struct one){line, TOKEN_TEXT, "", "\"SecretID\":\"" SECRET "\"", 0}, 1);
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tokens_are_made_shown_and_changed),
        cmocka_unit_test(policies_show_their_rules),
        cmocka_unit_test(roles_take_more_policies_or_others),
        cmocka_unit_test(a_secret_of_ones_own_comes_from_a_file),
    };
    unsetenv("NOMAD_NAMESPACE");
    unsetenv("NOMAD_REGION");
    unsetenv("NOMAD_TOKEN");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
