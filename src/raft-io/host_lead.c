// SPDX-License-Identifier: Apache-2.0
/* What only a leader can do beside taking proposals: answer for the present, change the servers,
 * hand over. */
#include <errno.h>

#include "base/buf.h"
#include "raft-io/host_internal.h"

/* ---- reads ---- */

int raft_host_read(struct raft_host *h, raft_done_cb cb, void *ctx)
{
    struct read_waiter w = {.cb = cb, .ctx = ctx};
    if (!raft_host_works(h))
        return -ESHUTDOWN;
    if (raft_role(h->raft) != RAFT_LEADER)
        return -ENOTCONN;
    if (vec_push(&h->reads, w) < 0)
        return -ENOMEM;
    uv_async_send(&h->wake);
    return 0;
}

/* One question at a time: what comes while it is out shares the next one. */
void raft_host_ask_reads(struct raft_host *h)
{
    struct raft_event ev = {.type = RAFT_EV_READ, .seq = h->read_seq + 1};
    bool some = false;
    if (h->read_out)
        return;
    for (size_t i = 0; i < h->reads.n; i++) {
        struct read_waiter *w = &h->reads.items[i];
        some |= !w->seq;
        w->seq = w->seq ? w->seq : ev.seq;
    }
    if (!some)
        return;
    h->read_seq = ev.seq;
    h->read_out = true;
    raft_host_step(h, &ev);
}

void raft_host_confirm_reads(struct raft_host *h, uint64_t seq, uint64_t index)
{
    h->read_out = seq < h->read_seq;
    for (size_t i = 0; i < h->reads.n; i++)
        if (!h->reads.items[i].index && h->reads.items[i].seq && h->reads.items[i].seq <= seq)
            h->reads.items[i].index = index;
    uv_async_send(&h->wake);
}

void raft_host_answer_reads(struct raft_host *h)
{
    VEC(struct read_waiter) due = {0};
    size_t left = 0;
    for (size_t i = 0; i < h->reads.n; i++) {
        struct read_waiter w = h->reads.items[i];
        if (!w.index || w.index > h->applied || vec_push(&due, w) < 0)
            h->reads.items[left++] = w;
    }
    h->reads.n = left;
    for (size_t i = 0; i < due.n; i++)
        due.items[i].cb(due.items[i].ctx, 0);
    vec_free(&due);
}

void raft_host_fail_reads(struct raft_host *h, int r)
{
    VEC(struct read_waiter) gone = {h->reads.items, h->reads.n, h->reads.cap};
    h->reads.items = NULL;
    h->reads.n = h->reads.cap = 0;
    h->read_out = false;
    for (size_t i = 0; i < gone.n; i++)
        gone.items[i].cb(gone.items[i].ctx, r);
    vec_free(&gone);
}

/* ---- the servers ---- */

static int changed(struct raft_config *c, const struct raft_server *s, bool remove)
{
    struct raft_server *old = (struct raft_server *)raft_config_find(c, &s->id);
    if (remove && !old)
        return -EALREADY;
    if (old && !remove && old->voter == s->voter && streq(old->address, s->address))
        return -EALREADY;
    if (remove)
        memmove(old, old + 1, (size_t)(c->servers + --c->n - old) * sizeof(*old));
    else if (old)
        *old = *s;
    else if (c->n == RAFT_SERVERS_MAX)
        return -EINVAL;
    else
        c->servers[c->n++] = *s;
    return 0;
}

int raft_host_change_server(struct raft_host *h, const struct raft_server *s, bool remove,
                            raft_proposed_cb cb, void *ctx)
{
    if (!raft_host_works(h))
        return -ESHUTDOWN;
    if (raft_role(h->raft) != RAFT_LEADER)
        return -ENOTCONN;
    struct raft_config c = *raft_configuration(h->raft);
    int r = changed(&c, s, remove);
    if (r < 0)
        return r;
    cleanup_buf struct buf b = {0};
    raft_config_encode(&c, &b);
    struct raft_entry *e = b.failed ? NULL : raft_entry_new(RAFT_ENTRY_CONFIG, b.p, b.n);
    return e ? raft_host_queue_change(h, e, cb, ctx) : -ENOMEM;
}

int raft_host_transfer(struct raft_host *h, const struct uuid *to, raft_done_cb cb, void *ctx)
{
    struct raft_event ev = {.type = RAFT_EV_TRANSFER, .to = *to};
    if (!raft_host_works(h))
        return -ESHUTDOWN;
    if (h->transfer_cb)
        return -EBUSY;
    h->transfer_cb = cb;
    h->transfer_ctx = ctx;
    int r = raft_host_step(h, &ev);
    if (r < 0)
        h->transfer_cb = NULL;
    return r;
}

/* The step machine gives up by itself after an election timeout. */
void raft_host_check_transfer(struct raft_host *h)
{
    if (!h->transfer_cb || (raft_handing_over(h->raft) && !h->closing))
        return;
    raft_done_cb cb = take_ptr(h->transfer_cb);
    bool leads = raft_role(h->raft) == RAFT_LEADER;
    cb(h->transfer_ctx, h->closing ? -ESHUTDOWN : leads ? -ETIMEDOUT : 0);
}

/* ---- what is so ---- */

bool raft_host_is_leader(const struct raft_host *h)
{
    return h->led;
}

const struct raft_server *raft_host_leader(const struct raft_host *h)
{
    struct uuid id = raft_leader(h->raft);
    return uuid_is_zero(&id) ? NULL : raft_config_find(raft_configuration(h->raft), &id);
}

uint64_t raft_host_applied(const struct raft_host *h)
{
    return h->applied;
}

uint64_t raft_host_term(const struct raft_host *h)
{
    return raft_term(h->raft);
}

struct uuid raft_host_id(const struct raft_host *h)
{
    return h->id;
}

const struct raft_config *raft_host_configuration(const struct raft_host *h)
{
    return raft_configuration(h->raft);
}

size_t raft_host_peers(const struct raft_host *h, struct raft_peer_info ret[RAFT_SERVERS_MAX])
{
    return raft_role(h->raft) == RAFT_LEADER ? raft_peers(h->raft, ret) : 0;
}

static nsec_t since_contact(const struct raft_host *h)
{
    nsec_t at = raft_leader_contact(h->raft);
    return raft_role(h->raft) == RAFT_LEADER ? 0 : at < 0 ? -1 : now_mono() - at;
}

void raft_host_stats(const struct raft_host *h, struct raft_host_stats *ret)
{
    const struct raft_config *c = raft_configuration(h->raft);
    const struct raft_server *self = raft_config_find(c, &h->id);
    *ret = (struct raft_host_stats){
        .state = raft_role_name(raft_role(h->raft)),
        .term = raft_term(h->raft),
        .last_log_index = raft_last_index(h->raft),
        .last_log_term = raft_term_at(h->raft, raft_last_index(h->raft)),
        .commit_index = raft_commit_index(h->raft),
        .applied_index = h->applied,
        .fsm_pending = raft_commit_index(h->raft) - h->applied,
        .num_peers = raft_config_voters(c) - (self && self->voter),
        .last_contact = since_contact(h),
        .lacks_entries = raft_lacks_entries(h->raft),
        .last_snapshot_index = h->snap_index,
        .last_snapshot_term = h->snap_term,
        .protocol_version = 3,
        .protocol_version_min = 0,
        .protocol_version_max = 3,
        .snapshot_version_min = 0,
        .snapshot_version_max = 1,
        .inflight_entries = h->held_entries,
        .inflight_bytes = h->held_bytes,
        .log_memory = raft_memory(h->raft),
    };
    if (h->log_running) {
        struct log_thread *t = (struct log_thread *)&h->log;
        pthread_mutex_lock(&t->lock);
        ret->wal_bytes = t->bytes;
        ret->wal_syncs = t->syncs;
        pthread_mutex_unlock(&t->lock);
    }
}
