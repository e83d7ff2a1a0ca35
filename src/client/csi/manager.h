// SPDX-License-Identifier: Apache-2.0
/* Supervises the node's CSI plugins, and carries out the steps of claims that the servers assign to
 * this node. The manager does nothing until the node has had a plugin. Everything runs on the event
 * loop, and the callbacks run from the manager's own timers. See docs/csi-internals.md. */
#pragma once
#include "client/csi/mount_record.h"
#include "client/env/env.h"

/* This describes how the allocation of a claim uses its volume. */
struct csi_use {
    bool exists;    /* Its tasks may run now or later. */
    bool may_mount; /* The servers have confirmed the allocation since the machine started. */
    bool is_stopping;
    bool has_processes; /* A task that mounts the volume is running. */
};

struct csi_manager_ops {
    struct csi_use (*find_use)(struct client_env *env, const struct csi_claim *c);
    /* Another node may have the volume now, so the allocation must end at once. */
    void (*revoke)(struct client_env *env, const struct csi_claim *c);
    /* The mount is dead, and is replaced once the tasks that have it are restarting. */
    void (*restart_users)(struct client_env *env, const struct csi_claim *c);
    /* The result of csi_manager_check_mount() or csi_manager_needs_plugin() may have changed. */
    void (*mounts_changed)(struct client_env *env);
    /* The result of csi_manager_fill_node() has changed. */
    void (*instances_changed)(struct client_env *env);
};

/* Loads the records of an earlier agent. Returns 0 or a negative errno. */
int csi_manager_create(struct client_env *env, const struct csi_manager_ops *ops,
                       struct csi_manager **ret, struct err *err);
/* All instances must have been removed. Mounts stay. Accepts NULL and returns NULL. */
struct csi_manager *csi_manager_free(struct csi_manager *m);
/* Call this once the allocations are restored. */
void csi_manager_start(struct csi_manager *m);
/* Call this when the result of `find_use` may have changed. */
void csi_manager_wake(struct csi_manager *m);
/* Adds copies of the instances and the mounts to a registration. Returns 0 or -ENOMEM. */
int csi_manager_fill_node(const struct csi_manager *m, struct arena *a, struct node *n);
/* Handles ClientCSI.Call. */
void csi_manager_handle_call(struct csi_manager *m, struct rpc_call *call);

/* --- mounts --- */

/* Returns 0 if a task may start with the volume. Otherwise `err` gets the failure, if any, and the
 * result is -EINPROGRESS while the mount is only being verified, -EAGAIN while it does not exist,
 * or -ENODEV if it never will. `is_new_start` has an existing mount verified. */
int csi_manager_check_mount(struct csi_manager *m, const struct allocation *x,
                            const char *volume_id, bool is_new_start, struct err *err);
/* Returns the record, which is valid until control returns to the event loop, or NULL. */
const struct csi_mount_record *csi_manager_find_mount(const struct csi_manager *m,
                                                      const struct uuid *alloc_id,
                                                      const char *volume_id);
/* Returns whether a plugin of this allocation has to outlive users that are stopping, or any users.
 */
bool csi_manager_needs_plugin(struct csi_manager *m, const struct uuid *alloc_id,
                              bool awaits_all_users);

/* --- instances, each of which is one attempt of a plugin's task --- */

struct csi_instance_spec {
    const struct csi_plugin_config *config;
    struct uuid alloc_id;
    uint64_t age; /* Among healthy instances, the one with the highest value is used. */
    const char *socket_path;
    bool has_own_root;
    /* `problem` is NULL if the instance has become healthy. `is_overdue` says that it never has,
     * and that its health_timeout is over. */
    void (*health_cb)(void *ctx, const char *problem, bool is_overdue);
    void *ctx;
};

/* Copies the spec. Returns NULL if memory is short. */
struct csi_local_instance *csi_instance_add(struct csi_manager *m,
                                            const struct csi_instance_spec *spec);
/* Accepts NULL and returns NULL. */
struct csi_local_instance *csi_instance_remove(struct csi_local_instance *x);
