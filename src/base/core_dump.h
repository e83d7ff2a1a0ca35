// SPDX-License-Identifier: Apache-2.0
/* Sets the soft limit for core dumps to 0. The project's programs call this at startup, because
 * they hold users' secrets in memory. Tasks are not their children and so are not affected. To get
 * a core dump for debugging, run `prlimit --core=unlimited --pid PID`. */
#pragma once
#include <sys/resource.h>

static inline void disable_core_dumps(void)
{
    struct rlimit l;
    if (getrlimit(RLIMIT_CORE, &l) < 0)
        return;
    l.rlim_cur = 0;
    (void)setrlimit(RLIMIT_CORE, &l);
}
