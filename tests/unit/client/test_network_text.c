// SPDX-License-Identifier: Apache-2.0
/* What tasks read of their network. */
#include "client/env/network_text.h"
#include "tests/unit/cmocka_all.h"

static const char machine[] = "# by hand\nnameserver 127.0.0.53\nnameserver\t10.0.0.1 # lan\n"
                              "search lan example.org\noptions edns0";

static void assert_conf(const struct resolv_conf *c, const char *expected)
{
    cleanup_buf struct buf b = {0};
    resolv_conf_print(c, &b);
    assert_string_equal(nonull(b.p), expected);
}

static void a_job_says_whom_to_ask(void **state unused_arg)
{
    const char *servers[] = {"1.1.1.1", "fd00::1"}, *searches[] = {"a", "b"};
    const struct dns_config dns = {.servers = {servers, 2}, .searches = {searches, 2}};
    struct resolv_conf c = {.dns = &dns, .server = "172.26.64.1", .machine = str_of(machine)};
    assert_conf(&c, "nameserver 1.1.1.1\nnameserver fd00::1\nsearch a b\noptions edns0\n");
}

static void who_has_a_loopback_of_its_own_asks_elsewhere(void **state unused_arg)
{
    struct resolv_conf c = {.machine = str_of(machine)};
    assert_conf(&c, "nameserver 127.0.0.53\nnameserver 10.0.0.1\nsearch lan example.org\n"
                    "options edns0\n");
    c.own_loopback = true;
    assert_conf(&c, "nameserver 10.0.0.1\nsearch lan example.org\noptions edns0\n");
    c.server = "172.26.64.1";
    assert_conf(&c, "nameserver 172.26.64.1\nsearch lan example.org\noptions edns0\n");
    assert_true(resolv_conf_serves(str_of(machine)));
    assert_false(resolv_conf_serves(str_of("nameserver 127.0.0.53\nsearch 10.0.0.1\n")));
}

static void an_allocation_knows_its_name(void **state unused_arg)
{
    cleanup_buf struct buf b = {0};
    const struct alloc_network_status at = {.address = "172.26.64.2", .address_ipv6 = "fd00::2"};
    hosts_print(&at, "web", &b);
    assert_string_equal(b.p, "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n"
                             "172.26.64.2 web\nfd00::2 web\n");
    buf_reset(&b);
    hosts_print(NULL, "web", &b);
    assert_string_equal(b.p, "127.0.0.1 localhost web\n::1 localhost ip6-localhost ip6-loopback\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_says_whom_to_ask),
        cmocka_unit_test(who_has_a_loopback_of_its_own_asks_elsewhere),
        cmocka_unit_test(an_allocation_knows_its_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
