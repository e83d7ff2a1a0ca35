// SPDX-License-Identifier: Apache-2.0
/* Protects the data of a dynamic host volume that moves from a source node (volume.from_node) to a
 * target node (volume.node_id). The leader gives the target a move token, which the target presents
 * when it downloads the data. The source verifies the token with HostVolume.CheckMove, which
 * accepts it only while that volume is moving to that target. Any thread may call these
 * functions. */
#pragma once
#include "model/node.h"
#include "model/volume.h"
#include "rpc/rpc.h"

struct snap;

/* Returns the move token, allocated in `a`, or NULL if out of memory. */
const char *volume_move_token(struct arena *a, const struct volume *v, const struct node *source);

/* Returns the number in the name of the move's marker file. Before any data is copied, the target
 * creates this file in the volume. If the source then sees it, both nodes share the directory, for
 * example over NFS. A task cannot guess the number, and a retry gets the same number. `source` may
 * be NULL. */
int64_t volume_move_marker(const struct volume *v, const struct node *source);

/* Checks a node that registers with an unknown ID, which may be that of a purged node. Returns
 * -EBUSY if a volume of another node pool names this ID as its source or target, and is still
 * moving or has old copies to delete. The new node could otherwise obtain the data, or influence
 * which copy is deleted. Returns 0 if the node may register. */
int volume_move_check_new_node(const struct snap *snap, const struct node *n, struct err *err);

/* Handles HostVolume.CheckMove, whose AuthToken is the token to check. */
void volume_move_handle_check(void *impl, struct rpc_call *call);
