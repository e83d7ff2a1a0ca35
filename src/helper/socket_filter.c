// SPDX-License-Identifier: Apache-2.0
#include "helper/socket_filter.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

int socket_filter_forbid_connecting(int fd, struct err *err)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct tcphdr, th_flags)),
        BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TH_SYN | TH_ACK),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TH_SYN | TH_ACK, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    };
    const struct sock_fprog program = {ARRAY_LEN(code), code};
    int is_locked = 0; /* The request may be a repeated one. */
    (void)getsockopt(fd, SOL_SOCKET, SO_LOCK_FILTER, &is_locked, &(socklen_t){sizeof(int)});
    if (!is_locked &&
        (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) < 0 ||
         setsockopt(fd, SOL_SOCKET, SO_LOCK_FILTER, &(int){1}, sizeof(int)) < 0))
        return err_errno(err, -errno, "nomad-helper cannot attach its filter to the socket");
    return 0;
}
