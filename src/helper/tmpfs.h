// SPDX-License-Identifier: Apache-2.0
/* Mounts and unmounts the tmpfs file systems that keep tasks' secrets off the disk. Runs in
 * nomad-helper. */
#pragma once
#include "helper/message.h"

/* Handles HELPER_MOUNT_TMPFS or HELPER_UNMOUNT_TMPFS. Processes all of the request's directories
 * and returns the first error. */
int tmpfs_handle_request(const struct helper_request *q, struct err *err);
