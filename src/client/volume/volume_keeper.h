// SPDX-License-Identifier: Apache-2.0
/* Manages the dynamic host volumes that were created or registered on this node. It handles the
 * servers' requests by running a backend (backend.h) or a plugin. Each volume is recorded on disk
 * first, so an agent that was killed at any moment finishes or undoes the operation at its next
 * start. A volume has one change at a time; the others wait. Use it only on the event loop. */
#pragma once
#include "client/env/env.h"

struct volume_keeper;

/* Calls from the manager to the client. */
struct volume_keeper_ops {
    /* The result of volume_manager_fill_node() has changed. */
    void (*news)(struct client_env *env);
    void (*ready)(struct client_env *env); /* volume_manager_start() returns true from now on. */
    /* A change has ended, so volume_keeper_must_wait() may have turned false. */
    void (*settled)(struct client_env *env);
    /* Returns a description of what uses the volume on this node, allocated in `a`, or NULL if it
     * is unused. */
    const char *(*user_of)(struct client_env *env, struct arena *a, const char *volume);
    /* Returns whether an allocation that the servers have forgotten is still stopping with it. */
    bool (*has_unknown_user)(struct client_env *env, const char *volume);
};

/* Creates the manager and loads the volume records. */
int volume_keeper_create(struct client_env *env, const struct volume_keeper_ops *ops,
                         struct volume_keeper **ret, struct err *err);
/* Fails the calls in progress and frees the manager. Accepts NULL and returns NULL. */
struct volume_keeper *volume_keeper_free(struct volume_keeper *k);
/* Starts restoring the recorded volumes. Call it once systemd is reachable; it may be called
 * repeatedly. Returns true once all volumes that can be restored are available, and no task that
 * could use one may start before. A hanging plugin delays this only for a few seconds. */
bool volume_keeper_start(struct volume_keeper *k);
/* Returns whether a task must wait for the named volume: it is being restored, is being changed in
 * a way that allows no user, or is still used by an allocation that the servers could not count as
 * a writer. */
bool volume_keeper_must_wait(const struct volume_keeper *k, const char *name);
/* Returns the named volume according to its record, even if it is not available yet, or NULL. */
const struct host_volume *volume_keeper_recorded(const struct volume_keeper *k, struct arena *a,
                                                 const char *name);
/* Returns whether the volume is known to have all its data here, so no move may overwrite it. */
bool volume_keeper_is_complete(const struct volume_keeper *k, const struct uuid *id);
/* Returns whether the volume has a project quota. Its limit holds only while its files stay in
 * their project; see launch.keep_projects. */
bool volume_keeper_counts(const struct volume_keeper *k, const struct uuid *id);
/* Returns whether the node can create volumes with a project quota. */
bool volume_keeper_offers_quota(const struct volume_keeper *k);
/* Returns whether the volume was created or registered for a namespace other than `ns`. */
bool volume_keeper_is_foreign(const struct volume_keeper *k, const struct uuid *id, const char *ns);
/* Deletes all volumes, when a -dev agent exits. Returns true while that is in progress. */
bool volume_keeper_clear(struct volume_keeper *k);
/* Retries the volumes that are unavailable, whose disks may have appeared. Call it periodically. */
void volume_keeper_retry(struct volume_keeper *k);
/* Detects the available backends and plugins again. */
void volume_keeper_look(struct volume_keeper *k);
/* Adds the volumes and the attributes of the backends to a node. Returns 0 or -ENOMEM. */
int volume_keeper_add(const struct volume_keeper *k, struct arena *a, struct node *n);

/* MANAGER_OP_FORGET drops a volume's record but keeps its data, which belongs to another node
 * now. */
enum keeper_task {
    KEEPER_CREATE,
    KEEPER_REGISTER,
    KEEPER_DELETE,
    KEEPER_SNAPSHOT,
    KEEPER_SNAPSHOT_DELETE,
    KEEPER_RESTORE,
    KEEPER_USAGE,
    KEEPER_FORGET,
    KEEPER_TASK_MAX
};
/* Queues the operation that `call` describes in its node_volume_args, and completes the call when
 * it is done. */
void volume_keeper_call(struct volume_keeper *k, enum keeper_task what, struct rpc_call *call);
