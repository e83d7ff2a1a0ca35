// SPDX-License-Identifier: Apache-2.0
/* Did the limits that were requested arrive in the cgroup? Reading back is the only proof: systemd
 * accepts every limit, whether the kernel's controller is there or not. */
#pragma once
#include "systemd/cpuset.h"
#include "systemd/unit_spec.h"

enum limits_controller {
    LIMITS_CPU = 1 << 0,
    LIMITS_CPUSET = 1 << 1,
    LIMITS_MEMORY = 1 << 2,
    LIMITS_PIDS = 1 << 3,
    LIMITS_IO = 1 << 4,
};

struct limits_wanted {
    struct unit_limits l; /* allowed_cpus and io_path are NULL */
    struct cpuset *cpus;  /* owned; NULL: not asked for */
};

/* A copy, to be forgotten in the end. -ENOMEM. */
int limits_want(const struct unit_limits *l, struct limits_wanted *ret);
void limits_forget(struct limits_wanted *w);
bool limits_any(const struct limits_wanted *w);

/* Number of limits; the file limit i is in, its controller, and whether `w` asks for it. */
size_t limits_n(void);
const char *limits_file(size_t i);
bool limits_asks(const struct limits_wanted *w, size_t i);
/* Pure: does the text of that file say what was asked? The kernel may have rounded it. */
bool limits_applied(const struct limits_wanted *w, size_t i, struct str text);

/* Reads the files below `cgroup`. 0 also when the cgroup is gone already. -EOPNOTSUPP: a controller
 * is missing (*ret_missing has the bits); -EIO: another value is in force. The text names both. */
int limits_check(const char *cgroup, const struct limits_wanted *w, unsigned *ret_missing,
                 struct err *err);
