// SPDX-License-Identifier: Apache-2.0
/* tests/cluster/test_doctor.py compares the prediction of firewall rules with the kernel. */
#include <errno.h>

#include "doctor/judge.h"
#include "doctor/targets.h"
#include "tests/unit/cmocka_all.h"

#define DAY (24 * NSEC_HOUR)
#define GIB (UINT64_C(1) << 30)
#define STRS(...)                                                                                  \
    ((struct strs){(const char *[]){__VA_ARGS__},                                                  \
                   sizeof((const char *[]){__VA_ARGS__}) / sizeof(char *)})

static struct doctor_report report;
static struct agent_config *config;
static struct needed_port ports[NEEDED_PORTS_MAX];

static int set_up(void **state)
{
    report = (struct doctor_report){arena_new(0)};
    config = agent_config_new(report.arena);
    config->server.enabled = config->client.enabled = true;
    config->bind_addr = "10.0.0.1";
    config->tls.ca_file = "ca.pem";
    config->tls.cert_file = "agent.pem";
    config->tls.key_file = "key.pem";
    return needed_ports_list(report.arena, config, ports) != NEEDED_PORTS_MAX;
}

static int tear_down(void **state)
{
    arena_free(report.arena);
    return 0;
}

/* Checks that the first finding has the status and contains the text, and empties the report. */
static void expect(enum doctor_status status, const char *part)
{
    assert_true(report.findings.n > 0);
    const struct doctor_finding *f = report.findings.items[0];
    const char *text = arena_printf(report.arena, "%s %s", f->message, nonull(f->fix));
    OBJS_FOR (const struct strs, words, f->commands)
        for (size_t i = 0; i < words->n; i++)
            text = arena_printf(report.arena, "%s %s", text, words->items[i]);
    if (f->status != status || !strstr(text, part))
        fail_msg("wanted %s \"%s\", got %s \"%s\"", doctor_status_name(status), part,
                 doctor_status_name(f->status), text);
    assert_true(f->fix || (status != DOCTOR_WARNING && status != DOCTOR_FAILED));
    report.findings = (struct objs){0};
}

static const char *list_public_ports(void)
{
    const char *all = NULL;
    const int n = needed_ports_list(report.arena, config, ports);
    for (int i = 0; i < n; i++)
        if (ports[i].is_public)
            all = doctor_join(report.arena, all, needed_port_text(report.arena, &ports[i]));
    return nonull(all);
}

static void ports_follow_the_role_and_the_addresses(void **state)
{
    config->client.enabled = false;
    assert_string_equal(list_public_ports(), "4646/tcp, 4647/tcp, 4648/tcp, 4648/udp");
    config->bind_addr = "127.0.0.1";
    assert_string_equal(list_public_ports(), "");
    config->addresses.http = "unix:///run/x 127.0.0.1 ::";
    config->ports.http = 80;
    assert_string_equal(list_public_ports(), "80/tcp");
    config->addresses.http = "unix:///run/x";
    config->client.enabled = true;
    config->client.min_dynamic_port = 0;
    config->client.max_dynamic_port = 21000;
    assert_string_equal(list_public_ports(), "20000-21000/tcp, 20000-21000/udp");
}

static void only_the_servers_that_the_agent_uses_are_contacted(void **state)
{
    const struct links links = {
        &(struct link){.addresses = &(struct link_address){.text = "fd00::1"}, .n_addresses = 1},
        1};
    const struct strs remembered = STRS("10.0.0.2:4648", "[fd00::3]:4648", "10.0.0.4:9");
    config->server.retry_join = STRS("FD00:0::1", "10.0.0.2");
    struct strs all = doctor_list_servers(report.arena, config, &remembered, &links);
    assert_int_equal(all.n, 2);
    assert_string_equal(all.items[0], "10.0.0.2:4647");
    assert_string_equal(all.items[1], "[fd00::3]:4647");
    config->server.enabled = false;
    assert_int_equal(doctor_list_servers(report.arena, config, &remembered, &links).n, 3);
    config->client.servers = STRS("one");
    all = doctor_list_servers(report.arena, config, &remembered, &links);
    assert_int_equal(all.n, 1);
    assert_string_equal(all.items[0], "one:4647");
    config->tls.auto_renew = true;
    assert_int_equal(doctor_list_servers(report.arena, config, &remembered, &links).n, 4);
}

static void the_exit_code_separates_failed_from_incomplete(void **state)
{
    judge_clock(&report, 0, 16 * NSEC_SEC);
    assert_int_equal(doctor_exit_code(&report), 0);
    judge_clock(&report, -EPERM, 0);
    assert_int_equal(doctor_exit_code(&report), 3);
    judge_systemd(&report, NULL, true);
    assert_int_equal(doctor_exit_code(&report), 2);
    expect(DOCTOR_WARNING, "not synchronized");
    judge_clock(&report, 0, NSEC_SEC);
    expect(DOCTOR_OK, "synchronized");
}

static void the_cgroup_fix_depends_on_the_boot_loader(void **state)
{
    judge_cgroups(&report, &(struct cgroup_facts){"2", "cpuset,cpu,io,memory,pids,rdma"});
    expect(DOCTOR_OK, "memory");
    judge_cgroups(&report, &(struct cgroup_facts){"2", "cpuset,cpu,io,pids", "/boot/cmdline.txt"});
    expect(DOCTOR_WARNING, "cgroup_enable=memory cgroup_memory=1/ /boot/cmdline.txt");
    judge_cgroups(&report, &(struct cgroup_facts){"2", "cpuset,io,memory,pids"});
    expect(DOCTOR_WARNING, ": cpu Remove any cgroup_disable=");
    judge_cgroups(&report, &(struct cgroup_facts){"1", .has_grubby = true});
    expect(DOCTOR_FAILED, "--args systemd.unified_cgroup_hierarchy=1");
    judge_cgroups(&report, &(struct cgroup_facts){"1"});
    expect(DOCTOR_FAILED, "update-grub");
}

static void disks_need_space_and_inodes(void **state)
{
    struct disk_facts f = {"/data", .bytes = 100 * GIB, .free_bytes = 10 * GIB};
    judge_disk(&report, &f);
    expect(DOCTOR_OK, "10 GiB of 100 GiB free");
    f.free_bytes--;
    judge_disk(&report, &f);
    expect(DOCTOR_WARNING, "Free some space");
    f.inodes = 100000;
    f.free_inodes = 999;
    judge_disk(&report, &f);
    expect(DOCTOR_FAILED, "Free some inodes");
    f.is_read_only = true;
    judge_disk(&report, &f);
    expect(DOCTOR_FAILED, "Read-only");
    f.error = -EACCES;
    judge_disk(&report, &f);
    expect(DOCTOR_INCOMPLETE, "not checked");
}

static void the_most_basic_certificate_problem_is_reported(void **state)
{
    struct certificate_facts f = {.now = DAY, .expires = 31 * DAY, .has_agent_name = true};
    config->tls.rpc = config->tls.verify_server_hostname = true;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_OK, "until 1970-02-01");
    f.now++;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_WARNING, "cert create -server");
    f.ca_expires = 2 * DAY;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_WARNING, "Rotating the CA");
    f.verify_error = "expired";
    f.now = 3 * DAY;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_FAILED, "Rotating the CA");
    f.unreadable = "key.pem";
    f.open_error = -EACCES;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_INCOMPLETE, "only root may read key.pem");
    f.is_root = true;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_FAILED, "Permission denied");
}

static void a_self_renewing_certificate_is_healthy_until_it_is_overdue(void **state)
{
    struct certificate_facts f = {.now = DAY, .expires = DAY + NSEC_MIN, .has_agent_name = true};
    config->tls.rpc = config->tls.auto_renew = true;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_OK, "valid until");
    f.is_overdue = true;
    judge_certificate(&report, config, &f);
    expect(DOCTOR_WARNING, "overdue");
    f.verify_error = "expired";
    judge_certificate(&report, config, &f);
    expect(DOCTOR_FAILED, "nomad setup server");
}

static void a_port_with_an_invisible_owner_is_not_healthy(void **state)
{
    struct port_facts f = {&ports[1], .is_bound = true};
    judge_ports(&report, &f, 1, 7);
    expect(DOCTOR_INCOMPLETE, "4647/tcp");
    judge_ports(&report, &f, 1, 0);
    expect(DOCTOR_WARNING, "not by nomad.service");
    f.owner = 8;
    f.owner_name = "nginx";
    judge_ports(&report, &f, 1, 7);
    expect(DOCTOR_FAILED, "nginx (PID 8)");
    judge_ports(&report, &f, 1, 8);
    expect(DOCTOR_OK, "the agent listens");
}

static void loopback_suits_only_a_single_server(void **state)
{
    const struct address_facts f = {&ports[1], "[::1]:4647"};
    judge_addresses(&report, &f, 1, false);
    expect(DOCTOR_FAILED, "advertise.rpc");
    ports[1].is_public = false;
    judge_addresses(&report, &f, 1, false);
    expect(DOCTOR_OK, "single server");
    judge_addresses(&report, &f, 1, true);
    expect(DOCTOR_FAILED, "rpc = \"0.0.0.0\"");
}

static void a_lost_server_is_a_failure_only_without_a_leader(void **state)
{
    struct server_facts f[] = {
        {"a:4647"}, {"b:4647", .lookup = LOOKUP_FOUND, .is_connected = true, .leader = ""}};
    judge_servers(&report, config, f, 2);
    expect(DOCTOR_FAILED, "name server does not respond");
    f[1].leader = "10.0.0.2:4647";
    judge_servers(&report, config, f, 2);
    expect(DOCTOR_WARNING, "a:4647");
    f[1].leader = "127.0.0.1:4647";
    judge_servers(&report, config, &f[1], 1);
    expect(DOCTOR_FAILED, "advertise.rpc");
}

static void a_slow_response_is_not_skew(void **state)
{
    struct server_facts f = {"a:4647", .sent = DAY, .received = DAY + 3 * NSEC_SEC};
    judge_skew(&report, &f, 1);
    expect(DOCTOR_SKIPPED, "not checked");
    f.date = f.received;
    judge_skew(&report, &f, 1);
    expect(DOCTOR_OK, "1 of 1");
    f.date += 2 * NSEC_SEC;
    judge_skew(&report, &f, 1);
    expect(DOCTOR_WARNING, "2 s behind");
    f.date = DAY - 61 * NSEC_SEC;
    judge_skew(&report, &f, 1);
    expect(DOCTOR_FAILED, "60 s ahead");
}

static void a_missing_daemon_is_not_a_warning(void **state)
{
    static const struct container_ops ops;
    const struct driver d = {"x", .container = &ops};
    judge_driver(&report, &d, &(struct driver_info){.health_description = strerror(ECONNREFUSED)},
                 true);
    expect(DOCTOR_SKIPPED, "not installed");
    judge_driver(&report, &d, &(struct driver_info){.health_description = strerror(ETIMEDOUT)},
                 true);
    expect(DOCTOR_WARNING, "restart the daemon");
    judge_driver(&report, &d, &(struct driver_info){.health_description = strerror(EACCES)}, false);
    expect(DOCTOR_INCOMPLETE, "not checked");
}

static void another_dns_server_does_not_pass_for_the_responder(void **state)
{
    judge_service_dns(&report, config, 0, str_n("id\x84\0\0\1\0\1\0\0\0\0", 12));
    expect(DOCTOR_OK, "serves");
    judge_service_dns(&report, config, 0, str_n("id\x80\3\0\1\0\0\0\1\0\0", 12));
    expect(DOCTOR_WARNING, "no SOA");
}

static void judge_rules(const struct needed_port *port, struct strs peers, const char *rules)
{
    struct firewall_facts f = {{report.arena}, {{port, "10.0.0.1", "eth0"}}, 1, peers, true};
    assert_true(ruleset_parse_iptables(
        &f.rules, "iptables", "ip", str_of(arena_printf(report.arena, ":INPUT DROP\n%s", rules))));
    judge_firewall(&report, config, &f);
}

static void every_peer_and_every_port_of_a_range_must_pass(void **state)
{
    static const char one_peer[] = "-A INPUT -s 10.0.0.2/32 -j ACCEPT";
    const struct strs none = {0};
    judge_rules(&ports[1], STRS("10.0.0.2"), one_peer);
    expect(DOCTOR_OK, "4647/tcp");
    judge_rules(&ports[1], STRS("10.0.0.2", "10.0.0.3"), one_peer);
    expect(DOCTOR_FAILED, "from 10.0.0.3");
    judge_rules(&ports[1], none, one_peer);
    expect(DOCTOR_WARNING, "from some sources");
    judge_rules(&ports[4], none, "-A INPUT -p tcp --dports 20000:25000,25001:32000 -j ACCEPT");
    expect(DOCTOR_OK, "20000-32000/tcp");
    judge_rules(&ports[4], none, "-A INPUT -p tcp ! --dport 25001 -j ACCEPT");
    expect(DOCTOR_WARNING, "--dport 20000:32000");
}

static void unknown_rules_and_loops_are_not_healthy(void **state)
{
    static const char *const rules[] = {"-A INPUT -m set --match-set x src -j ACCEPT",
                                        "-A INPUT -j NFQUEUE",
                                        "-A INPUT -m x -j INPUT\n-A INPUT -m x -j INPUT"};
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        judge_rules(&ports[1], (struct strs){0}, rules[i]);
        expect(DOCTOR_SKIPPED, "cannot be predicted");
    }
    assert_int_equal(ruleset_parse_nft(&(struct ruleset){report.arena}, str_of("{}"), NULL),
                     -EINVAL);
}

static void firewalld_services_serve_only_the_default_ports(void **state)
{
    static const char zones[] =
        ":INPUT_ZONES -\n:IN_work -\n-A INPUT -j INPUT_ZONES\n-A INPUT_ZONES -g IN_work";
    judge_rules(&ports[1], (struct strs){0}, zones);
    expect(DOCTOR_FAILED, "--add-service=nomad --zone=work firewall-cmd --reload");
    config->ports.rpc = ports[1].first = ports[1].last = 5647;
    judge_rules(&ports[1], (struct strs){0}, zones);
    expect(DOCTOR_FAILED, "--add-port=5647/tcp");
}

static enum ruleset_outcome evaluate_table(const char *flags)
{
    struct ruleset s = {report.arena};
    const char *json =
        arena_printf(s.arena,
                     "{\"nftables\":[{\"table\":{\"family\":\"ip\",\"name\":\"t\",\"flags\":%s}},"
                     "{\"chain\":{\"family\":\"ip\",\"table\":\"t\",\"name\":\"c\","
                     "\"type\":\"filter\",\"hook\":\"input\",\"policy\":\"drop\"}}]}",
                     flags);
    assert_int_equal(ruleset_parse_nft(&s, str_of(json), NULL), 0);
    const struct ruleset_chain *c = ruleset_get_chain(&s, NULL, "ip", "t", "c");
    return c->is_input ? ruleset_evaluate(c, &(struct ruleset_packet){"tcp", "10.0.0.1"}).outcome
                       : RULESET_OPEN;
}

static void a_dormant_table_blocks_nothing(void **state)
{
    assert_int_equal(evaluate_table("[\"owner\",\"persist\"]"), RULESET_CLOSED);
    assert_int_equal(evaluate_table("\"dormant\""), RULESET_OPEN);
    assert_int_equal(evaluate_table("\"garbage\""), RULESET_UNCERTAIN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(ports_follow_the_role_and_the_addresses),
        TEST(only_the_servers_that_the_agent_uses_are_contacted),
        TEST(the_exit_code_separates_failed_from_incomplete),
        TEST(the_cgroup_fix_depends_on_the_boot_loader),
        TEST(disks_need_space_and_inodes),
        TEST(the_most_basic_certificate_problem_is_reported),
        TEST(a_self_renewing_certificate_is_healthy_until_it_is_overdue),
        TEST(a_port_with_an_invisible_owner_is_not_healthy),
        TEST(loopback_suits_only_a_single_server),
        TEST(a_lost_server_is_a_failure_only_without_a_leader),
        TEST(a_slow_response_is_not_skew),
        TEST(a_missing_daemon_is_not_a_warning),
        TEST(another_dns_server_does_not_pass_for_the_responder),
        TEST(every_peer_and_every_port_of_a_range_must_pass),
        TEST(unknown_rules_and_loops_are_not_healthy),
        TEST(firewalld_services_serve_only_the_default_ports),
        TEST(a_dormant_table_blocks_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
