// SPDX-License-Identifier: Apache-2.0
/* Limits the size of a host volume with a project quota (ext4, XFS) or a subvolume quota (btrfs).
 * Runs in nomad-helper. */
#pragma once
#include "helper/message.h"

/* Handles HELPER_LIMIT_VOLUME: applies the limit and stores the volume's usage in bytes in
 * `*ret_used`, or -1 if btrfs does not track it. Returns -EOPNOTSUPP if the file system does not
 * enforce quotas. */
int volume_limit(const struct helper_volume *v, int64_t *ret_used, struct err *err);
