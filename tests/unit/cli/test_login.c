// SPDX-License-Identifier: Apache-2.0
/* Tests login, acl auth-method and acl binding-rule with canned responses, and the OIDC
 * callback. */
#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/verbs.h"
#include "rpc/messages_login.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID "aaaaaaaa-2222-3333-4444-555555555555"
#define TOKEN "{\"AccessorID\":\"" ID "\",\"Name\":\"ci\",\"Type\":\"management\"}"
#define METHOD                                                                                     \
    "{\"Name\":\"ci\",\"Type\":\"JWT\",\"TokenLocality\":\"local\",\"MaxTokenTTL\":\"1h0m0s\","    \
    "\"Default\":true,\"Config\":{\"JWKSURL\":\"https://x\"}}"
#define RULE                                                                                       \
    "{\"ID\":\"" ID "\",\"AuthMethod\":\"ci\",\"Selector\":\"a == \\\"b\\\"\","                    \
    "\"BindType\":\"role\",\"BindName\":\"dev\"}"

static const struct canned agent[] = {
    {"GET", "/v1/acl/auth-methods", 200,
     "[{\"Name\":\"web\",\"Type\":\"OIDC\"},{\"Name\":\"ci\",\"Type\":\"JWT\",\"Default\":true}]"},
    {"GET", "/v1/acl/auth-method/ci", 200, METHOD},
    {"PUT", "/v1/acl/auth-method", 200, METHOD},
    {"PUT", "/v1/acl/auth-method/ci", 200, METHOD},
    {"DELETE", "/v1/acl/auth-method/ci", 200, ""},
    {"GET", "/v1/acl/binding-rules", 200, "[" RULE "]"},
    {"GET", "/v1/acl/binding-rule/" ID, 200, RULE},
    {"PUT", "/v1/acl/binding-rule", 200, RULE},
    {"PUT", "/v1/acl/binding-rule/" ID, 200, RULE},
    {"DELETE", "/v1/acl/binding-rule/" ID, 200, ""},
    {"PUT", "/v1/acl/login", 200, TOKEN},
    {NULL},
};

static void commands_send_and_show_what_nomads_do(void **state)
{
    static const char create[] = "acl auth-method create -max-token-ttl=1h -type=jwt ";
    static const struct {
        const char *line, *out, *err, *body; /* The expected texts are substrings. */
        int code;
    } cases[] = {
        {"login -login-token=a.b.c", "Successfully logged in via JWT and ci\n\nAccessor ID  = " ID,
         "", "{\"AuthMethodName\":\"ci\",\"LoginToken\":\"a.b.c\"", 0},
        {"login -login-token=a.b.c -t {{.Name}}", "ci\n", "", NULL, 0},
        {"login", "", "You need to provide a login token.\n", NULL, 1},
        {"login -method=no", "", "Error: method no not found in the state store.", NULL, 1},
        {"acl auth-method list", "Name  Type  Default\nweb   OIDC  false\nci    JWT   true\n", "",
         NULL, 0},
        {"acl auth-method info ci", "Max Token TTL     = 1h0m0s\n", "", NULL, 0},
        {"acl auth-method delete ci", "ACL auth method ci successfully deleted\n", "", NULL, 0},
        {"acl auth-method update ci", "", "Please provide at least one flag", NULL, 1},
        {"acl auth-method update -default=false ci", "Name", "", "\"Default\":false", 0},
        {"acl binding-rule list", ID "  <none>       ci\n", "", NULL, 0},
        {"acl binding-rule info " ID, "Selector     = \"a == \\\"b\\\"\"\n", "", NULL, 0},
        {"acl binding-rule create -auth-method=ci", "", "-bind-type flag\n", NULL, 1},
        {"acl binding-rule create -auth-method=ci -bind-type=role -bind-name=x", ID, "",
         "\"BindName\":\"x\"", 0},
        {"acl binding-rule update -bind-type=management " ID, ID, "", "\"BindName\":\"\"", 0},
        {"acl binding-rule update " ID, "", "Please provide at least one update", NULL, 1},
        {"acl binding-rule delete " ID, "ACL binding rule " ID " successfully deleted\n", "", NULL,
         0},
    };
    static const char *const creations[][3] = {
        /* Each row has the flags, and the expected request body or error. */
        {"-name=ci -token-locality=local -config={\"OIDCClientSecret\":\"x\"}",
         "\"OIDCClientSecret\":\"x\"", NULL},
        {"-token-locality=local -config={}", NULL, "must be specified using the -name flag"},
        {"-name=ci -config={}", NULL, "Token locality must be set to either 'local' or 'global'"},
        {"-name=ci -token-locality=local", NULL, "Must provide ACL auth method config"},
        {"-name=ci -token-locality=local -config={\"JWKSUrls\":\"x\"}", NULL, "JWKSUrls"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        fake_start(agent);
        struct ran r = run_cli(cases[i].line);
        fake_stop();
        if (r.code != cases[i].code || !strstr(r.out, cases[i].out) ||
            !strstr(r.err, cases[i].err) || (cases[i].body && !strstr(fake_body, cases[i].body)))
            fail_msg("%s: exit %d\n%s%s%s", cases[i].line, r.code, r.out, r.err, fake_body);
    }
    for (size_t i = 0; i < ARRAY_LEN(creations); i++) {
        char line[300];
        snprintf(line, sizeof(line), "%s%s", create, creations[i][0]);
        fake_start(agent);
        struct ran r = run_cli(line);
        fake_stop();
        if (creations[i][1] ? !strstr(fake_body, creations[i][1]) : !strstr(r.err, creations[i][2]))
            fail_msg("%s: %s%s", line, r.err, fake_body);
    }
}

/* --- the browser --- */

static const char *request;
static char answered[2000];

static void *visit(void *port)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(*(uint16_t *)port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    static const char *const other = "GET /favicon.ico HTTP/1.1\r\n\r\n";
    const char *const all[] = {other, request};
    for (int i = 0; i < 2; i++) {
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        size_t n = 0;
        ssize_t got;
        if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 &&
            write(fd, all[i], strlen(all[i])) > 0)
            while ((got = read(fd, answered + n, sizeof(answered) - 1 - n)) > 0)
                n += (size_t)got;
        answered[n] = '\0';
        close(fd);
    }
    return NULL;
}

static int come_back(struct cli *c, const char *text, struct login_args *ret)
{
    struct callback *cb;
    uint16_t port = 20000 + (uint16_t)(getpid() % 10000);
    pthread_t t;
    while (callback_listen(c, arena_printf(c->arena, "127.0.0.1:%u", port), &cb) < 0)
        port++;
    assert_non_null(strstr(callback_url(cb), "/oidc/callback"));
    request = text;
    pthread_create(&t, NULL, visit, &port);
    int r = callback_wait(c, cb, ret);
    pthread_join(t, NULL);
    callback_close(cb);
    return r;
}

static void a_browser_comes_back_with_a_code_or_a_reason(void **state)
{
    struct cli c = {.arena = arena_new(0)};
    struct login_args a = {.method = "x"};
    assert_int_equal(come_back(&c,
                               "GET /oidc/callback?state=s%201&code=c&iss=i HTTP/1.1\r\n"
                               "Host: x\r\n\r\n",
                               &a),
                     0);
    assert_string_equal(a.state, "s 1");
    assert_string_equal(a.code, "c");
    assert_string_equal(a.iss, "i");
    assert_non_null(strstr(answered, "200 OK"));
    assert_int_equal(come_back(&c,
                               "GET /oidc/callback?error=access_denied&error_description=no+way "
                               "HTTP/1.1\r\n\r\n",
                               &a),
                     -EACCES);
    assert_string_equal(c.err.text, "the provider returned: access_denied, no way");
    assert_int_equal(callback_listen(&c, "localhost", &(struct callback *){NULL}), -EINVAL);
    arena_free(c.arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commands_send_and_show_what_nomads_do),
        cmocka_unit_test(a_browser_comes_back_with_a_code_or_a_reason),
    };
    unsetenv("NOMAD_NAMESPACE");
    unsetenv("NOMAD_REGION");
    unsetenv("NOMAD_TOKEN");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
