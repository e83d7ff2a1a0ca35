// SPDX-License-Identifier: Apache-2.0
/* What the hosts of server_moves really run and store, whatever the servers believe. A restore of
 * the servers changes none of it, so the checks judge from these facts. moves_tasks.c and
 * moves_volumes.c change them as a client agent would, and moves_data.c checks each change. All
 * objects live in the world's arena. */
#pragma once
#include "tests/sim/server/world.h"

#define VOLUME_PATH "/srv/volume"
enum { PARTIAL = -1 }; /* This is the version of a copy that has not been filled. */

/* A host's directory for one volume, and the agent's record of it. */
struct volume_copy {
    bool exists;
    bool is_arriving; /* See volume_report for this and `since`. */
    nsec_t since;
    int64_t version;
    bool is_staged; /* The host has received `staged_version`, which is to replace the copy. */
    int64_t staged_version;
};

/* The data of one volume. Each write of a task makes a new version. */
struct volume_data {
    struct volume *definition;
    struct volume_copy copies[HOSTS];
    int64_t newest;
    bool is_doomed;      /* A user's request to delete the volume may have reached the log. */
    bool is_deleted;     /* A user has given up the data, so no rule protects them. */
    bool is_ambiguous;   /* It had several copies at the last restore, and still has. */
    bool was_chosen;     /* The operator has chosen one of its copies. */
    nsec_t orphaned_at;  /* The servers last lacked the node of one of its copies at this time. */
    struct uuid node_id; /* The servers last recorded it on this node. */
    struct uuids users;  /* These allocations have started on it. */
    struct uuids left_users; /* It has left these behind, and their successors must follow it. */
};

/* An allocation that a host has started. The host forgets it when the servers do. */
struct task_run {
    struct uuid alloc_id;
    const char *name;
    int status;
    struct objs mounts; /* Each is a volume_data. */
};

/* An instance with a sticky volume has written to these data. */
struct binding {
    const char *key; /* It names the job's create index, the instance and the volume. */
    struct volume_data *data;
    nsec_t time;
};

extern struct host_facts {
    struct objs volumes;               /* Each is a volume_data. */
    struct objs runs[HOSTS];           /* Each is a task_run. */
    struct objs bindings;              /* They are immutable, and the last one of a key counts. */
    nsec_t down_at[HOSTS];             /* Each host was last seen dead at this time. */
    nsec_t may_return_since[HOSTS];    /* An allocation there could have returned to its disk. */
    nsec_t awaits_return_since[HOSTS]; /* A failed replacement there could have returned. */
    struct uuids original_disks; /* The disks of these allocations go back to a first start. */
    uint32_t broken_disks;       /* These hosts receive volumes, but no ephemeral disks. */
    uint32_t broken_starts;      /* No replacement that a move places starts on these hosts. */
    nsec_t restored_at;          /* It is 0 before the first restore. */
} host_facts;

/* moves_tasks.c */
void tasks_run(struct host *h, const struct snap *snap);
int tasks_update(struct host *h, const struct allocation *x, int status);
/* Returns a task that runs on the host and mounts the volume, or NULL. */
const struct task_run *tasks_find_user(const struct host *h, const struct volume_data *d);
bool tasks_has_original_disk(const struct uuid *alloc_id);
/* Counts the running allocations whose names begin with the prefix. */
int64_t tasks_count_running(const char *prefix);

/* moves_volumes.c. The first two functions return NULL if there is no such volume. */
struct volume_data *volumes_find(const struct uuid *id);
struct volume_data *volumes_find_named(const struct host *h, const char *name);
void volumes_report(const struct host *h, struct arena *a, struct node *n);
/* Returns false for the host with an earlier release, which deletes its old copy before a return.
 */
bool volumes_can_stage(const struct host *h);
void volumes_handle_call(struct host *h, struct rpc_call *call);

/* moves_data.c */
void data_write(struct host *h, const struct task_run *run, struct volume_data *d);
/* Checks that the host may delete or overwrite its copy. */
void data_check_discard(struct host *h, struct volume_data *d);
/* Checks that an instance gets the same sticky volume as before, and remembers that. */
void data_bind(struct host *h, const struct allocation *x, struct volume_data *d);
/* Checks that a displaced instance has followed its volume to these data, and notes the user. */
void data_check_user(struct host *h, const struct allocation *x, struct volume_data *d);
/* Returns the data that the instance's sticky volume must have, or NULL if it may take any. */
const struct volume_data *data_find_bound(const struct job *j, const char *instance,
                                          const char *volume);
void data_check_entry(struct world *w, const struct snap *snap, const struct command *c);
/* Returns whether the last restore has left a volume with two complete copies. */
bool data_has_open_conflict(void);
/* Call it when a snapshot is restored, with the bindings as they were when that was saved. */
void data_note_restore(struct world *w, struct objs bindings);

/* moves_services.c */
/* Returns whether a drain has replaced a healthy allocation with this failed one, and its old node
 * could take the instance back. */
bool moves_awaits_return(const struct world *w, const struct snap *snap,
                         const struct allocation *x);
void moves_check_failed_starts(const struct host *h, const struct snap *snap);
/* Call it while the allocation cannot fetch its disk from that node. */
void moves_check_way_back(const struct host *h, const struct snap *snap, const struct allocation *x,
                          const struct node *source);
/* Registers the newest copy of each volume that the servers have lost or report a conflict for, as
 * the manual advises. Returns whether there was one. */
bool data_resolve_conflicts(struct world *w);
/* Checks that the servers' records match the hosts' directories. All hosts must be up. */
void data_check_at_rest(struct world *w);
