// SPDX-License-Identifier: Apache-2.0
/* Proposals from the caller into the log, and committed entries from the log to the caller. */
#include <errno.h>
#include <inttypes.h>

#include "base/log.h"
#include "base/metric.h"
#include "raft-io/host_internal.h"

#define APPLY_SLICE (5 * NSEC_MSEC)
#define SPACE_INTERVAL NSEC_SEC
#define COMMIT_INTERVAL NSEC_SEC

bool raft_host_is_full(struct raft_host *h)
{
    nsec_t now = now_mono();
    if (!h->dir || (h->space_checked && now - h->space_checked < SPACE_INTERVAL))
        return h->space_low;
    uint64_t bytes;
    h->space_checked = now;
    bool low =
        h->o.fs->free_space(h->o.fs->ctx, h->dir, &bytes) >= 0 && bytes < h->o.free_space_min;
    if (low && !h->space_low)
        log_error("raft",
                  "%s: only %" PRIu64 " MiB are free: writes are refused below %" PRIu64 " MiB",
                  h->dir, bytes >> 20, h->o.free_space_min >> 20);
    else if (h->space_low && !low)
        log_info("raft", "%s: there is room again: writes are taken", h->dir);
    return h->space_low = low;
}

static int admit(struct raft_host *h, size_t n)
{
    if (!raft_host_works(h))
        return -ESHUTDOWN;
    if (raft_role(h->raft) != RAFT_LEADER)
        return -ENOTCONN;
    if (n > RAFT_ENTRY_MAX)
        return -E2BIG;
    if (h->held_entries >= h->o.inflight_entries || h->held_bytes + n > h->o.inflight_bytes)
        return -EAGAIN;
    return raft_host_is_full(h) ? -ENOSPC : 0;
}

static void on_flush(uv_idle_t *flush)
{
    uv_idle_stop(flush);
    raft_host_flush_proposals(flush->data);
}

int raft_host_propose(struct raft_host *h, const void *p, size_t n, raft_proposed_cb cb, void *ctx)
{
    int r = admit(h, n);
    if (r < 0)
        return r;
    struct proposal q = {.bytes = n, .proposed = now_mono(), .cb = cb, .ctx = ctx};
    q.entry = raft_entry_new(RAFT_ENTRY_COMMAND, p, n);
    if (!q.entry || vec_push(&h->queued, q) < 0) {
        raft_entry_unref(q.entry);
        return -ENOMEM;
    }
    h->held_bytes += n;
    h->held_entries++;
    uv_idle_start(&h->flush, on_flush);
    return 0;
}

static void answer(struct raft_host *h, const struct proposal *p, int r, uint64_t index,
                   void *result)
{
    h->held_bytes -= p->bytes;
    h->held_entries--;
    if (p->cb)
        p->cb(p->ctx, r, index, result);
    else if (result && h->cb.result_free)
        h->cb.result_free(h->ctx, result);
}

/* It will be applied, and answered then. */
static bool is_certain(const struct raft_host *h, const struct proposal *p)
{
    return p->index > h->applied && raft_is_committed(h->raft, p->index, p->term);
}

void raft_host_fail_proposals(struct raft_host *h, int r)
{
    /* A callback may propose again; that is refused, not lost in this loop. */
    VEC(struct proposal) queued = {h->queued.items, h->queued.n, h->queued.cap};
    VEC(struct proposal) inflight = {h->inflight.items, h->inflight.n, h->inflight.cap};
    size_t head = h->inflight_head, left = head;
    while (r == -ECANCELED && left < inflight.n && is_certain(h, &inflight.items[left]))
        left++;
    h->queued.items = h->inflight.items = NULL;
    h->queued.n = h->queued.cap = h->inflight.n = h->inflight.cap = h->inflight_head = 0;
    for (size_t i = left; i < inflight.n; i++)
        answer(h, &inflight.items[i], r, 0, NULL);
    for (size_t i = 0; i < queued.n; i++) {
        raft_entry_unref(queued.items[i].entry);
        answer(h, &queued.items[i], r == -ECANCELED ? -ENOTCONN : r, 0, NULL);
    }
    vec_free(&queued);
    assert(h->inflight.n == 0);
    if (left == head) {
        vec_free(&inflight);
        return;
    }
    h->inflight.items = inflight.items;
    h->inflight.n = left;
    h->inflight.cap = inflight.cap;
    h->inflight_head = head;
}

/* The step machine refused the last n proposals, so it did not take their entries. */
static void take_back(struct raft_host *h, struct raft_entry **entries, size_t n)
{
    while (n-- > 0) {
        struct proposal p = h->inflight.items[--h->inflight.n];
        raft_entry_unref(entries[n]);
        answer(h, &p, -ENOTCONN, 0, NULL);
    }
}

static int step_queued(struct raft_host *h, size_t n)
{
    cleanup_free struct raft_entry **entries = calloc(n, sizeof(*entries));
    if (!entries || vec_reserve(&h->inflight, h->inflight.n + n) < 0)
        return -ENOMEM;
    uint64_t first = raft_last_index(h->raft) + 1, term = raft_term(h->raft);
    for (size_t i = 0; i < n; i++) {
        struct proposal p = h->queued.items[i];
        entries[i] = take_ptr(p.entry);
        p.index = first + i;
        p.term = term;
        h->inflight.items[h->inflight.n++] = p;
    }
    h->queued.n = 0;
    metric_count("nomad.raft.apply", (double)n);
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .entries = entries, .n_entries = n};
    if (raft_host_step(h, &ev) < 0 && !h->dead)
        take_back(h, entries, n);
    return 0;
}

/* Alone in its batch, at once: whoever asks wants to know whether it was refused. */
int raft_host_queue_change(struct raft_host *h, struct raft_entry *e, raft_proposed_cb cb,
                           void *ctx)
{
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .entries = &e, .n_entries = 1};
    struct proposal p = {.index = raft_last_index(h->raft) + 1,
                         .term = raft_term(h->raft),
                         .bytes = e->n,
                         .proposed = now_mono(),
                         .cb = cb,
                         .ctx = ctx};
    int r = vec_push(&h->inflight, p);
    if (r < 0) {
        raft_entry_unref(e);
        return r;
    }
    h->held_bytes += p.bytes;
    h->held_entries++;
    r = raft_host_step(h, &ev);
    if (r < 0 && !h->dead) {
        h->inflight.n--;
        h->held_bytes -= p.bytes;
        h->held_entries--;
        raft_entry_unref(e);
    }
    return r;
}

/* All that was proposed since the last turn becomes one batch of the log. */
void raft_host_flush_proposals(struct raft_host *h)
{
    size_t n = h->queued.n;
    if (n == 0 || h->dead || h->closing)
        return;
    if (raft_role(h->raft) != RAFT_LEADER)
        raft_host_fail_proposals(h, -ECANCELED);
    else if (step_queued(h, n) < 0)
        raft_host_fatal(h, "out of memory");
}

/* The front one is the oldest; the log may hold entries nobody here waits for. */
static bool is_awaited(const struct raft_host *h, uint64_t index)
{
    return h->inflight_head < h->inflight.n && h->inflight.items[h->inflight_head].index == index;
}

void *raft_host_proposer(const struct raft_host *h)
{
    return is_awaited(h, h->applied) ? h->inflight.items[h->inflight_head].ctx : NULL;
}

static bool take_proposal(struct raft_host *h, const struct raft_entry *e, struct proposal *ret)
{
    if (!is_awaited(h, e->index))
        return false;
    *ret = h->inflight.items[h->inflight_head++];
    assert(ret->term == e->term);
    if (h->inflight_head == h->inflight.n) {
        h->inflight_head = h->inflight.n = 0;
    } else if (h->inflight_head > 4096) {
        h->inflight.n -= h->inflight_head;
        memmove(h->inflight.items, h->inflight.items + h->inflight_head,
                h->inflight.n * sizeof(struct proposal));
        h->inflight_head = 0;
    }
    return true;
}

static void apply_proposed(struct raft_host *h, const struct raft_entry *e)
{
    void *result = NULL;
    struct proposal p;
    if (is_awaited(h, e->index))
        metric_time("nomad.raft.commitTime", h->inflight.items[h->inflight_head].proposed);
    if (e->type == RAFT_ENTRY_COMMAND) {
        const nsec_t start = now_mono();
        h->cb.apply(h->ctx, e->index, e->term, e->data, e->n, &result);
        metric_time("nomad.raft.fsm.apply", start);
    }
    if (take_proposal(h, e, &p))
        answer(h, &p, 0, e->index, result);
    else if (result && h->cb.result_free)
        h->cb.result_free(h->ctx, result);
}

static void apply_entry(struct raft_host *h, struct raft_entry *e)
{
    h->applied = e->index;
    h->applied_term = e->term;
    h->entries_since++;
    h->bytes_since += e->n;
    if (e->type != RAFT_ENTRY_NOOP) {
        apply_proposed(h, e);
    } else if (e->index == raft_noop_index(h->raft)) {
        h->led = true;
        h->led_term = e->term;
        if (h->cb.leader_changed)
            h->cb.leader_changed(h->ctx, true, e->term);
    }
}

void raft_host_store_commit(struct raft_host *h)
{
    h->commit_wanted = false;
    if (!h->dir || !raft_host_works(h) || h->applied <= MAX(h->stored_commit, h->snap_index))
        return;
    struct log_job *j = calloc(1, sizeof(*j));
    if (!j) {
        raft_host_fatal(h, "out of memory");
        return;
    }
    *j = (struct log_job){.kind = LOG_COMMIT, .index = h->applied, .term = h->applied_term};
    h->stored_commit = h->applied;
    h->commit_stored_at = now_mono();
    log_thread_post(&h->log, j);
}

void raft_host_keep_applied(struct raft_host *h)
{
    h->commit_wanted = true;
}

void raft_host_apply(struct raft_host *h)
{
    if (h->x.installing)
        return; /* the state is about to be replaced */
    nsec_t start = now_mono();
    uint64_t before = h->applied, commit = raft_commit_index(h->raft);
    while (h->applied < commit && !h->dead && !h->closing) {
        struct raft_entry *e = raft_entry_ref(raft_entry_at(h->raft, h->applied + 1));
        apply_entry(h, e);
        raft_entry_unref(e);
        if (now_mono() - start >= APPLY_SLICE)
            break;
    }
    if (!raft_host_works(h))
        return;
    if (h->commit_wanted || start - h->commit_stored_at >= COMMIT_INTERVAL)
        raft_host_store_commit(h);
    if (h->reads.n)
        raft_host_answer_reads(h);
    if (h->applied != before) {
        struct raft_event ev = {.type = RAFT_EV_APPLIED, .index = h->applied};
        raft_host_step(h, &ev);
    }
    if (h->applied < raft_commit_index(h->raft))
        uv_async_send(&h->wake);
}
