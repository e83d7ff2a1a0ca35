// SPDX-License-Identifier: Apache-2.0
#include "base/signal_probe.h"

#include <string.h>
#include <unistd.h>

#include "base/read.h"
#include "base/signals.h"

void signal_probe_take(int proc_dir, struct signal_probe *ret)
{
    read_start(proc_dir, "status", ret->before, sizeof(ret->before));
    read_start(proc_dir, "wchan", ret->wchan, sizeof(ret->wchan));
    read_start(proc_dir, "status", ret->after, sizeof(ret->after));
}

/* The counters of context switches are the same only if the process has not woken up meanwhile. */
static bool has_slept_throughout(const struct signal_probe *probe)
{
    static const char counters[] = "\nvoluntary_ctxt_switches:";
    const char *before = strstr(probe->before, counters), *after = strstr(probe->after, counters);
    return *probe->wchan && !streq(probe->wchan, "0") && before && after && streq(before, after);
}

enum signal_fate signal_probe_judge(const struct signal_probe *probe, int sig)
{
    if (!signal_is_withheld(str_of(probe->before), sig) ||
        !signal_is_withheld(str_of(probe->after), sig) || strstr(probe->wchan, "sigtimedwait"))
        return SIGNAL_ARRIVES;
    return has_slept_throughout(probe) ? SIGNAL_IS_DROPPED : SIGNAL_MAY_BE_DROPPED;
}
