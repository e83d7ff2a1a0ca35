// SPDX-License-Identifier: Apache-2.0
/* The token with which the target of a move reads a volume from its source. The source has it
 * checked by the leader, so it is valid only while that volume moves to that target. */
#pragma once
#include "model/node.h"
#include "model/volume.h"
#include "rpc/rpc.h"

struct snap;

/* `source` is the node v->from_node. Returns NULL when memory is short. */
const char *volume_move_token(struct arena *a, const struct volume *v, const struct node *source);

/* Returns the number of the file with which the nodes test whether they share the directory. A task
 * cannot guess it, and a repeated attempt uses the same one. `source` may be NULL. */
int64_t volume_move_marker(const struct volume *v, const struct node *source);

/* Refuses a new node that has the ID of a purged one from another pool, as long as that ID would
 * give it the data of a volume, or a say in which copy is deleted. */
int volume_move_check_new_node(const struct snap *snap, const struct node *n, struct err *err);

/* Handles HostVolume.CheckMove, whose AuthToken is the token to check. */
void volume_move_handle_check(void *impl, struct rpc_call *call);
