// SPDX-License-Identifier: Apache-2.0
/* Tests the network configuration files that are generated for tasks. */
#include <errno.h>
#include <signal.h>
#include <sys/resource.h>

#include "client/env/network.h"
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

static void a_job_chooses_its_name_servers(void **state unused_arg)
{
    const char *servers[] = {"1.1.1.1", "fd00::1"}, *searches[] = {"a", "b"};
    const struct dns_config dns = {.servers = {servers, 2}, .searches = {searches, 2}};
    struct resolv_conf c = {.dns = {&dns}, .server = "172.26.64.1", .machine = str_of(machine)};
    assert_conf(&c, "nameserver 1.1.1.1\nnameserver fd00::1\nsearch a b\noptions edns0\n");
}

static void each_list_comes_from_the_first_source_that_has_it(void **state unused_arg)
{
    const char *task[] = {"task"}, *group[] = {"group"}, *plugin[] = {"10.7.0.1"};
    const struct dns_config dns[] = {{.searches = {task, 1}},
                                     {.searches = {group, 1}, .options = {group, 1}},
                                     {.servers = {plugin, 1}, .options = {plugin, 1}}};
    struct resolv_conf c = {.dns = {&dns[0], &dns[1], &dns[2]}, .machine = str_of(machine)};
    assert_conf(&c, "nameserver 10.7.0.1\nsearch task\noptions group\n");
}

static void the_machines_file_is_read_as_the_c_library_does(void **state unused_arg)
{
    struct resolv_conf c = {.machine = str_of("search a\r\nnameserver 10.0.0.1\r\ndomain b\r\n"
                                              "options ndots:2\r\noptions rotate\r\n")};
    assert_conf(&c, "nameserver 10.0.0.1\nsearch b\noptions ndots:2\noptions rotate\n");
}

static void a_task_with_its_own_loopback_uses_other_name_servers(void **state unused_arg)
{
    struct resolv_conf c = {.machine = str_of(machine)};
    assert_conf(&c, "nameserver 127.0.0.53\nnameserver 10.0.0.1\nsearch lan example.org\n"
                    "options edns0\n");
    c.own_loopback = true;
    assert_conf(&c, "nameserver 10.0.0.1\nsearch lan example.org\noptions edns0\n");
    c.server = "172.26.64.1";
    assert_conf(&c, "nameserver 172.26.64.1\nsearch lan example.org\noptions edns0\n");
    assert_true(resolv_conf_has_remote(str_of(machine)));
    assert_false(resolv_conf_has_remote(str_of("nameserver 127.0.0.53\nsearch 10.0.0.1\n")));
}

#define LOOPBACK "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n"

static void assert_hosts(const struct hosts *h, const char *expected)
{
    cleanup_buf struct buf b = {0};
    hosts_print(h, &b);
    assert_string_equal(b.p, expected);
}

static void an_allocation_knows_its_name(void **state unused_arg)
{
    const struct alloc_network_status at = {.address = "172.26.64.2", .address_ipv6 = "fd00::2"};
    assert_hosts(&(struct hosts){.network = &at, .names = {"web", "web", "db"}},
                 LOOPBACK "172.26.64.2 web db\nfd00::2 web db\n");
    assert_hosts(&(struct hosts){.names = {"web"}},
                 "127.0.0.1 localhost web\n::1 localhost ip6-localhost ip6-loopback\n");
}

static void a_task_has_the_machines_entries_but_keeps_its_own_names(void **state unused_arg)
{
    const struct alloc_network_status at = {.address = "172.26.64.2"};
    struct skv extra[] = {{"10.0.0.9", "db"}};
    struct hosts h = {.network = &at,
                      .names = {"n1"},
                      .machine = str_of("# comment\r\n127.0.0.1 localhost\n127.0.1.1\tn1.lan n1\n"
                                        "10.0.0.5 db dbhost # old\r\n\n127.0.0.1 blocked"),
                      .machine_name = "n1"};
    assert_hosts(&h, LOOPBACK "172.26.64.2 n1\n10.0.0.5 db dbhost\n127.0.0.1 blocked\n");
    h.names[0] = "c7766a5ca466";
    h.extra = &(struct smap){extra, 1};
    assert_hosts(&h, LOOPBACK "172.26.64.2 c7766a5ca466\n10.0.0.9 db\n10.0.0.5 dbhost\n"
                              "127.0.0.1 blocked\n");
}

static void a_short_write_reports_its_own_error(void **state unused_arg)
{
    char dir[] = "/tmp/test-network-XXXXXX";
    struct dns_config dns = {.servers = {(const char *[]){"192.0.2.1"}, 1}};
    const struct client_env env = {.config.run_dir = mkdtemp(dir)};
    const struct network_files files = {&(struct uuid){{1}},
                                        .block = &(struct network_resource){.dns = &dns}};
    struct rlimit before;
    signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &before);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){4, before.rlim_max});
    const int r = network_files_write(&env, &files, NULL);
    setrlimit(RLIMIT_FSIZE, &before);
    network_files_remove(&env, files.alloc);
    assert_int_equal(rmdir(dir), 0);
    assert_int_equal(r, -EFBIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_chooses_its_name_servers),
        cmocka_unit_test(each_list_comes_from_the_first_source_that_has_it),
        cmocka_unit_test(the_machines_file_is_read_as_the_c_library_does),
        cmocka_unit_test(a_task_with_its_own_loopback_uses_other_name_servers),
        cmocka_unit_test(an_allocation_knows_its_name),
        cmocka_unit_test(a_task_has_the_machines_entries_but_keeps_its_own_names),
        cmocka_unit_test(a_short_write_reports_its_own_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
