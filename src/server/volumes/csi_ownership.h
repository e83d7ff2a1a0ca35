// SPDX-License-Identifier: Apache-2.0
/* Decides which of a CSI plugin's external volumes and snapshots a caller may use. A plugin knows
 * nothing of namespaces, so every external ID in a request or a response is checked here.
 *
 * The owner must not depend on a response, which may be lost. Before a plugin copies data, the
 * creation is therefore recorded under its name, and no other namespace may use that name. A
 * hold (csi_hold.h) protects the storage that a call reads or deletes.
 *
 * A check holds for the state that it has seen. Whatever waits afterwards, for a plugin or for the
 * log, is checked again, here or by the state machine.
 *
 * A volume belongs to the namespaces in which it is registered, or else to the one that
 * deregistered it last. Any other volume may be the result of an unconfirmed creation, and belongs
 * to all namespaces that have one. A snapshot belongs to the namespace that created it, or else to
 * all present and former owners of its source. If neither is known, the caller needs access to
 * every namespace that uses the plugin. Everything runs on the event loop. */
#pragma once
#include "base/hash.h"
#include "model/csi_call.h"
#include "rpc/rpc.h"
#include "server/volumes/csi_operation.h"
#include "state/csi.h"

/* This holds one caller's access to one plugin. It borrows from the snapshot of the state. */
struct csi_access {
    /* These have a verdict for each external ID or name that has an owner. */
    struct map volumes, snapshots, volume_names, unconfirmed_volume_names, snapshot_names;
    struct map volume_owners; /* Its verdicts cover the former owners too. */
    const struct csi_owner
        *unconfirmed; /* This is a copy of a volume that the caller may not use. */
    /* The plugin has these IDs under names that are unknown. */
    struct map imported_volumes, imported_snapshots;
    bool covers_plugin; /* The caller has the capability wherever the plugin is used. */
};

/* Looks up the owners, and whether the caller has the capability in their namespaces. If memory is
 * short, the call fails and the result is false. `ret` must be freed in both cases. */
bool csi_access_load(const struct csi_operation *op, const struct snap *snap, const char *plugin_id,
                     enum capability capability, struct csi_access *ret);
/* Does the same for the namespace that is to get new storage. A name or a new ID must not be that
 * of another namespace, even if the caller may write in both. */
bool csi_access_load_for_namespace(const struct csi_operation *op, const struct snap *snap,
                                   const char *plugin_id, const char *ns, struct csi_access *ret);
void csi_access_free(struct csi_access *access);
#define cleanup_csi_access __attribute__((cleanup(csi_access_free)))

bool csi_access_allows_volume(const struct csi_access *access, const char *external_id);
/* An ID without an owner may not exist yet, and belong to anybody by the time it is copied. */
bool csi_access_allows_source(const struct csi_access *access, const char *external_id);
/* Checks the volume that the plugin has just returned for the name. */
bool csi_access_allows_created_volume(const struct csi_access *access, const char *name,
                                      const char *external_id);
/* Returns whether the plugin may copy data into a volume or a snapshot of that name. Many plugins
 * end an ID with the name, so the copy could get an ID that another namespace has registered. */
bool csi_access_allows_name(const struct csi_access *access, const char *name, bool is_snapshot);
/* `source_id` is the external ID of the snapshot's volume according to the plugin, or NULL. */
bool csi_access_allows_snapshot(const struct csi_access *access, const char *id,
                                const char *source_id);
bool csi_access_knows_snapshot(const struct csi_access *access, const char *id);

bool csi_may_use_record(const struct rpc_call *call, const struct snap *snap,
                        const struct csi_owner *o, enum capability capability);

/* Returns a copy of the record with its ID, for CMD_CSI_VOLUME. `ns_index` defaults to that of the
 * present namespace. Without a namespace, it removes the owner. It borrows the strings. Returns
 * NULL on failure. */
struct csi_owner *csi_owner_new(struct arena *a, const struct snap *snap, struct csi_owner o);
