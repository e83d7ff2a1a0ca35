// SPDX-License-Identifier: Apache-2.0
/* What the agent must know again of allocations after it died: a record each in
 * <data_dir>/client/allocs. */
#pragma once
#include "client/env/record_dir.h"
#include "model/alloc.h"

enum task_fsm_state {
    TFS_WAIT, /* its lifecycle hook has not come */
    TFS_SETUP,
    TFS_STARTING,
    TFS_RUNNING,
    TFS_KILL_DELAY,
    TFS_STOPPING,
    TFS_BACKOFF,
    TFS_DEAD,
    TFS_MAX
};

/* A side-car's, once those that it serves have ended. */
enum restart_due { RESTART_NONE, RESTART_IN_PLACE, RESTART_FROM_HOOK };

/* A signed identity of a task: it outlives the agent, and servers that cannot be reached. */
struct token_record {
    const char *name, *jwt;
    nsec_t since, until; /* until 0: it does not end */
    bool is_due;         /* It is renewed at once, whatever its age. */
    bool is_final;       /* Its issuer does not extend it any more. */
    bool is_unannounced; /* It is newer than the task's process, which has yet to be notified. */
    int64_t granted;     /* lease_term.granted */
};

/* The user of a task's last attempt. A restarted agent does not wait for the user database. */
struct user_record {
    const char *name, *home;
    int64_t uid, gid;
};

struct task_record {
    const char *name;
    struct task_state *state;
    int64_t fsm_state;   /* enum task_fsm_state */
    int64_t restart_due; /* enum restart_due */
    int64_t restart_count;
    nsec_t restart_interval_start, restart_next;
    bool killed, triggered, rerun;
    bool setup_done;           /* artifacts and payload are there: not fetched twice */
    bool stop_requested;       /* of this unit: written before the unit is told to stop */
    const char *unit;          /* this attempt's; "" none */
    struct str invocation_id;  /* 16 bytes once it was started */
    struct objs tokens;        /* token_record */
    struct ints templates;     /* task_runner.told */
    int64_t leased_templates;  /* task_runner.leased_templates */
    struct user_record *user;  /* NULL: root, or not looked up yet */
    struct usage_meter *meter; /* It is NULL before the first start (model/usage.h). */
    nsec_t stop_at;
    bool was_told_to_end; /* task_runner.was_told_to_end */
    bool withdraws_group_services, keeps_services, was_triggered;
};

/* The copy of an ephemeral disk in an allocation's directory (client/alloc/alloc_disk.h). */
struct disk_record {
    int64_t status;             /* enum disk_status */
    uint64_t generation, epoch; /* See struct disk. The epoch is 0 if no server has confirmed it. */
    struct uuid source;         /* The allocation takes or has taken over this one's disk. */
    bool skips_source;    /* Its claim does without the source's data, which stay where they are. */
    bool was_passed_over; /* The instance has gone on with another disk, however old that is. */
};

struct alloc_record {
    struct allocation *alloc; /* as the servers sent it last */
    struct job *job;          /* its job; records_decode() sets alloc->job */
    struct objs tasks;        /* task_record */
    struct alloc_deployment_status *health;
    struct alloc_network_status *network; /* NULL: the host's */
    struct disk_record *disk; /* It is NULL without a disk, and in records of earlier releases. */
    nsec_t disk_kept_until;   /* It is 0 unless the copy is DISK_UNKNOWN. */
    nsec_t received_at;
    bool removed; /* the servers forgot it: only clean-up is left */
    bool timed_out;
    bool setup_unfinished;
    bool is_recovering;  /* One of its tasks has yet to start after a reboot. */
    bool namespace_user; /* alloc_context.namespace_user */
    const char *checks;  /* how they stand, in the words of client/check; NULL: there are none */
    struct strs dropped_services; /* The IDs that the servers may still have, but should not. */
};

extern const struct schema token_record_schema, user_record_schema, task_record_schema,
    disk_record_schema, alloc_record_schema;

#define RECORD_VERSION 1U

void records_encode(const struct alloc_record *r, struct buf *out);
/* -EBADMSG (cut, wrong checksum, no allocation), -EPROTONOSUPPORT (newer version). */
int records_decode(struct arena *a, struct str bytes, struct alloc_record **ret, struct err *err);

/* Calls back for every readable record; each is in an arena the callback takes over. 0 also when
 * the directory is missing. */
typedef void (*records_load_cb)(void *user, struct arena *arena, struct alloc_record *r);
int records_load(const char *dir, records_load_cb cb, void *user, struct err *err);
