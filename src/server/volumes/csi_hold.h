// SPDX-License-Identifier: Apache-2.0
/* Keeps the ID and the name of external storage from other namespaces while a call that reads or
 * deletes it may still be carried out. Otherwise the storage could be deleted meanwhile, another
 * namespace could create its own under the same ID, and the call would act on that.
 *
 * A hold belongs to one call. Only the plugin's clear response to that call ends it, or else its
 * expiry; no other request does. It grants no access. Everything runs on the event loop. */
#pragma once
#include "server/volumes/csi_operation.h"

/* Stores a hold for the operation's next call, and then calls `next`. Call it without any wait
 * after the check of the caller's access. csi_operation_call() ends the hold. */
void csi_hold_take(struct csi_operation *op, const char *plugin_id, const char *external_id,
                   bool is_snapshot, void (*next)(struct csi_operation *op));
/* Returns whether op->volume's namespace may register the external volume, whatever the token.
 * Otherwise the call has failed, because a call of another namespace holds the volume. */
bool csi_hold_allows_registration(struct csi_operation *op, const struct snap *snap,
                                  const char *external_id);
/* Returns whether no call can still create the copy. Otherwise the call has failed. */
bool csi_hold_allows_abandonment(struct csi_operation *op, const struct snap *snap,
                                 const struct csi_owner *copy);
