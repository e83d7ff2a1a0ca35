// SPDX-License-Identifier: Apache-2.0
/* Size limits for volume backends (backend.h). Setting a quota needs privileges, so nomad-helper
 * does it. */
#pragma once
#include "client/volume/backend.h"
#include "helper/message.h"

/* Returns the size limit that the volume should have, in bytes, or 0 for none. */
int64_t volume_size_of(const struct volume_record *v);
/* Returns -EINVAL if the volume is being resized to less than its `used` bytes. An unchanged size
 * always passes, because root may have exceeded the limit. */
int volume_size_check(const struct volume_record *v, int64_t used, struct err *err);
/* Sends HELPER_LIMIT_VOLUME for `v->path`, which is relative to the volumes directory, and blocks
 * until the helper responds. Stores the bytes in use in `*ret_used`, unless that is NULL. */
int volume_limit_request(const struct backend_request *req, struct arena *a,
                         struct helper_volume *v, int64_t *ret_used, struct err *err);
