// SPDX-License-Identifier: Apache-2.0
/* The mount operations with which the launcher builds a task's sandbox. Unless noted, they exit the
 * launcher on failure. They follow no symbolic link on the way to a mount point.
 *
 * Another task can rename the directories of the sandbox's root at any moment. A mount that
 * protects another must therefore be attached relative to that mount's descriptor, never by a path
 * from the root. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/mount_api.h"

#define ATTR_PLAIN (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV)
#define ATTR_DATA (ATTR_PLAIN | MOUNT_ATTR_NOEXEC)
/* Device files still work on a read-only mount, but the task cannot change their owner or mode on
 * the host. */
#define ATTR_DEVICE (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC | MOUNT_ATTR_RDONLY)

/* Reports "<what> <which>" with the text for errno, and exits the launcher. */
_Noreturn void mounts_fail(const char *what, const char *which);

/* Opens a mount point below `base`, creating missing components. On failure, returns -1 and sets
 * errno. */
int mounts_find_target(int base, const char *path, bool is_dir);
/* Returns a detached copy of the mounts at a path, or -1 with errno. */
int mounts_clone(int at, const char *path);
/* Returns a detached copy of the mounts of a volume (systemd/volume_open.h). */
int mounts_clone_volume(const char *source);
/* Creates a file system and returns its detached mount. The options are separated by commas. */
int mounts_create(const char *type, const char *options);
/* Sets attributes on a detached tree and attaches it below `base`, or to `base` itself if the
 * target is empty. The tree stays open. Returns a descriptor of what it covers. */
int mounts_cover(int tree, int base, const char *target, uint64_t attributes);
/* Calls mounts_cover() and then closes both `tree` and the returned descriptor. */
void mounts_attach(int tree, int base, const char *target, uint64_t attributes);
