// SPDX-License-Identifier: Apache-2.0
#include "tests/support/raft/replica.h"

#include <errno.h>

#include "base/buf.h"
#include "raft-io/raft_host.h"
#include "raft-io/snapshot.h"

#define DIR "/r"

void replica_init(struct replica *r, uint8_t number, uint64_t seed)
{
    *r = (struct replica){.id = {{number}},
                          .seed = seed,
                          .segment_bytes = 8192,
                          .snapshot_every = 20,
                          .trailing = 8,
                          .batch_entries = 4,
                          .memory_bytes = 1 << 20,
                          .piece_max = 200};
    r->bootstrap = (struct raft_config){.n = 1, .servers = {{.id = r->id, .voter = true}}};
    memfs_init(&r->disk, seed);
}

static void forget_loaded(struct raft_event *ev)
{
    for (size_t i = 0; i < ev->n_entries; i++)
        raft_entry_unref(ev->entries[i]);
    free(ev->entries);
}

static void job_free(struct replica_job *j)
{
    for (size_t i = 0; i < j->persist.n_entries; i++)
        raft_entry_unref(j->persist.entries[i]);
    free(j->persist.entries);
}

void replica_stop(struct replica *r)
{
    r->raft = raft_free(r->raft);
    r->wal = wal_close(r->wal);
    for (size_t i = 0; i < r->jobs.n; i++)
        job_free(&r->jobs.items[i]);
    for (size_t i = 0; i < r->outbox.n; i++)
        raft_msg_clear(&r->outbox.items[i]);
    vec_free(&r->jobs);
    vec_free(&r->outbox);
    vec_free(&r->waiting);
    vec_free(&r->reads);
    vec_free(&r->loads);
    for (size_t i = 0; i < r->loaded.n; i++)
        forget_loaded(&r->loaded.items[i]);
    vec_free(&r->loaded);
    vec_free(&r->values);
    r->snapping = false;
    memfs_exit(&r->disk);
}

void replica_free(struct replica *r)
{
    replica_stop(r);
    memfs_free(&r->disk);
}

static int read_numbers(struct replica *r, struct raft_source *s, struct err *err)
{
    uint32_t v;
    ssize_t k;
    r->values.n = 0;
    while ((k = raft_source_read(s, &v, sizeof(v), err)) > 0)
        if (vec_push(&r->values, v) < 0)
            abort();
    return (int)k;
}

static int read_state(struct replica *r, uint64_t index, uint64_t term,
                      enum raft_snapshot_file kind, struct raft_config *ret, struct err *err)
{
    struct raft_source *s = NULL;
    int e = raft_source_open(&r->disk.fs, DIR, index, term, kind, ret, &s, err);
    if (e >= 0)
        e = r->load_cb ? r->load_cb(r->ctx, r, s, err) : read_numbers(r, s, err);
    raft_source_free(s);
    r->applied = r->snap_index = index;
    r->snap_term = term;
    return e;
}

static void push_job(struct replica *r, const struct replica_job *j)
{
    if (vec_push(&r->jobs, *j) < 0)
        abort();
}

static void send_all(struct replica *r, struct raft_out *out)
{
    for (size_t i = 0; i < out->n_msgs; i++) {
        if (r->sent_cb)
            r->sent_cb(r->ctx, r, &out->msgs[i]);
        if (vec_push(&r->outbox, out->msgs[i]) < 0)
            abort();
    }
    out->n_msgs = 0;
}

static void note_reads(struct replica *r, const struct raft_out *out)
{
    for (size_t i = r->reads.n; i-- > 0;) {
        struct replica_read *q = &r->reads.items[i];
        if (!q->index && q->seq <= out->read_seq)
            q->index = out->read_index;
        else if (!q->index && raft_role(r->raft) != RAFT_LEADER)
            vec_swap_del(&r->reads, i);
    }
}

int replica_event(struct replica *r, struct raft_event *ev)
{
    struct raft_out out = {0};
    r->now = MAX(r->now, ev->now);
    int e = raft_step(r->raft, ev, &out);
    if (out.persist.seq) {
        if (r->persist_cb)
            r->persist_cb(r->ctx, r, &out.persist);
        push_job(r, &(struct replica_job){.kind = JOB_APPEND, .persist = out.persist});
        out.persist = (struct raft_persist){0};
    }
    if (out.install)
        push_job(r, &(struct replica_job){
                        .kind = JOB_INSTALL, .index = out.install, .term = out.install_term});
    for (size_t i = 0; i < out.n_loads; i++)
        if (vec_push(&r->loads, out.loads[i]) < 0)
            abort();
    send_all(r, &out);
    note_reads(r, &out);
    raft_out_clear(&out);
    if (raft_role(r->raft) != RAFT_LEADER)
        r->waiting.n = 0;
    return e;
}

int replica_start(struct replica *r, nsec_t now, struct err *err)
{
    struct wal_options wo = {
        .fs = &r->disk.fs, .dir = DIR, .id = r->id, .segment_bytes = r->segment_bytes};
    struct raft_boot boot = {0};
    struct uuid id;
    r->applied = r->snap_index = r->snap_term = 0;
    r->now = now;
    r->ask_again = 0;
    r->shelf = (struct raft_shelf){.fs = &r->disk.fs, .dir = DIR, .piece_max = r->piece_max};
    r->fetch = (struct raft_fetch){.fs = &r->disk.fs, .dir = DIR};
    int e = wal_open(&wo, &boot, &id, &r->wal, err);
    if (e >= 0 && boot.snap_index)
        e = read_state(r, boot.snap_index, boot.snap_term, RAFT_SNAPSHOT_KEPT, &boot.snap_config,
                       err);
    r->found = boot.hard;
    struct raft_options ro = {.id = r->id,
                              .seed = r->seed++,
                              .batch_entries = r->batch_entries,
                              .window_messages = 4,
                              .memory_bytes = r->memory_bytes};
    if (e >= 0)
        e = raft_new(&ro, &boot, now, &r->raft);
    if (e < 0)
        raft_boot_clear(&boot);
    free(boot.entries);
    free(boot.runs);
    struct raft_event ev = {.type = RAFT_EV_BOOTSTRAP, .now = now, .config = &r->bootstrap};
    if (e >= 0 && r->bootstrap.n && (e = replica_event(r, &ev)) == -EEXIST)
        e = 0;
    return e;
}

int replica_receive(struct replica *r, nsec_t now, const struct raft_msg *m)
{
    struct raft_event ev = {.type = RAFT_EV_MESSAGE, .now = now, .msg = m};
    return replica_event(r, &ev);
}

static int propose(struct replica *r, nsec_t now, struct raft_entry *e)
{
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .now = now, .entries = &e, .n_entries = 1};
    int k = replica_event(r, &ev);
    if (k < 0)
        raft_entry_unref(e);
    return k;
}

int replica_propose(struct replica *r, nsec_t now, uint32_t value)
{
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_COMMAND, &value, sizeof(value));
    int k = propose(r, now, e);
    if (k < 0)
        return k;
    struct replica_waiter w = {e->index, e->term, value};
    return vec_push(&r->waiting, w);
}

int replica_propose_config(struct replica *r, nsec_t now, const struct raft_config *c)
{
    cleanup_buf struct buf b = {0};
    raft_config_encode(c, &b);
    return propose(r, now, raft_entry_new(RAFT_ENTRY_CONFIG, b.p, b.n));
}

int replica_read(struct replica *r, nsec_t now, uint64_t tag)
{
    struct replica_read q = {.seq = ++r->read_seq, .tag = tag};
    struct raft_event ev = {.type = RAFT_EV_READ, .now = now, .seq = q.seq};
    if (vec_push(&r->reads, q) < 0)
        abort();
    int e = replica_event(r, &ev);
    return e == -ENOTCONN ? 0 : e;
}

int replica_load(struct replica *r, struct err *err)
{
    if (r->loads.n == 0)
        return 0;
    struct raft_load l = r->loads.items[0];
    struct raft_event ev = {.type = RAFT_EV_LOADED, .to = l.to, .index = l.index};
    memmove(r->loads.items, r->loads.items + 1, --r->loads.n * sizeof(l));
    int e = wal_read(r->wal, l.index, l.bytes, l.entries, &ev.entries, &ev.n_entries, err);
    if (e < 0 && e != -ENOENT)
        return e;
    return vec_push(&r->loaded, ev);
}

int replica_loaded(struct replica *r, nsec_t now)
{
    if (r->loaded.n == 0)
        return 0;
    struct raft_event ev = r->loaded.items[0];
    memmove(r->loaded.items, r->loaded.items + 1, --r->loaded.n * sizeof(ev));
    ev.now = now;
    int e = replica_event(r, &ev);
    forget_loaded(&ev);
    return e;
}

int replica_ask(struct replica *r, nsec_t now, struct raft_piece *ret)
{
    struct raft_wanted w = raft_wanted_snapshot(r->raft);
    int e = raft_fetch_turn(&r->fetch, &w);
    if (e < 0 || !w.index || now < r->ask_again)
        return e;
    r->ask_again = now + 300 * NSEC_MSEC;
    *ret = (struct raft_piece){.ask = true,
                               .from = r->id,
                               .to = w.from,
                               .index = w.index,
                               .term = w.term,
                               .at = r->fetch.at};
    return 1;
}

int replica_take(struct replica *r, nsec_t now, const struct raft_piece *p)
{
    struct raft_wanted w = raft_wanted_snapshot(r->raft);
    struct raft_event ev = {
        .type = RAFT_EV_FETCHED, .now = now, .index = p->index, .term = p->term};
    if (w.index != p->index || w.term != p->term)
        return 0;
    ev.failed = p->total == 0;
    int e = ev.failed ? 1 : raft_fetch_put(&r->fetch, p);
    r->ask_again = 0;
    return e == 1 ? replica_event(r, &ev) : e;
}

/* Looked through before anything is replaced. */
static int install(struct replica *r, const struct replica_job *j, struct raft_config *ret,
                   struct err *err)
{
    int e = read_state(r, j->index, j->term, RAFT_SNAPSHOT_FETCHED, ret, err);
    if (e >= 0 && r->install_cb)
        r->install_cb(r->ctx, r);
    return e < 0 ? e : wal_install_snapshot(r->wal, j->index, j->term, err);
}

static int append(struct replica *r, size_t n, struct raft_event *ev, struct err *err)
{
    const struct raft_persist **group = calloc(n, sizeof(*group));
    for (size_t i = 0; i < n; i++)
        group[i] = &r->jobs.items[i].persist;
    ev->type = RAFT_EV_PERSISTED;
    ev->seq = group[n - 1]->seq;
    int e = wal_append(r->wal, group, n, err);
    free(group);
    return e;
}

static int adopt(struct replica *r, const struct replica_job *j, struct raft_event *ev,
                 struct err *err)
{
    ev->type = RAFT_EV_SNAPSHOT;
    r->snapping = false;
    /* A snapshot installed meanwhile is newer. */
    if (j->index <= r->snap_index)
        return 0;
    ev->index = j->index;
    ev->log_index = j->log_index;
    r->snap_index = j->index;
    r->snap_term = j->term;
    return wal_adopt_snapshot(r->wal, j->index, j->term, j->log_index, j->log_term, err);
}

static int do_jobs(struct replica *r, size_t n, struct raft_event *ev, struct raft_config *config,
                   struct err *err)
{
    const struct replica_job *j = &r->jobs.items[0];
    if (j->kind == JOB_APPEND)
        return append(r, n, ev, err);
    if (j->kind == JOB_ADOPT)
        return adopt(r, j, ev, err);
    ev->type = RAFT_EV_INSTALLED;
    ev->index = j->index;
    ev->term = j->term;
    ev->config = config;
    return install(r, j, config, err);
}

/* Appends that wait together share one write, as in the host. */
int replica_disk(struct replica *r, nsec_t now, struct err *err)
{
    struct raft_event ev = {.now = now};
    struct raft_config config;
    size_t n = 0;
    if (r->jobs.n == 0)
        return 0;
    while (n < r->jobs.n && r->jobs.items[n].kind == JOB_APPEND && (!r->group || n < r->group))
        n++;
    n = MAX(n, (size_t)1);
    int e = do_jobs(r, n, &ev, &config, err);
    for (size_t i = 0; i < n; i++)
        job_free(&r->jobs.items[i]);
    r->jobs.n -= n;
    memmove(r->jobs.items, r->jobs.items + n, r->jobs.n * sizeof(struct replica_job));
    return e < 0 ? e : replica_event(r, &ev);
}

static int take_snapshot(struct replica *r, struct err *err)
{
    struct raft_sink *s = NULL;
    uint64_t bytes, term = raft_term_at(r->raft, r->applied);
    if (r->may_save_cb && !r->may_save_cb(r->ctx, r))
        return 0;
    int e = raft_sink_open(&r->disk.fs, DIR, r->applied, term,
                           raft_configuration_at(r->raft, r->applied), &s, err);
    if (e >= 0)
        e = r->save_cb ? r->save_cb(r->ctx, r, s, err)
                       : raft_sink_write(s, r->values.items, r->values.n * sizeof(uint32_t));
    if (e >= 0)
        e = raft_sink_finish(s, &bytes, err);
    raft_sink_free(s);
    if (e < 0)
        return e;
    uint64_t log_index = MIN(r->applied - MIN(r->applied, r->trailing), raft_needed_index(r->raft));
    log_index = MAX(log_index, raft_log_index(r->raft));
    struct replica_job j = {.kind = JOB_ADOPT,
                            .index = r->applied,
                            .term = term,
                            .log_index = log_index,
                            .log_term = raft_term_at(r->raft, log_index)};
    r->snapping = true;
    return vec_push(&r->jobs, j);
}

static void apply_one(struct replica *r, const struct raft_entry *e)
{
    uint32_t v;
    r->applied = e->index;
    if (e->type == RAFT_ENTRY_COMMAND && !r->load_cb) {
        memcpy(&v, e->data, sizeof(v));
        if (vec_push(&r->values, v) < 0)
            abort();
    }
    if (r->applied_cb)
        r->applied_cb(r->ctx, r, e);
    for (size_t i = 0; i < r->waiting.n; i++) {
        struct replica_waiter w = r->waiting.items[i];
        if (w.index != e->index)
            continue;
        vec_swap_del(&r->waiting, i);
        if (w.term == e->term && r->acked_cb)
            r->acked_cb(r->ctx, r, w.value);
        return;
    }
}

static void serve_reads(struct replica *r)
{
    for (size_t i = r->reads.n; i-- > 0;) {
        struct replica_read q = r->reads.items[i];
        if (!q.index || q.index > r->applied)
            continue;
        vec_swap_del(&r->reads, i);
        if (r->read_cb)
            r->read_cb(r->ctx, r, q.tag);
    }
}

bool replica_is_installing(const struct replica *r)
{
    for (size_t i = 0; i < r->jobs.n; i++)
        if (r->jobs.items[i].kind == JOB_INSTALL)
            return true;
    return false;
}

int replica_apply(struct replica *r, nsec_t now, struct err *err)
{
    bool some = false;
    if (replica_is_installing(r))
        return 0;
    for (; r->applied < raft_commit_index(r->raft); some = true)
        apply_one(r, raft_entry_at(r->raft, r->applied + 1));
    serve_reads(r);
    if (!some)
        return 0;
    struct raft_event ev = {.type = RAFT_EV_APPLIED, .now = now, .index = r->applied};
    int e = replica_event(r, &ev);
    if (e >= 0 && !r->snapping && r->applied - r->snap_index >= r->snapshot_every)
        e = take_snapshot(r, err);
    return e;
}

int replica_settle(struct replica *r, nsec_t now, struct err *err)
{
    int e = 0;
    do {
        if (raft_deadline(r->raft) <= now) {
            struct raft_event ev = {.type = RAFT_EV_TICK, .now = now};
            e = replica_event(r, &ev);
        }
        if (e >= 0)
            e = replica_disk(r, now, err);
        if (e >= 0)
            e = replica_apply(r, now, err);
    } while (e >= 0 && (r->jobs.n || raft_deadline(r->raft) <= now));
    return e;
}
