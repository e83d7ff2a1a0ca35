// SPDX-License-Identifier: Apache-2.0
/* Authorizes the data transfer when a volume moves between nodes. The target node reads the volume
 * from the source node with a move token. The source has the leader check the token, so it is valid
 * only while that volume moves to that target. Any thread may call these functions. */
#pragma once
#include "model/node.h"
#include "model/volume.h"
#include "rpc/rpc.h"

struct snap;

/* Returns the move token in `a`, or NULL if out of memory. `source` is the node v->from_node. */
const char *volume_move_token(struct arena *a, const struct volume *v, const struct node *source);

/* Returns the number of the file with which the nodes test whether they share the directory. A task
 * cannot guess it, and a repeated attempt uses the same one. `source` may be NULL. */
int64_t volume_move_marker(const struct volume *v, const struct node *source);

/* Returns -EBUSY for a new node that reuses the ID of a purged node from another pool, as long as
 * that ID would give it a volume's data or influence which copy is deleted. Otherwise returns 0. */
int volume_move_check_new_node(const struct snap *snap, const struct node *n, struct err *err);

/* Handles HostVolume.CheckMove, whose AuthToken is the token to check. */
void volume_move_handle_check(void *impl, struct rpc_call *call);
