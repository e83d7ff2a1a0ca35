// SPDX-License-Identifier: Apache-2.0
/* The state of one operation on a volume. volume_work.c runs its steps, and volume_controller.c
 * starts the operations that no caller is waiting for. */
#pragma once
#include "server/volumes/volume_work.h"

enum step {
    STEP_STORE,   /* the log knows that it is to be made */
    STEP_RESERVE, /* The quota counts the size that it is about to have. */
    STEP_RELEASE, /* The node has failed, so the quota counts the old size again. */
    STEP_CLEAR,   /* Its node deletes an unlisted snapshot of that name, left by a lost answer. */
    STEP_ASK,     /* its node makes or changes it */
    STEP_MARK,    /* The target of a move creates a marker in its directory. */
    STEP_SEEK,    /* The source looks for it: a shared directory must not be copied over itself. */
    STEP_FILL,    /* the target takes the data of the one before: of each snapshot, then its own */
    STEP_KEEP,    /* The target creates a snapshot of the copied data. */
    STEP_SIZE,    /* The target sets the volume's capacity. */
    STEP_SETTLE,  /* the log knows that it is */
    STEP_BACK,    /* the log knows that its data stay where they are */
    STEP_VERIFY,  /* Its node confirms that it has it: the state may be from an old snapshot. */
    STEP_MATCH,   /* The node with the copy says which directory that is. */
    STEP_LEAVE,   /* a node deletes its copy, which is of no more use */
    STEP_LEFT,    /* the log knows that it has */
    STEP_DOOM,    /* the log knows that it is to be deleted */
    STEP_DELETE,  /* its node deletes it */
    STEP_FORGET,  /* the log knows that it is gone */
    STEP_FOUND,   /* The log records where the nodes' reports say that it is. */
    STEP_NOTE,    /* the log knows what went wrong */
    STEP_END,
};

struct work {
    struct list link;      /* server.volume_works */
    struct server *s;      /* NULL: it does not wait any more */
    struct arena *arena;   /* holds this */
    struct rpc_call *call; /* whose it is; NULL: the duty's */
    struct rpc_call *asked;
    nsec_t asked_at;
    struct volume *v;
    struct volume_order o;
    void (*done)(struct rpc_call *call, const struct volume *v);
    size_t snapshot;           /* of STEP_FILL: how many are there */
    struct uuid copy_on;       /* of STEP_LEAVE; zero: nowhere */
    struct volume *before;     /* This is the stored volume if a growth is reserved, or NULL. */
    int64_t inode, birth_time; /* They identify the directory on the volume's own node. */
    bool keep_data;            /* The copy may be that same directory. */
    bool marked;               /* STEP_MARK has created the marker. */
    env_proposed_cb move_cb;   /* volume_propose_move() sets these two. */
    void *move_ctx;
    enum step step;
    const char *method; /* The node is asked this once the leadership is confirmed. */
    bool deposed;       /* Its term has ended, so what it knows about the volume may be outdated. */
    bool noted;
    int code; /* the first thing that went wrong */
    struct err err;
};

/* Returns the operation that is under way for this volume, or NULL. */
struct work *volume_work_find(struct server *s, const struct uuid *id);
/* Registers an operation on a copy of `v`. The caller sets its first step and then continues it.
 * Returns NULL when memory is short. */
struct work *volume_work_new(struct server *s, const struct volume *v,
                             const struct volume_order *o);
/* Runs the current step. The operation frees itself when it ends, which may be within this call. */
void volume_work_continue(struct work *w);
