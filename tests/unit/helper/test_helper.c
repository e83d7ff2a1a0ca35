// SPDX-License-Identifier: Apache-2.0
/* Tests the pure parts of nomad-helper: requests, addresses and firewall rules. */
#include <errno.h>
#include <stdio.h>

#include "helper/rules.h"
#include "tests/unit/cmocka_all.h"

static const struct uuid alloc = {{7, 1, 2}};

static struct subnet parse(const char *subnet, const char *subnet6)
{
    struct err err = {0};
    struct subnet s;
    assert_int_equal(subnet_parse(subnet, subnet6, &s, &err), 0);
    return s;
}

static void each_address_is_tried_once(void **state unused_arg)
{
    struct subnet s = parse("10.1.2.99/29", "");
    uint32_t seen = 0;
    struct address at;
    assert_int_equal(subnet_size(&s), 5);
    for (uint32_t i = 0; i < 5; i++) {
        unsigned last;
        subnet_choose(&s, &alloc, i, &at);
        assert_int_equal(sscanf(at.ip, "10.1.2.%u", &last), 1);
        assert_string_equal(at.ip6, "");
        seen |= 1U << (last - 96);
    }
    assert_int_equal(seen, 0x7c); /* 98 to 102: without subnet, bridge and broadcast */
    subnet_gateway(&s, &at);
    assert_string_equal(at.ip, "10.1.2.97");
}

static void both_addresses_belong_together(void **state unused_arg)
{
    struct subnet s = parse("172.26.64.0/20", "fd00:a110:c8::9/64");
    struct address at;
    char ip[INET_ADDRSTRLEN];
    subnet_address(&s, "172.26.65.2", &at);
    assert_string_equal(at.ip6, "fd00:a110:c8::102");
    subnet_address(&s, "10.0.0.1", &at);
    assert_string_equal(at.ip, "10.0.0.1");
    assert_string_equal(at.ip6, "");
    assert_string_equal(link_name_of("172.26.65.2").z, "nmdac1a4102");
    assert_true(link_name_address("nmdac1a4102", ip));
    assert_string_equal(ip, "172.26.65.2");
    assert_false(link_name_address("nmdac1a41020", ip));
    assert_false(link_name_address("nmdocker", ip));
}

static void a_subnet_that_cannot_serve_is_refused(void **state unused_arg)
{
    static const char *const wrong[][2] = {
        {"172.26.64.0", ""},
        {"172.26.64.0/30", ""},
        {"172.26.64.0/7", ""},
        {"fd00::/64", ""},
        {"172.26.64.0/20", "fd00::"},
        {"172.26.64.0/20", "fd00::/120"},
        {"172.26.64.0/20x", ""},
        {"", ""},
        {"172.26.64.0/20", "10.0.0.0/8"},
    };
    struct err err;
    struct subnet s;
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_int_equal(subnet_parse(wrong[i][0], wrong[i][1], &s, &err), -EINVAL);
}

/* ---- rules ---- */

static void elements_are_read_back(void **state unused_arg)
{
    const char *at = "table inet nomad {\n\tmap ports4 {\n\t\ttype inet_proto . inet_service : "
                     "ipv4_addr . inet_service\n\t\telements = { 6 . 80 : 172.26.64.2 . 8080,\n"
                     "\t\t\t     10.0.0.1 . 17 . 80 : 172.26.64.3 . 8080 }\n\t}\n}\n";
    struct rules_element e;
    assert_true(rules_next_element(&at, &e));
    assert_true(str_eqz(e.key, "6 . 80"));
    assert_true(str_eqz(e.address, "172.26.64.2"));
    assert_true(rules_next_element(&at, &e));
    assert_true(str_eqz(e.key, "10.0.0.1 . 17 . 80"));
    assert_true(str_eqz(e.address, "172.26.64.3"));
    assert_false(rules_next_element(&at, &e));
    at = "table inet nomad {\n\tmap ports4 {\n\t\ttype inet_proto . inet_service : ipv4_addr . "
         "inet_service\n\t}\n}\n";
    assert_false(rules_next_element(&at, &e));
}

static char *table(const char *subnet6, bool closed)
{
    struct buf b = {0};
    struct helper_bridge bridge = {"nomad", "172.26.64.0/20", subnet6};
    struct subnet s = parse(bridge.subnet, subnet6);
    rules_print(&bridge, &s, &(struct rules_forwarding){.is_global = {false, closed}}, &b);
    return buf_steal(&b);
}

static void forwarding_is_closed_only_where_we_opened_it(void **state unused_arg)
{
    cleanup_free char *open = table("", false), *closed = table("fd00::/64", true);
    assert_null(strstr(open, "meta nfproto"));
    assert_null(strstr(open, "oifname != \"nomad\" ip6"));
    assert_null(strstr(open, "dnat ip6 saddr"));
    assert_null(strstr(open, "table bridge"));
    assert_non_null(strstr(closed, "meta nfproto ipv6 drop"));
    assert_null(strstr(closed, "meta nfproto ipv4"));
    assert_non_null(strstr(closed, "oifname != \"nomad\" ip6 saddr fd00::/64 goto translate"));
    assert_string_equal(rules_table_of("nomad").z, "nomad");
    assert_string_equal(rules_table_of("ip").z, "nomad-ip");
}

static void source_ports_are_one_range(void **state unused_arg)
{
    static const char *const bad[] = {"80", "0-9", "9-1", "1-65536", "1-2,4-5", "1-2 drop", "x"};
    struct source_ports p;
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        assert_int_equal(source_ports_parse(bad[i], &p, NULL), -EINVAL);
    assert_int_equal(source_ports_parse(NULL, &p, NULL), 0);
    assert_true(p.min == 32768 && p.max == 60999);
}

/* ---- requests ---- */

static int read_back(const struct helper_request *q)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct helper_request *ret;
    struct err err;
    model_encode(&helper_request_schema, q, &b);
    return helper_request_read(a, buf_str(&b), &ret, &err);
}

static void a_request_is_checked(void **state unused_arg)
{
    struct helper_bridge bridge = {"nomad", "172.26.64.0/20", ""};
    struct helper_port port = {"", 8080, 80};
    void *ports[] = {&port};
    struct helper_network w = {.alloc = alloc, .ports = {ports, 1}};
    void *networks[] = {&w};
    struct helper_request q = {HELPER_ADD, &bridge, {networks, 1}};
    assert_int_equal(read_back(&q), 0);
    port.address = "10.0.0.1 . 1 }; flush ruleset; add element x";
    assert_int_equal(read_back(&q), -EINVAL);
    port.address = "10.0.0.1";
    port.inside = 0;
    assert_int_equal(read_back(&q), -EINVAL);
    port.inside = 80;
    bridge.name = "a\"b";
    assert_int_equal(read_back(&q), -EINVAL);
    bridge.name = "nomad";
    assert_int_equal(read_back(&q), 0);
    w.alloc = (struct uuid){{0}};
    assert_int_equal(read_back(&q), -EINVAL);
    q = (struct helper_request){.verb = HELPER_KEEP};
    assert_int_equal(read_back(&q), -EINVAL);
    q = (struct helper_request){.verb = 99, .bridge = &bridge};
    assert_int_equal(read_back(&q), -EBADMSG);
}

static void directories_of_tasks_are_checked(void **state unused_arg)
{
    const struct helper_directory good = {
        "/var/lib/nomad/alloc/1", "web/secrets", 1, 1000, 1000, 0700};
    struct helper_directory d = good;
    void *all[] = {&d};
    struct helper_request q = {.verb = HELPER_MOUNT_TMPFS, .directories = {all, 1}};
    assert_int_equal(read_back(&q), 0);
    d.path = "/etc";
    assert_int_equal(read_back(&q), -EINVAL);
    d = good;
    d.base = "alloc";
    assert_int_equal(read_back(&q), -EINVAL);
    d = good;
    d.mb = 0;
    assert_int_equal(read_back(&q), -EINVAL);
    q.verb = HELPER_UNMOUNT_TMPFS;
    assert_int_equal(read_back(&q), 0);
    q.directories.n = 0;
    assert_int_equal(read_back(&q), -EINVAL);
}

/* The helper acts on the directories of any request that has some. */
static void no_other_request_carries_unchecked_directories(void **state unused_arg)
{
    void *directories[] = {&(struct helper_directory){.base = "relative", .path = "/x"}};
    void *networks[] = {&(struct helper_network){.alloc = {{1}}}};
    struct helper_request q = {.verb = HELPER_REMOVE, .networks = {networks, 1}};
    assert_int_equal(read_back(&q), 0);
    q.directories = (struct objs){directories, 1};
    assert_int_equal(read_back(&q), -EINVAL);
}

static void a_volume_is_checked(void **state unused_arg)
{
    static const struct helper_volume good = {"/srv/volumes", "1", 0x40000001, 1 << 20, true};
    struct helper_volume v = good;
    struct helper_request q = {.verb = HELPER_LIMIT_VOLUME, .volume = &v};
    assert_int_equal(read_back(&q), 0);
    v.bytes = -2;
    assert_int_equal(read_back(&q), -EINVAL);
    v = good;
    v.project = (int64_t)UINT32_MAX + 1;
    assert_int_equal(read_back(&q), -EINVAL);
    v = good;
    v.path = "/etc";
    assert_int_equal(read_back(&q), -EINVAL);
    q.volume = NULL;
    assert_int_equal(read_back(&q), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_address_is_tried_once),
        cmocka_unit_test(both_addresses_belong_together),
        cmocka_unit_test(a_subnet_that_cannot_serve_is_refused),
        cmocka_unit_test(source_ports_are_one_range),
        cmocka_unit_test(elements_are_read_back),
        cmocka_unit_test(forwarding_is_closed_only_where_we_opened_it),
        cmocka_unit_test(a_request_is_checked),
        cmocka_unit_test(no_other_request_carries_unchecked_directories),
        cmocka_unit_test(a_volume_is_checked),
        cmocka_unit_test(directories_of_tasks_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
