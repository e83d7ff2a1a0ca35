// SPDX-License-Identifier: Apache-2.0
/* Pin on the loop, write on a worker, adopt on the log's thread, forget on the loop. */
#include <errno.h>
#include <inttypes.h>

#include "base/log.h"
#include "raft-io/host_internal.h"

void raft_host_snapshot_answer(struct raft_host *h, int r)
{
    VEC(struct snapshot_waiter) w = {h->snap_waiters.items, h->snap_waiters.n, h->snap_waiters.cap};
    h->snap_waiters.items = NULL;
    h->snap_waiters.n = h->snap_waiters.cap = 0;
    for (size_t i = 0; i < w.n; i++)
        if (w.items[i].cb)
            w.items[i].cb(w.items[i].ctx, r, r < 0 ? 0 : h->snap_index);
    vec_free(&w);
}

/* How far the log may forget: a tail of entries stays for servers that are a little behind. */
static uint64_t log_start(const struct raft_host *h, uint64_t index)
{
    uint64_t from = wal_back(h->wal, index, h->o.snapshot_bytes);
    from = MAX(from, index - MIN(index, h->o.trailing_entries));
    /* What a server still catches up with stays, but not for ever. */
    uint64_t needed = MAX(raft_needed_index(h->raft),
                          wal_back(h->wal, index, 4 * MAX(h->o.snapshot_bytes, h->snapshot_size)));
    return MAX(MIN(from, needed), raft_log_index(h->raft));
}

static int write_snapshot(struct snapshot_run *s)
{
    struct raft_host *h = s->task.h;
    struct raft_sink *sink = NULL;
    int r = s->disk =
        raft_sink_open(h->o.fs, h->dir, s->index, s->term, &s->config, &sink, &s->err);
    if (r < 0)
        return r;
    r = h->cb.snapshot_write(s->pin, sink, &s->err);
    s->disk = raft_sink_failed(sink);
    if (s->disk < 0)
        r = err_errno(&s->err, s->disk, "writing the snapshot");
    else if (r >= 0)
        r = s->disk = raft_sink_finish(sink, &s->bytes, &s->err);
    raft_sink_free(sink);
    return r;
}

static void remove_written(const struct snapshot_run *s)
{
    const struct raft_host *h = s->task.h;
    struct raft_path tmp = raft_snapshot_path(h->dir, s->index, s->term, RAFT_SNAPSHOT_WRITTEN);
    h->o.fs->unlink(h->o.fs->ctx, tmp.z);
}

static void run_snapshot(struct host_task *t)
{
    struct snapshot_run *s = container_of(t, struct snapshot_run, task);
    s->r = write_snapshot(s);
    if (s->r < 0)
        remove_written(s);
}

/* A full disk stops nothing here: nobody was promised this file, and the space it took is given
 * back. Stopping would only lead to the same attempt after the next start. */
static void snapshot_failed(struct raft_host *h)
{
    h->snap.running = false;
    if (h->snap.disk < 0 && h->snap.disk != -ENOSPC) {
        raft_host_fatal(h, "snapshot at %" PRIu64 ": %s", h->snap.index, h->snap.err.text);
        return;
    }
    log_error("raft", "snapshot at %" PRIu64 " failed: %s", h->snap.index, h->snap.err.text);
    h->entries_since = h->bytes_since = 0; /* try again after as much again */
    raft_host_snapshot_answer(h, h->snap.r);
}

static void adopt(struct raft_host *h, const struct snapshot_run *s)
{
    struct log_job *j = calloc(1, sizeof(*j));
    h->snapshot_size = s->bytes;
    if (!j) {
        raft_host_fatal(h, "out of memory");
        return;
    }
    *j = (struct log_job){.kind = LOG_ADOPT,
                          .index = s->index,
                          .term = s->term,
                          .log_index = s->log_index,
                          .log_term = s->log_term};
    log_thread_post(&h->log, j);
}

static void snapshot_done(struct host_task *t)
{
    struct snapshot_run *s = container_of(t, struct snapshot_run, task);
    struct raft_host *h = t->h;
    h->cb.snapshot_unpin(h->ctx, s->pin);
    s->pin = NULL;
    if (!raft_host_works(h)) {
        s->running = false;
    } else if (s->r < 0) {
        snapshot_failed(h);
    } else if (s->index <= MAX(h->snap_index, h->x.installing)) {
        s->running = false; /* the leader's took its place */
        remove_written(s);
        raft_host_snapshot_answer(h, 0);
    } else {
        adopt(h, s);
    }
}

void raft_host_snapshot_adopted(struct raft_host *h, const struct log_job *j)
{
    log_info("raft", "snapshot at index %" PRIu64 " complete, %" PRIu64 " bytes", j->index,
             h->snapshot_size);
    struct raft_event ev = {.type = RAFT_EV_SNAPSHOT, .index = j->index, .log_index = j->log_index};
    raft_host_step(h, &ev);
    h->snap_index = j->index;
    h->snap_term = j->term;
    h->snap.running = false;
    h->next_try = 0;
    raft_host_snapshot_answer(h, 0);
}

static int start(struct raft_host *h)
{
    struct snapshot_run *s = &h->snap;
    uint64_t term = raft_term_at(h->raft, h->applied);
    void *pin = h->cb.snapshot_pin ? h->cb.snapshot_pin(h->ctx, h->applied, term) : NULL;
    if (!pin)
        return -EAGAIN;
    *s = (struct snapshot_run){.task = {.run = run_snapshot, .done = snapshot_done},
                               .running = true,
                               .pin = pin,
                               .index = h->applied,
                               .term = term};
    s->config = *raft_configuration_at(h->raft, s->index);
    s->log_index = log_start(h, s->index);
    s->log_term = raft_term_at(h->raft, s->log_index);
    raft_host_task(h, &s->task);
    h->entries_since = h->bytes_since = 0;
    return 0;
}

void raft_host_snapshot_maybe(struct raft_host *h)
{
    if (!h->dir || !raft_host_works(h) || h->snap.running || h->x.installing ||
        h->applied <= h->snap_index)
        return;
    /* A snapshot larger than the log it replaces would mostly rewrite itself; and a start that
     * reads a large one may as well apply more entries. */
    uint64_t bytes = MAX(h->o.snapshot_bytes, h->snapshot_size);
    uint64_t entries = bytes / h->o.snapshot_bytes * h->o.snapshot_entries;
    if (h->entries_since < MAX(entries, h->next_try) && h->bytes_since < bytes)
        return;
    if (start(h) < 0)
        h->next_try = h->entries_since + h->o.snapshot_entries / 8 + 1;
}

int raft_host_snapshot(struct raft_host *h, raft_snapshot_cb done_cb, void *ctx)
{
    if (!raft_host_works(h))
        return -ESHUTDOWN;
    if (h->snap.running || h->x.installing)
        return -EBUSY;
    struct snapshot_waiter w = {.cb = done_cb, .ctx = ctx};
    if (vec_push(&h->snap_waiters, w) < 0)
        return -ENOMEM;
    int r = 0;
    if (h->dir && h->applied > h->snap_index)
        r = start(h);
    else
        raft_host_snapshot_answer(h, 0);
    if (r < 0)
        h->snap_waiters.n--;
    return r;
}

/* A byte of the log takes about twice as long to apply as one of a snapshot to read. */
void raft_host_rest(struct raft_host *h)
{
    raft_host_store_commit(h);
    if (h->dir && h->bytes_since >= MAX(h->o.snapshot_bytes / 64, h->snapshot_size / 2))
        (void)raft_host_snapshot(h, NULL, NULL);
}

void raft_host_measure_snapshot(struct raft_host *h)
{
    int fd = raft_host_open_snapshot(h);
    int64_t size = fd < 0 ? 0 : h->o.fs->size(h->o.fs->ctx, fd);
    if (fd >= 0)
        h->o.fs->close(h->o.fs->ctx, fd);
    h->snapshot_size = (uint64_t)MAX(size, 0);
}

int raft_host_open_snapshot(const struct raft_host *h)
{
    if (!h->dir || !h->snap_index)
        return -ENOENT;
    struct raft_path path =
        raft_snapshot_path(h->dir, h->snap_index, h->snap_term, RAFT_SNAPSHOT_KEPT);
    return h->o.fs->open(h->o.fs->ctx, path.z, O_RDONLY);
}
