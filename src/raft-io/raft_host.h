// SPDX-License-Identifier: Apache-2.0
/* Drives the consensus step machine on a libuv loop: proposals in, entries applied in log order,
 * everything durable before it is acknowledged. All functions and all callbacks run on the loop's
 * thread, except those that say "any thread". The log has a thread of its own; each turn's
 * proposals share one write and one fdatasync. Any disk error ends in `fatal`. */
#pragma once
#include <uv.h>

#include "raft/raft.h"
#include "raft-io/fs.h"
#include "raft-io/transfer.h"

struct raft_host;
struct raft_sink;   /* where a snapshot's bytes go */
struct raft_source; /* where they come from, each chunk already verified */

/* 0 or negative errno (sticky); may be called with any size. */
int raft_sink_write(struct raft_sink *s, const void *p, size_t n);
/* Reads up to n bytes; 0 = end, which means the whole snapshot was verified. -EBADMSG, -EIO. */
ssize_t raft_source_read(struct raft_source *s, void *p, size_t n, struct err *err);

struct raft_host_callbacks {
    /* A committed command; called once per index in log order, again from the last snapshot on
     * after a restart. *result (starts NULL) goes to the proposer, else to result_free. Must not
     * fail. */
    void (*apply)(void *ctx, uint64_t index, uint64_t term, const void *entry, size_t n,
                  void **result);
    void (*result_free)(void *ctx, void *result); /* NULL: results need no freeing */
    /* true once this term's first entry is applied, i.e. the state is complete; false when lost. */
    void (*leader_changed)(void *ctx, bool is_leader, uint64_t term);
    /* Pin the state as of `index` (all applied); NULL = not now. Pin and unpin on the loop, write
     * on a worker thread that reads only the pinned state. */
    void *(*snapshot_pin)(void *ctx, uint64_t index, uint64_t term);
    int (*snapshot_write)(void *pin, struct raft_sink *sink, struct err *err);
    void (*snapshot_unpin)(void *ctx, void *pin);
    /* A snapshot as an image that can take the state's place; touches nothing else. Any thread.
     * NULL: err says why. */
    void *(*image_read)(struct raft_source *source, struct err *err);
    /* The state is that now; takes the image. Within open, or when the leader sent a snapshot. */
    void (*image_install)(void *ctx, uint64_t index, uint64_t term, void *image);
    void (*image_free)(void *image); /* one that was not needed */
    /* The process cannot go on (disk error, no memory). Default: log and _exit(RAFT_EXIT_FATAL).
     * If it returns, the host stays dead: nothing more is acknowledged or applied. */
    void (*fatal)(void *ctx, const char *text);
};
#define RAFT_EXIT_FATAL 74 /* EX_IOERR; systemd restarts the unit with back-off */

/* The way to the other servers. What is sent may be lost, late, doubled and out of order; what
 * arrives goes to raft_host_receive() and raft_host_receive_piece(). Arguments are borrowed. */
struct raft_transport {
    void *ctx;
    void (*send)(void *ctx, const struct raft_msg *m); /* to m->to */
    /* Large, and never in the way of messages. */
    void (*send_piece)(void *ctx, const struct raft_piece *p);   /* to p->to */
    void (*set_servers)(void *ctx, const struct raft_config *c); /* at first and after a change */
};

struct raft_host_options {
    const char *dir;          /* created 0700 if missing; NULL: memory only, and the only server */
    const struct raft_fs *fs; /* NULL: the real one */
    struct uuid id;           /* zero: taken from dir, or made up and kept there */
    /* See raft_host_bootstrap(); n == 0: not now. Ignored when dir has a log. */
    struct raft_config bootstrap;
    const struct raft_transport *transport; /* copied; NULL: the only server */
    nsec_t election_timeout, heartbeat;     /* 0: 1 s, 100 ms */
    /* Since the last one; 0: 8192, 64 MiB on disk. Both grow with a snapshot that is larger. */
    uint64_t snapshot_entries, snapshot_bytes;
    uint64_t trailing_entries;               /* kept in the log after one; 0: 10240 */
    uint64_t segment_bytes;                  /* 0: 64 MiB */
    size_t inflight_bytes, inflight_entries; /* 0: 32 MiB, 4096 */
    size_t memory_bytes;     /* of applied entries for servers that lag; 0: 16 MiB */
    uint64_t free_space_min; /* 0: 64 MiB */
};
/* Reads the disk synchronously (image_install is called here; applies start with the loop). ctx is
 * given to every callback. Errors name file and offset. */
int raft_host_open(uv_loop_t *loop, const struct raft_host_options *o,
                   const struct raft_host_callbacks *cb, void *ctx, struct raft_host **ret,
                   struct err *err);
/* Writes out what is queued, answers what is waiting with -ESHUTDOWN, then calls closed_cb (may be
 * NULL) from the loop; the host is freed. Accepts NULL (closed_cb is not called). */
void raft_host_close(struct raft_host *h, void (*closed_cb)(void *ctx), void *ctx);
/* Begins a new cluster with these servers; all of them must be told the same. A zero id stands for
 * this one. -EEXIST: this server has a log, or has heard of a cluster. */
int raft_host_bootstrap(struct raft_host *h, const struct raft_config *c);

/* From the transport. */
void raft_host_receive(struct raft_host *h, const struct raft_msg *m);
void raft_host_receive_piece(struct raft_host *h, const struct raft_piece *p);

/* r = 0: applied at `index`, `result` is apply's and now the receiver's. Otherwise result is NULL
 * and r is -ENOTCONN (leadership was lost before the entry got into the log: it never will be
 * applied), -ECANCELED (after that: it may or may not be applied later) or -ESHUTDOWN
 * (same). Never called from within raft_host_propose. */
typedef void (*raft_proposed_cb)(void *ctx, int r, uint64_t index, void *result);
/* Copies the bytes. Refused at once, without a callback: -ENOTCONN not the leader, -E2BIG over
 * RAFT_ENTRY_MAX, -EAGAIN too much in flight, -ENOSPC less than free_space_min on disk, -ESHUTDOWN
 * closing or dead, -ENOMEM. */
int raft_host_propose(struct raft_host *h, const void *p, size_t n, raft_proposed_cb cb, void *ctx);
/* Within the `apply` callback, returns the `ctx` with which this host has proposed the entry, or
 * NULL. */
void *raft_host_proposer(const struct raft_host *h);

/* ---- the servers; on the leader, else -ENOTCONN ---- */

/* Adds this server, or changes its vote or address; with `remove` only the id counts. The callback
 * is as for proposals. At once: -EBUSY while another change is open or this leader is new, -EINVAL
 * for the last voter or too many servers, -EALREADY when it is so. */
int raft_host_change_server(struct raft_host *h, const struct raft_server *s, bool remove,
                            raft_proposed_cb cb, void *ctx);
/* r: 0 when another server leads, or -ETIMEDOUT. Zero id: the one best suited. -EINVAL: there is no
 * such voter; -EBUSY: a transfer is under way. */
typedef void (*raft_done_cb)(void *ctx, int r);
int raft_host_transfer(struct raft_host *h, const struct uuid *to, raft_done_cb cb, void *ctx);
/* Calls back with 0 once the state here shows everything that was acknowledged by any server before
 * this call; -ECANCELED: leadership was lost; -ESHUTDOWN. Not from within. */
int raft_host_read(struct raft_host *h, raft_done_cb cb, void *ctx);

/* Take a snapshot of what is applied now. done_cb gets its index (r = 0 too when nothing
 * was applied since the last one, or in memory only; then from within). -EBUSY while one is being
 * written or installed, -EAGAIN when snapshot_pin gave nothing. */
typedef void (*raft_snapshot_cb)(void *ctx, int r, uint64_t index);
int raft_host_snapshot(struct raft_host *h, raft_snapshot_cb done_cb, void *ctx);
/* Nothing has happened for a while: a snapshot is taken early if that shortens the next start. */
void raft_host_rest(struct raft_host *h);

/* A restarted server applies its log as far as the stored commit index, even without a leader. That
 * index is stored once a second, at rest and at the end. The `apply` callback calls this to have it
 * stored at once. */
void raft_host_keep_applied(struct raft_host *h);
/* See raft_behind_until(). Any thread may call this. */
bool raft_host_is_behind(const struct raft_host *h);

/* A descriptor of the newest snapshot's file, for reading. -ENOENT: there is none. */
int raft_host_open_snapshot(const struct raft_host *h);

/* Less than free_space_min is left: proposals are refused. Looks once a second. */
bool raft_host_is_full(struct raft_host *h);
bool raft_host_is_leader(const struct raft_host *h); /* as leader_changed told */
/* NULL: nobody leads, as far as is known. Valid until the loop goes on. */
const struct raft_server *raft_host_leader(const struct raft_host *h);
uint64_t raft_host_applied(const struct raft_host *h);
uint64_t raft_host_term(const struct raft_host *h);
struct uuid raft_host_id(const struct raft_host *h);
const struct raft_config *raft_host_configuration(const struct raft_host *h);
/* Leader: how far the others are. */
size_t raft_host_peers(const struct raft_host *h, struct raft_peer_info ret[RAFT_SERVERS_MAX]);

/* For agent-info ("raft" section) and metrics. */
struct raft_host_stats {
    const char *state; /* "Leader", "Follower", "Candidate" */
    uint64_t term, last_log_index, last_log_term, commit_index, applied_index;
    uint64_t fsm_pending; /* committed, not yet applied */
    uint64_t num_peers;   /* other voters */
    nsec_t last_contact;  /* since the leader was heard; 0 on the leader, -1 = never */
    bool lacks_entries;   /* See raft_lacks_entries(). */
    uint64_t last_snapshot_index, last_snapshot_term;
    uint32_t protocol_version, protocol_version_min, protocol_version_max;
    uint32_t snapshot_version_min, snapshot_version_max;
    uint64_t inflight_entries, inflight_bytes;
    uint64_t wal_syncs, wal_bytes; /* since open */
    uint64_t log_memory;           /* bytes of entries held */
};
void raft_host_stats(const struct raft_host *h, struct raft_host_stats *ret);
