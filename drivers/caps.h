// SPDX-License-Identifier: Apache-2.0
/* Linux capabilities by name, and Nomad's rule for those of a task. Pure. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

/* Nomad's default set: Docker's without net_raw. */
#define CAPS_DEFAULT                                                                               \
    (1ULL << 0 | 1ULL << 1 | 1ULL << 3 | 1ULL << 4 | 1ULL << 5 | 1ULL << 6 | 1ULL << 7 |           \
     1ULL << 8 | 1ULL << 10 | 1ULL << 18 | 1ULL << 27 | 1ULL << 29 | 1ULL << 31)
#define CAPS_CHANGE_USER (UINT64_C(1) << 6 | UINT64_C(1) << 7) /* setgid, setuid */

/* Mounts propagate to the host only from a task for which this is true. For any other task the only
 * mounts that could propagate are those made to set it up, and they must stay in the task. */
static inline bool caps_may_mount(uint64_t caps)
{
    return caps >> 21 & 1; /* sys_admin */
}

/* "CHOWN" for 0, and so on; NULL behind the last one. */
const char *caps_name(unsigned number);
/* "chown", "CAP_CHOWN" or "all", in any case, as bits by number. -EINVAL names `option`. */
int caps_parse(const struct strs *names, const char *option, uint64_t *ret, struct err *err);
/* The default set as far as it is allowed, without `drop`, and with `add`. -EPERM: `add` has one
 * that is not allowed. */
int caps_of_task(uint64_t allowed, const struct strs *add, const struct strs *drop, uint64_t *ret,
                 struct err *err);
