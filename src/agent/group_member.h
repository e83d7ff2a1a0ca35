// SPDX-License-Identifier: Apache-2.0
#pragma once
#include <sys/types.h>

#include "base/clock.h"

/* Returns 1 if the user, or the group `gid` of its process, belongs to the group, and 0 if not. The
 * user database is queried on another thread. If that has not answered after `timeout`, this
 * returns -ETIMEDOUT, and so do further calls for the same IDs, without waiting, until it has. A
 * late answer serves the next call. Any thread may call it, always with the same group. */
int group_has_member(const char *group, uid_t uid, gid_t gid, nsec_t timeout);
