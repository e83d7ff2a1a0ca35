// SPDX-License-Identifier: Apache-2.0
/* The mount operations of the sandbox. They end the launcher when they fail, and follow no link.
 *
 * Another task can rename the directories of the root at any moment. So whatever protects a mount
 * must be attached relative to that mount's descriptor, and never by a path from the root. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/mount.h>

#define ATTR_PLAIN (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV)
#define ATTR_DATA (ATTR_PLAIN | MOUNT_ATTR_NOEXEC)
/* Device files work on a read-only mount, but their owner and mode, the host's, cannot change. */
#define ATTR_DEVICE (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC | MOUNT_ATTR_RDONLY)

/* Ends the launcher with errno. */
_Noreturn void mounts_fail(const char *what, const char *which);

/* Opens a mount point below `base` and creates what is missing. Returns -1 with errno. */
int mounts_find_target(int base, const char *path, bool is_dir);
/* Returns a detached copy of the mounts at a path, or -1 with errno. */
int mounts_clone(int at, const char *path);
/* Returns a detached new file system. The options are separated by commas. */
int mounts_create(const char *type, const char *options);
/* Sets attributes on a detached tree and attaches it below `base`, or to `base` itself if the
 * target is empty. The tree stays open. Returns a descriptor of what it covers. */
int mounts_cover(int tree, int base, const char *target, uint64_t attributes);
/* Does the same, and closes both descriptors. */
void mounts_attach(int tree, int base, const char *target, uint64_t attributes);
