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
/* Returns whether the plugin grows volumes with NodeExpandVolume alone. */
bool csi_spec_expands_only_on_nodes(const struct snap *snap, const char *plugin_id);
/* Returns whether `v` names a source that the response to CreateVolume does not confirm. */
bool csi_spec_lacks_source(const struct csi_volume *v, const struct csi_external_volume *created);

/* Returns whether an update must leave the volume's context alone. The specification requires every
 * later call to repeat the context that CreateVolume has returned. */
bool csi_spec_keeps_context(const struct csi_volume *old, bool creates);
/* Sets the volume's context, and returns whether that has dropped any of its values. */
bool csi_spec_replace_context(struct csi_volume *v, struct smap context);
