// SPDX-License-Identifier: Apache-2.0
/* Finds out whether the kernel would drop a signal for process 1 of a PID namespace. Its signal
 * masks alone do not tell, because they omit the signals for which it is waiting in sigwait(). */
#pragma once

struct signal_probe {
    char before[8192], after[8192]; /* These are /proc/PID/status around the read of `wchan`. */
    char wchan[128];                /* The process sleeps in this kernel function, or it is "0". */
};

enum signal_fate {
    SIGNAL_ARRIVES,
    SIGNAL_MAY_BE_DROPPED, /* The masks say so, but the process was not seen asleep. */
    SIGNAL_IS_DROPPED
};

/* Reads from the process's directory in /proc, which may be -1. Call it before the signal is sent,
 * which may reset its handler. It is async-signal-safe. */
void signal_probe_take(int proc_dir, struct signal_probe *ret);
enum signal_fate signal_probe_judge(const struct signal_probe *probe, int sig);
