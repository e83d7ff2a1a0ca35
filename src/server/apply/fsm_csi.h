// SPDX-License-Identifier: Apache-2.0
/* Has the parts of the state machine for CSI that other commands use. They do nothing for entries
 * before CSI_FORMAT. */
#pragma once
#include "server/apply/fsm_parts.h"
#include "state/csi.h"

/* --- fsm_csi_claims.c --- */

/* Creates the claims of an allocation that has just been placed. */
void fsm_create_csi_claims(struct fsm_apply *f, const struct job *j, const struct allocation *a);
/* Call this when an allocation is updated in place to that version of its job. */
void fsm_update_csi_claims(struct fsm_apply *f, const struct job *j, const struct allocation *a);
/* After a restore, makes a registering node's claims agree with its `csi_mounts`. `old` is the
 * stored node or NULL. */
void fsm_recover_csi_claims(struct fsm_apply *f, const struct node *old, const struct node *n);
/* Returns copies of the remaining claims, which stay valid while the table changes. */
struct objs fsm_copy_csi_claims(struct fsm_apply *f, struct state_iter *it);

/* --- fsm_csi_plugins.c --- */

/* Removes the instances from a registering node that none of its allocations provides. */
void fsm_verify_csi_instances(struct fsm_apply *f, struct node *n);
/* Updates the plugins of a node that is about to change. `old` may be NULL. */
void fsm_update_node_plugins(struct fsm_apply *f, const struct node *old, const struct node *n);
/* Ends each entry. It follows the jobs of plugins, and deletes the plugins that are unused. */
void fsm_update_job_plugins(struct fsm_apply *f);
/* A system job has no blocked evaluation, so this evaluates those that request a CSI volume. With a
 * namespace, it must be this volume. */
void fsm_evaluate_csi_users(struct fsm_apply *f, const char *ns, const char *volume_id);
/* Evaluates the jobs of the plugins that an ineligible node needs for its mounts. */
void fsm_evaluate_needed_plugins(struct fsm_apply *f, const struct node *n);
/* Call this after an unmount. A plugin's update may have been waiting for capacity on that node. */
void fsm_evaluate_pinned_plugins(struct fsm_apply *f);
/* Call this after a claim has ended. A canceled drain may have left a second instance for it. */
void fsm_evaluate_surplus_plugins(struct fsm_apply *f, const struct uuid *node_id);
