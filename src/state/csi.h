// SPDX-License-Identifier: Apache-2.0
/* Reads and writes the tables of model/csi.h. Any thread may read a pinned snapshot, and the result
 * is NULL if the object does not exist. Writes belong in a transaction (state/write.h). */
#pragma once
#include "model/csi_rules.h"
#include "state/state.h"

const struct csi_plugin *state_get_csi_plugin(const struct snap *v, const char *id);
const struct csi_volume *state_get_csi_volume(const struct snap *v, const char *ns, const char *id);
const struct csi_owner *state_get_csi_owner(const struct snap *v, const struct uuid *id);
const struct csi_claim *state_get_csi_claim(const struct snap *v, const struct uuid *id);

/* Returns the newest other volume, of any namespace, with the same plugin and external ID. */
const struct csi_volume *state_find_csi_twin(const struct snap *v, const struct csi_volume *volume);

void state_csi_claims_by_volume(struct state_iter *it, const struct snap *v, const char *ns,
                                const char *id);
/* The index is CSI_CLAIMS_BY_ALLOC, CSI_CLAIMS_BY_NODE or CSI_CLAIMS_BY_CONTROLLER. */
void state_csi_claims_by(struct state_iter *it, const struct snap *v, enum state_index index,
                         const struct uuid *id);
void state_nodes_with_csi_plugins(struct state_iter *it, const struct snap *v);
void state_jobs_with_csi_plugins(struct state_iter *it, const struct snap *v);
/* Returns whether another node that is not draining has a healthy controller of the plugin. */
bool state_has_other_csi_controller(const struct snap *v, const struct node *drained,
                                    const char *plugin_id);

/* Returns whether the node, which may be NULL, has no instance of the node plugin but could get
 * one. */
bool state_node_lacks_plugin(const struct snap *snap, const struct node *n, const char *plugin_id,
                             nsec_t now);
/* Counts the plugin's instances on the nodes that are up, and those that its jobs ask for. */
struct csi_counts state_count_csi_instances(const struct snap *v, const char *plugin_id);
/* Returns the node with the lowest ID that has a healthy controller of the plugin, or NULL. With
 * `after`, the search begins behind that ID and wraps around. */
const struct node *state_find_csi_controller(const struct snap *v, const char *plugin_id,
                                             const struct uuid *after);

void state_upsert_csi_plugin(struct state *st, const struct csi_plugin *p);
void state_delete_csi_plugin(struct state *st, const char *id);
/* Returns 0 or -ENAMETOOLONG. */
int state_upsert_csi_volume(struct state *st, const struct csi_volume *v);
void state_delete_csi_volume(struct state *st, const struct csi_volume *v);
void state_upsert_csi_owner(struct state *st, const struct csi_owner *o);
void state_delete_csi_owner(struct state *st, const struct uuid *id);
/* These two also raise the modify index of the claim's volume. */
void state_upsert_csi_claim(struct state *st, const struct csi_claim *c);
void state_delete_csi_claim(struct state *st, const struct csi_claim *c);
