// SPDX-License-Identifier: Apache-2.0
/* Finds and unmounts secrets file systems that a task has moved. Earlier releases mounted the
 * secrets tmpfs inside the task directory. A container that mounts that directory can rename the
 * mount point, because it is an ordinary directory in the container's namespace. nomad-helper calls
 * this when the tmpfs is not at its expected path. */
#pragma once

#define SECRETS_MOUNT_SOURCE "nomad-secrets"

/* Unmounts every file system below the directory `dir` whose source is SECRETS_MOUNT_SOURCE.
 * Returns 0 or a negative errno. */
int strays_unmount(int dir);
