// SPDX-License-Identifier: Apache-2.0
/* Has all file system access of client/csi, which the simulation replaces. A mount can hang, so
 * each piece of work on one has its own thread. Nothing is ever removed recursively. */
#pragma once
#include "client/csi/mount_record.h"
#include "client/env/env.h"

enum csi_file_action {
    CSI_FILES_PREPARE,       /* Writes the record, and creates the directories for the calls. */
    CSI_FILES_CHECK,         /* Fails if the mount is dead. For a new one, updates the record. */
    CSI_FILES_MISS_TARGET,   /* Fails if the target exists. */
    CSI_FILES_REMOVE_TARGET, /* This and the next fail if something is still mounted. */
    CSI_FILES_REMOVE_STAGING,
    CSI_FILES_FORGET, /* Removes the record. */
};

struct csi_file_work {
    struct arena *arena; /* It holds this struct and all that it refers to, except `ctx`. */
    enum csi_file_action action;
    const char *state_dir;
    struct csi_mount_record *record;
    /* It is called on the event loop, and the work is freed afterwards. */
    void (*done_cb)(void *ctx, const struct csi_file_work *w);
    void *ctx;
    void *handle;

    int result;
    struct err err;
    bool may_be_fuse;     /* Its daemon can die at any time, so the check has to be repeated. */
    bool is_absent;       /* A new mount has not appeared on the host, but still may. */
    bool is_staging_dead; /* A failed check affects all mounts of the volume. */
};

/* Takes over the work. Returns 0, or -EAGAIN after freeing it. */
int csi_files_start(struct client_env *env, struct csi_file_work *w);
/* Prevents the callback. Accepts NULL and returns NULL. */
struct csi_file_work *csi_files_abandon(struct csi_file_work *w);

/* The remaining functions are synchronous, and touch no mount. */

const char *csi_files_boot_id(struct arena *a);
/* Calls `cb` for each record. Returns 1 if the node has ever had a plugin, 0 or a negative errno.
 */
int csi_files_load(const char *state_dir, record_visit_cb cb, void *user, struct err *err);
/* Creates a plugin's directories, and removes the socket of its last attempt. */
int csi_files_prepare_plugin(const char *base_dir, const char *socket_dir, struct err *err);
void csi_files_remove_socket(const char *socket_dir);
#define CSI_SOCKET "csi.sock"
