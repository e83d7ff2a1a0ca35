// SPDX-License-Identifier: Apache-2.0
/* Tests finding the owner of a local connection through the kernel. */
#include "tests/unit/cmocka_all.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/str.h"
#include "net/owner.h"

static struct cgroup_tree cgroups(void)
{
    bool hybrid = access("/sys/fs/cgroup/unified", F_OK) == 0;
    return (struct cgroup_tree){hybrid ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup", "many"};
}

static void test_where_an_address_is_follows_from_the_way_to_it(void **state)
{
    const struct {
        const char *what;
        struct owner_route route;
        enum owner_location place;
    } cases[] = {
        {"an address of this machine", {.own = true, .host = true}, OWNER_LOCAL},
        {"by a gateway", {.gateway = true, .host = true, .link = "veth"}, OWNER_REMOTE},
        {"a neighbour on the wire", {.link = "", .port = ""}, OWNER_REMOTE},
        {"a container at a bridge", {.link = "bridge", .port = "veth"}, OWNER_CONTAINER},
        {"a virtual machine at a bridge", {.link = "bridge", .port = "tun"}, OWNER_REMOTE},
        {"the network behind a bridge", {.link = "bridge", .port = ""}, OWNER_REMOTE},
        {"a container with a link of its own", {.link = "veth", .host = true}, OWNER_CONTAINER},
        {"the network of a machine that is a container", {.link = "veth"}, OWNER_REMOTE},
        {"a host route over hardware", {.link = "", .host = true}, OWNER_REMOTE},
        {"a host route into a tunnel", {.link = "wireguard", .host = true}, OWNER_REMOTE},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (owner_classify_route(&cases[i].route) != cases[i].place)
            fail_msg("%s: found %d", cases[i].what, (int)owner_classify_route(&cases[i].route));
}

/* A connection within this process. */
struct pair {
    int listener, client, served;
    struct sockaddr_storage theirs, ours;
};

/* `to` is where the client connects to: an IPv6 address may stand for an IPv4 one. */
static struct pair connect_pair(const char *bound, const char *to)
{
    struct pair p;
    socklen_t n = sizeof(p.ours);
    bool v6 = strchr(bound, ':'), client_v6 = strchr(to, ':');
    union {
        struct sockaddr sa;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } at = {.sa.sa_family = v6 ? AF_INET6 : AF_INET};
    inet_pton(at.sa.sa_family, bound, v6 ? (void *)&at.v6.sin6_addr : &at.v4.sin_addr);
    p.listener = socket(at.sa.sa_family, SOCK_STREAM, 0);
    assert_int_equal(bind(p.listener, &at.sa, sizeof(at)), 0);
    assert_int_equal(listen(p.listener, 1), 0);
    n = sizeof(at);
    getsockname(p.listener, &at.sa, &n);
    in_port_t port = v6 ? at.v6.sin6_port : at.v4.sin_port;
    memset(&at, 0, sizeof(at));
    at.sa.sa_family = client_v6 ? AF_INET6 : AF_INET;
    inet_pton(at.sa.sa_family, to, client_v6 ? (void *)&at.v6.sin6_addr : &at.v4.sin_addr);
    *(client_v6 ? &at.v6.sin6_port : &at.v4.sin_port) = port;
    p.client = socket(at.sa.sa_family, SOCK_STREAM, 0);
    assert_int_equal(connect(p.client, &at.sa, sizeof(at)), 0);
    n = sizeof(p.theirs);
    p.served = accept(p.listener, (void *)&p.theirs, &n);
    n = sizeof(p.ours);
    getsockname(p.served, (void *)&p.ours, &n);
    return p;
}

static struct net_owner owner(const struct pair *p)
{
    struct net_owner o;
    const struct cgroup_tree t = cgroups();
    net_owner_of_tcp(&t, (const void *)&p->theirs, (const void *)&p->ours, &o);
    return o;
}

static void end(struct pair *p)
{
    close(p->client);
    close(p->served);
    close(p->listener);
}

static void test_a_connection_within_the_machine_has_its_users_name(void **state)
{
    static const struct {
        const char *bound, *to;
    } ways[] = {
        {"127.0.0.1", "127.0.0.1"},
        {"127.0.0.1", "::ffff:127.0.0.1"},
        {"127.0.0.9", "127.0.0.9"},
        {"0.0.0.0", "127.0.0.1"},
        {"::1", "::1"},
        {"::", "::1"},
    };
    for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
        struct pair p = connect_pair(ways[i].bound, ways[i].to);
        struct net_owner o = owner(&p);
        if (o.location != OWNER_LOCAL || o.uid != getuid() || *o.cgroup != '/')
            fail_msg("%s: place %d uid %u cgroup %s", ways[i].to, (int)o.location, o.uid, o.cgroup);
        end(&p);
    }
}

static void test_who_has_closed_the_socket_is_not_taken_for_root(void **state)
{
    struct pair p = connect_pair("127.0.0.1", "127.0.0.1");
    close(p.client);
    assert_int_equal(owner(&p).location, OWNER_GONE);
    close(p.served); /* Only the TIME_WAIT state remains. */
    assert_int_equal(owner(&p).location, OWNER_GONE);
    p.client = p.served = -1;
    close(p.listener);
}

/* If the connection does not exist, the kernel returns the listener at its address. */
static void test_a_listener_at_the_callers_port_is_not_the_caller(void **state)
{
    struct pair p = connect_pair("127.0.0.1", "127.0.0.1");
    struct pair other = p;
    socklen_t n = sizeof(other.theirs);
    getsockname(p.listener, (void *)&other.theirs, &n);
    ((struct sockaddr_in *)(void *)&other.ours)->sin_port = htons(1);
    assert_int_equal(owner(&other).location, OWNER_GONE);
    end(&p);
}

/* A directory stands for the control groups: theirs are named by inode numbers, too. */
static void test_a_control_group_is_found_by_its_number(void **state)
{
    static const char *const dirs[] = {"many", "many/one", "few", "few/one", "few/one/deep"};
    char root[] = "/tmp/test-owner-XXXXXX", path[256], found[64];
    struct stat st;
    const struct cgroup_tree t = {root, "many"};
    assert_non_null(mkdtemp(root));
    for (size_t i = 0; i < ARRAY_LEN(dirs); i++) {
        snprintf(path, sizeof(path), "%s/%s", root, dirs[i]);
        assert_int_equal(mkdir(path, 0700), 0);
    }
    for (size_t i = ARRAY_LEN(dirs); i-- > 0;) {
        snprintf(path, sizeof(path), "%s/%s", root, dirs[i]);
        assert_int_equal(stat(path, &st), 0);
        assert_int_equal(cgroup_find(&t, st.st_ino, found, sizeof(found)), 0);
        assert_string_equal(found + 1, dirs[i]);
        assert_int_equal(rmdir(path), 0);
        assert_int_equal(cgroup_find(&t, st.st_ino, found, sizeof(found)), 0); /* cached */
    }
    assert_int_equal(cgroup_find(&t, 12345678901, found, sizeof(found)), -ENOENT);
    rmdir(root);
}

static void test_a_unix_socket_says_who_opened_it(void **state)
{
    int fds[2];
    struct net_owner o;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    net_owner_of_unix(fds[0], &o);
    assert_int_equal(o.location, OWNER_LOCAL);
    assert_int_equal(o.uid, getuid());
    assert_int_equal(o.gid, getgid());
    assert_int_equal(*o.cgroup, '/');
    close(fds[0]);
    close(fds[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_where_an_address_is_follows_from_the_way_to_it),
        cmocka_unit_test(test_a_connection_within_the_machine_has_its_users_name),
        cmocka_unit_test(test_who_has_closed_the_socket_is_not_taken_for_root),
        cmocka_unit_test(test_a_listener_at_the_callers_port_is_not_the_caller),
        cmocka_unit_test(test_a_control_group_is_found_by_its_number),
        cmocka_unit_test(test_a_unix_socket_says_who_opened_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
