// SPDX-License-Identifier: Apache-2.0
/* A box is a simulated machine for the real client agent, with its own systemd, disk, thread pool
 * and timers in virtual time. Linking this directory replaces the real functions of client/env,
 * systemd/units.h and base/clock_random.c. Every operation takes virtual time, so an agent can die
 * between any two steps.
 *
 * A simulator calls box_init() for each machine, and box_enter() before it calls that machine's
 * agent. Everything runs on one thread. */
#pragma once
#include "base/vec.h"
#include "client/env/env.h"
#include "model/csi_call.h"
#include "server/controllers/env.h"
#include "tests/support/random_stream.h"

struct box;
struct box_unit;
struct client;
struct host;
struct rpc_call;

/* The callbacks with which a simulator controls and observes a box. */
struct box_ops {
    /* Called when a task starts. Returns its run time, or 0 to run until stopped, and sets its exit
     * code. */
    nsec_t (*task_lifetime)(struct box *b, const struct unit_name_parts *task, int *ret_code);
    /* A running task is being stopped. */
    void (*stopping)(struct box *b, const struct unit_name_parts *task);
    /* A task has exited by itself. */
    void (*ended)(struct box *b, const struct unit_name_parts *task, int code);
    /* A task that is running has been started again. */
    void (*started_twice)(struct box *b, const struct unit_name_parts *task);
    /* The agent has requested a systemd or disk operation. May be NULL. */
    void (*requested)(struct box *b);
    void (*send)(struct box *b, struct rpc_call *call); /* Delivers an RPC call to a server. */
    /* The following members may be NULL. */
    void (*responded)(struct box *b, const struct rpc_call *call, bool is_wanted);
    void (*signalled)(struct box *b, const struct unit_name_parts *task);
    void (*describe)(struct box *b, struct arena *a, struct node *n);
    /* The CSI plugin of this allocation carries out a call. Returns an enum grpc_code. */
    int32_t (*call_plugin)(struct box *b, const struct uuid *alloc, const struct csi_request *q,
                           struct arena *a, struct csi_response *ret);
};

/* A CSI plugin has mounted something at this path. */
struct box_mount {
    char path[256];
    char volume[16];
    bool is_target, is_writable, is_dead, is_fenced;
};

struct box_record {
    struct uuid alloc;
    /* Only `durable` survives a power cut. It is empty before a sync. */
    struct buf written, durable;
    bool has_missed_write; /* A write has failed, so an agent may have found it out of date. */
};

/* The ephemeral disk data of an allocation. */
struct box_data {
    struct uuid alloc;
    uint64_t token;
    bool staged; /* The data is still in the staging directory of a transfer. */
};

struct box_file {
    struct buf content;
    char path[];
};

struct box {
    struct server_env *world;      /* clock and timers */
    struct random_stream own;      /* The agent draws from it through uuid_random(). */
    struct random_stream timing;   /* box_random() and box_latency() draw from it. */
    struct random_stream refusals; /* box_should_fail() draws from it. */
    const struct box_ops *ops;
    struct host *host;
    struct client *client; /* The most recently started agent. */
    struct map files;      /* box_file, by path */
    unsigned failure_rate; /* The number of operations per thousand that fail. */
    VEC(struct box_unit *) units;
    VEC(struct box_record) records;
    VEC(struct uuid) dirs;     /* The allocations that have a directory. */
    VEC(struct uuid) networks; /* The allocations that have a network. */
    VEC(struct box_data) data;
    VEC(struct box_mount) mounts;
    unsigned boots;
    unsigned plugin_failure_rate; /* This many of a hundred calls to CSI plugins go wrong. */
    struct list plugin_calls;
    nsec_t work_until;            /* When the last work that was queued so far is due. */
    nsec_t dead_agent_work_until; /* The value of work_until when the agent last died. */
    struct list requests;         /* The pending requests to systemd. */
};

/* Sets the clocks and random numbers of all code that runs outside of a machine. With NULL, the
 * clocks are the real ones. */
void box_set_outside(struct server_env *env);
/* Selects the machine on which the following code runs, or none with NULL. box_current() returns
 * it. */
void box_enter(struct box *b);
struct box *box_current(void);
void box_init(struct box *b, struct server_env *world, const struct box_ops *ops, uint64_t seed,
              uint64_t number);
/* The agent's process has ended. Its queued work may still take effect, but not after any work of
 * the next agent: nomad-helper serves one request at a time, in the order of their arrival. */
void box_agent_died(struct box *b);
/* Ends all units and discards everything that was not synced. The agent must already be dead. */
void box_cut_power(struct box *b);
/* Frees the machine's contents, including its disk. */
void box_free(struct box *b);

/* Calls `cb` for each running task. */
void box_each_task(struct box *b,
                   void (*cb)(struct box *b, const struct unit_name_parts *task, void *ctx),
                   void *ctx);

/* Stops a running task as `systemctl stop` does. Its program exits with 0. */
void box_stop_from_outside(struct box *b, uint64_t choice);

/* The content of an ephemeral disk is one number, and 0 stands for an empty disk. */
uint64_t box_read_token(const struct box *b, const struct uuid *alloc, bool staged);
bool box_record_has_missed_write(struct box *b, const struct uuid *alloc);
void box_remove_dir(struct box *b, const struct uuid *alloc);
void box_write_token(struct box *b, const struct uuid *alloc, bool staged, uint64_t token);
/* Extracts the allocation ID from the path of a staging directory. Returns false for other
 * paths. */
bool box_parse_staging(const char *path, struct uuid *ret);
struct box_mount *box_find_mount(const struct box *b, const char *path);
size_t box_count_mount_records(const struct box *b);
bool box_runs_alloc(struct box *b, const struct uuid *alloc);
bool box_has_network(const struct box *b, const struct uuid *alloc);

/* Returns the real directory in which all agents find their artifact cache empty. */
const char *box_data_dir(void);
/* Returns the content of a file below an allocation's directory, or {0}. */
struct str box_read_file(const struct box *b, const struct uuid *alloc, const char *rel);

/* The remaining functions are mainly for the files of this directory. */
void box_remove_file(struct box *b, struct box_file *f);
uint64_t box_random(struct box *b, uint64_t n); /* Returns a random number below `n`. */
nsec_t box_latency(struct box *b);              /* Returns a random duration for one operation. */
/* Decides at random whether the next operation fails. */
bool box_should_fail(struct box *b);
struct env_timer *box_later(struct box *b, nsec_t delay, void (*cb)(void *ctx), void *ctx);
void box_forget_records(struct box *b, bool all);
void box_forget_units(struct box *b);
