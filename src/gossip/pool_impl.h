// SPDX-License-Identifier: Apache-2.0
/* Private to the pool's files. */
#pragma once
#include "base/hash.h"
#include "gossip/pool.h"

enum { SEEN = 512, INTENTS = 128, RELAYS = 256, HEALTH_MAX = 8, CONFIRMATIONS = 8, META_MAX = 512 };

/* Much of the pool's work is linear in its size for each message, or for each item of a state. */
enum { MEMBERS_MAX = 1024, LISTED_MAX = 2 * MEMBERS_MAX, NAME_MAX_BYTES = 128 };

enum swim_state { SWIM_ALIVE, SWIM_SUSPECT, SWIM_DEAD, SWIM_LEFT }; /* numbers of the wire */

struct pool_member {
    struct gossip_member m; /* tags in `about` */
    struct arena *about;
    struct str meta; /* as it travels; in `about` */
    uint64_t incarnation;
    enum swim_state state;
    nsec_t since;         /* it has this state */
    bool news;            /* for pool_news() */
    uint64_t status_time; /* Lamport's, of the last intent */
    /* While suspected. */
    nsec_t suspect_min, suspect_max;
    unsigned wanted, confirmed;           /* accusers beside the first */
    uint64_t accusers[CONFIRMATIONS + 1]; /* hashes of their names */
};

struct pool_broadcast {
    char *about; /* of whom it speaks: a later one takes its place. NULL: nobody */
    struct buf message;
    unsigned sent;
    uint64_t order;
};

struct pool_probe {
    struct pool_member *m; /* NULL: none under way */
    uint32_t seq;
    nsec_t sent, deadline;
    bool asked_others;
    unsigned others, silent; /* asked; ... and not heard of, not even that they heard nothing */
};

struct pool_relay { /* a ping for somebody else */
    uint32_t seq, their_seq;
    struct gossip_addr to;
    nsec_t nack_at, until; /* nack_at 0: not wanted, or said */
};

struct pool_intent { /* about somebody we do not know yet */
    char *name;
    uint64_t time;
    bool leave;
};

enum pool_phase { POOL_MEMBER, POOL_SAYING_SO, POOL_GOING, POOL_LEFT };

struct pool {
    const struct pool_timing *t;
    struct keyring *keyring;
    bool (*admit)(void *ctx, const struct gossip_member *m, struct err *err);
    void *ctx;
    uint64_t rng;
    struct pool_member *self;
    VEC(struct pool_member *) members;
    struct map by_name;
    size_t turn; /* of members, to be probed */
    uint32_t seq;
    unsigned health; /* Lifeguard: 0 fine; the worse, the more patient with others */
    struct pool_probe probe;
    VEC(struct pool_relay) relays;
    VEC(struct pool_broadcast) queue;
    uint64_t order;
    nsec_t probe_at, gossip_at, push_pull_at, tidy_at;

    uint64_t clock, event_clock, query_clock; /* Lamport's */
    struct pool_intent intents[INTENTS];
    size_t n_intents;
    uint64_t seen[SEEN]; /* events and queries passed on */
    size_t n_seen;
    enum pool_phase phase;
    nsec_t phase_ends;
};

/* pool.c */
uint64_t pool_random(struct pool *p, uint64_t below);
struct pool_member *pool_find(const struct pool *p, const char *name);
/* Up to `n` members that `fit`, chosen by lot. */
size_t pool_choose(struct pool *p, nsec_t now, size_t n,
                   bool (*fit)(const struct pool *p, const struct pool_member *m, nsec_t now),
                   struct pool_member **ret);
bool pool_is_up(const struct pool *p, const struct pool_member *m, nsec_t now); /* not ourselves */
/* NULL: nothing that can be read. */
void *pool_decode(const struct schema *s, struct arena *a, struct str body);
struct arena *pool_arena(struct pool_out *out);

/* pool_member.c: SWIM's rules on who is there. */
struct pool_member *pool_member_free(struct pool_member *m);
int pool_member_about(struct pool_member *m, const struct gossip_alive *a);
bool pool_addr_read(struct str ip, uint64_t port, struct gossip_addr *ret);
bool pool_addr_eq(const struct gossip_addr *a, const struct gossip_addr *b);
/* Is it fit to be a member? */
bool pool_admits(struct pool *p, const struct gossip_alive *a, struct err *err);
void pool_alive(struct pool *p, nsec_t now, const struct gossip_alive *a, struct pool_out *out);
void pool_suspect(struct pool *p, nsec_t now, const struct gossip_accusation *s);
void pool_dead(struct pool *p, nsec_t now, const struct gossip_accusation *d);
void pool_forget(struct pool *p, struct pool_member *m);
/* Says that we are alive, after whatever incarnation was claimed. */
void pool_refute(struct pool *p, uint64_t claimed);
nsec_t pool_suspect_until(const struct pool_member *m);
/* Dead for so long that the next to use its name is a new member. */
bool pool_is_stale(const struct pool *p, const struct pool_member *m, nsec_t now);
struct gossip_alive pool_describe(const struct pool_member *m);

/* pool_probe.c */
void pool_probe_tick(struct pool *p, nsec_t now, struct pool_out *out);
nsec_t pool_probe_deadline(const struct pool *p);
void pool_ping(struct pool *p, const struct gossip_addr *from, const struct gossip_ping *ping,
               struct pool_out *out);
void pool_indirect_ping(struct pool *p, nsec_t now, const struct gossip_addr *from,
                        const struct gossip_ping *ping, struct pool_out *out);
void pool_ack(struct pool *p, uint32_t seq, struct pool_out *out);
void pool_nack(struct pool *p, uint32_t seq);

/* pool_queue.c: news travel along with everything that is sent. */
void pool_tell(struct pool *p, const char *about, enum gossip_type type, const struct schema *s,
               const void *m);
void pool_tell_serf(struct pool *p, enum serf_type type, struct str body);
void pool_tell_intent(struct pool *p, enum serf_type type, const struct serf_intent *i);
/* The message with its type byte, or only news if it is empty. False: there was nothing to say. */
bool pool_send(struct pool *p, const struct gossip_addr *to, struct str message,
               struct pool_out *out);
void pool_send_one(struct pool *p, const struct gossip_addr *to, enum gossip_type type,
                   const struct schema *s, const void *m, struct pool_out *out);

/* pool_intent.c: who leaves on purpose. */
void pool_witness(uint64_t *clock, uint64_t seen);
/* True: news, to be passed on. */
bool pool_join_intent(struct pool *p, const struct serf_intent *i);
bool pool_leave_intent(struct pool *p, nsec_t now, const struct serf_intent *i);
void pool_recall_intent(struct pool *p, struct pool_member *m);
void pool_leave_tick(struct pool *p, nsec_t now);

/* pool_query.c: Serf's messages. */
void pool_serf(struct pool *p, nsec_t now, struct str message, struct pool_out *out);
