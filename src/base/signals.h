// SPDX-License-Identifier: Apache-2.0
/* Signal names as jobs write them. Pure. */
#pragma once
#include "base/buf.h"

/* "SIGHUP", "hup", "SIGRTMIN+3", "1"; NULL or "": 0. -EINVAL. */
int signal_parse(const char *name, int *ret);
/* "SIGHUP"; "signal 33" for one without a name. */
const char *signal_name(int sig, char buf[24]);
/* `sig` would end any other process, but the kernel keeps it from this one: process 1 of its own
 * PID namespace, which neither handles nor blocks nor ignores it (pid_namespaces(7)). status: the
 * text of its /proc/PID/status. See signal_probe.h for an exception. */
bool signal_is_withheld(struct str status, int sig);
/* Returns the bit of a signal from 1 to 64 in a set of signals. */
static inline uint64_t signal_bit(int sig)
{
    return UINT64_C(1) << (sig - 1);
}
