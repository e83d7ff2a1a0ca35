// SPDX-License-Identifier: Apache-2.0
/* Reports sustained pressure on the CPUs, the memory and the disks, from the kernel's averages over
 * five minutes. Each change registers the node again, so a report ends only at half the threshold.
 */
#include <errno.h>

#include "fingerprint/util.h"

static bool exceeds_threshold(const struct fingerprint_input *in, struct arena *a,
                              const char *resource)
{
    const char *path = arena_printf(a, "/proc/pressure/%s", resource);
    const char *some = path ? fp_line(in, a, path) : NULL;
    const char *average = some ? strstr(some, "avg300=") : NULL;
    const double factor = list_has(nonull(in->reported_pressure), resource) ? 2 : 1;
    return average &&
           strtod(average + strlen("avg300="), NULL) * factor >= (double)in->pressure_threshold;
}

static int detect_pressure(const struct fingerprint_input *in, struct arena *a, struct node *n,
                           struct err *err unused_arg)
{
    static const char *const resources[] = {"cpu", "io", "memory"};
    cleanup_buf struct buf list = {0};
    for (size_t i = 0; in->pressure_threshold > 0 && i < ARRAY_LEN(resources); i++)
        if (exceeds_threshold(in, a, resources[i]))
            buf_printf(&list, "%s%s", list.n ? "," : "", resources[i]);
    return list.failed ? -ENOMEM : fp_set_text(a, n, NODE_PRESSURE_ATTRIBUTE, list.p);
}

const struct fingerprinter fingerprint_pressure = {"pressure", detect_pressure, .changes = true};
