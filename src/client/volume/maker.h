// SPDX-License-Identifier: Apache-2.0
/* The interface of the built-in backends that create dynamic host volumes: mkdir, quota, btrfs and
 * lvm. A volume's plugin_id selects one of them or an external plugin (plugin.h). The volume
 * manager sends the requests. Every operation must be idempotent, because it may be repeated, even
 * after a crash halfway through. To add a backend, list it in backends.c. */
#pragma once
#include "client/volume/volume_record.h"

struct client_config;

enum maker_verb {
    MAKER_MAKE, /* Creates the volume, or grows an existing one to the new capacity. */
    MAKER_REMOVE,
    MAKER_MEASURE,
    MAKER_SNAPSHOT,
    MAKER_SNAPSHOT_REMOVE,
    MAKER_RESTORE,
    MAKER_PROBE, /* Checks that the host has what a privileged backend needs. */
    MAKER_VERB_MAX
};

struct maker_order {
    enum maker_verb verb;
    const struct volume_record *volume;
    const char *snapshot;                 /* The snapshot's name. */
    const char *volumes_dir;              /* The parent directory of all volumes. */
    const char *run_dir;                  /* The directory with nomad-helper's socket. */
    const char *thin_pool;                /* The LVM thin pool for new volumes. */
    int64_t create_marker, remove_marker; /* For BACKEND_MEASURE; see volume_identity.h. */
};
struct maker_result {
    const char *path; /* The volume's path. The caller presets it if it is known. */
    int64_t capacity; /* In bytes, or 0 for no limit. */
    /* The bytes that the volume or snapshot uses, or -1 if unknown. For BACKEND_PROBE, the usage of
     * the storage pool in percent. */
    int64_t used;
    int64_t inode, birth_time; /* Set for BACKEND_MEASURE; see volume_identity.h. */
    bool marker_done;
    struct strs garbage; /* Directory trees that the caller removes in the background. */
};

struct volume_maker {
    const char *name, *version;
    bool copies; /* A snapshot copies the files, so no task may write meanwhile. */
    bool apart;  /* The backend needs more privileges than the agent has; see backend_unit.h. */
    /* Returns whether the backend works on this host. If this is NULL, it always does. */
    bool (*offered)(const struct client_config *c);
    /* Performs a request, and may block. It runs on a worker thread or, if `privileged`, in its own
     * unit. Results are allocated in `a`. Returns -EOPNOTSUPP if the backend or the file system
     * lacks the operation. */
    int (*run)(const struct maker_order *o, struct arena *a, struct maker_result *ret,
               struct err *err);
};
const struct volume_maker *const *volume_makers(size_t *ret_n);
/* Returns the built-in backend of that name, or NULL. */
const struct volume_maker *volume_maker_find(const char *name);

extern const struct volume_maker volume_maker_mkdir, volume_maker_quota, volume_maker_btrfs,
    volume_maker_lvm;
