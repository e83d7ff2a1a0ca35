// SPDX-License-Identifier: Apache-2.0
/* Earlier releases mounted secrets in a task's directory. A container that mounts that directory
 * can rename them, because they are no mount point in its own namespace. This module finds them
 * again. */
#pragma once

#define SECRETS_MOUNT_SOURCE "nomad-secrets"

/* Unmounts every file system with that source below the directory. Returns 0 or a negative errno.
 */
int strays_unmount(int dir);
