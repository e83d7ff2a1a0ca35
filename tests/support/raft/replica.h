// SPDX-License-Identifier: Apache-2.0
/* One server under test: the step machine, the real log and snapshot files on a disk in memory, and
 * a state that is the list of numbers applied, or the test's own. Disk work waits in a queue, so a
 * test decides when, and whether, it is done. No threads, no clock. */
#pragma once
#include "base/vec.h"
#include "raft-io/transfer.h"
#include "raft-io/wal.h"
#include "raft/raft.h"
#include "tests/support/raft/memfs.h"

struct raft_sink;
struct raft_source;

struct replica_job {
    enum { JOB_APPEND, JOB_ADOPT, JOB_INSTALL } kind;
    struct raft_persist persist;
    uint64_t index, term, log_index, log_term;
};
struct replica_waiter {
    uint64_t index, term;
    uint32_t value;
};
struct replica_read {
    uint64_t seq, index; /* 0: not confirmed yet */
    uint64_t tag;
};
struct replica {
    struct uuid id;
    struct raft_config bootstrap;
    struct memfs disk;
    uint64_t seed, segment_bytes, snapshot_every, trailing;
    size_t batch_entries; /* of one append message */
    size_t memory_bytes;  /* of applied entries */
    size_t piece_max;     /* of a snapshot */
    size_t group;         /* appends that share a write, at most; 0: all that wait */
    /* while it runs */
    struct raft *raft;
    struct raft_hard found; /* on the disk when it started */
    struct wal *wal;
    VEC(struct replica_job) jobs;
    VEC(struct raft_msg) outbox; /* the test takes them */
    VEC(struct replica_waiter) waiting;
    VEC(struct replica_read) reads;
    VEC(struct raft_load) loads;
    VEC(struct raft_event) loaded; /* read, and on their way to the step machine */
    VEC(uint32_t) values;
    uint64_t applied, snap_index, snap_term;
    bool snapping;
    struct raft_shelf shelf;
    struct raft_fetch fetch;
    nsec_t ask_again;
    uint64_t read_seq;
    nsec_t now;
    /* told to the test; may be NULL */
    void *ctx;
    void (*acked_cb)(void *ctx, struct replica *r, uint32_t value);
    void (*applied_cb)(void *ctx, struct replica *r, const struct raft_entry *e);
    void (*persist_cb)(void *ctx, struct replica *r, const struct raft_persist *p);
    void (*sent_cb)(void *ctx, struct replica *r, const struct raft_msg *m);
    void (*read_cb)(void *ctx, struct replica *r, uint64_t tag); /* the state may be read now */
    void (*install_cb)(void *ctx, struct replica *r); /* its log is about to be replaced */
    /* A state of the test's own, changed in applied_cb: into a snapshot, and back. Both or none. */
    int (*save_cb)(void *ctx, struct replica *r, struct raft_sink *to, struct err *err);
    int (*load_cb)(void *ctx, struct replica *r, struct raft_source *from, struct err *err);
    bool (*may_save_cb)(void *ctx, struct replica *r); /* false: no snapshot now. May be NULL */
};
void replica_init(struct replica *r, uint8_t number, uint64_t seed);
void replica_free(struct replica *r);
int replica_start(struct replica *r, nsec_t now, struct err *err); /* reads its disk */
void replica_stop(struct replica *r);                              /* forgets all but its disk */
int replica_event(struct replica *r, struct raft_event *ev);       /* raft_step, effects queued */
int replica_receive(struct replica *r, nsec_t now, const struct raft_msg *m);
int replica_propose(struct replica *r, nsec_t now, uint32_t value);
int replica_propose_config(struct replica *r, nsec_t now, const struct raft_config *c);
int replica_read(struct replica *r, nsec_t now, uint64_t tag);
/* Reads what the step machine asked of the disk for servers that lag; the second gives it an
 * answer. */
int replica_load(struct replica *r, struct err *err);
int replica_loaded(struct replica *r, nsec_t now);
/* 1: this question for a piece of a snapshot is to be sent. */
int replica_ask(struct replica *r, nsec_t now, struct raft_piece *ret);
int replica_take(struct replica *r, nsec_t now, const struct raft_piece *p);
/* Does the first job, or all appends at the head of the queue. < 0: the disk failed and the process
 * would have stopped. */
int replica_disk(struct replica *r, nsec_t now, struct err *err);
/* Returns whether a snapshot is about to replace the state. Nothing is applied until it has. */
bool replica_is_installing(const struct replica *r);
int replica_apply(struct replica *r, nsec_t now, struct err *err);
/* All of it until nothing is left to do: a single server without a network. */
int replica_settle(struct replica *r, nsec_t now, struct err *err);
