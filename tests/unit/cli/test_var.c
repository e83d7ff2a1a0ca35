// SPDX-License-Identifier: Apache-2.0
/* Tests the commands `nomad var` and `nomad operator root keyring`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macros.h"
#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define VARIABLE                                                                                   \
    "{\"Namespace\":\"default\",\"Path\":\"a/b\",\"CreateIndex\":5,\"ModifyIndex\":7,"             \
    "\"Items\":{\"user\":\"bob\",\"pass word\":\"a\\\"${b}\\n\"}}"
#define KEY1 "11111111-2222-3333-4444-555555555555"
#define KEY2 "11111111-9999-3333-4444-555555555555"

static struct ran run_with(const struct canned *list, const char *line)
{
    fake_start(list);
    struct ran r = run_cli(line);
    fake_stop();
    return r;
}

static void has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("no \"%s\" in: %s", part, text);
}

static void every_format_shows_the_variable(void **state)
{
    static const struct canned list[] = {{"GET", "/v1/var/a/b", 200, VARIABLE}, {NULL}};
    static const struct {
        const char *line, *want;
    } cases[] = {
        {"var get a/b", "\"user\": \"bob\""}, /* no terminal */
        {"var get -out=json /a/b/", "\"ModifyIndex\": 7"},
        {"var get -out=table a/b", "Check Index = 7\n"},
        {"var get -out=hcl a/b", "modify_index = 7"},
        {"var get -out=hcl a/b", "\"pass word\" = \"a\\\"${b}\\n\""},
        {"var get -out=go-template -template={{.Items.user}} a/b", "bob\n"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_with(list, cases[i].line);
        assert_int_equal(r.code, 0);
        has(r.out, cases[i].want);
    }
    assert_string_equal(run_with(list, "var get -item=user a/b").out, "bob"); /* no line break */
    assert_string_equal(run_with(list, "var get -out=none a/b").out, "");
}

static void mistakes_are_refused_before_any_request(void **state)
{
    static const struct {
        const char *line, *want;
    } cases[] = {
        {"var get -out=xml a", "valid values are [go-template, hcl, json, none, table]"},
        {"var get -template=x a", "only valid when using 'go-template'"},
        {"var get -out=go-template a", "A template must be supplied"},
        {"var get -namespace=* a", "The wildcard namespace (\"*\") is not valid"},
        {"var put a", "Must supply data"},
        {"var put a b", "format must be key=value"},
        {"var put -check-index=x a k=v", "Invalid -check-index value \"x\""},
        {"operator root keyring rotate", "One of \"-now\" or \"-prepublish\" must be used"},
        {"operator root keyring rotate -now -prepublish=1h", "One of \"-now\" or"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct ran r = run_cli(cases[i].line);
        assert_int_equal(r.code, 1);
        has(r.err, cases[i].want);
    }
}

static void put_expects_what_the_specification_knew(void **state)
{
    static const struct canned list[] = {{"PUT", "/v1/var/a/b", 200, VARIABLE}, {NULL}};
    char path[] = "/tmp/nomad-var-XXXXXX", line[256];
    static const char spec[] = "path = \"a/b\"\nmodify_index = 7\nitems {\n  user = \"x\"\n"
                               "  gone = \"y\"\n}\n";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, spec, sizeof(spec) - 1), sizeof(spec) - 1);
    close(fd);
    snprintf(line, sizeof(line), "var put -out=none @%s user=bob gone=", path);
    struct ran r = run_with(list, line);
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "Created variable \"a/b\" with modify index 7\n");
    has(fake_url, "?cas=7");
    has(fake_body, "\"Items\":{\"user\":\"bob\"}");
    snprintf(line, sizeof(line), "var put -out=none a/b @%s", path);
    run_with(list, line);
    has(fake_url, "?cas=7");
    snprintf(line, sizeof(line), "var put -out=none other @%s", path); /* a copy is new */
    run_with(list, line);
    has(fake_url, "/v1/var/other?cas=0");
    snprintf(line, sizeof(line), "var put -force @%s", path);
    run_with(list, line);
    assert_null(strstr(fake_url, "cas"));
    unlink(path);
}

static void a_conflict_says_which_index_would_do(void **state)
{
    static const struct canned changed[] = {
        {"PUT", "/v1/var/a/b", 409, VARIABLE}, {"DELETE", "/v1/var/a/b", 409, VARIABLE}, {NULL}};
    static const struct canned locked[] = {
        {"PUT", "/v1/var/a/b", 409, "{\"Path\":\"a/b\",\"Lock\":{\"TTL\":\"\"}}"}, {NULL}};
    struct ran r = run_with(changed, "var put a/b k=v");
    assert_int_equal(r.code, 1);
    has(r.err, "-check-index=7");
    has(r.err, "-force");
    r = run_with(changed, "var purge -check-index=3 a/b");
    has(r.err, "The check-index 3");
    assert_null(strstr(r.err, "-force"));
    has(run_with(locked, "var put -force a/b k=v").err, "\"a/b\" is locked by another holder");
}

static void a_command_runs_while_its_lock_is_held(void **state)
{
#define HELD "{\"Path\":\"a/b\",\"Lock\":{\"ID\":\"me\",\"TTL\":\"15s\",\"LockDelay\":\"15s\"}}"
    static const struct canned list[] = {
        {"PUT", "/v1/var/a/b", 200, HELD}, {"PUT", "/v1/var/a/b", 200, HELD}, {NULL}};
    static const struct canned taken[] = {{"PUT", "/v1/var/a/b", 409, "{\"Path\":\"a/b\"}"},
                                          {NULL}};
    struct ran r = run_with(list, "var lock -shell=false a/b echo ran");
    assert_int_equal(r.code, 0);
    has(r.out, "ran\n");
    has(fake_url, "?lock-release");
    has(fake_body, "\"ID\":\"me\"");
    r = run_with(list, "var lock a/b exit 3");
    assert_int_equal(r.code, 1);
    has(r.err, "exit code 3");
    has(fake_url, "?lock-release");
    r = run_with(taken, "var lock -early-return a/b echo ran");
    assert_int_equal(r.code, 0);
    assert_string_equal(r.out, "");

    struct canned outage[10] = {taken[0], [7] = list[0], list[1]};
    for (size_t i = 1; i < 7; i++)
        outage[i] = (struct canned){"PUT", "/v1/var/a/b", 500, "No cluster leader"};
    has(run_with(outage, "var lock -backoff=1ms a/b echo ran").out, "ran\n");
}

static void a_root_key_is_removed_by_the_begin_of_its_id(void **state)
{
    static const struct canned list[] = {
        {"GET", "/v1/operator/keyring/keys", 200,
         "[{\"KeyID\":\"" KEY1 "\",\"State\":\"inactive\"},{\"KeyID\":\"" KEY2
         "\",\"State\":\"active\"}]"},
        {"DELETE", "/v1/operator/keyring/key/" KEY1, 200, "{}"},
        {NULL},
    };
    assert_string_equal(run_with(list, "operator root keyring remove 11111111-2").out,
                        "Removed encryption key " KEY1 "\n");
    has(run_with(list, "operator root keyring remove 1").err, "Prefix matched multiple keys");
    has(run_with(list, "operator root keyring remove 2").err, "No encryption key(s) with prefix");
}

int main(void)
{
    unsetenv("NOMAD_NAMESPACE");
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_format_shows_the_variable),
        cmocka_unit_test(mistakes_are_refused_before_any_request),
        cmocka_unit_test(put_expects_what_the_specification_knew),
        cmocka_unit_test(a_conflict_says_which_index_would_do),
        cmocka_unit_test(a_command_runs_while_its_lock_is_held),
        cmocka_unit_test(a_root_key_is_removed_by_the_begin_of_its_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
