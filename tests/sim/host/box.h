// SPDX-License-Identifier: Apache-2.0
/* A machine in virtual time for the client agent of src/client: its systemd, disk, threads, timers
 * and clock. The functions are those of client/env/, systemd/units.h and base/clock_random.c;
 * whoever links these files gets them instead of the real ones. What they ask for takes a while, so
 * an agent can die between any two of its steps. */
#pragma once
#include "base/vec.h"
#include "client/env/env.h"
#include "server/controllers/env.h"
#include "tests/support/random_stream.h"

struct box;
struct box_unit;
struct client;
struct host;
struct rpc_call;

struct box_ops {
    /* A task is to start: for how long its process will run, and its exit code then. 0: until it
     * is stopped. */
    nsec_t (*life)(struct box *b, const struct unit_name_parts *task, int *ret_code);
    void (*stopping)(struct box *b, const struct unit_name_parts *task);        /* one that runs */
    void (*ended)(struct box *b, const struct unit_name_parts *task, int code); /* by itself */
    void (*doubled)(struct box *b,
                    const struct unit_name_parts *task); /* starts, and runs already */
    void (*asked)(struct box *b); /* its agent wants something of it. May be NULL */
    void (*send)(struct box *b, struct rpc_call *call); /* It takes a call to a server. */
    /* The following members may be NULL. */
    void (*answered)(struct box *b, const struct rpc_call *call, bool is_wanted);
    void (*signalled)(struct box *b, const struct unit_name_parts *task);
    void (*describe)(struct box *b, struct arena *a, struct node *n);
};

struct box_record {
    struct uuid alloc;
    struct buf written, durable; /* the latter survives a power cut; empty: there is none */
};

/* Of an allocation whose group takes its data along. */
struct box_data {
    struct uuid alloc;
    bool aside; /* on their way to it */
};

struct box_file {
    struct buf content;
    char path[];
};

struct box {
    struct server_env *world;      /* clock and timers */
    struct random_stream own;      /* The agent draws from it through uuid_random(). */
    struct random_stream timing;   /* box_roll() and box_moment() draw from it. */
    struct random_stream refusals; /* box_refuses() draws from it. */
    const struct box_ops *ops;
    struct host *host;
    struct client *client; /* The agent that has started last. */
    struct map files;      /* box_file, by path */
    unsigned fails;        /* of a thousand things that are asked of it */
    VEC(struct box_unit *) units;
    VEC(struct box_record) records;
    VEC(struct uuid) dirs;     /* of allocations */
    VEC(struct uuid) networks; /* likewise */
    VEC(struct box_data) data;
    nsec_t work_until;            /* When the last work that was queued so far is due. */
    nsec_t dead_agent_work_until; /* The same at the last death of the agent. */
    struct list asks;             /* on their way to systemd, or not answered yet */
};

/* Sets the clocks and random numbers of all code that runs outside of a machine. With NULL, the
 * clocks are the real ones. */
void box_set_outside(struct server_env *env);
/* Whose client agent is called next. NULL: nobody's. */
void box_enter(struct box *b);
struct box *box_here(void);
void box_init(struct box *b, struct server_env *world, const struct box_ops *ops, uint64_t seed,
              uint64_t number);
/* The agent's process has ended. Its queued work may still take effect, but not after any work of
 * the next agent: nomad-helper serves one request at a time, in the order of their arrival. */
void box_agent_died(struct box *b);
/* Nothing runs any more, and what was not synced is lost. Its agent is dead. */
void box_cut_power(struct box *b);
/* Everything is lost. */
void box_free(struct box *b);

/* Calls back with its processes: once for each task that runs. */
void box_each_task(struct box *b,
                   void (*cb)(struct box *b, const struct unit_name_parts *task, void *ctx),
                   void *ctx);

bool box_has_data(const struct box *b, const struct uuid *alloc, bool aside);
void box_set_data(struct box *b, const struct uuid *alloc, bool aside, bool there);
/* The allocation that such a path below its directory is of. */
bool box_parse_aside(const char *path, struct uuid *ret);
bool box_has_network(const struct box *b, const struct uuid *alloc);

/* Returns the real directory in which all agents find their artifact cache empty. */
const char *box_data_dir(void);
/* Returns the content of a file below an allocation's directory, or {0}. */
struct str box_read_file(const struct box *b, const struct uuid *alloc, const char *rel);

/* For the files of this directory. */
void box_remove_file(struct box *b, struct box_file *f);
uint64_t box_roll(struct box *b, uint64_t n); /* 0 .. n-1 */
nsec_t box_moment(struct box *b);             /* that something takes */
bool box_refuses(struct box *b);
struct env_timer *box_later(struct box *b, nsec_t delay, void (*cb)(void *ctx), void *ctx);
void box_forget_records(struct box *b, bool all);
void box_forget_units(struct box *b);
