// SPDX-License-Identifier: Apache-2.0
#include "net/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>

#include "base/str.h"
#include "net/netlink.h"
#include "net/owner_route.h"

/* ---- TCP ---- */

static unsigned put_endpoint(const struct sockaddr *sa, __be16 *port, __be32 address[4])
{
    const struct sockaddr_in *v4 = (const void *)sa;
    const struct sockaddr_in6 *v6 = (const void *)sa;
    if (sa->sa_family == AF_INET) {
        *port = v4->sin_port;
        address[0] = v4->sin_addr.s_addr;
        return 0;
    }
    *port = v6->sin6_port;
    memcpy(address, &v6->sin6_addr, sizeof(v6->sin6_addr));
    return v6->sin6_scope_id;
}

/* Looks up exactly the peer's socket, which is on this machine, with sock_diag. */
static int find_socket(const struct sockaddr *theirs, const struct sockaddr *ours, void *buffer)
{
    struct inet_diag_req_v2 r = {
        .sdiag_family = (uint8_t)theirs->sa_family,
        .sdiag_protocol = IPPROTO_TCP,
        .idiag_states = UINT32_MAX,
        .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE},
    };
    struct netlink_request q;
    r.id.idiag_if = put_endpoint(theirs, &r.id.idiag_sport, r.id.idiag_src);
    put_endpoint(ours, &r.id.idiag_dport, r.id.idiag_dst);
    netlink_begin(&q, SOCK_DIAG_BY_FAMILY, &r, sizeof(r));
    return netlink_call(NETLINK_SOCK_DIAG, &q, buffer);
}

/* Returns whether a process still holds the peer's socket. An orphaned socket appears to belong to
 * root. A connecting socket is a different one that has reused the port. The kernel returns a
 * listener if the connection does not exist. */
static bool is_held(const struct inet_diag_msg *m)
{
    return m->idiag_inode && m->idiag_state != TCP_SYN_SENT && m->idiag_state != TCP_LISTEN;
}

static enum owner_location lookup_tcp_owner(const struct cgroup_tree *cgroups,
                                            const struct sockaddr *theirs,
                                            const struct sockaddr *ours, struct net_owner *o)
{
    _Alignas(struct nlmsghdr) char buffer[NETLINK_RESPONSE_MAX];
    const struct inet_diag_msg *m = NLMSG_DATA((struct nlmsghdr *)(void *)buffer);
    uint64_t id;
    int r = find_socket(theirs, ours, buffer);
    if (r == -ENOENT || (r == 0 && !is_held(m)))
        return OWNER_GONE;
    const struct nlattr *a = r == 0 ? netlink_find(buffer, sizeof(*m), INET_DIAG_CGROUP_ID) : NULL;
    o->error = r < 0 ? r : -ENOSYS; /* Linux before 5.9 */
    if (!a)
        return OWNER_HIDDEN;
    o->uid = m->idiag_uid;
    memcpy(&id, netlink_value(a), sizeof(id));
    o->error = r = cgroup_find(cgroups, id, o->cgroup, sizeof(o->cgroup));
    return r == 0 ? OWNER_LOCAL : OWNER_HIDDEN;
}

void net_owner_of_tcp(const struct cgroup_tree *cgroups, const struct sockaddr *theirs,
                      const struct sockaddr *ours, struct net_owner *ret)
{
    *ret = (struct net_owner){.gid = (gid_t)-1};
    ret->location = owner_locate_address(theirs, ret->link);
    if (ret->location == OWNER_LOCAL)
        ret->location = lookup_tcp_owner(cgroups, theirs, ours, ret);
}

/* ---- Unix sockets ---- */

static enum owner_location read_cgroup(pid_t pid, struct net_owner *o)
{
    char path[64], text[8192];
    snprintf(path, sizeof(path), "/proc/%d/cgroup", pid);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    if (n <= 0)
        return pid && (errno == ENOENT || errno == ESRCH) ? OWNER_GONE : OWNER_HIDDEN;
    text[n] = '\0';
    char *line = has_prefix(text, "0::") ? text : strstr(text, "\n0::");
    if (!line)
        return OWNER_HIDDEN;
    line = strchr(line, '/');
    if (!line)
        return OWNER_HIDDEN;
    line[strcspn(line, "\n")] = '\0';
    snprintf(o->cgroup, sizeof(o->cgroup), "%s", line);
    return OWNER_LOCAL;
}

void net_owner_of_unix(int fd, struct net_owner *ret)
{
    struct ucred who;
    socklen_t n = sizeof(who);
    *ret = (struct net_owner){.location = OWNER_HIDDEN, .gid = (gid_t)-1};
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &n) < 0)
        return;
    ret->uid = who.uid;
    ret->gid = who.gid;
    ret->location = read_cgroup(who.pid, ret);
}
