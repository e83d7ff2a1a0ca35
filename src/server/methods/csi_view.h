// SPDX-License-Identifier: Apache-2.0
/* Builds what a caller may see of CSI volumes and plugins. A view is allocated in the call's arena
 * and borrows from the snapshot. The functions return NULL if memory is short. */
#pragma once
#include "rpc/messages_csi.h"
#include "state/csi.h"

struct csi_viewer {
    struct rpc_call *call;
    const struct snap *snap;
    nsec_t now;
    struct diagnoser *diagnoser;
    struct omap counts; /* It caches the csi_counts by plugin. */
};

/* The stubs have only the members that lists show. */
struct csi_volume_view *csi_view_volume_stub(struct csi_viewer *w, const struct csi_volume *v);
struct csi_volume_view *csi_view_volume(struct csi_viewer *w, const struct csi_volume *v);
struct csi_plugin_view *csi_view_plugin_stub(struct csi_viewer *w, const struct csi_plugin *p);
struct csi_plugin_view *csi_view_plugin(struct csi_viewer *w, const struct csi_plugin *p);
/* Returns what the claim waits for, or NULL if there is nothing to say. */
const char *csi_view_claim_status(struct csi_viewer *w, const struct csi_claim *c);
