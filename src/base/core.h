// SPDX-License-Identifier: Apache-2.0
/* Programs of ours hold secrets of others in memory, so none leaves a core file. To have one all
 * the same: prlimit --core=unlimited --pid PID. Tasks are not their children. */
#pragma once
#include <sys/resource.h>

static inline void leave_no_core(void)
{
    struct rlimit l;
    if (getrlimit(RLIMIT_CORE, &l) < 0)
        return;
    l.rlim_cur = 0;
    (void)setrlimit(RLIMIT_CORE, &l);
}
