// SPDX-License-Identifier: Apache-2.0
/* Networks of the real kernel, in a network and mount namespace of this test's own. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "helper/forwarding.h"
#include "helper/links.h"
#include "helper/network.h"
#include "helper/nft.h"
#include "tests/unit/cmocka_all.h"

#define DIR_OF_RUN "/run/nomad-test"

static struct networks *nets;
static struct arena *a;
static struct helper_bridge bridge = {"nomad", "172.26.64.0/20", "fd00:a110:c8::/64"};

static struct helper_response call_helper(enum helper_verb verb, struct helper_bridge *b,
                                          struct helper_network *w)
{
    struct err err = {0};
    struct helper_response answer = {0};
    void *items[] = {w};
    struct helper_request q = {.verb = verb, .bridge = b, .networks = {items, w ? 1 : 0}};
    answer.error = networks_handle(nets, &q, a, &answer, &err);
    if (answer.error < 0)
        print_message("%s\n", err.text);
    return answer;
}

static struct helper_network *network(uint8_t id, int64_t host, int64_t inside)
{
    struct helper_network *w = arena_new_of(a, struct helper_network);
    struct helper_port *p = arena_new_of(a, struct helper_port);
    *p = (struct helper_port){NULL, host, inside};
    w->alloc.b[0] = id;
    assert_int_equal(objs_add(a, &w->ports, p), 0);
    return w;
}

/* ---- test servers and clients ---- */

static void enter(const struct helper_network *w)
{
    char path[200];
    snprintf(path, sizeof(path), DIR_OF_RUN "/netns/%s", UUID_Z(&w->alloc));
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || setns(fd, CLONE_NEWNET) < 0)
        _exit(99);
    close(fd);
}

/* A server of that port inside, that says one letter. */
static pid_t serve(const struct helper_network *w, uint16_t port, char letter)
{
    int ready[2], on = 1;
    char c;
    assert_int_equal(pipe(ready), 0);
    pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        enter(w);
        struct sockaddr_in6 at = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
        int s = socket(AF_INET6, SOCK_STREAM, 0);
        (void)setsockopt(s, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
        if (bind(s, (struct sockaddr *)&at, sizeof(at)) < 0 || listen(s, 10) < 0)
            _exit(98);
        (void)!write(ready[1], "r", 1);
        for (int from; (from = accept(s, NULL, NULL)) >= 0; close(from))
            (void)!write(from, &letter, 1);
        _exit(0);
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &c, 1), 1); /* else it has ended */
    close(ready[0]);
    return child;
}

static void end(pid_t child)
{
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

/* The letter, or 0; from the host, or from inside of `w`. */
static char call(const struct helper_network *w, const char *ip, uint16_t port)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        char c = 0;
        struct timeval patience = {.tv_sec = 2};
        bool six = strchr(ip, ':');
        struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
        struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
        inet_pton(six ? AF_INET6 : AF_INET, ip, six ? (void *)&to.sin6_addr : &four.sin_addr);
        if (w)
            enter(w);
        int s = socket(six ? AF_INET6 : AF_INET, SOCK_STREAM, 0);
        setsockopt(s, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
        setsockopt(s, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
        if (connect(s, six ? (void *)&to : (void *)&four, six ? sizeof(to) : sizeof(four)) == 0)
            (void)!read(s, &c, 1);
        _exit(c);
    }
    waitpid(child, &status, 0);
    return (char)WEXITSTATUS(status);
}

static size_t count_links(void)
{
    size_t n = 0;
    char line[300];
    FILE *f = fopen("/proc/net/dev", "re");
    while (f && fgets(line, sizeof(line), f))
        n += strstr(line, LINK_PREFIX) != NULL;
    fclose(f);
    return n;
}

/* ---- tests ---- */

static void a_host_is_probed_without_a_trace(void **state unused_arg)
{
    assert_int_equal(call_helper(HELPER_PROBE, &bridge, NULL).error, 0);
    assert_int_equal(access("/proc/sys/net/ipv4/conf/nomad", F_OK), -1);
}

static void a_mapped_port_answers_everywhere(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80), *two = network(2, 20081, 80);
    struct helper_response x = call_helper(HELPER_ADD, &bridge, one),
                           y = call_helper(HELPER_ADD, &bridge, two);
    assert_int_equal(x.error, 0);
    assert_int_equal(y.error, 0);
    assert_string_equal(x.interface, "eth0");
    assert_string_not_equal(x.address, y.address);
    pid_t server = serve(one, 80, 'x');
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'x');
    assert_int_equal(call(NULL, "172.26.64.1", 20080), 'x');
    assert_int_equal(call(NULL, "fd00:a110:c8::1", 20080), 'x');
    assert_int_equal(call(NULL, "::1", 20080), 0);
    assert_int_equal(call(NULL, x.address, 80), 'x');
    assert_int_equal(call(two, "172.26.64.1", 20080), 'x');
    assert_int_equal(call(two, "fd00:a110:c8::1", 20080), 'x');
    assert_int_equal(call(two, x.address, 80), 'x');
    assert_int_equal(call(one, "172.26.64.1", 20080), 'x'); /* itself */
    assert_int_equal(call(two, "172.26.64.1", 20082), 0);
    end(server);
    assert_int_equal(call_helper(HELPER_REMOVE, &bridge, one).error, 0);
    assert_int_equal(call_helper(HELPER_REMOVE, &bridge, two).error, 0);
    assert_int_equal(count_links(), 0);
    assert_int_equal(call_helper(HELPER_REMOVE, &bridge, two).error, 0);
}

static void a_repetition_gives_the_same(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    struct helper_response x = call_helper(HELPER_ADD, &bridge, one),
                           y = call_helper(HELPER_ADD, &bridge, one);
    assert_string_equal(x.address, y.address);
    assert_string_equal(x.address6, y.address6);
    assert_int_equal(count_links(), 1);
    x = call_helper(HELPER_LIST, &bridge, NULL);
    assert_int_equal(x.allocs.n, 1);
    assert_true(uuid_eq(&x.allocs.items[0], &one->alloc));
    call_helper(HELPER_REMOVE, &bridge, one);
    assert_int_equal(call_helper(HELPER_LIST, &bridge, NULL).allocs.n, 0);
}

static void run_nft(const char *commands)
{
    struct err err;
    struct nft *nft = NULL;
    assert_int_equal(nft_new(&nft, &err), 0);
    assert_int_equal(nft_run(nft, commands, &err), 0);
    nft_free(nft);
}

static void repair(void)
{
    struct err err = {0};
    struct list workers;
    int r;
    list_init(&workers);
    while ((r = networks_repair(nets, &workers, &err)) > 0)
        ;
    assert_string_equal(r < 0 ? err.text : "", "");
}

static void what_was_flushed_comes_back(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    struct err err;
    call_helper(HELPER_ADD, &bridge, one);
    pid_t server = serve(one, 80, 'x');
    run_nft("flush ruleset");
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 0);
    networks_free(nets); /* The next helper has only the records. */
    assert_int_equal(networks_new(DIR_OF_RUN, &nets, &err), 0);
    repair();
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'x');
    const uint64_t before = call_helper(HELPER_KEEP, &bridge, NULL).state;
    assert_int_equal(system("ip link delete nomad"), 0);
    repair();
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'x');
    assert_int_not_equal(call_helper(HELPER_KEEP, &bridge, NULL).state, before);
    assert_int_equal(system("test $(grep -c nmp /proc/net/dev) = 1"), 0);
    struct helper_bridge other = {"other", "172.26.96.0/24"};
    struct helper_network *two = network(2, 20081, 80);
    assert_int_equal(call_helper(HELPER_ADD, &other, two).error, 0);
    run_nft("flush ruleset");
    repair();
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'x');
    assert_int_equal(call(two, "172.26.96.1", 20080), 'x');
    call_helper(HELPER_REMOVE, &other, two);
    end(server);
    call_helper(HELPER_REMOVE, &bridge, one);
}

static void a_change_during_the_helpers_own_commands_is_noticed(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    struct nft *reader = NULL;
    one->address = call_helper(HELPER_ADD, &bridge, one).address;
    assert_int_equal(nft_new(&reader, NULL), 0);
    for (int i = 0; i < 10; i++) {
        const uint64_t before = nft_state(reader);
        const pid_t child = fork();
        if (child == 0)
            _exit(system("nft 'add table own; delete table own'"));
        while (waitpid(child, NULL, WNOHANG) == 0)
            (void)nft_run(reader, i % 2 ? "list ruleset" : "delete table missing", NULL);
        assert_int_not_equal(nft_state(reader), before);
    }
    repair();
    const uint64_t before = nft_state(reader); /* A repetition has to be a transaction too. */
    assert_int_equal(call_helper(HELPER_KEEP, &bridge, one).error, 0);
    assert_int_not_equal(nft_state(reader), before);
    nft_free(reader);
    call_helper(HELPER_REMOVE, &bridge, one);
}

static void elements_of_other_tables_need_no_repair(void **state unused_arg)
{
    struct nft *reader = NULL;
    run_nft("table inet own { set banned { type ipv4_addr; }; }");
    assert_int_equal(nft_new(&reader, NULL), 0);
    const uint64_t before = nft_state(reader);
    run_nft("add element inet own banned { 192.0.2.1, 192.0.2.2 }");
    run_nft("delete element inet own banned { 192.0.2.1 }");
    assert_int_equal(nft_state(reader), before);
    run_nft("add chain inet own gate; add element inet own banned { 192.0.2.3 }");
    assert_int_equal(nft_state(reader), before + 1);
    run_nft("add element inet nomad senders4 { 192.0.2.1 . udp . 1 }");
    assert_int_equal(nft_state(reader), before + 2);
    run_nft("delete table inet own");
    nft_free(reader);
}

/* As dockerd sets it up, with iptables. */
static void what_dockerd_drops_goes_through(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80), *two = network(2, 20081, 80);
    struct helper_response x;
    assert_int_equal(system("iptables -P FORWARD DROP && iptables -N DOCKER-USER && "
                            "iptables -A DOCKER-USER -j RETURN && "
                            "iptables -A FORWARD -j DOCKER-USER"),
                     0);
    x = call_helper(HELPER_ADD, &bridge, one);
    assert_int_equal(x.warnings.n, 0);
    call_helper(HELPER_ADD, &bridge, two);
    pid_t server = serve(one, 80, 'x');
    assert_int_equal(call(two, "172.26.64.1", 20080), 'x');
    assert_int_equal(system("iptables -S FORWARD | tail -1 | grep -q -- '-o nomad .*-j ACCEPT'"),
                     0);
    assert_int_equal(system("iptables -F"), 0);
    repair();
    assert_int_equal(call(two, "172.26.64.1", 20080), 'x');
    end(server);
    call_helper(HELPER_REMOVE, &bridge, one);
    call_helper(HELPER_REMOVE, &bridge, two);
    assert_int_equal(call_helper(HELPER_CLEAR, &bridge, NULL).error, 0);
    assert_int_not_equal(system("iptables -S | grep -q nomad"), 0);
    run_nft("flush ruleset");
}

static void who_may_drop_packets_is_named(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    run_nft("table inet own { chain gate { type filter hook forward priority 0; policy drop; }; }");
    struct helper_response x = call_helper(HELPER_ADD, &bridge, one);
    assert_int_equal(x.warnings.n, 1);
    assert_non_null(strstr(x.warnings.items[0], "chain \"gate\" of nftables' table \"inet own\""));
    call_helper(HELPER_REMOVE, &bridge, one);
    run_nft("add rule inet own gate iifname nomad accept");
    assert_int_equal(call_helper(HELPER_ADD, &bridge, one).warnings.n, 1);
    call_helper(HELPER_REMOVE, &bridge, one);
    run_nft("add rule inet own gate oifname nomad accept");
    assert_int_equal(call_helper(HELPER_ADD, &bridge, one).warnings.n, 0);
    call_helper(HELPER_REMOVE, &bridge, one);
    run_nft("delete table inet own");
    run_nft("table inet own { chain deny { log prefix \"no: \" counter reject; }; "
            "chain gate { type filter hook forward priority 0; jump deny; }; }");
    assert_int_equal(call_helper(HELPER_ADD, &bridge, one).warnings.n, 1);
    call_helper(HELPER_REMOVE, &bridge, one);
    run_nft("delete table inet own");
    assert_int_equal(system("iptables -A FORWARD -j REJECT"), 0);
    assert_int_equal(call_helper(HELPER_ADD, &bridge, one).warnings.n, 1);
    call_helper(HELPER_REMOVE, &bridge, one);
    run_nft("delete table ip filter");
}

/* Returns the only obstacle that the helper reports for a new network, or "". */
static const char *find_obstacle(void)
{
    struct helper_network *one = network(1, 20080, 80);
    const struct helper_response x = call_helper(HELPER_ADD, &bridge, one);
    call_helper(HELPER_REMOVE, &bridge, one);
    assert_int_equal(x.error, 0);
    assert_in_range(x.warnings.n, 0, 1);
    return x.warnings.n ? x.warnings.items[0] : "";
}

static void redirect_dns(bool is_wanted)
{
    const char *address = "172.26.64.1";
    const struct helper_request q = {
        .verb = HELPER_DNS, .dns_addresses = {&address, is_wanted}, .dns_port = 296};
    assert_int_equal(networks_handle(nets, &q, a, &(struct helper_response){0}, NULL), 0);
}

static void rules_for_the_bridge_are_found_in_each_form(void **state unused_arg)
{
    static const struct {
        const char *hook, *rules;
        bool drops;
    } rows[] = {
        {"forward", "iifname { lan, nomad } accept; oifname vmap { nomad : accept }", false},
        {"forward", "iifname nomad accept; ct status dnat accept", false},
        {"forward", "jump both", false},
        {"forward", "reject; iifname nomad accept; oifname nomad accept", true},
        {"forward", "iifname nomad accept; oifname nomad ct state established accept", true},
        {"input", "ip saddr 172.26.64.0/20 accept", false},
        {"input", "udp dport { 53, 67 } accept", false},
        {"input", "iifname lan udp dport 53 accept", true},
        {"input", "iifname nomad udp dport 5353 accept", true},
        {"input", "iifname != nomad accept; iifname nomad drop", true},
    };
    redirect_dns(true);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        run_nft(arena_printf(a,
                             "table inet own { chain both { iif nomad accept; oif nomad accept; }; "
                             "chain gate { type filter hook %s priority 0; %s; drop; }; }",
                             rows[i].hook, rows[i].rules));
        const bool is_reported = *find_obstacle();
        run_nft("delete table inet own");
        if (is_reported != rows[i].drops)
            fail_msg("%s", rows[i].rules);
    }
    redirect_dns(false);
}

static void a_firewalld_that_owns_its_table_is_reported_until_it_has_a_zone(void **state unused_arg)
{
    struct nft *owner = NULL;
    assert_int_equal(nft_new(&owner, NULL), 0);
    assert_int_equal(
        nft_run(owner,
                "table inet firewalld { flags owner; chain filter_INPUT_POLICIES {}; "
                "chain filter_FORWARD { type filter hook forward priority 10; reject; }; }",
                NULL),
        0);
    assert_non_null(strstr(find_obstacle(), "--zone=trusted --add-interface=nomad"));
    assert_int_equal(
        nft_run(owner, "add rule inet firewalld filter_INPUT_POLICIES iifname nomad accept", NULL),
        0);
    assert_string_equal(find_obstacle(), "");
    nft_free(owner);
}

static void a_port_of_the_dead_is_taken_over(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80), *two = network(2, 20080, 81);
    call_helper(HELPER_ADD, &bridge, one);
    assert_int_equal(call_helper(HELPER_ADD, &bridge, two).error, 0);
    pid_t server = serve(two, 81, 'y');
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'y');
    call_helper(HELPER_REMOVE, &bridge, one); /* late */
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'y');
    end(server);
    call_helper(HELPER_REMOVE, &bridge, two);
}

static void no_allocation_reaches_the_loopback_of_the_host(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons(7000), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int s = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), status;
    assert_int_equal(bind(s, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(s, 1), 0);
    call_helper(HELPER_ADD, &bridge, one);
    pid_t child = fork();
    if (child == 0) { /* The child acts like a task that may change its routes. */
        enter(one);
        if (system("ip link set lo down && ip route add 127.0.0.0/8 via 172.26.64.1 && "
                   "echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet") != 0)
            _exit(2);
        _exit(system("timeout 1 bash -c 'echo > /dev/tcp/127.0.0.1/7000' 2>/dev/null") == 0);
    }
    waitpid(child, &status, 0);
    assert_int_equal(WEXITSTATUS(status), 0);
    close(s);
    call_helper(HELPER_REMOVE, &bridge, one);
}

static int listen_on_host(int type, const char *ip, uint16_t port)
{
    bool six = strchr(ip, ':');
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 at = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    int s = socket(six ? AF_INET6 : AF_INET, type | SOCK_CLOEXEC, 0);
    inet_pton(six ? AF_INET6 : AF_INET, ip, six ? (void *)&at.sin6_addr : &four.sin_addr);
    assert_int_equal(bind(s, six ? (void *)&at : (void *)&four, six ? sizeof(at) : sizeof(four)),
                     0);
    assert_true(type == SOCK_DGRAM || listen(s, 1) == 0);
    return s;
}

static void a_listener_of_the_host_is_not_mapped_over(void **state unused_arg)
{
    static const struct {
        int type;
        const char *listener, *mapped;
        int error;
    } rows[] = {
        {SOCK_STREAM, "127.0.0.53", NULL, -EADDRINUSE},
        {SOCK_DGRAM, "0.0.0.0", NULL, -EADDRINUSE},
        {SOCK_STREAM, "::", NULL, -EADDRINUSE},
        {SOCK_DGRAM, "::1", NULL, -EADDRINUSE},
        {SOCK_STREAM, "0.0.0.0", "127.0.0.2", -EADDRINUSE},
        {SOCK_DGRAM, "::", "127.0.0.2", -EADDRINUSE},
        {SOCK_STREAM, "::ffff:127.0.0.2", "127.0.0.2", -EADDRINUSE},
        {SOCK_STREAM, "127.0.0.1", "127.0.0.2", 0},
        {SOCK_STREAM, "0.0.0.0", "fd00:a110:c8::1", 0},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct helper_network *one = network(1, 7100, 80);
        struct helper_port *p = one->ports.items[0];
        int s = listen_on_host(rows[i].type, rows[i].listener, 7100);
        p->address = rows[i].mapped;
        assert_int_equal(call_helper(HELPER_ADD, &bridge, one).error, rows[i].error);
        p->overrides_listener = true;
        assert_int_equal(call_helper(HELPER_ADD, &bridge, one).error, 0);
        call_helper(HELPER_REMOVE, &bridge, one);
        close(s);
    }
}

static void ports_become_elements_and_lost_ones_are_removed(void **state unused_arg)
{
    struct helper_port all = {NULL, 8080, 8080}, one = {"10.0.0.1", 8081, 80},
                       six = {"2001:db8::1", 8082, 80};
    void *ports[] = {&all, &one, &six, &one};
    struct helper_network w = {.alloc = {{1}}, .ports = {ports, ARRAY_LEN(ports)}};
    for (int is_lost = 0; is_lost < 2; is_lost++) {
        const struct helper_response x = call_helper(HELPER_ADD, &bridge, &w);
        const char *const rows[][3] = {
            {"map inet nomad ports4", "tcp . 8080 : %s . 8080", x.address},
            {"map inet nomad ports6", "udp . 8080 : %s . 8080", x.address6},
            {"map inet nomad address_ports4", "10.0.0.1 . udp . 8081 : %s . 80", x.address},
            {"map inet nomad address_ports6", "2001:db8::1 . tcp . 8082 : %s . 80", x.address6},
            {"set inet nomad senders6", "%s . udp . 8080", x.address6},
            {"set bridge nomad links", "%s", arena_strdup(a, link_name_of(x.address).z)}};
        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
            assert_int_equal(system(arena_printf(a, "nft list %s | grep -qwF '%s'", rows[i][0],
                                                 arena_printf(a, rows[i][1], rows[i][2]))),
                             0);
        assert_int_equal(system("test $(nft list table inet nomad | grep -c ' . 808') = 10"), 0);
        w.ports.n = is_lost ? 0 : w.ports.n;
        call_helper(HELPER_REMOVE, &bridge, &w);
        if (is_lost)
            call_helper(HELPER_LIST, &bridge, NULL);
        assert_int_not_equal(system("nft list ruleset | grep -q ' . 808\\|\"nmd'"), 0);
    }
}

static void thousands_of_ports_are_taken_over(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80), *two = network(2, 20080, 80);
    for (int port = 21000; port < 24000; port++)
        assert_int_equal(objs_add(a, &one->ports, network(1, port, 80)->ports.items[0]), 0);
    two->ports = one->ports;
    assert_int_equal(call_helper(HELPER_ADD, &bridge, one).error, 0);
    assert_int_equal(call_helper(HELPER_ADD, &bridge, two).error, 0);
    const pid_t server = serve(two, 80, 'y');
    assert_int_equal(call(NULL, "127.0.0.1", 23999), 'y');
    end(server);
    call_helper(HELPER_REMOVE, &bridge, one);
    call_helper(HELPER_REMOVE, &bridge, two);
}

static void a_withdrawn_port_is_unmapped(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    one->address = call_helper(HELPER_ADD, &bridge, one).address;
    pid_t server = serve(one, 80, 'x');
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 'x');
    one->withdrawn = one->ports;
    one->ports = (struct objs){0};
    assert_int_equal(call_helper(HELPER_KEEP, &bridge, one).error, 0);
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 0);
    assert_int_equal(call(NULL, one->address, 80), 'x');
    end(server);
    call_helper(HELPER_REMOVE, &bridge, one);
}

static void a_machine_is_left_as_it_was(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    call_helper(HELPER_ADD, &bridge, one);
    assert_int_equal(call_helper(HELPER_CLEAR, &bridge, NULL).allocs.n, 1);
    assert_int_equal(count_links(), 1);
    call_helper(HELPER_REMOVE, &bridge, one);
    assert_int_equal(call_helper(HELPER_CLEAR, &bridge, NULL).error, 0);
    assert_int_equal(access("/proc/sys/net/ipv4/conf/nomad", F_OK), -1);
    assert_int_equal(access(DIR_OF_RUN "/netns", F_OK), -1);
    assert_int_equal(system("nft list tables | grep -q . || "
                            "grep -q 1 /proc/sys/net/ipv4/ip_forward"),
                     256);
}

static void a_subnet_that_the_host_routes_elsewhere_is_reported(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    assert_int_equal(
        system("ip link add vpn up type bridge && ip route add 172.26.64.0/20 dev vpn"), 0);
    assert_int_equal(call_helper(HELPER_ADD, &bridge, one).error, -EADDRINUSE);
    assert_int_equal(system("ip route flush dev vpn && ip route add 172.16.0.0/12 dev vpn"), 0);
    const struct helper_response x = call_helper(HELPER_ADD, &bridge, one);
    assert_int_equal(x.warnings.n, 1);
    assert_non_null(strstr(x.warnings.items[0], "route to 172.16.0.0/12 by vpn"));
    call_helper(HELPER_REMOVE, &bridge, one);
    assert_int_equal(system("ip link delete vpn"), 0);
}

/* dockerd and CNI plugins do this at boot, while the helper applies its rules. */
static void forwarding_that_others_turn_on_during_a_repair_is_theirs(void **state unused_arg)
{
    static const char *const settings[] = {"conf/lan/forwarding", "ip_forward"};
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        struct rules_forwarding plan;
        assert_int_equal(system("ip link add lan type bridge"), 0);
        assert_int_equal(forwarding_plan(DIR_OF_RUN "/netns", false, a, &plan, NULL), 0);
        assert_true(strs_has(&plan.interfaces[0], "lan"));
        assert_int_equal(system(arena_printf(a, "echo 1 >/proc/sys/net/ipv4/%s", settings[i])), 0);
        assert_int_equal(forwarding_enable(&plan, "nomad", false, NULL), 0);
        assert_int_equal(forwarding_plan(DIR_OF_RUN "/netns", false, a, &plan, NULL), 0);
        assert_int_equal(system("ip link delete lan && echo 0 >/proc/sys/net/ipv4/ip_forward"), 0);
        assert_false(strs_has(&plan.interfaces[0], "lan"));
    }
}

static void without_a_bridge_there_is_a_loopback(void **state unused_arg)
{
    struct helper_network *one = network(1, 20080, 80);
    struct helper_response x = call_helper(HELPER_ADD, NULL, one);
    assert_int_equal(x.error, 0);
    assert_null(x.address);
    pid_t server = serve(one, 80, 'z');
    assert_int_equal(call(one, "127.0.0.1", 80), 'z');
    assert_int_equal(call(NULL, "127.0.0.1", 20080), 0);
    end(server);
    assert_int_equal(call_helper(HELPER_REMOVE, NULL, one).error, 0);
}

static int set_up(void **state unused_arg)
{
    struct err err;
    a = arena_new(0);
    return networks_new(DIR_OF_RUN, &nets, &err);
}

static int tear_down(void **state unused_arg)
{
    nets = networks_free(nets);
    a = arena_free(a);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_host_is_probed_without_a_trace),
        cmocka_unit_test(a_mapped_port_answers_everywhere),
        cmocka_unit_test(a_repetition_gives_the_same),
        cmocka_unit_test(what_was_flushed_comes_back),
        cmocka_unit_test(a_change_during_the_helpers_own_commands_is_noticed),
        cmocka_unit_test(elements_of_other_tables_need_no_repair),
        cmocka_unit_test(what_dockerd_drops_goes_through),
        cmocka_unit_test(who_may_drop_packets_is_named),
        cmocka_unit_test(rules_for_the_bridge_are_found_in_each_form),
        cmocka_unit_test(a_firewalld_that_owns_its_table_is_reported_until_it_has_a_zone),
        cmocka_unit_test(a_port_of_the_dead_is_taken_over),
        cmocka_unit_test(no_allocation_reaches_the_loopback_of_the_host),
        cmocka_unit_test(a_listener_of_the_host_is_not_mapped_over),
        cmocka_unit_test(a_withdrawn_port_is_unmapped),
        cmocka_unit_test(ports_become_elements_and_lost_ones_are_removed),
        cmocka_unit_test(thousands_of_ports_are_taken_over),
        cmocka_unit_test(a_machine_is_left_as_it_was),
        cmocka_unit_test(a_subnet_that_the_host_routes_elsewhere_is_reported),
        cmocka_unit_test(without_a_bridge_there_is_a_loopback),
        cmocka_unit_test(forwarding_that_others_turn_on_during_a_repair_is_theirs),
    };
    if (unshare(CLONE_NEWNET | CLONE_NEWNS) < 0 ||
        mount(NULL, "/", NULL, MS_PRIVATE | MS_REC, NULL) < 0 ||
        mount("none", "/run", "tmpfs", 0, NULL) < 0 || mkdir(DIR_OF_RUN, 0700) < 0) {
        printf("skipped: this user may not make network namespaces\n");
        return 77;
    }
    (void)!system("ip link set lo up");
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
