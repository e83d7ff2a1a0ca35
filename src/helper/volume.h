// SPDX-License-Identifier: Apache-2.0
/* What a directory may take of its file system: the quota of a project (ext4, XFS) or of a
 * subvolume (btrfs). */
#pragma once
#include "helper/message.h"

/* HELPER_LIMIT. *ret_used: what it takes, the limit applied. -EOPNOTSUPP: the file system has no
 * quota that is enforced. */
int volume_limit(const struct helper_volume *v, int64_t *ret_used, struct err *err);
