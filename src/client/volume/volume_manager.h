// SPDX-License-Identifier: Apache-2.0
/* Manages the dynamic host volumes that were created or registered on this node. It handles the
 * servers' requests by running a backend (backend.h) or a plugin. Each volume is recorded on disk
 * first, so an agent that was killed at any moment finishes or undoes the operation at its next
 * start. A volume has one change at a time; the others wait. Use it only on the event loop. */
#pragma once
#include "client/env/env.h"

struct volume_manager;

/* Calls from the manager to the client. */
struct volume_manager_ops {
    /* The result of volume_manager_fill_node() has changed. */
    void (*changed)(struct client_env *env);
    void (*ready)(struct client_env *env); /* volume_manager_start() returns true from now on. */
    /* A change has ended, so volume_manager_must_wait() may have turned false. */
    void (*change_done)(struct client_env *env);
    /* Returns a description of what uses the volume on this node, allocated in `a`, or NULL if it
     * is unused. */
    const char *(*user_of)(struct client_env *env, struct arena *a, const char *volume);
    /* Returns whether an allocation that the servers have forgotten still uses the volume. */
    bool (*has_unknown_user)(struct client_env *env, const char *volume);
};

/* Creates the manager and loads the volume records. */
int volume_manager_create(struct client_env *env, const struct volume_manager_ops *ops,
                          struct volume_manager **ret, struct err *err);
/* Fails the calls in progress and frees the manager. Accepts NULL and returns NULL. */
struct volume_manager *volume_manager_free(struct volume_manager *mgr);
/* Starts restoring the recorded volumes. Call it once systemd is reachable; it may be called
 * repeatedly. Returns true once all volumes that can be restored are available, and no task that
 * could use one may start before. A hanging plugin delays this only for a few seconds. */
bool volume_manager_start(struct volume_manager *mgr);
/* Returns whether a task must wait before it mounts the named volume. That is the case while the
 * volume is being restored, during a change that needs exclusive access, and while an allocation
 * that the servers have forgotten still uses it. */
bool volume_manager_must_wait(const struct volume_manager *mgr, const char *name);
/* Returns the named volume according to its record, even if it is not available yet, or NULL. */
const struct host_volume *volume_manager_recorded(const struct volume_manager *mgr, struct arena *a,
                                                  const char *name);
/* Returns why the named volume is unavailable, or NULL. The text is valid until control returns to
 * the event loop. */
const char *volume_manager_failure(const struct volume_manager *mgr, const char *name);
/* Returns whether the volume is known to have all its data here, so no move may overwrite it. */
bool volume_manager_is_complete(const struct volume_manager *mgr, const struct uuid *id);
/* Returns -ENOMEDIUM if the volume's path shows only a bare mount point now. A move must not send
 * that, because the real data are deleted afterwards. It reads the file system. */
int volume_manager_check_directory(const struct volume_manager *mgr, const struct uuid *id,
                                   struct err *err);
/* Returns whether the volume has a project quota. Its limit holds only while its files stay in
 * their project; see launch.keep_projects. */
bool volume_manager_has_quota(const struct volume_manager *mgr, const struct uuid *id);
/* Returns whether the node can create volumes with a project quota. */
bool volume_manager_offers_quota(const struct volume_manager *mgr);
/* Returns whether a plugin has created this node's copy after that time of the servers. A time of
 * creation that is still to come proves nothing, because a clock was wrong. */
bool volume_manager_is_newer(const struct volume_manager *mgr, const struct uuid *id, nsec_t time);
/* Returns whether the volume was created or registered for a namespace other than `ns`. */
bool volume_manager_is_foreign(const struct volume_manager *mgr, const struct uuid *id,
                               const char *ns);
/* Appends a host_volume for each complete volume whose size the node reports (model/volume_size.h).
 * Returns 0 or -ENOMEM. */
int volume_manager_list_measured(const struct volume_manager *mgr, struct arena *a,
                                 struct objs *out);
/* Returns whether volume_manager_list_measured() would find a volume. */
bool volume_manager_has_measured(const struct volume_manager *mgr);
/* Deletes all volumes, when a -dev agent exits. Returns true while that is in progress. */
bool volume_manager_clear(struct volume_manager *mgr);
/* Retries the volumes that are unavailable, whose disks may have appeared. Call it periodically. */
void volume_manager_retry(struct volume_manager *mgr);
/* Detects the available backends and plugins again. */
void volume_manager_fingerprint(struct volume_manager *mgr);
/* Adds the volumes and the attributes of the backends to a node. Returns 0 or -ENOMEM. */
int volume_manager_fill_node(const struct volume_manager *mgr, struct arena *a, struct node *n);

/* MANAGER_OP_FORGET drops a volume's record but keeps its data, which belongs to another node
 * now. */
enum volume_manager_op {
    MANAGER_OP_CREATE,
    MANAGER_OP_REGISTER,
    MANAGER_OP_DELETE,
    MANAGER_OP_SNAPSHOT,
    MANAGER_OP_SNAPSHOT_DELETE,
    MANAGER_OP_RESTORE,
    MANAGER_OP_USAGE,
    MANAGER_OP_FORGET,
    MANAGER_OP_MAX
};
/* Queues the operation that `call` describes in its node_volume_args, and completes the call when
 * it is done. */
void volume_manager_call(struct volume_manager *mgr, enum volume_manager_op what,
                         struct rpc_call *call);
