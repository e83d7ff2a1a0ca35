// SPDX-License-Identifier: Apache-2.0
/* The interface of the built-in backends that create dynamic host volumes: mkdir, quota, btrfs and
 * lvm. A volume's plugin_id selects one of them or an external plugin (plugin.h). The volume
 * manager sends the requests. Every operation must be idempotent, because it may be repeated, even
 * after a crash halfway through. To add a backend, list it in backends.c. */
#pragma once
#include "client/volume/volume_record.h"

struct client_config;

enum backend_verb {
    /* Creates the volume, or grows an existing one to the new capacity. After
     * VOLUME_PHASE_CREATING, a volume that is gone is not created again, and the result is
     * -ENOMEDIUM. */
    BACKEND_CREATE,
    BACKEND_REMOVE,
    BACKEND_MEASURE,
    BACKEND_SNAPSHOT,
    BACKEND_SNAPSHOT_REMOVE,
    BACKEND_RESTORE,
    BACKEND_PROBE, /* Checks that the host has what a privileged backend needs. */
    BACKEND_VERB_MAX
};

struct backend_request {
    enum backend_verb verb;
    const struct volume_record *volume;
    const char *snapshot;                 /* The snapshot's name. */
    const char *volumes_dir;              /* The parent directory of all volumes. */
    const char *run_dir;                  /* The directory with nomad-helper's socket. */
    const char *thin_pool;                /* The LVM thin pool for new volumes. */
    int64_t create_marker, remove_marker; /* For BACKEND_MEASURE; see volume_identity.h. */
    bool vouches;                         /* It is copied from node_volume_args. */
};
struct backend_result {
    const char *path; /* The volume's path. The caller presets it if it is known. */
    int64_t capacity; /* In bytes, or 0 for no limit. */
    /* The bytes that the volume or snapshot uses, or -1 if unknown. For BACKEND_PROBE, the usage of
     * the storage pool in percent. */
    int64_t used;
    int64_t inode, birth_time; /* Set for BACKEND_MEASURE; see volume_identity.h. */
    /* BACKEND_MEASURE has created or found the marker file. */
    bool marker_done;
    struct strs snapshots; /* BACKEND_MEASURE sets these two for a marker or for `vouches`. */
    bool lists_snapshots;
    struct strs garbage; /* Directory trees that the caller removes in the background. */
};

struct volume_backend {
    const char *name, *version;
    bool copies;     /* A snapshot copies the files, so no task may write meanwhile. */
    bool privileged; /* The backend needs more privileges than the agent has; see backend_unit.h. */
    /* Returns whether the backend works on this host. If this is NULL, it always does. */
    bool (*is_available)(const struct client_config *c);
    /* Performs a request, and may block. It runs on a worker thread or, if `privileged`, in its own
     * unit. Results are allocated in `a`. Returns -EOPNOTSUPP if the backend or the file system
     * lacks the operation. */
    int (*run)(const struct backend_request *req, struct arena *a, struct backend_result *ret,
               struct err *err);
};
const struct volume_backend *const *volume_backends(size_t *ret_n);
/* Returns the built-in backend of that name, or NULL. */
const struct volume_backend *volume_backend_find(const char *name);

extern const struct volume_backend volume_backend_mkdir, volume_backend_quota, volume_backend_btrfs,
    volume_backend_lvm;
