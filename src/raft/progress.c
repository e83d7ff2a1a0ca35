// SPDX-License-Identifier: Apache-2.0
/* A leader's dealings with one other server: finding where the logs part, then a window of
 * unanswered appends, from memory or from the disk; a snapshot where the log does not reach. */
#include "raft/internal.h"

/* What it is sent may be delayed, its silence must not cost the others anything. */
#define PATIENCE 10 /* election timeouts */

void raft_peer_reset(struct raft *r, struct raft_peer *p)
{
    p->state = RAFT_PROBE;
    p->match = 0;
    p->next = raft_log_last(&r->log) + 1;
    p->paused = false;
    p->inflight.n = 0;
    p->inflight_bytes = 0;
    p->loading = 0;
    p->last_contact = r->now;
    p->round = 0;
}

bool raft_peer_is_near(const struct raft *r, const struct raft_peer *p)
{
    return r->now - p->last_contact < r->o.election_timeout;
}

static void probe_from(struct raft_peer *p, uint64_t next)
{
    p->state = RAFT_PROBE;
    p->next = MAX(next, p->match + 1);
    p->paused = false;
    p->inflight.n = 0;
    p->inflight_bytes = 0;
    p->loading = 0;
}

/* Takes the entries. */
static void send_append(struct raft *r, struct raft_peer *p, uint64_t prev,
                        struct raft_entry **entries, size_t n)
{
    struct raft_msg m = {.type = RAFT_MSG_APPEND,
                         .to = p->id,
                         .term = r->hard.term,
                         .index = prev,
                         .commit = r->commit,
                         .round = r->round,
                         .entries = entries,
                         .n_entries = n};
    raft_log_term(&r->log, prev, &m.index_term);
    raft_send(r, &m);
}

/* The entries p->next .. as one message of the window. */
static void ship(struct raft *r, struct raft_peer *p, struct raft_entry *const *from, size_t n)
{
    struct raft_inflight f = {.index = p->next + n - 1};
    struct raft_entry **entries = calloc(n, sizeof(*entries));
    for (size_t i = 0; i < n; i++)
        f.bytes += from[i]->n;
    if (!entries || vec_push(&p->inflight, f) < 0) {
        free(entries);
        raft_fail(r, -ENOMEM);
        return;
    }
    for (size_t i = 0; i < n; i++)
        entries[i] = raft_entry_ref(from[i]);
    p->inflight_bytes += f.bytes;
    send_append(r, p, p->next - 1, entries, n);
    p->next += n;
}

/* Entries in memory from index on, at most one message's; a single big one may go alone. */
static size_t batch_size(const struct raft *r, uint64_t index)
{
    size_t n = 0, bytes = 0;
    const struct raft_entry *e;
    while (n < r->o.batch_entries && (e = raft_log_get(&r->log, index + n))) {
        bytes += e->n;
        if (n && bytes > r->o.batch_bytes)
            break;
        n++;
    }
    return n;
}

static void load(struct raft *r, struct raft_peer *p)
{
    struct raft_load l = {
        .to = p->id, .index = p->next, .bytes = r->o.batch_bytes, .entries = r->o.batch_entries};
    if (r->out->n_loads == ARRAY_LEN(r->out->loads))
        return; /* asked again with the next heartbeat */
    p->loading = p->next;
    r->out->loads[r->out->n_loads++] = l;
}

static bool pipeline(struct raft *r, struct raft_peer *p)
{
    bool sent = false;
    while (p->next <= raft_log_last(&r->log) && p->inflight.n < r->o.window_messages &&
           p->inflight_bytes < r->o.window_bytes && !p->loading && !r->failed) {
        size_t n = batch_size(r, p->next);
        if (n)
            ship(r, p, &r->log.items[r->log.start + (p->next - r->log.gone - 1)], n);
        else
            load(r, p);
        sent |= n > 0;
    }
    return sent;
}

static void offer_snapshot(struct raft *r, struct raft_peer *p)
{
    if (p->state != RAFT_SNAPSHOTS || r->now - p->last_contact > PATIENCE * r->o.election_timeout) {
        p->state = RAFT_SNAPSHOTS;
        p->snap_index = r->snap_index;
        p->snap_term = r->snap_term;
    }
    struct raft_msg m = {.type = RAFT_MSG_SNAPSHOT,
                         .to = p->id,
                         .term = r->hard.term,
                         .index = p->snap_index,
                         .index_term = p->snap_term,
                         .commit = r->commit,
                         .round = r->round};
    raft_send(r, &m);
}

void raft_replicate(struct raft *r, struct raft_peer *p, enum raft_occasion why)
{
    uint64_t term;
    bool reachable = raft_log_term(&r->log, p->next - 1, &term);
    switch (reachable || p->state == RAFT_SNAPSHOTS ? p->state : RAFT_SNAPSHOTS) {
    case RAFT_PROBE:
        if (p->paused && why != RAFT_HEARTBEAT)
            return;
        p->paused = true;
        send_append(r, p, p->next - 1, NULL, 0);
        break;
    case RAFT_PIPELINE:
        if (!pipeline(r, p) && why != RAFT_NEW_ENTRIES)
            send_append(r, p, p->next - 1, NULL, 0);
        break;
    case RAFT_SNAPSHOTS:
        if (p->state != RAFT_SNAPSHOTS || why == RAFT_HEARTBEAT)
            offer_snapshot(r, p);
        break;
    }
}

void raft_broadcast(struct raft *r, enum raft_occasion why)
{
    r->round += why == RAFT_HEARTBEAT;
    for (size_t i = 0; i < r->peers.n; i++)
        raft_replicate(r, &r->peers.items[i], why);
}

/* The log may have been cut and written anew while they were read. */
static bool are_ours(const struct raft *r, const struct raft_event *ev)
{
    uint64_t term;
    for (size_t i = 0; i < ev->n_entries; i++)
        if (!raft_log_term(&r->log, ev->index + i, &term) || ev->entries[i]->term != term)
            return false;
    return ev->n_entries > 0;
}

void raft_on_loaded(struct raft *r, const struct raft_event *ev)
{
    struct raft_peer *p = raft_peer(r, &ev->to);
    if (r->role != RAFT_LEADER || !p || p->loading != ev->index)
        return;
    p->loading = 0;
    if (p->state != RAFT_PIPELINE || p->next != ev->index || !are_ours(r, ev))
        return;
    ship(r, p, ev->entries, ev->n_entries);
    raft_replicate(r, p, RAFT_NEW_ENTRIES);
}

void raft_on_refusal(struct raft *r, struct raft_peer *p, const struct raft_msg *m)
{
    uint64_t term;
    if (p->state == RAFT_SNAPSHOTS || m->index <= p->match)
        return;
    if (p->state == RAFT_PROBE && m->index != p->next - 1)
        return;
    if (p->state == RAFT_PIPELINE) {
        probe_from(p, p->match + 1);
    } else {
        uint64_t at = raft_log_conflict(&r->log, m->hint, m->hint_term, &term);
        /* Before our base there is nothing to probe: the snapshot must do. */
        probe_from(p, m->hint < r->log.base ? m->hint + 1 : MIN(m->index, at + 1));
    }
    raft_replicate(r, p, RAFT_NEW_ENTRIES);
}

static void free_window(struct raft_peer *p)
{
    size_t k = 0;
    while (k < p->inflight.n && p->inflight.items[k].index <= p->match)
        p->inflight_bytes -= p->inflight.items[k++].bytes;
    p->inflight.n -= k;
    if (k && p->inflight.n)
        memmove(p->inflight.items, p->inflight.items + k,
                p->inflight.n * sizeof(struct raft_inflight));
}

/* Its log is ours up to index, and on its disk. */
void raft_on_match(struct raft *r, struct raft_peer *p, uint64_t index)
{
    p->match = MAX(p->match, index);
    p->next = MAX(p->next, p->match + 1);
    free_window(p);
    /* Should our log have moved on meanwhile, it is offered the next snapshot. */
    if (p->state == RAFT_PROBE ||
        (p->state == RAFT_SNAPSHOTS && (p->match >= r->log.base || p->match >= p->snap_index))) {
        probe_from(p, p->match + 1);
        p->state = RAFT_PIPELINE;
    }
}

uint64_t raft_needed_index(const struct raft *r)
{
    uint64_t index = raft_log_last(&r->log);
    for (size_t i = 0; r->role == RAFT_LEADER && i < r->peers.n; i++) {
        const struct raft_peer *p = &r->peers.items[i];
        if (r->now - p->last_contact < PATIENCE * r->o.election_timeout)
            index = MIN(index, p->state == RAFT_SNAPSHOTS ? p->snap_index : p->match);
    }
    return index;
}

size_t raft_peers(const struct raft *r, struct raft_peer_info ret[RAFT_SERVERS_MAX])
{
    for (size_t i = 0; i < r->peers.n; i++) {
        const struct raft_peer *p = &r->peers.items[i];
        ret[i] = (struct raft_peer_info){
            .id = p->id, .voter = p->voter, .match = p->match, .last_contact = p->last_contact};
    }
    return r->peers.n;
}
