// SPDX-License-Identifier: Apache-2.0
#include "raft/internal.h"

/* An entry of our own term commits everything before it; by itself an older one never counts. */
void raft_become_leader(struct raft *r)
{
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_NOOP, NULL, 0);
    if (!e) {
        raft_fail(r, -ENOMEM);
        return;
    }
    r->role = RAFT_LEADER;
    r->leader = r->o.id;
    r->round = 0;
    r->wanted = (struct raft_wanted){0};
    for (size_t i = 0; i < r->peers.n; i++)
        raft_peer_reset(r, &r->peers.items[i]);
    e->index = r->noop = raft_log_last(&r->log) + 1;
    e->term = r->hard.term;
    if (r->applied < r->catch_up)
        r->catch_up = r->noop;
    r->quorum_deadline = r->now + r->o.election_timeout;
    r->heartbeat_deadline = r->now + r->o.heartbeat;
    if (raft_append(r, e) >= 0)
        raft_broadcast(r, RAFT_HEARTBEAT);
}

static bool quorum_is_near(const struct raft *r)
{
    size_t near = raft_self_votes(r);
    for (size_t i = 0; i < r->peers.n; i++)
        near += r->peers.items[i].voter && raft_peer_is_near(r, &r->peers.items[i]);
    return near >= raft_quorum(r);
}

void raft_leader_tick(struct raft *r)
{
    if (r->now >= r->quorum_deadline) {
        r->quorum_deadline = r->now + r->o.election_timeout;
        if (!quorum_is_near(r)) {
            raft_become_follower(r, r->hard.term, NULL);
            return;
        }
    }
    if (!uuid_is_zero(&r->transfer) && r->now >= r->transfer_deadline)
        r->transfer = (struct uuid){0};
    if (r->now >= r->heartbeat_deadline) {
        r->heartbeat_deadline = r->now + r->o.heartbeat;
        raft_broadcast(r, RAFT_HEARTBEAT);
    }
}

static int compare_down(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? 1 : x > y ? -1 : 0;
}

/* The highest number that a majority of the voters has reached: ours is `own`, theirs lies `field`
 * bytes into struct raft_peer. */
static uint64_t agreed(const struct raft *r, uint64_t own, size_t field)
{
    uint64_t have[RAFT_SERVERS_MAX + 1];
    size_t n = 0, quorum = raft_quorum(r);
    if (raft_self_votes(r))
        have[n++] = own;
    for (size_t i = 0; i < r->peers.n; i++)
        if (r->peers.items[i].voter)
            have[n++] = *(const uint64_t *)((const char *)&r->peers.items[i] + field);
    qsort(have, n, sizeof(have[0]), compare_down);
    return n < quorum ? 0 : have[quorum - 1];
}

void raft_advance_commit(struct raft *r)
{
    uint64_t term, index = agreed(r, r->persisted, offsetof(struct raft_peer, match));
    if (index <= r->commit || !raft_log_term(&r->log, index, &term) || term != r->hard.term)
        return;
    r->commit = index;
    raft_broadcast(r, RAFT_NEW_COMMIT);
    /* Removed, or without a vote from now on: the others choose among themselves. */
    if (!raft_self_votes(r) && raft_configuration_index(r) <= r->commit)
        raft_become_follower(r, r->hard.term, NULL);
}

int raft_propose(struct raft *r, struct raft_entry **entries, size_t n)
{
    if (r->role != RAFT_LEADER)
        return -ENOTCONN;
    if (!uuid_is_zero(&r->transfer))
        return -EAGAIN;
    for (size_t i = 0; i < n; i++) {
        if (entries[i]->type == RAFT_ENTRY_CONFIG && n > 1)
            return -EINVAL;
        int e = entries[i]->type == RAFT_ENTRY_CONFIG ? raft_check_change(r, entries[i]) : 0;
        if (e < 0)
            return e;
    }
    for (size_t i = 0; i < n && !r->failed; i++) {
        entries[i]->index = raft_log_last(&r->log) + 1;
        entries[i]->term = r->hard.term;
        raft_append(r, entries[i]);
    }
    raft_broadcast(r, RAFT_NEW_ENTRIES);
    return 0;
}

/* A majority that answers a round begun after the question had no later leader until then. */
static void confirm_reads(struct raft *r)
{
    size_t k = 0;
    uint64_t round = r->reads.n ? agreed(r, r->round, offsetof(struct raft_peer, round)) : 0;
    for (; k < r->reads.n && r->reads.items[k].round <= round; k++) {
        r->out->read_seq = r->reads.items[k].seq;
        r->out->read_index = r->reads.items[k].index;
    }
    r->reads.n -= k;
    if (k && r->reads.n)
        memmove(r->reads.items, r->reads.items + k, r->reads.n * sizeof(struct raft_pending_read));
}

/* Until our first entry is committed, entries of older terms may be without our knowing. */
int raft_read(struct raft *r, uint64_t seq)
{
    if (r->role != RAFT_LEADER)
        return -ENOTCONN;
    raft_broadcast(r, RAFT_HEARTBEAT);
    struct raft_pending_read q = {.seq = seq, .index = MAX(r->commit, r->noop), .round = r->round};
    if (vec_push(&r->reads, q) < 0)
        raft_fail(r, -ENOMEM);
    confirm_reads(r);
    return 0;
}

/* All that was proposed is committed first: whoever waits for it shall not be left in doubt. */
void raft_hand_over(struct raft *r)
{
    const struct raft_peer *p = uuid_is_zero(&r->transfer) ? NULL : raft_peer(r, &r->transfer);
    uint64_t last = raft_log_last(&r->log);
    if (r->role != RAFT_LEADER || !p || p->match != last || r->commit != last)
        return;
    struct raft_msg m = {.type = RAFT_MSG_TIMEOUT_NOW, .to = p->id, .term = r->hard.term};
    raft_send(r, &m);
}

int raft_start_transfer(struct raft *r, const struct uuid *to)
{
    if (r->role != RAFT_LEADER)
        return -ENOTCONN;
    struct raft_peer *best = NULL;
    for (size_t i = 0; i < r->peers.n; i++) {
        struct raft_peer *p = &r->peers.items[i];
        bool wanted = uuid_is_zero(to) ? !best || p->match > best->match : uuid_eq(&p->id, to);
        if (p->voter && wanted)
            best = p;
    }
    if (!best)
        return -EINVAL;
    r->transfer = best->id;
    r->transfer_deadline = r->now + r->o.election_timeout;
    raft_hand_over(r);
    return 0;
}

void raft_on_append_reply(struct raft *r, const struct raft_msg *m)
{
    struct raft_peer *p = raft_peer(r, &m->from);
    if (r->role != RAFT_LEADER || !p || m->index > raft_log_last(&r->log))
        return;
    p->last_contact = r->now;
    p->round = MAX(p->round, m->round);
    confirm_reads(r);
    if (m->type == RAFT_MSG_SNAPSHOT_REPLY) {
        if (m->reject && p->state == RAFT_SNAPSHOTS && m->index == p->snap_index)
            p->state = RAFT_PROBE; /* the next heartbeat offers the newest */
        return;
    }
    if (m->reject) {
        raft_on_refusal(r, p, m);
        return;
    }
    raft_on_match(r, p, m->index);
    raft_advance_commit(r);
    if (r->role != RAFT_LEADER)
        return;
    raft_replicate(r, p, RAFT_NEW_ENTRIES);
    raft_hand_over(r);
}
