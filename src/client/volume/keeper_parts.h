// SPDX-License-Identifier: Apache-2.0
/* Private to the keeper of volumes: what it knows, and a change on its way. */
#pragma once
#include "client/volume/maker.h"
#include "client/volume/maker_unit.h"
#include "client/volume/plugin_run.h"
#include "client/volume/volume_keeper.h"
#include "rpc/messages_volume.h"

struct known_volume {
    struct list node;
    struct arena *a; /* has the record */
    struct volume_record *record;
    bool there;                /* the servers may know it */
    struct volume_change *now; /* under way */
};

struct volume_keeper {
    struct client_env *env;
    const struct volume_keeper_ops *ops;
    /* For what it is made of: others of the changes may begin; something of the start is over,
     * perhaps all of it (not from inside volume_keeper_start()). */
    void (*go_on)(struct volume_keeper *k), (*settle)(struct volume_keeper *k);
    char *dir;                  /* of the records */
    struct record_store *store; /* NULL: nothing was written yet */
    struct list volumes, changes;
    struct maker_look *look; /* under way */
    struct arena *makers_arena;
    struct smap makers; /* version by name */
    int64_t full;       /* that was told of what volumes are made of, in steps */
    unsigned retries;
    size_t leftovers; /* units of an earlier agent's that are told to end */
    struct client_timer *patience;
    bool looked, started, listed, ready, cleared;
};

enum change_step { CHANGE_NOTE, CHANGE_ACT, CHANGE_KEEP, CHANGE_END };

struct volume_change {
    struct list node;
    struct volume_keeper *k; /* NULL: it is gone */
    enum keeper_task what;
    struct rpc_call *call; /* NULL: nobody waits */
    bool is_requested;     /* It came from the servers, even if its caller has left. */
    struct arena *a;
    struct volume_record *want;  /* the volume, as it is once all went well */
    struct known_volume *volume; /* NULL: it waits for its turn */
    const char *snapshot;
    bool must_exist; /* These three are those of node_volume_args. */
    int64_t create_marker, remove_marker;
    bool describes; /* The answer is the record, and nothing is measured. */
    bool redefines; /* The request has something to record, even if it only asks for the usage. */
    int64_t phase;  /* that it had before */
    enum change_step step;
    bool begun;
    bool works; /* the thread pool has it */
    struct env_work work;
    struct plugin_run *run;
    struct maker_unit *unit;
    struct maker_order order;
    struct maker_result result;
    int code; /* HTTP's, of the error */
    int error;
    struct err err;
};

/* keeper_begin.c: begins what can begin. */
void volume_changes_go_on(struct volume_keeper *k);
/* Its place in k->changes is taken; `want` is of the change's arena. */
struct volume_change *volume_change_new(struct volume_keeper *k, enum keeper_task what);
void volume_change_drop(struct volume_change *ch);
/* keeper_change.c: does it. `refused` < 0: it may not begin, and ch->err says why; 1: nothing is to
 * be done. */
void volume_change_begin(struct volume_change *ch, int refused);
/* Only while nobody uses the volume. */
bool volume_change_is_alone(const struct volume_change *ch);

struct known_volume *known_volume_find(const struct volume_keeper *k, const struct uuid *id);
struct known_volume *known_volume_named(const struct volume_keeper *k, const char *name);
struct known_volume *known_volume_new(struct volume_keeper *k, const struct volume_record *r);
void known_volume_free(struct known_volume *v);
/* -ENOMEM. */
int known_volume_set(struct known_volume *v, const struct volume_record *r);

/* maker_look.c: which makers there are, then volume_keeper.looked. */
void maker_look_start(struct volume_keeper *k);
/* Does the answer change by itself? */
bool maker_look_is_due(const struct volume_keeper *k);
struct maker_look *maker_look_cancel(struct maker_look *l);
