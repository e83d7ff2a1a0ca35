// SPDX-License-Identifier: Apache-2.0
/* Runs the operations on a dynamic host volume that involve its node, such as create, update and
 * delete. The intent is written to the Raft log before the node is called, and the completion only
 * after the node has confirmed it. Node operations are idempotent, so volume_controller can resume
 * after any crash. Everything runs on the leader's event loop. */
#pragma once
#include "rpc/messages_volume.h"
#include "server/controllers/controller.h"
#include "server/server_internal.h"

enum volume_action_type {
    VOLUME_ADD,    /* Creates or registers a new volume. */
    VOLUME_CHANGE, /* Changes an existing volume. */
    VOLUME_REMOVE,
    VOLUME_ROLLBACK, /* Restores a snapshot. The volume must be unused meanwhile. */
    VOLUME_TRANSFER, /* Moves the volume and its data from another node. */
    VOLUME_ADOPT,    /* Its node describes a volume that the servers have no record of. */
    VOLUME_CHOOSE,   /* The record is replaced by what volume_recovery_choose() has returned. */
};
/* Describes an operation for volume_work_start(). */
struct volume_action {
    enum volume_action_type type;
    const char *method;   /* The node's ClientHostVolume method, such as "Create". */
    const char *snapshot; /* The name of the affected snapshot, or NULL. */
    bool force;           /* VOLUME_REMOVE proceeds even if the node does not respond. */
    /* Updates the volume from the node's response. It may be NULL. Returns 0 or -ENOMEM. */
    int (*fill)(struct arena *a, struct volume *v, const struct volume_action *o,
                const struct node_volume_reply *reply, nsec_t now);
};

/* A `fill` callback that stores the host path and the capacity that the node reports. */
int volume_apply_response(struct arena *a, struct volume *v, const struct volume_action *o,
                          const struct node_volume_reply *reply, nsec_t now);

/* Starts an operation on a copy of `v`, and finishes the call when it ends. call->reply must exist;
 * `done`, unless it is NULL, fills it in on success. The call fails if the volume already has an
 * operation in progress. */
void volume_work_start(struct server *s, struct rpc_call *call, const struct volume *v,
                       const struct volume_action *o,
                       void (*done)(struct rpc_call *call, const struct volume *v));
/* Proposes a drain's command, which replaces the whole volume. Returns -EAGAIN if the volume has
 * changed since the drain read it, or is being changed. `ctx` is the server. */
controller_proposer volume_propose_move;
/* Builds a call of ClientHostVolume.<name> to the volume's node, for the caller to invoke. Returns
 * NULL if out of memory. */
struct rpc_call *volume_node_call(struct server *s, const struct volume *v, const char *name,
                                  const char *snapshot);
/* Aborts all operations when leadership is lost. The next leader resumes them from the log. */
void volume_works_abort(struct server *s);
/* Cancels all requests to nodes, at shutdown. */
void volume_works_shutdown(struct server *s);

extern const struct controller_ops volume_controller; /* Its ctx is the server. */

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct volume_works *volume_works_new(struct arena *a);
