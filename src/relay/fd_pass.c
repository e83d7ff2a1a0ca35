// SPDX-License-Identifier: Apache-2.0
#include "relay/fd_pass.h"

#include <errno.h>
#include <stddef.h>

union control {
    struct cmsghdr h;
    char space[CMSG_SPACE(sizeof(int))];
};

int fd_pass_address(const char *path, struct fd_address *ret)
{
    size_t n = strlen(path);
    if (n < 2 || (path[0] != '/' && path[0] != '@'))
        return -EINVAL;
    if (n >= sizeof(ret->un.sun_path))
        return -ENAMETOOLONG;
    *ret = (struct fd_address){.un.sun_family = AF_UNIX};
    memcpy(ret->un.sun_path, path, n);
    if (path[0] == '@')
        ret->un.sun_path[0] = '\0';
    ret->len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n);
    return 0;
}

int fd_pass_connect(const struct fd_address *to)
{
    cleanup_fd int s = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (s < 0 || connect(s, (const struct sockaddr *)&to->un, to->len) < 0)
        return -errno;
    return take_fd(&s);
}

int fd_pass_send(int sock, const struct fd_address *to, const char *text, int fd)
{
    return fd_pass_send_bytes(sock, to, text, strlen(text), fd);
}

int fd_pass_send_bytes(int sock, const struct fd_address *to, const void *bytes, size_t n, int fd)
{
    union control control = {.space = {0}};
    struct iovec iov = {.iov_base = (void *)bytes, .iov_len = n};
    struct msghdr m = {.msg_iov = &iov, .msg_iovlen = 1};
    if (to) {
        m.msg_name = (void *)&to->un;
        m.msg_namelen = to->len;
    }
    if (fd >= 0) {
        m.msg_control = &control;
        m.msg_controllen = sizeof(control.space);
        struct cmsghdr *c = CMSG_FIRSTHDR(&m);
        c->cmsg_level = SOL_SOCKET;
        c->cmsg_type = SCM_RIGHTS;
        c->cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(c), &fd, sizeof(fd));
    }
    while (sendmsg(sock, &m, MSG_NOSIGNAL) < 0)
        if (errno != EINTR)
            return -errno;
    return 0;
}

int fd_pass_receive(int sock, char *text, size_t size, int *ret_fd)
{
    union control control;
    struct iovec iov = {.iov_base = text, .iov_len = size - 1};
    struct msghdr m = {.msg_iov = &iov,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = sizeof(control.space)};
    ssize_t n;
    while ((n = recvmsg(sock, &m, MSG_CMSG_CLOEXEC)) < 0)
        if (errno != EINTR)
            return -errno;
    if (n == 0)
        return 0;
    text[n] = '\0';
    *ret_fd = -1;
    struct cmsghdr *c = CMSG_FIRSTHDR(&m);
    if (c && c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_RIGHTS)
        memcpy(ret_fd, CMSG_DATA(c), sizeof(*ret_fd));
    return (int)n;
}
