// SPDX-License-Identifier: Apache-2.0
#include <arpa/inet.h>
#include <stdio.h>

#include "fingerprint/network.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/fingerprint/fake.h"

static struct link_address address(const char *text)
{
    struct link_address x = {.family = strchr(text, ':') ? AF_INET6 : AF_INET, .text = text};
    assert_int_equal(inet_pton(x.family, text, x.bytes), 1);
    return x;
}

static struct node *describe(struct arena *a, struct fingerprint_input in, const char *out,
                             struct link *items, size_t n_items)
{
    struct node *n = model_new(&node_schema, a);
    struct err err = {0};
    n->resources = model_new(&node_resources_schema, a);
    const struct links links = {items, n_items, out};
    assert_int_equal(network_describe(&in, a, &links, n, &err), 0);
    return n;
}

/* "eth0:default=10.0.0.5 ..." */
static const char *listed(struct arena *a, const struct node *n)
{
    const char *z = "";
    OBJS_FOR (struct node_network, w, n->resources->node_networks)
        OBJS_FOR (struct node_address, x, w->addresses)
            z = arena_printf(a, "%s%s%s:%s=%s", z, *z ? " " : "", w->device, nonull(x->alias),
                             x->address);
    return z;
}

static void the_default_route_decides(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct link_address lo[] = {address("127.0.0.1"), address("::1")};
    struct link_address eth[] = {address("fe80::1"), address("2001:db8::5"), address("10.0.0.5")};
    struct link_address veth[] = {address("fe80::2")};
    struct link links[] = {{.name = "lo", .loopback = true, .addresses = lo, .n_addresses = 2},
                           {.name = "veth1", .addresses = veth, .n_addresses = 1},
                           {.name = "eth0", .addresses = eth, .n_addresses = 3}};
    struct node *n = describe(a, (struct fingerprint_input){0}, "eth0", links, 3);
    assert_string_equal(fake_attr(n, "unique.network.ip-address"), "10.0.0.5");
    assert_string_equal(listed(a, n), "lo:=127.0.0.1 lo:=::1 eth0:default=10.0.0.5 "
                                      "eth0:default=2001:db8::5");
    const struct network_resource *r = n->resources->networks.items[1];
    assert_string_equal(r->cidr, "2001:db8::5/128");
    n = describe(a, (struct fingerprint_input){.preferred_address_family = "ipv6"}, "eth0", links,
                 3);
    assert_string_equal(fake_attr(n, "unique.network.ip-address"), "2001:db8::5");
    n = describe(a, (struct fingerprint_input){.interface = "lo", .network_speed = 7}, "eth0",
                 links, 3);
    assert_string_equal(fake_attr(n, "unique.network.ip-address"), "127.0.0.1");
    assert_int_equal(((struct network_resource *)n->resources->networks.items[0])->mbits, 7);
    n = describe(a, (struct fingerprint_input){0}, NULL, links, 3);
    assert_string_equal(fake_attr(n, "unique.network.ip-address"), "10.0.0.5");
}

static void an_address_of_the_link_alone_counts_for_want_of_a_better_one(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct link_address x[] = {address("169.254.7.7"), address("10.1.1.1")};
    struct link link = {.name = "e", .addresses = x, .n_addresses = 1};
    struct node *n = describe(a, (struct fingerprint_input){0}, "e", &link, 1);
    assert_string_equal(fake_attr(n, "unique.network.ip-address"), "169.254.7.7");
    link.n_addresses = 2;
    n = describe(a, (struct fingerprint_input){0}, "e", &link, 1);
    assert_string_equal(listed(a, n), "e:default=10.1.1.1");
}

static void host_networks_are_found_by_address_and_interface(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct link_address x[] = {address("10.9.0.5"), address("192.168.4.130")};
    struct link_address y[] = {address("10.8.0.5"), address("192.168.4.1")};
    struct link links[] = {{.name = "a", .addresses = x, .n_addresses = 2},
                           {.name = "b", .addresses = y, .n_addresses = 2}};
    struct host_network inside = {.cidr = "10.0.0.0/8, fd00::/8", .reserved_ports = "22"},
                        half = {.cidr = "192.168.4.128/25"}, cable = {.interface = "b"};
    struct okv by_name[] = {{"cable", &cable}, {"half", &half}, {"inside", &inside}};
    const struct fingerprint_input in = {.host_networks = {by_name, 3}};
    struct node *n = describe(a, in, "a", links, 2);
    assert_string_equal(
        listed(a, n),
        "a:inside=10.9.0.5 a:default=10.9.0.5 a:half=192.168.4.130 "
        "a:default=192.168.4.130 b:cable=10.8.0.5 b:inside=10.8.0.5 b:cable=192.168.4.1");
    const struct node_network *w = n->resources->node_networks.items[0];
    assert_string_equal(((struct node_address *)w->addresses.items[0])->reserved_ports, "22");
}

static void the_speed_is_the_kernels(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    fake_put("fast", "/sys/class/net/lo/speed", "25000\n");
    struct node *n = fake_look(a, "fast", (struct fingerprint_input){.interface = "lo"});
    assert_int_equal(((struct network_resource *)n->resources->networks.items[0])->mbits, 25000);
    fake_put("down", "/sys/class/net/lo/speed", "-1\n");
    n = fake_look(a, "down", (struct fingerprint_input){.interface = "lo"});
    assert_int_equal(((struct network_resource *)n->resources->networks.items[0])->mbits, 1000);
}

static void the_real_interfaces_are_listed(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err = {0};
    struct links l;
    assert_int_equal(links_read(a, &l, &err), 0);
    for (size_t i = 0; i < l.n; i++)
        if (l.items[i].loopback) {
            assert_string_equal(l.items[i].name, "lo");
            assert_string_equal(l.items[i].addresses[0].text, "127.0.0.1");
            assert_null(l.items[i].mac);
            return;
        }
    fail_msg("no loopback interface among %zu", l.n);
}

static void the_agents_bridge_does_not_become_the_nodes_interface(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct link_address lo = address("127.0.0.1"), bridge = address("172.26.64.1");
    struct link links[] = {{.name = "lo", .loopback = true, .addresses = &lo, .n_addresses = 1},
                           {.name = "nomad", .addresses = &bridge, .n_addresses = 1}};
    const struct fingerprint_input in = {.own_bridge = "nomad"};
    const struct node *n = describe(a, in, NULL, links, ARRAY_LEN(links));
    assert_string_equal(smap_get(&n->attributes, "unique.network.ip-address"), "127.0.0.1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_agents_bridge_does_not_become_the_nodes_interface),
        cmocka_unit_test(the_default_route_decides),
        cmocka_unit_test(an_address_of_the_link_alone_counts_for_want_of_a_better_one),
        cmocka_unit_test(host_networks_are_found_by_address_and_interface),
        cmocka_unit_test(the_speed_is_the_kernels),
        cmocka_unit_test(the_real_interfaces_are_listed),
    };
    return cmocka_run_group_tests(tests, fake_set_up, fake_tear_down);
}
