// SPDX-License-Identifier: Apache-2.0
/* Restricts a TCP socket that the agent is about to give to a task. The task could use it, or one
 * accepted from it, for an outgoing connection. That would come from the agent's cgroup and perhaps
 * a privileged port, which peers trust. Recent kernels require CAP_NET_ADMIN for the filter. */
#pragma once
#include "base/err.h"

/* Attaches a locked filter that drops SYN-ACK segments, so that only incoming connections are
 * established. */
int socket_filter_forbid_connecting(int fd, struct err *err);
