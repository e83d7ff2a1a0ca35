// SPDX-License-Identifier: Apache-2.0
/* Tests the queries that templates send to Consul, and their results. */
#include <errno.h>
#include <stdio.h>

#include "consul/query.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

/* A function and up to two arguments. */
static int read_query(struct arena *a, const char *const *w, struct consul_query *q,
                      struct err *err)
{
    struct strs words = {0};
    for (size_t i = 0; i < 3 && w[i]; i++)
        strs_add(a, &words, w[i]);
    return consul_query_parse(a, &words, q, err);
}

static void a_key_is_a_request(void **state)
{
    static const struct {
        const char *words[3], *path, *ns;
    } all[] = {
        {{"key", "app/version"}, "/v1/kv/app/version?stale=", NULL},
        {{"key", "/app/a b|c~d"}, "/v1/kv/app/a%20b%7Cc~d?stale=", NULL},
        {{"key", ".a/b../%2e%2e"}, "/v1/kv/.a/b../%252e%252e?stale=", NULL},
        {{"key", "/"}, "/v1/kv/?stale=", NULL},
        {{"key", "k?ns=team@dc-2"}, "/v1/kv/k?stale=&dc=dc-2", "team"},
        {{"ls", "app@dc2"}, "/v1/kv/app?stale=&recurse=&dc=dc2", NULL},
        {{"service", "web"}, "/v1/health/service/web?stale=&passing=1", NULL},
        {{"service", "v1.0.web@dc2~_agent|any"},
         "/v1/health/service/web?stale=&tag=v1.0&dc=dc2&near=_agent",
         NULL},
        {{"service", "web", "passing,warning"}, "/v1/health/service/web?stale=", NULL},
        {{"service", "web?ns=a&partition=b&peer=c"},
         "/v1/health/service/web?stale=&partition=b&peer=c&passing=1",
         "a"},
        {{"services"}, "/v1/catalog/services?stale=", NULL},
        {{"services", "?ns=a@dc2"}, "/v1/catalog/services?stale=&dc=dc2", "a"},
        {{"node"}, "/v1/catalog/node/?stale=", NULL},
        {{"node", "db.1@dc2"}, "/v1/catalog/node/db.1?stale=&dc=dc2", NULL},
        {{"nodes", "@dc2~x"}, "/v1/catalog/nodes?stale=&dc=dc2&near=x", NULL},
        {{"datacenters"}, "/v1/catalog/datacenters?stale=", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct consul_query q;
        struct err err = {0};
        if (read_query(a, all[i].words, &q, &err) < 0)
            fail_msg("%s: %s", all[i].words[0], err.text);
        assert_string_equal(q.path, all[i].path);
        assert_string_equal(nonull(q.ns), nonull(all[i].ns));
        assert_int_equal(q.is_local_node, streq(all[i].words[0], "node") && !all[i].words[1]);
        assert_int_equal(q.polled, streq(all[i].words[0], "datacenters"));
    }
}

static void what_consul_template_refuses_is_named(void **state)
{
    static const struct {
        const char *words[3], *text;
    } all[] = {
        {{"key", ""}, "key \"\": its name is missing"},
        {{"key", "../acl/tokens"},
         "key \"../acl/tokens\": a name may not have the parts \".\" and \"..\""},
        {{"tree", "a/../..@dc1"},
         "tree \"a/../..@dc1\": a name may not have the parts \".\" and \"..\""},
        {{"node", ".."}, "node \"..\": a name may not have the parts \".\" and \"..\""},
        {{"key", "a@"}, "key \"a@\": something is missing"},
        {{"key", "a@dc1?ns=b"}, "key \"a@dc1?ns=b\": not in the form that Consul's functions take"},
        {{"key", "a?token=b"},
         "key \"a?token=b\": of queries it takes ns, partition, peer and sameness-group"},
        {{"service", "a.b c"}, "service \"a.b c\": not in the form that Consul's functions take"},
        {{"service", ".web"}, "service \".web\": its tag is missing"},
        {{"service", "web."}, "service \"web.\": not the name of a service"},
        {{"service", "web|fine"},
         "service \"web|fine\": a filter is any, passing, warning, critical or maintenance"},
        {{"services", "web"}, "services \"web\": not in the form that Consul's functions take"},
        {{"node", "@dc1"}, "node \"@dc1\": its name is missing"},
        {{"connect", "web"}, "not a function of Consul's"},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct consul_query q;
        struct err err = {0};
        assert_int_equal(read_query(a, all[i].words, &q, &err), -EINVAL);
        assert_string_equal(err.text, all[i].text);
    }
}

static void check_answer(const char *function, const char *arg, int status, const char *body,
                         const char *want)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct consul_query q;
    struct err err = {0};
    const char *const words[3] = {function, arg};
    assert_int_equal(read_query(a, words, &q, &err), 0);
    int r = consul_query_result(&q, status, str_of(body), &b, &err);
    assert_int_equal(r, want ? 0 : -EIO);
    if (want)
        assert_string_equal(b.p, want);
}

static void values_of_keys_are_decoded(void **state)
{
    check_answer("key", "a", 200, "[{\"Key\":\"a\",\"Value\":\"w7Zs\"}]", "\"öl\"");
    check_answer("key", "a", 200, "[{\"Key\":\"a\",\"Value\":null}]", "\"\"");
    check_answer("key", "a", 404, "", "null");
    check_answer("key", "a", 200, "[{\"Key\":\"a\",\"Value\":\"?\"}]", NULL);
    check_answer("key", "a", 200, "{\"Key\":\"a\"}", NULL);
    check_answer("key", "a", 200, "<html>", NULL);
    check_answer("tree", "a", 404, "", "[]");
    check_answer(
        "tree", "a", 200,
        "[{\"Key\":\"a/b\",\"Value\":\"MQ==\",\"Flags\":0},{\"Key\":\"a/\",\"Value\":null}]",
        "[{\"Flags\":0,\"Key\":\"a/b\",\"Value\":\"1\"},{\"Key\":\"a/\",\"Value\":\"\"}]");
}

#define ENTRY(NODE, ID, CHECKS)                                                                    \
    "{\"Checks\":[" CHECKS "],\"Node\":{\"Node\":\"" NODE "\"},\"Service\":{\"ID\":\"" ID "\"}}"
#define CHECK(ID, STATUS) "{\"CheckID\":\"" ID "\",\"Status\":\"" STATUS "\"}"

static void services_are_filtered_by_state_and_sorted(void **state)
{
    static const char passing[] = ENTRY("a", "2", ""),
                      also[] = ENTRY("a", "1", CHECK("x", "passing")),
                      warning[] = ENTRY("b", "3", CHECK("x", "passing") "," CHECK("y", "warning")),
                      maintained[] =
                          ENTRY("b", "2",
                                CHECK("_node_maintenance", "critical") "," CHECK("y", "critical"));
    char body[2048], want[2048];
    snprintf(body, sizeof(body), "[%s,%s,%s,%s]", warning, passing, also, maintained);
    snprintf(want, sizeof(want), "[%s,%s]", also, passing);
    check_answer("service", "web", 200, body, want);
    snprintf(want, sizeof(want), "[%s]", warning);
    check_answer("service", "web|warning", 200, body, want);
    snprintf(want, sizeof(want), "[%s,%s]", maintained, warning);
    check_answer("service", "web|maintenance,warning", 200, body, want);
    snprintf(want, sizeof(want), "[%s,%s,%s,%s]", also, passing, maintained, warning);
    check_answer("service", "web|any", 200, body, want);
    check_answer("service", "web~_agent|any", 200, body, body);
}

static void an_index_makes_it_wait(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct consul_query q;
    struct err err = {0};
    assert_int_equal(read_query(a, (const char *const[3]){"node"}, &q, &err), 0);
    assert_int_equal(consul_query_path(&q, NULL, 0, 0, &b), -ENOENT);
    assert_int_equal(consul_query_path(&q, "a b", 7, 60 * NSEC_SEC, &b), 0);
    assert_string_equal(b.p, "/v1/catalog/node/a%20b?stale=&index=7&wait=60s");
    check_answer("node", "x", 404, "no such page", NULL);
    check_answer("key", "x", 403, "Permission denied", NULL);
    check_answer("key", "x", 0, "connection refused", NULL);
}

static void lists_have_an_order(void **state)
{
    check_answer("datacenters", NULL, 200, "[\"b\",\"a\"]", "[\"a\",\"b\"]");
    check_answer("nodes", NULL, 200, "[{\"Node\":\"b\"},{\"Address\":\"2\",\"Node\":\"a\"}]",
                 "[{\"Address\":\"2\",\"Node\":\"a\"},{\"Node\":\"b\"}]");
    check_answer("services", NULL, 200, "{\"web\":[\"x\"],\"consul\":[]}",
                 "{\"consul\":[],\"web\":[\"x\"]}");
    check_answer("nodes", NULL, 200, "{}", NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_is_a_request),
        cmocka_unit_test(what_consul_template_refuses_is_named),
        cmocka_unit_test(values_of_keys_are_decoded),
        cmocka_unit_test(services_are_filtered_by_state_and_sorted),
        cmocka_unit_test(an_index_makes_it_wait),
        cmocka_unit_test(lists_have_an_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
