// SPDX-License-Identifier: Apache-2.0
/* What servers and the node of a volume do together: to make it, to change it, to delete it. The
 * log knows what is to be done before the node is asked, and that it is done only once the node has
 * said so; nodes do nothing twice. So whoever dies, the leader's duty (volume_rules) goes on. On
 * the loop. */
#pragma once
#include "rpc/messages_volume.h"
#include "server/controllers/controller.h"
#include "server/server_internal.h"

enum volume_job {
    VOLUME_MAKE,   /* of a new one: .Create or .Register */
    VOLUME_CHANGE, /* of one that is there */
    VOLUME_REMOVE,
    VOLUME_ROLLBACK, /* to a snapshot: nobody may use it meanwhile */
    VOLUME_TAKE,     /* with its data, from another node */
    VOLUME_ADOPT,    /* Its node describes a volume that the servers have no record of. */
    VOLUME_CHOOSE,   /* The record is replaced by what volume_recovery_choose() has returned. */
};
struct volume_order {
    enum volume_job job;
    const char *method;   /* the node's: "Create" */
    const char *snapshot; /* that it is about; or NULL */
    bool force;           /* VOLUME_REMOVE: even if its node does not answer */
    /* After the node has answered: what it means for the volume. -ENOMEM. */
    int (*fill)(struct arena *a, struct volume *v, const struct volume_order *o,
                const struct node_volume_reply *reply, nsec_t now);
};

/* A `fill`: where the node has it, and how large. */
int volume_take_answer(struct arena *a, struct volume *v, const struct volume_order *o,
                       const struct node_volume_reply *reply, nsec_t now);

/* `v` is copied. The call, which has its reply, ends with it: `done` fills the reply, unless it is
 * NULL. While others work on the volume, the call fails. */
void volume_work(struct server *s, struct rpc_call *call, const struct volume *v,
                 const struct volume_order *o,
                 void (*done)(struct rpc_call *call, const struct volume *v));
/* Proposes a drain's command, which replaces the whole volume. Returns -EAGAIN if that has changed
 * since the drain looked at it, or is being changed. `ctx` is the server. */
duty_proposer volume_propose_move;
/* A call of the method `name` of the volume's node, still to be invoked. NULL: memory. */
struct rpc_call *volume_question(struct server *s, const struct volume *v, const char *name,
                                 const char *snapshot);
/* Ends all work when the leadership is lost. The next leader goes on from what the log says. */
void volume_works_depose(struct server *s);
/* At the end: nobody waits for nodes any more. */
void server_end_volumes(struct server *s);

extern const struct duty_rules volume_rules; /* ctx: the server */

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct volume_works *volume_works_new(struct arena *a);
