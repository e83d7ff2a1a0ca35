// SPDX-License-Identifier: Apache-2.0
/* Finds the path of a cgroup (v2) from its ID, which is the inode number of its directory.
 * net/owner.h uses this to identify local peers. Results are cached, because IDs are never reused
 * and cgroups never move. Thread-safe. */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct cgroup_tree {
    const char *root; /* The mount point. */
    const char *last; /* A large top-level cgroup that is searched last, such as "nomad.slice". */
};

/* Writes the cgroup's path, such as "/system.slice/ssh.service", truncated to `size`. Returns
 * -ENOENT if the cgroup has been removed or is outside the mounted tree. */
int cgroup_find(const struct cgroup_tree *t, uint64_t id, char *ret, size_t size);
