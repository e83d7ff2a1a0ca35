// SPDX-License-Identifier: Apache-2.0
/* A whole region in virtual time: servers with their log, disk, state and duties, the client agents
 * that call them, the people who use it, and all that goes wrong between them. */
#pragma once
#include "base/vec.h"
#include "tests/sim/host/box.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/world.h"
#include "tests/support/raft/replica.h"

enum { SERVERS_MAX = 5, AGENTS = 100, RACKS = 5 };
/* Where links end: servers, then racks, each with a part of the agents. */
enum { ENDS = SERVERS_MAX + RACKS };

#define ORPHAN_TIMEOUT (5 * NSEC_MIN) /* client.orphan_timeout of all agents */

struct region;

struct proposal {
    struct raft_entry *entry; /* NULL: the log has it */
    uint64_t index;
    env_proposed_cb cb;
    void *ctx;
};

struct question {
    uint64_t tag;
    void (*cb)(void *ctx, int r);
    void *ctx;
};

struct voter { /* a server */
    struct region *g;
    size_t number;
    struct replica r; /* its part in the log, and its disk */
    struct venv v;    /* its loop, threads and clocks */
    struct server s;
    struct arena *components;
    bool up, turning, writing;
    struct env_timer *tick;
    nsec_t tick_at;
    uint64_t snapshot_every;
    nsec_t ahead; /* its wall clock */
    nsec_t start_at, paused_until, slow_until;
    uint64_t led_term; /* 0: its duties do not run */
    VEC(struct proposal) proposals;
    VEC(struct question) questions; /* is it still the leader? */
    uint64_t asked;
    struct list letters;        /* calls that it has, or has answered just now */
    struct random_stream seeds; /* Each new process and each new disk takes its seed from it. */
    struct random_stream disk_delays;
};

struct client;

/* An allocation that the servers declared lost, and have forgotten since. */
struct given_up {
    struct uuid alloc;
    nsec_t at; /* its last change */
};

/* The data of an allocation that were deleted when their host had been drained. */
struct wiped {
    struct uuid alloc;
    uint64_t owed_until; /* Allocations created after this index have no claim to the data. */
};

struct agent { /* a client agent, and its machine */
    struct region *g;
    struct host *h;
    struct box box;
    struct client *c;                /* NULL: it does not run */
    struct env_timer *start, *death; /* of the agent; NULL: not soon */
    nsec_t off_until;                /* The machine does not boot before this time. */
    size_t server;                   /* whom it calls */
    nsec_t in_touch_since, heard;    /* with, and of, a leader; 0: it is not */
    uint64_t listed;                 /* index of the last list of what is to run there */
    VEC(struct wiped) wiped;         /* whose data went, as people do once a host is drained */
    VEC(struct given_up) given_up;
    struct random_stream crashes, server_choices;
};

/* Hashes of an entry, and of the state after it. 0: not known. */
struct applied {
    uint64_t entry, state;
};

struct region {
    struct world w; /* its `v` is the time outside of servers; its `state` that of some server */
    struct seed seed;
    /* Each action and each fault forks one of these two streams into `w.v.choices`. */
    struct random_stream users, faults;
    struct random_stream server_choices; /* It selects the server that a user calls. */
    struct random_stream links[ENDS + 1]
                              [ENDS + 1]; /* Delays by sender and receiver; ENDS is the users. */
    struct state *empty_state;            /* Users see it while all servers are down. */
    struct voter voters[SERVERS_MAX];
    size_t n;
    struct agent agents[AGENTS];
    bool cut[ENDS][ENDS]; /* from, to */
    nsec_t delay, far;    /* of a message: up to; now and then */
    nsec_t calm;          /* mean time between troubles */
    nsec_t disk_delay;
    nsec_t led_since;            /* somebody leads; 0: nobody */
    VEC(struct applied) applied; /* by index */
    uint64_t acked;              /* index of the last change that somebody was told of */
    unsigned era;                /* of the log: a new one when all servers have lost theirs */
    nsec_t stamped;              /* the latest time in the log */
    unsigned mishaps;            /* of a thousand things that client agents ask of their machines */
    size_t elections, crashes, deaths, calls, lost; /* deaths: of client agents */
    struct buf copy;                                /* of the state, somebody's; empty: none */
    bool restores;                                  /* it may come back */
    nsec_t restored_at;                             /* or begun anew */
    bool blank; /* begun anew, and no copy has come back since */
    bool chaos;
    struct map work;        /* It is work_ledger.c's record of each batch allocation, by ID. */
    struct objs takeovers;  /* These are the claims with which allocations have taken a disk. */
    struct uuids overruled; /* An operator has released or displaced the disks of these. */
    struct uuids survivors; /* These were meant to run when another one's disk was released. */
    struct uuids restored_disks; /* An operator has restored each of these. */
    struct objs writings;        /* It is disk_ledger.c's record of each allocation with a disk. */
    VEC(struct uuid) kept;       /* These were kept copies after the last entry. */
    uint64_t last_token;
};

/* sim.c */
void region_note(const struct region *g, const char *fmt, ...) printf_like(2, 3);
/* Who leads with a state that is complete; NULL: nobody. */
struct voter *region_leader(struct region *g);

/* voter.c */
void voter_init(struct region *g, size_t number);
void voter_free(struct voter *m);
void voter_start(struct voter *m);
void voter_kill(struct voter *m, bool power);
void voter_wipe(struct voter *m); /* its disk is lost, too */
/* Its clock catches up: before anything reaches it from outside. */
void voter_enter(struct voter *m);
void voter_receive(struct voter *m, const struct buf *bytes, bool piece);

/* rules.c: around each entry that a server applies, and now and then */
void rules_before(struct voter *m, const struct raft_entry *e);
void rules_after(struct voter *m, const struct raft_entry *e, const struct fsm_result *r);
void rules_end(struct region *g); /* all has healed */

/* post.c: what travels */
void post_log(struct voter *from, const struct uuid *to, struct buf *bytes, bool piece);
/* A call for that server, and its answer. The caller always hears something: 500 if either is lost.
 */
void post_call(struct region *g, size_t from_end, size_t server, struct rpc_call *call);
/* The server is gone, and what it had. */
void post_drop(struct voter *m);

/* agent.c */
void agent_init(struct region *g, size_t number);
void agent_free(struct agent *m);
size_t agent_end(const struct agent *m);
/* Its drain is over, and its disk is emptied. */
void agent_check_empty(struct agent *m, const struct node *n, uint64_t owed_until);
/* The servers are about to forget it. */
void agent_note_reaped(struct agent *m, const struct allocation *a);
/* What runs on all hosts against what the servers say. */
void agents_check(struct region *g);
void agents_rest(struct region *g);

/* work_ledger.c and disk_ledger.c have the ground truth about batch work and ephemeral disks. Their
 * checks run after an entry has been applied for the first time. */
struct alloc_runner;
struct task_runner;
void work_ledger_task_starts(struct agent *m, const struct alloc_runner *ar,
                             const struct task_runner *tr);
void work_ledger_task_finishes(struct agent *m, const struct unit_name_parts *task);
void work_ledger_agent_dies(struct agent *m, bool loses_power);
void work_ledger_check_entry(struct region *g, const struct command *c);
void disk_ledger_task_starts(struct agent *m, const struct alloc_runner *ar,
                             const struct task_runner *tr);
void disk_ledger_token_is_wiped(struct region *g, uint64_t token);
/* Returns whether an operator has released or restored a disk of the allocation's instance. */
bool disk_ledger_has_decision(const struct region *g, const struct allocation *x);
void disk_ledger_check_entry(struct region *g, const struct command *c, const struct fsm_result *r);

/* steps.c: before the client of that environment has any allocation */
struct client_env;
void steps_let_fail(struct client_env *env);
const char *steps_without_failure(void); /* until now; NULL: there is none */

/* trouble.c */
void trouble_start(struct region *g);
void trouble_end(struct region *g);
/* A copy of a lost state comes back at last, or never: then clients give up what nobody knows. */
void trouble_recover(struct region *g, struct voter *leader);

/* csi_storage.c: the plugins and the storage of --csi, with the rules about writers. */
enum { CSI_HOSTS = 5 };
void csi_storage_reset(struct region *g);
int32_t csi_storage_call(struct box *b, const struct uuid *alloc, const struct csi_request *q,
                         struct arena *a, struct csi_response *ret);
void csi_storage_task_starts(struct agent *m, const struct allocation *x);
void csi_storage_check_unused(struct region *g);
bool csi_storage_report(void); /* It returns false if the seeds have missed an important case. */

/* csi_users.c */
void csi_users_submit_all(struct region *g);
void csi_users_act(struct region *g);
void csi_users_stop_all(struct region *g);
/* Boots the hosts of the plugins, stops all other jobs, and submits the plugins again. */
void csi_users_restore_plugins(struct region *g);
void csi_users_check_running(struct region *g);
void csi_users_check_released(struct region *g);
