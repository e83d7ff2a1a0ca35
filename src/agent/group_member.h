// SPDX-License-Identifier: Apache-2.0
/* Looks up whether a local user is in a Unix group, for the `local_operators` setting. */
#pragma once
#include <sys/types.h>

#include "base/clock.h"

/* Checks membership in the `local_operators` group with a timeout, so that a slow user database
 * (such as LDAP) cannot hang an HTTP thread. The lookup runs on its own thread.
 *
 * Returns 1 if the user belongs to `group` or `gid` is that group, and 0 if not. Returns -ETIMEDOUT
 * after `timeout`; further calls for the same IDs then fail at once until the lookup ends, and its
 * late result serves the next call. Any thread may call this, always with the same group. */
int group_has_member(const char *group, uid_t uid, gid_t gid, nsec_t timeout);
