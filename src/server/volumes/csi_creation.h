// SPDX-License-Identifier: Apache-2.0
/* Records that a plugin is about to copy the data of op->volume's namespace into new storage, so
 * that the copy has an owner even if no response arrives (csi_ownership.h). The record ends when
 * the storage itself is recorded, or when the plugin has refused all requests for it. Everything
 * runs on the event loop. */
#pragma once
#include "server/volumes/csi_operation.h"
#include "server/write.h"

/* Holds the source, stores the record and calls `next`. Fails the call if another namespace has the
 * name. */
void csi_creation_begin(struct csi_operation *op, const char *name, bool is_snapshot,
                        void (*next)(struct csi_operation *op));
/* Returns the ID of the record under op->volume's name, which the command that stores the volume
 * has to delete. It is zero if the servers have no such records, or if memory is short. */
struct uuid csi_creation_id(const struct csi_operation *op);
/* Works like csi_operation_failed(), and withdraws the request after a clear refusal. */
bool csi_creation_failed(struct csi_operation *op, const struct csi_response *response,
                         const char *context);
/* Deletes the record of an unconfirmed volume with that ID or snapshot with that name, and calls
 * `next`. Fails the call if the caller has none, or if it may still be created and the request has
 * no `force`. */
void csi_creation_abandon(struct csi_operation *op, const char *id, server_applied_cb next);
