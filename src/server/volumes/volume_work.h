// SPDX-License-Identifier: Apache-2.0
/* Runs the operations on a dynamic host volume that involve its node, such as create, update and
 * delete. The intent is written to the Raft log before the node is called, and the completion only
 * after the node has confirmed it. Node operations are idempotent, so volume_controller can resume
 * after any crash. Everything runs on the leader's event loop. */
#pragma once
#include "rpc/messages_volume.h"
#include "server/controllers/controller.h"
#include "server/server_internal.h"

enum volume_job {
    VOLUME_MAKE,   /* Creates or registers a new volume. */
    VOLUME_CHANGE, /* Changes an existing volume. */
    VOLUME_REMOVE,
    VOLUME_ROLLBACK, /* Restores a snapshot. The volume must be unused meanwhile. */
    VOLUME_TAKE,     /* Moves the volume and its data from another node. */
    VOLUME_ADOPT,    /* Its node describes a volume that the servers have no record of. */
    VOLUME_CHOOSE,   /* The record is replaced by what volume_recovery_choose() has returned. */
};
/* Describes an operation for volume_work_start(). */
struct volume_order {
    enum volume_job job;
    const char *method;   /* The node's ClientHostVolume method, such as "Create". */
    const char *snapshot; /* The name of the affected snapshot, or NULL. */
    bool force;           /* VOLUME_REMOVE proceeds even if the node does not respond. */
    /* Updates the volume from the node's response. It may be NULL. Returns 0 or -ENOMEM. */
    int (*fill)(struct arena *a, struct volume *v, const struct volume_order *o,
                const struct node_volume_reply *reply, nsec_t now);
};

/* A `fill` callback that stores the host path and the capacity that the node reports. */
int volume_take_answer(struct arena *a, struct volume *v, const struct volume_order *o,
                       const struct node_volume_reply *reply, nsec_t now);

/* Starts an operation on a copy of `v`, and finishes the call when it ends. call->reply must exist;
 * `done`, unless it is NULL, fills it in on success. The call fails if the volume already has an
 * operation in progress. */
void volume_work(struct server *s, struct rpc_call *call, const struct volume *v,
                 const struct volume_order *o,
                 void (*done)(struct rpc_call *call, const struct volume *v));
/* Proposes a drain's command, which replaces the whole volume. Returns -EAGAIN if the volume has
 * changed since the drain read it, or is being changed. `ctx` is the server. */
duty_proposer volume_propose_move;
/* Builds a call of ClientHostVolume.<name> to the volume's node, for the caller to invoke. Returns
 * NULL if out of memory. */
struct rpc_call *volume_question(struct server *s, const struct volume *v, const char *name,
                                 const char *snapshot);
/* Aborts all operations when leadership is lost. The next leader resumes them from the log. */
void volume_works_depose(struct server *s);
/* Cancels all requests to nodes, at shutdown. */
void server_end_volumes(struct server *s);

extern const struct duty_rules volume_rules; /* Its ctx is the server. */

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct volume_works *volume_works_new(struct arena *a);
