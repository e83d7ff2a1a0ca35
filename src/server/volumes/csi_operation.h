// SPDX-License-Identifier: Apache-2.0
/* Lets the handler of a user's request call a CSI controller on its node, and continue with the
 * response. If the user leaves, the request ends. That is safe, because every call can be repeated.
 * Everything runs on the event loop. */
#pragma once
#include "rpc/messages_csi.h"
#include "server/server_internal.h"

/* A request waits this long for claims that are being released or expanded. */
#define CSI_CLAIM_WAIT (30 * NSEC_SEC)

struct csi_operation;
/* The response is in the call's arena, and may be the plugin's error. */
typedef void (*csi_operation_cb)(struct csi_operation *op, const struct csi_response *response);

/* This is the progress of one request. */
struct csi_operation {
    struct csi_reply reply;
    struct server *s;
    struct rpc_call *call;
    const struct csi_args *args;
    size_t next; /* This many of the request's volumes or snapshots have been begun. */
    struct csi_volume *volume; /* This is a copy of the current one. */
    bool creates, is_new, expands, was_deleting;
    bool has_created;    /* The plugin has confirmed the creation of the current volume. */
    uint64_t seen_index; /* The caller's access to the storage was checked at this index. */
    const struct csi_response *refusal;
    void (*authorized)(struct csi_operation *op); /* It continues after a check of the owner. */
    /* These describe the current copy (csi_creation.h). */
    struct csi_owner *copy;
    uint64_t copy_index; /* The request was recorded at this index. It is 0 if it is not. */
    /* These describe the current call to a controller. */
    struct uuid hold;                       /* See csi_hold.h. It is zero if there is none. */
    void (*held)(struct csi_operation *op); /* It continues once the hold is stored. */
    const char *plugin_id;
    const struct csi_request *request;
    struct uuid node_id;
    unsigned attempts;
    csi_operation_cb cb;
};

/* Creates the operation with the call's reply. On error, fails the call and returns NULL. */
struct csi_operation *csi_operation_new(struct server *s, struct rpc_call *call);
static inline struct csi_operation *csi_operation_of(const struct rpc_call *call)
{
    return call->reply;
}

/* Sends a copy of the request. If no controller responds, this fails the call instead of `cb`. */
void csi_operation_call(struct csi_operation *op, const char *plugin_id,
                        const struct csi_request *request, csi_operation_cb cb);
/* Calls `next` with the server and the call after that many nanoseconds. */
void csi_operation_delay(struct csi_operation *op, int64_t delay,
                         void (*next)(void *server, struct rpc_call *call));
/* If the response is an error, this fails the call with the context before it, and returns true. */
bool csi_operation_failed(struct csi_operation *op, const struct csi_response *response,
                          const char *context);
/* These two write to the log without waiting. They do nothing if there is no hold or record. */
void csi_operation_release_hold(struct csi_operation *op);
/* Withdraws the request from the record of its copy. Call it if the plugin has created nothing. */
void csi_operation_withdraw_copy(struct csi_operation *op);
/* Sets op->volume. On error, fails the call and returns false. */
bool csi_operation_load_volume(struct csi_operation *op, const char *id);
/* Adds the secrets of op->volume that `secrets` lacks. On error, fails the call and returns false.
 */
bool csi_operation_add_secrets(struct csi_operation *op, struct smap *secrets);

/* Calls `authorized` if the caller may write in the snapshot's namespace, and fails the call
 * otherwise. The plugin is asked for the source of a snapshot that has no recorded owner. */
void csi_operation_authorize_snapshot(struct csi_operation *op, const char *plugin_id,
                                      const char *id, struct smap secrets,
                                      void (*authorized)(struct csi_operation *op));

/* This is the `also` of the methods that make a plugin act. */
bool csi_allows_plugin(struct rpc_call *call, const struct allocation *alloc);
