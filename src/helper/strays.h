// SPDX-License-Identifier: Apache-2.0
/* A container that mounts a task's directory can rename `secrets` there, because that is not a
 * mount point in its own namespace. The tmpfs moves along, and this module finds it again. */
#pragma once

#define SECRETS_MOUNT_SOURCE "nomad-secrets"

/* Unmounts every file system with that source below the directory. Returns 0 or a negative errno.
 */
int strays_unmount(int dir);
