// SPDX-License-Identifier: Apache-2.0
/* Gives a task its listening sockets as sd_listen_fds(3) expects them. A transient unit can receive
 * only its three standard descriptors, so the agent sends the sockets through one of those. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "launcher/launcher.h"
#include "relay/fd_pass.h"

enum { FIRST_LISTEN_FD = 3, SPARE_FD = 64 };

static int move_descriptor(int from, int to)
{
    if ((from == to ? fcntl(to, F_SETFD, 0) : dup2(from, to)) < 0)
        return -errno;
    if (from != to)
        close(from);
    return 0;
}

void listen_fds_receive(void)
{
    char name[16];
    cleanup_fd int channel = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, SPARE_FD);
    int r = channel < 0 ? -errno : 0, fd;
    for (int to = STDOUT_FILENO;
         r == 0 && (r = fd_pass_receive(channel, name, sizeof(name), &fd)) > 0;
         to = MAX(to + 1, FIRST_LISTEN_FD))
        r = move_descriptor(fd, to);
    if (r < 0)
        fail(LAUNCH_EXIT_SANDBOX, "receiving the task's sockets", "", -r);
}

void listen_fds_set_pid(char **env)
{
    static char variables[][32] = {"LISTEN_PID=0", "WATCHDOG_PID=0"};
    for (; *env; env++) {
        for (size_t i = 0; i < sizeof(variables) / sizeof(*variables); i++) {
            if (strcmp(*env, variables[i]) != 0)
                continue;
            const size_t value = strlen(*env) - 1;
            snprintf(variables[i] + value, sizeof(*variables) - value, "%d", (int)getpid());
            *env = variables[i];
        }
    }
}
