// SPDX-License-Identifier: Apache-2.0
/* Has the conditions under which a CSI claim takes its next step. The leader's controller acts on
 * them, and the diagnosis explains them. The functions are pure. */
#pragma once
#include "base/hash.h"
#include "sched/rules/csi_fit.h"

/* This is a snapshot with the changes that the controller has decided on so far. A claim that it
 * deletes still counts. */
struct csi_draft {
    const struct snap *snap;
    struct map changed; /* It has the new csi_claim by ID. */
};
/* Works like state_next() for claims. */
const struct csi_claim *csi_draft_next(const struct csi_draft *d, struct state_iter *it);

/* Returns what keeps a waiting claim from being granted. */
struct csi_misfit csi_check_grant(const struct csi_draft *d, const struct csi_claim *c);

/* Returns the time from which the claim may be released although its node has not unmounted the
 * volume. It is INT64_MAX unless the node is lost. */
nsec_t csi_unmount_deadline(const struct snap *snap, const struct csi_claim *c);

/* A restored snapshot may lack claims. Returns whether nodes have yet to report what they have
 * mounted. No claim advances until then. */
bool csi_awaits_reports(const struct snap *snap, nsec_t now);
#define CSI_AWAITS_REPORTS                                                                         \
    "a snapshot was restored, and not all nodes have reported their mounts yet"

/* Once a drain has no time left, it waits this long for each step of a release. */
#define CSI_DRAIN_GRACE NSEC_MIN
/* Returns a claim that the drain of the node waits for, or NULL. Unless `plugin` is NULL, only the
 * claims count that need a plugin of this allocation. */
const struct csi_claim *csi_find_drain_holder(const struct snap *snap, const struct node *n,
                                              const struct allocation *plugin, nsec_t now);
/* Returns whether the allocation's node is draining, and such a claim or a way back needs it. */
bool csi_plugin_is_held(const struct snap *snap, const struct node *n, const struct allocation *x,
                        nsec_t now);
/* Returns a claim on another draining node that needs the controller of `plugin`, because drains
 * are about to stop all controllers. It is NULL if there is none. csi_find_drain_holder() includes
 * it. */
const struct csi_claim *csi_find_remote_holder(const struct snap *snap, const struct node *n,
                                               const struct allocation *plugin, nsec_t now);
/* Returns whether the allocation has the node plugin of a system job that the drain ignores. */
bool csi_plugin_stays(const struct snap *snap, const struct drain_strategy *d,
                      const struct allocation *plugin);
/* Returns whether the allocation's replacement can get its volumes only after it has ended. */
bool csi_excludes_replacement(const struct snap *snap, const struct allocation *x);

/* This says how urgently a claim needs the plugin on its node. */
enum csi_need {
    CSI_NEED_NONE,
    CSI_NEED_PENDING, /* An allocation has yet to get the volume. */
    CSI_NEED_MOUNTED, /* The volume may be mounted, so others may be waiting for its release. */
};
enum csi_need csi_claim_need(const struct snap *snap, const struct csi_claim *c);
/* Returns the greatest need of a node that is up for the node plugin in a group of a system or
 * service job. A needed group can be placed on an ineligible node. A NULL group stands for any. */
enum csi_need csi_node_need(const struct snap *snap, const struct node *n, const struct job *j,
                            const struct task_group *g);
