// SPDX-License-Identifier: Apache-2.0
/* Consensus as a pure step machine (Ongaro's Raft with pre-vote, check-quorum and a no-op at each
 * election): one event in, effects out. No I/O, clock or randomness inside; time and the seed are
 * given. The caller must carry out the effects in order:
 *   1. `persist` goes to the log on disk, strictly in order of `seq`, and comes back as
 *      RAFT_EV_PERSISTED once it is durable. Messages that depend on it are kept back inside.
 *   2. `msgs` may be sent at once, in any order, and may be lost.
 *   3. `loads` ask for entries that only the disk still has: answer each with RAFT_EV_LOADED.
 *   4. entries up to `raft_commit_index()` may be applied; RAFT_EV_APPLIED tells how far.
 *   5. `install`: put the fetched snapshot in the place of log and state, then RAFT_EV_INSTALLED.
 *      Nothing is applied in between.
 * and fetch from another server the snapshot that `raft_wanted_snapshot()` names.
 * A failed disk write has no event: the process must stop. */
#pragma once
#include "base/clock.h"
#include "raft/types.h"

struct raft;

struct raft_options {
    struct uuid id;
    nsec_t election_timeout; /* drawn from [1, 2) times this; default 1 s */
    nsec_t heartbeat;        /* default 100 ms */
    uint64_t seed;
    size_t batch_bytes, batch_entries;    /* one append message; default 1 MiB, 1024 */
    size_t window_bytes, window_messages; /* unanswered per peer; default 8 MiB, 256 */
    size_t memory_bytes; /* of applied entries kept for peers that lag; default 16 MiB */
};
/* What the disk held. References to entries are taken over. */
struct raft_boot {
    struct raft_hard hard;
    uint64_t log_index, log_term;   /* just before the first entry on disk */
    uint64_t snap_index, snap_term; /* latest snapshot, already loaded; >= log_index */
    struct raft_config snap_config;
    struct raft_run *runs; /* terms of the entries log_index + 1 .. snap_index */
    size_t n_runs;
    struct raft_entry **entries; /* snap_index + 1 .. */
    size_t n_entries;
    uint64_t commit; /* One of these entries is known to be committed; 0 if none is. */
};
int raft_new(const struct raft_options *o, const struct raft_boot *boot, nsec_t now,
             struct raft **ret);
struct raft *raft_free(struct raft *r);

enum raft_event_type {
    RAFT_EV_BOOTSTRAP, /* config: the servers of a new cluster; each of them is told the same.
                          -EEXIST: there is a log already */
    RAFT_EV_TICK,      /* time passed; see raft_deadline() */
    RAFT_EV_MESSAGE,   /* msg; its entries are referenced, not taken */
    RAFT_EV_PROPOSE,   /* entries, references taken on success and index and term set; -ENOTCONN */
    RAFT_EV_PERSISTED, /* seq */
    RAFT_EV_APPLIED,   /* index */
    RAFT_EV_LOADED,    /* entries from index on, for `to`, referenced; none: they are gone */
    RAFT_EV_SNAPSHOT,  /* a snapshot at index is durable; the log may forget up to log_index */
    RAFT_EV_FETCHED,   /* the wanted snapshot is here whole; with `failed`: it cannot be had */
    RAFT_EV_INSTALLED, /* that of out.install is durable and loaded: index, term, config */
    RAFT_EV_TRANSFER,  /* leader: hand over to `to` (zero: the most caught-up voter) */
    RAFT_EV_READ,      /* leader: is the state current? seq, rising; see out.read_seq. -ENOTCONN */
};
struct raft_event {
    enum raft_event_type type;
    nsec_t now;
    const struct raft_msg *msg;
    struct raft_entry **entries; /* proposals: commands, or one configuration; not shared yet */
    size_t n_entries;
    uint64_t seq, index, term, log_index;
    const struct raft_config *config;
    struct uuid to;
    bool failed;
};

struct raft_persist {
    uint64_t seq; /* 0 = nothing to persist */
    struct raft_hard hard;
    bool hard_changed;
    uint64_t truncate_from;      /* drop entries from this index first; 0 = none */
    struct raft_entry **entries; /* referenced */
    size_t n_entries;
};
struct raft_load {
    struct uuid to;
    uint64_t index;        /* the first entry wanted */
    size_t bytes, entries; /* enough for one message: at least one entry, and then no more */
};
struct raft_out {
    struct raft_persist persist;
    struct raft_msg *msgs;
    size_t n_msgs, cap_msgs;
    struct raft_load loads[RAFT_SERVERS_MAX];
    size_t n_loads;
    uint64_t install, install_term; /* snapshot to install; 0 = none */
    /* Reads asked for up to this seq (0: none) see everything acknowledged before they were asked,
     * once read_index is applied. Those not confirmed when leadership is lost never are. */
    uint64_t read_seq, read_index;
};
/* *out must be empty (zeroed or cleared). Refusals that change nothing: -ENOTCONN not the leader,
 * -EAGAIN handing leadership over, -EBUSY another configuration change is open, -EINVAL the change
 * is more than one server. After -ENOMEM or -EUCLEAN (a leader contradicts a committed entry) the
 * process must stop. */
int raft_step(struct raft *r, const struct raft_event *ev, struct raft_out *out);
void raft_out_clear(struct raft_out *out);

enum raft_role { RAFT_FOLLOWER, RAFT_PRECANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };
const char *
raft_role_name(enum raft_role role); /* Nomad's words: "Follower", "Candidate", "Leader" */
enum raft_role raft_role(const struct raft *r);
uint64_t raft_term(const struct raft *r);
struct uuid raft_leader(const struct raft *r);    /* zero = unknown */
nsec_t raft_leader_contact(const struct raft *r); /* follower: when it was heard last */
uint64_t raft_commit_index(const struct raft *r); /* up to it entries can be applied here */
/* Returns the time until which the applied state is too old to be trusted unless an event changes
 * that; a past time means that it can be. A server is behind after its start, and when it hears a
 * leader after a silence, until it has applied what that leader had. If no leader is heard for
 * four election timeouts, it only has to apply what it knows to be committed. */
nsec_t raft_behind_until(const struct raft *r);
/* Returns whether this follower has not received all entries that its leader has committed. That
 * lasts if it hears the leader but its responses are lost, because it is then sent no entries. */
bool raft_lacks_entries(const struct raft *r);
/* That entry is in our log and stays, whoever leads, though our own disk may not have it yet. */
bool raft_is_committed(const struct raft *r, uint64_t index, uint64_t term);
uint64_t raft_last_index(const struct raft *r);
uint64_t raft_log_index(const struct raft *r);  /* just before the log's first entry on disk */
uint64_t raft_noop_index(const struct raft *r); /* leader: its term's first entry; else 0 */
size_t raft_memory(const struct raft *r);       /* bytes of entries held */
/* The term of an entry or of the log's base; 0 = not known any more, or not yet. */
uint64_t raft_term_at(const struct raft *r, uint64_t index);
/* Borrowed. Whatever is not applied yet is there; older ones may be NULL. */
struct raft_entry *raft_entry_at(const struct raft *r, uint64_t index);
const struct raft_config *raft_configuration(const struct raft *r);
uint64_t raft_configuration_index(const struct raft *r); /* of its entry; 0 = in the snapshot */
/* The one in force at `index`, not before the latest snapshot (for a snapshot there). */
const struct raft_config *raft_configuration_at(const struct raft *r, uint64_t index);
nsec_t raft_deadline(const struct raft *r); /* next RAFT_EV_TICK; INT64_MAX = none needed */
/* Leader: entries behind this one are still of use to some server it hears from. */
uint64_t raft_needed_index(const struct raft *r);
bool raft_handing_over(const struct raft *r); /* leader: a transfer has not ended yet */

/* A snapshot to be fetched from a server, as long as this says so; index 0 = none. A later one, or
 * one from another server, takes the place of what is being fetched. */
struct raft_wanted {
    struct uuid from;
    uint64_t index, term;
};
struct raft_wanted raft_wanted_snapshot(const struct raft *r);

/* Leader: how far another server is. */
struct raft_peer_info {
    struct uuid id;
    bool voter;
    uint64_t match; /* it has the log up to here for certain */
    nsec_t last_contact;
};
size_t raft_peers(const struct raft *r, struct raft_peer_info ret[RAFT_SERVERS_MAX]);
