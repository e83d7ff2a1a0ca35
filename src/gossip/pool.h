// SPDX-License-Identifier: Apache-2.0
/* Membership as a step machine: SWIM as memberlist speaks it (probes, suspicion that others
 * confirm, incarnations, Lifeguard), and what Serf adds: who left on purpose, tags, queries about
 * keys. What happened goes in with the time; what is to be done comes out. No I/O, clock or
 * randomness. */
#pragma once
#include "base/vec.h"
#include "gossip/packet.h"

struct gossip_addr {
    uint8_t ip[16];
    uint8_t ip_n; /* 4 or 16 */
    uint16_t port;
};

enum member_status { MEMBER_ALIVE, MEMBER_LEAVING, MEMBER_LEFT, MEMBER_FAILED };
const char *member_status_text(enum member_status s); /* "alive" … as Serf says it */

struct gossip_member {
    const char *name;
    struct gossip_addr addr;
    enum member_status status;
    struct smap tags;
    uint8_t versions[GOSSIP_VERSIONS];
    bool is_pruned; /* It was told to leave with `prune` before the pool saw it die. */
};

struct pool_timing {
    nsec_t probe_interval, probe_timeout, gossip_interval, push_pull_interval;
    nsec_t dead_interval; /* the dead hear of it for so long, and may then come back as anybody */
    nsec_t failed_for;    /* until a failed member is forgotten */
    unsigned indirect_probes, gossip_nodes, suspicion, retransmit; /* memberlist's multipliers */
};
extern const struct pool_timing pool_timing_wan, pool_timing_local; /* Nomad's; for tests */

struct pool_options {
    const char *name;
    struct gossip_addr addr; /* where others reach us */
    struct smap tags;
    const struct pool_timing *timing;
    struct keyring *keyring; /* borrowed; queries change it */
    uint64_t seed;
    /* May it be a member? Asked whenever one says who it is, and before it learns of us. NULL: all.
     */
    bool (*admit)(void *ctx, const struct gossip_member *m, struct err *err);
    void *ctx;
};

struct pool_send {
    struct gossip_addr to;
    struct buf plain; /* for gossip_datagram_seal() */
};
struct pool_reach {
    struct gossip_addr to;
    uint32_t seq;
    struct buf message; /* a ping; its answer on the connection goes to pool_reached() */
};
struct pool_answer {
    uint32_t query;
    const char *from; /* in the arena */
    const struct serf_key_response *keys;
};
struct pool_out {
    struct arena *a;
    VEC(struct pool_send) sends;
    VEC(struct pool_reach) reaches;    /* over TCP, since UDP gets no answer */
    VEC(struct gossip_addr) exchanges; /* push/pull: send pool_state(), take pool_merge() */
    VEC(struct pool_answer) answers;   /* to pool_ask() */
    bool keys_changed;
    bool name_taken; /* another member has our name */
};
void pool_out_clear(struct pool_out *out); /* zeroed at first */

struct pool;

int pool_new(const struct pool_options *o, nsec_t now, struct pool **ret, struct err *err);
struct pool *pool_free(struct pool *p);
nsec_t pool_deadline(const struct pool *p); /* of the next pool_tick() */
void pool_tick(struct pool *p, nsec_t now, struct pool_out *out);

/* A datagram as it came. -EBADMSG: not from one of us. */
int pool_packet(struct pool *p, nsec_t now, const struct gossip_addr *from, struct str packet,
                struct pool_out *out);
void pool_reached(struct pool *p, uint32_t seq, struct pool_out *out);

/* ---- messages of connections, as gossip_stream_open() gives them ---- */

/* One that we accepted; what to answer before closing is appended to reply. */
int pool_accept(struct pool *p, nsec_t now, struct str message, struct buf *reply,
                struct pool_out *out, struct err *err);
/* What we know, to send on a connection that we opened. */
void pool_state(const struct pool *p, nsec_t now, bool join, struct buf *ret);
/* Asks for the other side's state and tells it nothing. */
void pool_look(struct buf *ret);
/* The answer to pool_look(): may all of them be members? -EPERM, -EBADMSG. */
int pool_check(struct pool *p, struct str message, struct err *err);
/* The answer to pool_state(). -EPERM, -EBADMSG. */
int pool_merge(struct pool *p, nsec_t now, struct str message, struct pool_out *out,
               struct err *err);

/* ---- what the operator wants ---- */

/* After joining others: who thought that we had left learns otherwise. */
void pool_joined(struct pool *p);
/* Tells the others, which takes a while: until pool_left(). */
void pool_leave(struct pool *p, nsec_t now);
bool pool_left(const struct pool *p);
/* A failed member has left, then; with prune it is forgotten. -ENOENT. */
int pool_force_leave(struct pool *p, nsec_t now, const char *name, bool prune);
/* A query about keys to all members, us included: "install-key", "use-key", "remove-key" or
 * "list-keys". */
uint32_t pool_ask(struct pool *p, const char *name, struct str key, nsec_t timeout,
                  struct pool_out *out);

/* One whose status or tags changed since it was returned here; NULL: no more of them. */
const struct gossip_member *pool_news(struct pool *p);
size_t pool_size(const struct pool *p);
const struct gossip_member *pool_member(const struct pool *p, size_t i); /* in no order; valid until
                                                                     the next step */
const struct gossip_member *pool_self(const struct pool *p);
size_t pool_n_alive(const struct pool *p);
