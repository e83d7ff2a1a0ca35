// SPDX-License-Identifier: Apache-2.0
/* The volumes that were made on this node or registered there. Each is a record on disk before it
 * is anything else, so an agent that was killed at any moment finishes or undoes on its next start
 * what it had begun. A volume has one change at a time; the others wait. Loop thread only. */
#pragma once
#include "client/env/env.h"

struct volume_keeper;

struct volume_keeper_ops {
    void (*news)(struct client_env *env);  /* volume_keeper_add() has others than before */
    void (*ready)(struct client_env *env); /* volume_keeper_start() says true from now on */
    /* A change has ended, so volume_keeper_must_wait() may have turned false. */
    void (*settled)(struct client_env *env);
    /* Who uses it here, for people, in `a`; NULL: nobody. */
    const char *(*user_of)(struct client_env *env, struct arena *a, const char *volume);
    /* Returns whether an allocation that the servers have forgotten is still stopping with it. */
    bool (*has_unknown_user)(struct client_env *env, const char *volume);
};

/* Reads the records. */
int volume_keeper_create(struct client_env *env, const struct volume_keeper_ops *ops,
                         struct volume_keeper **ret, struct err *err);
/* Calls under way fail. Accepts NULL, returns NULL. */
struct volume_keeper *volume_keeper_free(struct volume_keeper *k);
/* Once the units of systemd can be asked for: are all volumes there that can be? Nothing that could
 * use one starts before, but a program that hangs holds up nobody for long. */
bool volume_keeper_start(struct volume_keeper *k);
/* Tells whether the volume of that name is being brought back, is changed in a way that allows no
 * user, or is still used by an allocation that the servers could not count as a writer. */
bool volume_keeper_must_wait(const struct volume_keeper *k, const char *name);
/* Returns the volume of that name as its record has it, even if it is not there yet, or NULL. */
const struct host_volume *volume_keeper_recorded(const struct volume_keeper *k, struct arena *a,
                                                 const char *name);
/* Returns whether the volume is known to have all its data here, so no move may overwrite it. */
bool volume_keeper_is_complete(const struct volume_keeper *k, const struct uuid *id);
/* Its size holds only while its files stay in their project: launch.keep_projects. */
bool volume_keeper_counts(const struct volume_keeper *k, const struct uuid *id);
/* Returns whether the node can make such volumes. */
bool volume_keeper_offers_quota(const struct volume_keeper *k);
/* Returns whether the volume was created or registered for a namespace other than `ns`. */
bool volume_keeper_is_foreign(const struct volume_keeper *k, const struct uuid *id, const char *ns);
/* -dev: no volume stays. True while that is under way. */
bool volume_keeper_clear(struct volume_keeper *k);
/* What could not be there is tried again: its disk may have come. */
void volume_keeper_retry(struct volume_keeper *k);
/* The makers on this machine may be others than before. */
void volume_keeper_look(struct volume_keeper *k);
/* Volumes, and attributes of who makes them, into a node. -ENOMEM. */
int volume_keeper_add(const struct volume_keeper *k, struct arena *a, struct node *n);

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
/* Answers a call with node_volume_args, later. */
void volume_keeper_call(struct volume_keeper *k, enum keeper_task what, struct rpc_call *call);
