// SPDX-License-Identifier: Apache-2.0
/* The cgroup of a container, as the kernel has it: dockerd may be away, or have forgotten. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

/* Gives the cgroup of the user's service manager. It is empty for root. */
enum { SCOPE_MANAGER_MAX = 80 };
void scope_of_manager(uid_t user, char ret[SCOPE_MANAGER_MAX]);
/* Gives the slice with the containers of an engine that runs as `user`. For root it is the
 * allocation's, in which this process has its own cgroup, as "/nomad.slice/...". */
bool scope_of_allocation(uid_t user, char ret[4096]);
/* Ends all that is in it. cgroup: an absolute path in the tree. */
void scope_kill(const char *cgroup);
/* The same for a container that dockerd does not believe to have started, by its id; it is beside
 * the cgroup of this process. True: its program had begun all the same. */
bool scope_kill_half_started(uid_t user, const char *prefix, const char *id);
