// SPDX-License-Identifier: Apache-2.0
/* Has the rules about CSI's access modes, topologies and fencing. All functions are pure. */
#pragma once
#include "model/alloc.h"
#include "model/csi.h"

bool csi_access_mode_is_valid(const char *mode);
bool csi_attachment_mode_is_valid(const char *mode);
bool csi_mode_is_read_only(const char *mode);
/* An ID of a plugin or a volume becomes the name of a directory. */
bool csi_id_is_valid(const char *id);
#define CSI_ID_RULE "at most 128 bytes, no slash or control character, and not \".\" or \"..\""
/* This limits the names and IDs that a plugin gets. The specification allows only 128 bytes. */
enum { CSI_NAME_MAX = 1024 };
#define CSI_NAME_RULE "at most 1024 bytes"

bool csi_volume_is_writable(const struct csi_volume *v);
/* Returns whether a node with this topology, which may be NULL, can access the volume. */
bool csi_volume_is_accessible(const struct csi_volume *v, const struct csi_topology *t);

/* Returns csi_claim.stops_within for the group. */
nsec_t csi_group_stops_within(const struct task_group *g);
/* Appends a waiting csi_claim without an ID for each volume that the group requests. Blocks with
 * the same source share one. The claims borrow from the arguments. Returns 0 or -ENOMEM. */
int csi_claims_for(struct arena *a, const struct task_group *g, const struct allocation *x,
                   struct objs *ret);

static inline bool csi_claim_is_ending(const struct csi_claim *c)
{
    return c->step > CSI_MOUNTED;
}
/* Returns whether the claim must be the only writer, by its own mode or by the capabilities of the
 * volume, which may be NULL. */
bool csi_claim_is_sole_writer(const struct csi_volume *v, const struct csi_claim *c);
/* Returns whether `c` cannot be granted while `holder` has the same volume. */
bool csi_claims_conflict(const struct csi_volume *v, const struct csi_claim *holder,
                         const struct csi_claim *c);

/* Returns whether the plugin's ControllerUnpublishVolume is trusted to end a node's access. `p` may
 * be NULL. */
bool csi_plugin_fences(const struct csi_plugin *p);
