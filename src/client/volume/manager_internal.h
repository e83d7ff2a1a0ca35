// SPDX-License-Identifier: Apache-2.0
/* The private state of the volume manager (volume_manager.h), shared by its source files. Each
 * volume with a record is a known_volume. Each operation on one is a volume_change, which
 * manager_request.c queues and manager_change.c carries out. Use it only on the event loop. */
#pragma once
#include "client/volume/backend.h"
#include "client/volume/backend_unit.h"
#include "client/volume/plugin_run.h"
#include "client/volume/volume_manager.h"
#include "rpc/messages_volume.h"

struct known_volume {
    struct list node;
    struct arena *a; /* Owns the record. */
    struct volume_record *record;
    bool available;               /* The volume is usable and is advertised to the servers. */
    struct volume_change *change; /* The change in progress, or NULL. */
    char *failure;                /* Why the volume is unavailable, or NULL if that is not known. */
    bool is_missing;              /* The failure is -ENOMEDIUM, and so quotes no plugin. */
};

struct volume_manager {
    struct client_env *env;
    const struct volume_manager_ops *ops;
    /* Callbacks for the manager's other files. `dispatch` starts the changes that can start.
     * `check_ready` reports that a part of the startup work has finished, perhaps the last; do not
     * call it from inside volume_manager_start(). */
    void (*dispatch)(struct volume_manager *mgr), (*check_ready)(struct volume_manager *mgr);
    char *dir;                  /* The directory of the records. */
    struct record_store *store; /* NULL until the first write. */
    struct list volumes, changes;
    struct backend_fingerprint *fingerprint; /* The backend fingerprint in progress, or NULL. */
    struct arena *backends_arena;
    struct smap backends; /* The version of each available backend, by name. */
    int64_t warned_usage; /* The thin pool's usage at the last warning, in units of FULL_STEP. */
    unsigned retries;
    size_t leftovers; /* The number of an earlier agent's units that are still being stopped. */
    struct client_timer *startup_timer;
    /* The manager's progress:
     *   fingerprinted  the first backend fingerprint is done
     *   started        startup has begun
     *   listed         an earlier agent's units are gone, so changes may run
     *   ready          tasks may start
     *   cleared        volume_manager_clear() has been called */
    bool fingerprinted, started, listed, ready, cleared;
};

enum change_stage {
    CHANGE_RECORD_INTENT,
    CHANGE_RUN_BACKEND,
    CHANGE_VERIFY,
    CHANGE_COMMIT,
    CHANGE_END
};

struct volume_change {
    struct list node;
    struct volume_manager *mgr; /* NULL once the manager has been freed. */
    enum volume_manager_op op;
    struct rpc_call *call; /* NULL if no caller waits for the result. */
    bool is_requested; /* The servers requested the change, even if the caller has disconnected. */
    struct arena *a;
    struct volume_record *want;  /* The record as it will be after success. */
    struct known_volume *volume; /* NULL while the change is queued. */
    const char *snapshot;
    bool must_exist; /* This and the two markers are copied from node_volume_args. */
    int64_t create_marker, remove_marker;
    bool describes;      /* The response is the record, and nothing is measured. */
    int64_t returned_at; /* It is copied from node_volume_args. */
    bool from_stage, must_be_original, drops_copy,
        vouches;    /* These are copied from node_volume_args. */
    bool redefines; /* The request has something to record, even if it only asks for the usage. */
    int64_t phase;  /* The volume's phase before the change. */
    enum change_stage stage;
    bool begun;
    bool work_pending; /* `work` is queued or running. */
    struct env_work work;
    struct plugin_run *run;
    struct backend_unit *unit;
    struct backend_request request;
    struct backend_result result;
    int code; /* The HTTP status of the error. */
    int error;
    struct err err;
};

/* Starts each queued change whose volume is idle. */
void volume_changes_dispatch(struct volume_manager *mgr);
/* Appends a new change to the manager's `changes`. The caller sets `want`, allocated in the
 * change's arena. */
struct volume_change *volume_change_new(struct volume_manager *mgr, enum volume_manager_op what);
/* Cancels and frees a change. A waiting caller gets an error. */
void volume_change_drop(struct volume_change *ch);
/* Carries out a change if `refused` is 0. A negative value fails it with `ch->err`, and 1 completes
 * it with nothing to do. */
void volume_change_begin(struct volume_change *ch, int refused);
/* Returns whether the change requires that no task uses the volume. */
bool volume_change_is_exclusive(const struct volume_change *ch);

struct known_volume *known_volume_find(const struct volume_manager *mgr, const struct uuid *id);
struct known_volume *known_volume_named(const struct volume_manager *mgr, const char *name);
struct known_volume *known_volume_new(struct volume_manager *mgr, const struct volume_record *r);
void known_volume_free(struct known_volume *v);
/* Replaces the volume's record with a copy of `r`. Returns 0 or -ENOMEM. */
int known_volume_set(struct known_volume *v, const struct volume_record *r);

/* Detects the available backends and plugins, then sets the manager's `fingerprinted`. */
void backend_fingerprint_start(struct volume_manager *mgr);
/* Returns whether the result can change by itself, so that the fingerprint must be repeated. */
bool backend_fingerprint_is_due(const struct volume_manager *mgr);
struct backend_fingerprint *backend_fingerprint_cancel(struct backend_fingerprint *l);
