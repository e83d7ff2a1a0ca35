// SPDX-License-Identifier: Apache-2.0
/* A cluster in virtual time, and the rules that are checked while it suffers. */
#pragma once
#include "tests/sim/seed_range.h"
#include "tests/support/raft/replica.h"
#include "tests/support/random_stream.h"

#define NODES_MAX 7
#define WHEEL 1024    /* milliseconds a packet may travel */
#define SETTLED 20000 /* milliseconds between changes where the servers are left alone */

struct packet {
    size_t to;
    bool piece; /* of a snapshot; else a message */
    struct buf bytes;
};
struct seen { /* an entry somebody persisted */
    uint64_t term, prev_term;
    uint32_t value;
    uint8_t type;
};
/* What others were told by a server, or its state by the log: it must hold after any crash. */
struct word {
    uint64_t term;
    uint64_t vote_term; /* the last in which it voted */
    struct uuid vote;
    uint64_t index, index_term; /* the last entry it vouched for; 0: none, or not known any more */
};
struct node {
    struct replica r;
    struct word word;
    uint64_t left_base; /* the log it had when it went down: terms of left_base and later */
    VEC(uint64_t) left;
    struct raft_config left_config;
    uint64_t left_config_index;
    bool up;
    uint64_t paused_until, start_at, disk_at, slow_until;
    uint64_t loaded_at; /* until then the last batch read back is on its way */
    uint64_t led_term;
    uint64_t met[NODES_MAX];          /* when it could talk with each node last */
    uint64_t near_since, alone_since; /* as a leader: it can, or cannot, talk with a majority */
    uint64_t out_since;               /* as a leader: it is no voter any more */
    uint64_t called_at;               /* when another leader asked it to stand for election */
    bool gets_proposal, gets_read; /* Clients send these in the current millisecond if it leads. */
    struct random_stream links[NODES_MAX]; /* Delay, loss and duplication, by receiver. */
    struct random_stream disk;             /* Delays and group sizes. */
    struct random_stream loop; /* When it applies entries, and which messages a read precedes. */
    struct random_stream downtime; /* How long it stays down after a disk fault. */
};
struct sim {
    uint64_t now; /* milliseconds */
    struct random_stream clients, faults, operator_actions;
    struct random_stream ambushes; /* The faults that wait for a new leader. */
    struct random_stream choices; /* Each fault or change forks one of the streams above into it. */
    size_t n;                     /* nodes, in the configuration or not */
    struct node nodes[NODES_MAX];
    VEC(struct packet) wheel[WHEEL];
    bool cut[NODES_MAX][NODES_MAX];               /* from, to */
    unsigned loss, twice, delay, disk_delay, far; /* per cent, per cent, ms, ms, per cent */
    unsigned calm;                                /* mean ms between troubles */
    unsigned settled;                             /* mean ms between changes of the servers */
    unsigned idle;                                /* mean ms between proposals */
    uint64_t back_at;                             /* a leader that was cut off */
    bool chaos;
    VEC(size_t) leaders;                     /* by term: node + 1 */
    VEC(struct { VEC(struct seen) s; }) log; /* by index */
    VEC(struct seen) applied;                /* by index; term 0 = nobody yet */
    VEC(uint32_t) acked;
    uint64_t known;        /* the highest index whose effect any client has seen */
    uint64_t config_index; /* the latest configuration that is applied somewhere */
    struct raft_config config;
    uint32_t next_value;
    size_t elections, crashes, installs, disk_faults, reads, changes, loads;
    bool verbose;
    char failure[512];
};

/* The first failure counts. */
void sim_fail(struct sim *s, const char *fmt, ...) printf_like(2, 3);
void sim_note(struct sim *s, const char *fmt, ...) printf_like(2, 3);
size_t sim_number(const struct sim *s, const struct node *n);
/* Returns a number below n from `choices`. */
uint64_t sim_roll(struct sim *s, uint64_t n);
/* Draws like sim_roll(), and records the number in the digest of the schedule. Such a draw must not
 * depend on the state of the cluster. */
uint64_t sim_decide(struct sim *s, uint64_t n);
/* Returns the milliseconds for which a server stays down. */
uint64_t sim_downtime(struct random_stream *from);
nsec_t sim_clock(const struct sim *s);
void sim_take_down(struct sim *s, struct node *n, bool power, uint64_t downtime);

/* trouble.c */
void trouble_make(struct sim *s); /* each millisecond of it */
void trouble_new_leader(struct sim *s, struct node *n);

/* rules.c */
/* Sets the replica's callbacks. */
void rules_watch(struct sim *s, struct node *n);
void rules_free(struct sim *s);
void rules_started(struct sim *s, struct node *n);
void rules_stopping(struct node *n);
void rules_leader(struct sim *s, struct node *n);
void rules_look_around(struct sim *s); /* now and then: who leads, and for whom */
/* All healed: every server has everything that was acknowledged before. */
void rules_end(struct sim *s, size_t acked_before);
