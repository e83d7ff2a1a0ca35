// SPDX-License-Identifier: Apache-2.0
/* Settings of the kernel below /proc/sys/net that bridge networks need. */
#pragma once
#include "base/err.h"

/* Packets are forwarded from now on. ret_closed: nobody but us wanted that since this machine
 * booted, which a file in `dir` remembers. */
int forwarding_begin(const char *dir, bool six, bool *ret_closed, struct err *err);
/* Turned off again if we have turned it on. */
void forwarding_end(const char *dir);
/* Keeps a task that may use raw sockets from changing the host's IPv6 routes. */
void forwarding_ignore_routers(const char *bridge);
/* Mapped ports answer on 127.0.0.1. */
int forwarding_allow_loopback(const char *bridge, struct err *err);
