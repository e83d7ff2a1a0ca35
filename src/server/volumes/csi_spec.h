// SPDX-License-Identifier: Apache-2.0
/* Validates the CSI volumes that users submit. The functions are pure, and return 0, -EINVAL or
 * -ENOMEM. Terraform stops retrying at certain words, so the errors begin with Nomad's texts. */
#pragma once
#include "base/err.h"
#include "model/csi_call.h"
#include "state/csi.h"

/* Checks a submitted volume and its plugin. If the volume exists, this fills in what the request
 * omits, borrowing from the snapshot. `creates` says that the plugin is to create the storage. */
int csi_spec_prepare(const struct snap *snap, struct csi_volume *v, bool creates, struct err *err);
/* Returns whether the controller has to expand a prepared volume. `old` may be NULL. */
bool csi_spec_expands(const struct csi_volume *old, const struct csi_volume *v);
/* Checks the response to ValidateVolumeCapabilities. */
int csi_spec_check_confirmed(const struct csi_volume *v, const struct csi_response *r,
                             struct err *err);
