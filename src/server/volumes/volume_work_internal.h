// SPDX-License-Identifier: Apache-2.0
/* The state of one operation on a volume. volume_work.c runs its steps, and volume_controller.c
 * starts the operations that no caller is waiting for. */
#pragma once
#include "server/volumes/volume_work.h"

/* Each step is either a log entry or a request to a node. */
enum step {
    STEP_STORE,   /* The log records the new volume as pending. */
    STEP_RESERVE, /* The log reserves the new size in the quota. */
    STEP_RELEASE, /* The node has failed, so the log restores the previous record. */
    STEP_CLEAR,   /* The node deletes an unlisted snapshot of that name, left by a lost response. */
    STEP_EXECUTE, /* The node creates or changes the volume. */
    STEP_MARK,    /* The target of a move creates a marker in its directory. */
    STEP_SEEK,    /* The source looks for it: a shared directory must not be copied over itself. */
    STEP_STAGE,   /* The target stores the source's data beside its old copy. */
    STEP_REPLACE, /* The target gives up its old copy for those data. */
    STEP_PRUNE, /* The target deletes a snapshot of its old copy that the volume has lost since. */
    STEP_FILL,  /* The target copies the source's data: each snapshot, then the volume. */
    STEP_SNAPSHOT,     /* The target creates a snapshot of the copied data. */
    STEP_SIZE,         /* The target sets the volume's capacity. */
    STEP_AWAIT_OTHERS, /* The other volumes of the move are still being copied. */
    STEP_COMMIT,       /* The log records that the operation is complete. */
    STEP_ABORT_MOVE,   /* The log records that the volume stays on the source. */
    STEP_VERIFY,       /* The node confirms that it has the volume, as the state may be outdated. */
    STEP_MATCH,        /* The node with the copy says which directory that is. */
    STEP_DROP_COPY,    /* A node deletes its obsolete copy. */
    STEP_COPY_GONE,    /* The log records that the copy is deleted. */
    STEP_MARK_DELETED, /* The log records the pending deletion or rollback. */
    STEP_DELETE,       /* The node deletes the volume. */
    STEP_FORGET,       /* The log removes the volume. */
    STEP_INSPECT,      /* The node confirms that it has the copy that an operator has chosen. */
    STEP_FOUND,        /* The log records the location that the nodes report. */
    STEP_SAVE_ERROR,   /* The log records the error. */
    STEP_END,
};

struct work {
    struct list link;      /* In server.volume_works. */
    struct server *s;      /* NULL after the server has shut down. */
    struct arena *arena;   /* Holds this struct. */
    struct rpc_call *call; /* The caller's request, or NULL for the controller. */
    /* The request to a node that is in flight, or NULL. */
    struct rpc_call *request;
    nsec_t sent_at;
    struct volume *v;
    struct volume_action o;
    void (*done)(struct rpc_call *call, const struct volume *v);
    size_t snapshot;               /* The number of snapshots that STEP_FILL has copied. */
    struct strs surplus_snapshots; /* STEP_PRUNE has yet to delete these. */
    struct uuid copy_on;           /* The node with the copy to delete, or zero. */
    struct uuids copies_to_drop;   /* A deletion of the volume begins with these kept copies. */
    struct objs companions;        /* Its commit is also that of these works. */
    struct volume *before;         /* The record that STEP_RELEASE restores, or NULL. */
    int64_t inode, birth_time;     /* They identify the directory on the volume's own node. */
    int64_t used;                  /* The target's copy has this size at STEP_MARK, or -1. */
    bool keep_data;                /* The copy may be that same directory. */
    bool marked;                   /* STEP_MARK has created the marker. */
    bool had_snapshots;            /* The record listed some when the operation began. */
    bool is_staged;                /* STEP_STAGE has succeeded. */
    bool awaits_replacement;       /* STEP_REPLACE follows STEP_AWAIT_OTHERS. */
    env_proposed_cb move_cb;       /* volume_propose_move() sets these two. */
    void *move_ctx;
    enum step step;
    const char *method; /* The node method to call once the leadership is confirmed. */
    bool deposed;       /* Leadership was lost, so `v` may be outdated. */
    bool error_saved;
    int code; /* The HTTP status of the first error, or 0. */
    struct err err;
};

/* Returns the operation that is under way for this volume, or NULL. */
struct work *volume_work_find(struct server *s, const struct uuid *id);
/* Registers an operation on a copy of `v`. The caller sets its first step and then continues it.
 * Returns NULL when memory is short. */
struct work *volume_work_new(struct server *s, const struct volume *v,
                             const struct volume_action *o);
/* Returns whether the volume's old copy on that node is to be deleted now. */
bool volume_copy_may_go(const struct snap *snap, const struct volume *v, const struct node *n);
/* Runs the current step. The operation frees itself when it ends, which may be within this call. */
void volume_work_continue(struct work *w);
