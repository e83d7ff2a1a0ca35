// SPDX-License-Identifier: Apache-2.0
/* Reads and writes the tables of model/enrollment.h. Any thread may read a pinned snapshot, and the
 * result is NULL if the object does not exist. Writes belong in a transaction (state/write.h). */
#pragma once
#include "model/enrollment.h"
#include "state/state.h"

enum { ENROLLMENT_FORMAT = 7 }; /* The log format that introduced these tables. */

const struct cluster_ca *state_cluster_ca(const struct snap *v);
const struct join_token *state_get_join_token(const struct snap *v, const struct uuid *id);
const struct client_certificate *state_get_client_certificate(const struct snap *v,
                                                              const struct uuid *key_id);

/* From this format on, a node of a cluster with a CA has the key with which it last registered in
 * `certificate_key`. A server's own node registers without one, and gets NODE_WITHOUT_KEY. */
enum { NODE_KEY_FORMAT = 12 };
#define NODE_WITHOUT_KEY ((struct uuid){{1}})
/* Returns whether the certificate of the node, which may be NULL, is revoked. Its secret, its
 * identity and the identities of its tasks are invalid then. A node whose key is not recorded yet
 * is recognized by its name. */
bool state_node_is_revoked(const struct snap *v, const struct node *n);

void state_set_cluster_ca(struct state *st, const struct cluster_ca *ca);
void state_upsert_join_token(struct state *st, const struct join_token *t);
void state_delete_join_token(struct state *st, const struct uuid *id);
void state_upsert_client_certificate(struct state *st, const struct client_certificate *c);
void state_delete_client_certificate(struct state *st, const struct uuid *key_id);
/* Deletes all join tokens and the records of all client certificates. */
void state_clear_enrollments(struct state *st);

/* Replaces the three tables of a state that is being restored by those of `current`, if that has a
 * CA. Like the Raft configuration, they describe the machines that exist now. A restore must
 * neither lock those out, nor revive a used token or a revoked certificate. The servers' own
 * management tokens are kept too, and the ACLs stay bootstrapped, because the API is open to the
 * network. */
void state_keep_enrollments(struct state *restored, const struct snap *current);
