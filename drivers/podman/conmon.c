// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/conmon.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/write.h"
#include "drivers/docker/dial.h"

/* A packet has one byte for its stream, and then the output: today at most 8 KiB. */
enum { STREAM_STDERR = 3, PACKET_MAX = 65537 };

int conmon_connect(const char *bundle, uid_t user)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    uid_t peer = 0;
    cleanup_fd int dir = open(bundle, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return -errno;
    /* The real path is too long for an address. */
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d/attach", dir);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0)
        return -errno;
    return dial_peer_user(fd, &peer) == 0 && peer == user ? take_fd(&fd) : -EPERM;
}

bool conmon_copy_output(int fd, int timeout_ms)
{
    static char packet[PACKET_MAX];
    for (;;) {
        struct pollfd p = {.fd = fd, .events = POLLIN};
        const ssize_t n = recv(fd, packet, sizeof(packet), 0);
        if (n > 0)
            write_all(*packet == STREAM_STDERR ? 2 : 1, str_n(packet + 1, (size_t)n - 1));
        else if (n == 0 || errno != EAGAIN)
            return false;
        else if (timeout_ms == 0 || poll(&p, 1, timeout_ms) == 0)
            return true;
    }
}
