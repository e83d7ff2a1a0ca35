// SPDX-License-Identifier: Apache-2.0
/* The path of a control group (v2) by its ID, which is its directory's inode number. An ID is never
 * given twice and no group moves, so what was found once is remembered. */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct cgroup_tree {
    const char *root; /* mount point */
    const char
        *last; /* "nomad.slice": a group at the top that has many below it is searched last */
};

/* "/system.slice/ssh.service", cut to the room. -ENOENT: it has ended, or is outside of what is
 * mounted. Any thread. */
int cgroup_find(const struct cgroup_tree *t, uint64_t id, char *ret, size_t size);
