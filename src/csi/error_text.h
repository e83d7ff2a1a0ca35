// SPDX-License-Identifier: Apache-2.0
/* Prepares a plugin's error message for users and logs. A plugin may quote the request or the
 * command line of mount(8), so the request's secrets are removed. The functions are pure. */
#pragma once
#include "model/csi_call.h"

enum { CSI_ERROR_TEXT_MAX = 1024 }; /* A text is cut after about this many bytes. */

/* Copies the values of the secrets, and of the mount flags that have the form "key=value". Values
 * of less than four bytes are left out, because they would match by chance. Returns 0 or -ENOMEM.
 */
int csi_collect_secrets(struct arena *a, const struct csi_request *request, struct strs *ret);

/* Appends `text` as one line of UTF-8, with "[REDACTED]" for each literal copy of a secret. */
void csi_format_error_text(struct buf *out, struct str text, const struct strs *secrets);
