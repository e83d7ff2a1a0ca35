// SPDX-License-Identifier: Apache-2.0
/* Tests the requests to the Consul agent and the parsing of its responses. */
#include "tests/unit/cmocka_all.h"

#include "consul/consul.h"
#include "consul/service.h"
#include "model/json.h"

static struct val read_json(struct arena *a, const char *text)
{
    struct val v;
    struct err err = {0};
    if (val_from_json(a, str_of(text), &v, &err) < 0)
        fail_msg("%s", err.text);
    return v;
}

static const struct service_check http = {.name = "alive",
                                          .type = "http",
                                          .path = "/health",
                                          .interval = 10 * NSEC_SEC,
                                          .timeout = 2 * NSEC_SEC,
                                          .success_before_passing = 2},
                                  script = {.name = "mine",
                                            .type = "script",
                                            .initial_status = "warning",
                                            .interval = 10 * NSEC_SEC},
                                  grpc = {.name = "g",
                                          .type = "grpc",
                                          .grpc_service = "app",
                                          .grpc_use_tls = true,
                                          .interval = NSEC_SEC,
                                          .timeout = NSEC_SEC};

static struct consul_service example(struct arena *a, struct consul_check *checks)
{
    struct consul_service s = {.id = "_nomad-task-1",
                               .name = "web",
                               .address = "10.0.0.1",
                               .port = 8080,
                               .checks = checks,
                               .n_checks = 3};
    checks[0] = (struct consul_check){"c1", &http, "10.0.0.1", 8080, "passing"};
    checks[1] = (struct consul_check){.id = "c2", .check = &script};
    checks[2] = (struct consul_check){"c3", &grpc, "::1", 9, NULL};
    strs_add(a, &s.tags, "a");
    smap_set(a, &s.meta, "k", "v");
    smap_set(a, &s.tagged_addresses, "wan", "192.0.2.1:80");
    smap_set(a, &s.tagged_addresses, "lan_ipv6", "2001:db8::1");
    return s;
}

static void a_service_is_registered_with_its_checks(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct consul_check checks[3];
    const struct consul_service s = example(a, checks);
    cleanup_buf struct buf b = {0};
    consul_service_write(&s, &b);
    assert_string_equal(
        b.p, "{\"ID\":\"_nomad-task-1\",\"Name\":\"web\",\"Address\":\"10.0.0.1\",\"Port\":8080,"
             "\"Tags\":[\"a\"],\"Meta\":{\"external-source\":\"nomad\",\"k\":\"v\"},"
             "\"TaggedAddresses\":{\"lan_ipv6\":{\"Address\":\"2001:db8::1\",\"Port\":8080},"
             "\"wan\":{\"Address\":\"192.0.2.1\",\"Port\":80}},"
             "\"Checks\":[{\"CheckID\":\"c1\",\"Name\":\"alive\",\"Status\":\"passing\","
             "\"HTTP\":\"http://10.0.0.1:8080/health\",\"Interval\":\"10s\",\"Timeout\":\"2s\","
             "\"SuccessBeforePassing\":2},"
             "{\"CheckID\":\"c2\",\"Name\":\"mine\",\"Status\":\"warning\",\"TTL\":\"41s\"},"
             "{\"CheckID\":\"c3\",\"Name\":\"g\",\"GRPC\":\"[::1]:9/app\",\"GRPCUseTLS\":true,"
             "\"Interval\":\"1s\",\"Timeout\":\"1s\"}]}");
}

#define THERE                                                                                      \
    "\"ID\":\"_nomad-task-1\",\"Service\":\"web\",\"Address\":\"10.0.0.1\",\"Port\":8080,"         \
    "\"Meta\":{\"external-source\":\"nomad\",\"k\":\"v\"},\"EnableTagOverride\":false,"            \
    "\"Weights\":{\"Passing\":1,\"Warning\":1},\"TaggedAddresses\":{\"lan_ipv6\":{\"Address\":"    \
    "\"2001:db8::1\",\"Port\":8080},\"lan_ipv4\":{\"Address\":\"10.0.0.1\",\"Port\":8080},"        \
    "\"wan\":{\"Address\":\"192.0.2.1\",\"Port\":80}},"

static void what_consul_has_lost_or_changed_is_seen(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct consul_check checks[3];
    struct consul_service s = example(a, checks);
    cleanup_buf struct buf b = {0}, override = {0};
    consul_service_write(&s, &b);
    struct val body = read_json(a, b.p);
    struct val there = read_json(a, "{" THERE "\"Tags\":[\"a\"]}");
    struct val other = read_json(a, "{" THERE "\"Tags\":[\"b\"]}");
    struct val all = read_json(a, "{\"c1\":{},\"c2\":{},\"c3\":{},\"x\":{}}");
    assert_true(consul_service_matches(body, there, all));
    assert_false(consul_service_matches(body, other, all));
    assert_false(consul_service_matches(body, there, read_json(a, "{\"c1\":{},\"c3\":{}}")));
    assert_false(consul_service_matches(body, val_null(), all));
    s.port = 81;
    consul_service_write(&s, &override);
    assert_false(consul_service_matches(read_json(a, override.p), there, all));
    /* Others may change these tags. */
    s.port = 8080;
    s.enable_tag_override = true;
    buf_reset(&override);
    consul_service_write(&s, &override);
    other = read_json(a, "{" THERE "\"EnableTagOverride\":true,\"Tags\":[\"b\"]}");
    assert_true(consul_service_matches(read_json(a, override.p), other, all));
    s.kind = "api-gateway";
    buf_reset(&override);
    consul_service_write(&s, &override);
    assert_non_null(strstr(override.p, "\"Kind\":\"api-gateway\""));
    assert_false(consul_service_matches(read_json(a, override.p), other, all));
}

static void a_check_that_the_client_runs_replaces_the_one_that_consul_ran(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct consul_check checks[3];
    const struct consul_service s = example(a, checks);
    cleanup_buf struct buf b = {0};
    checks[0].run_by_client = true;
    consul_service_write(&s, &b);
    assert_non_null(strstr(b.p, "\"Status\":\"passing\",\"TTL\":\"10m10s\"}"));
    struct val body = read_json(a, b.p), there = read_json(a, "{" THERE "\"Tags\":[\"a\"]}");
    const char *others = "\"c2\":{\"Type\":\"ttl\"},\"c3\":{\"Type\":\"grpc\"}";
    const char *before = arena_printf(a, "{\"c1\":{\"Type\":\"http\"},%s}", others);
    const char *after = arena_printf(a, "{\"c1\":{\"Type\":\"ttl\"},%s}", others);
    assert_false(consul_service_matches(body, there, read_json(a, before)));
    assert_true(consul_service_matches(body, there, read_json(a, after)));
}

static void a_node_says_what_its_consul_is(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct smap m = {0}, none = {0};
    struct val self = read_json(
        a, "{\"Config\":{\"Datacenter\":\"dc1\",\"NodeName\":\"n\",\"Server\":false,"
           "\"Version\":\"1.15.2\",\"Revision\":\"abc\"},\"DebugConfig\":{\"GRPCPort\":8502,"
           "\"DNSPort\":8600,\"ConnectEnabled\":true},\"Member\":{\"Tags\":{\"segment\":\"\"}}}");
    assert_int_equal(consul_attributes(a, self, &m), 0);
    static const char *const want[][2] = {
        {"consul.version", "1.15.2"},      {"consul.server", "false"}, {"consul.datacenter", "dc1"},
        {"unique.consul.name", "n"},       {"consul.grpc", "8502"},    {"consul.connect", "true"},
        {"consul.ft.namespaces", "false"}, {"consul.sku", "oss"},      {"consul.dns.port", "8600"},
        {"consul.revision", "abc"}};
    for (size_t i = 0; i < ARRAY_LEN(want); i++)
        assert_string_equal(nonull(smap_get(&m, want[i][0])), want[i][1]);
    assert_int_equal(m.n, ARRAY_LEN(want));
    assert_int_equal(consul_attributes(a, read_json(a, "[\"no\",\"consul\"]"), &none), 0);
    assert_int_equal(none.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_service_is_registered_with_its_checks),
        cmocka_unit_test(what_consul_has_lost_or_changed_is_seen),
        cmocka_unit_test(a_check_that_the_client_runs_replaces_the_one_that_consul_ran),
        cmocka_unit_test(a_node_says_what_its_consul_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
