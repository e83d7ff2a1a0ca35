// SPDX-License-Identifier: Apache-2.0
/* Decides where an allocation's CSI volumes can be used. The placer, the leader's controller of
 * claims and the diagnosis share these rules. The functions are pure. */
#pragma once
#include "state/csi.h"

enum csi_misfit_kind {
    CSI_FITS,
    CSI_NO_VOLUME,
    CSI_NO_PLUGIN,
    CSI_UNHEALTHY_PLUGIN,
    CSI_OTHER_TOPOLOGY,
    CSI_TOO_MANY_VOLUMES,
    CSI_NO_CONTROLLER,
    CSI_READ_ONLY,
    CSI_IN_USE,
};

struct csi_misfit {
    enum csi_misfit_kind kind;
    const struct csi_claim *claim;   /* This is the claim that does not fit. */
    const struct csi_volume *volume; /* It is NULL if the volume is not registered. */
    const struct csi_claim *holder;  /* It is set with CSI_IN_USE. */
};

/* These are the claims that a new allocation would have. */
struct csi_demand {
    const struct snap *snap;
    struct objs claims;
    const struct csi_volume **volumes; /* It has the volume of each claim. */
    struct csi_misfit everywhere;      /* It does not depend on the node. */
    struct uuid replaced;              /* This allocation's claims end first. It may be zero. */
    const struct task_group *arriving; /* Its node plugins count as being on every node. */
};

/* Returns 0 or -ENOMEM. */
int csi_demand_init(struct csi_demand *d, struct arena *a, const struct snap *snap,
                    const struct job *j, const struct task_group *g, const char *alloc_name);
/* `pending` has the node's claims that are not in the snapshot yet. */
struct csi_misfit csi_demand_check(const struct csi_demand *d, const struct node *n,
                                   struct objs pending);

/* Checks that the node, which may be NULL, has the volume's plugin and can access the volume. */
enum csi_misfit_kind csi_check_node(const struct csi_volume *v, const struct node *n);
/* Returns whether the claims are for more than `limit` different volumes. It reorders them. */
bool csi_claims_exceed(const struct csi_claim **claims, size_t n, int64_t limit);
