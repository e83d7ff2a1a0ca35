// SPDX-License-Identifier: Apache-2.0
#include "systemd/listen_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>

#include "base/str.h"

static int set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value));
}

/* With UDP, SO_REUSEADDR would let another program take the port's traffic. */
static int bind_resolved(const struct addrinfo *to)
{
    cleanup_fd int fd = socket(to->ai_family, to->ai_socktype | SOCK_CLOEXEC, 0);
    if (fd < 0 || (to->ai_family == AF_INET6 && set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0) < 0))
        return -errno;
    if (to->ai_socktype == SOCK_STREAM && set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) < 0)
        return -errno;
    return bind(fd, to->ai_addr, to->ai_addrlen) < 0 ? -errno : take_fd(&fd);
}

static int bind_address(const char *address, int port, bool is_udp)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = is_udp ? SOCK_DGRAM : SOCK_STREAM};
    struct addrinfo *to;
    char service[16];
    snprintf(service, sizeof(service), "%d", port);
    if (getaddrinfo(address, service, &hints, &to) != 0)
        return -EADDRNOTAVAIL;
    const int fd = bind_resolved(to);
    freeaddrinfo(to);
    return fd;
}

int listen_socket_bind(const char *address, int port, bool is_udp)
{
    const int fd = bind_address(isempty(address) ? "::" : address, port, is_udp);
    return fd == -EAFNOSUPPORT && isempty(address) ? bind_address("0.0.0.0", port, is_udp) : fd;
}

int listen_socket_prepare(int fd, uid_t uid, gid_t gid)
{
    if (fchown(fd, uid, gid) < 0 || fcntl(fd, F_SETFL, 0) < 0)
        return -errno;
    return listen(fd, INT_MAX) < 0 && errno != EOPNOTSUPP ? -errno : 0;
}

bool listen_socket_is_spoiled(int udp_fd)
{
    struct sockaddr peer;
    struct pollfd state = {udp_fd, POLLRDHUP};
    return getpeername(udp_fd, &peer, &(socklen_t){sizeof(peer)}) == 0 ||
           (poll(&state, 1, 0) > 0 && (state.revents & POLLRDHUP));
}
