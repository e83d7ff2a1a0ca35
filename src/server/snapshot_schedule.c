// SPDX-License-Identifier: Apache-2.0
#include "server/snapshot_schedule.h"

#include <errno.h>

#include "server/cluster.h"
#include "server/server_internal.h"
#include "server/snapshot_files.h"

#define TICK (NSEC_SEC / 2)
#define RETRY_AFTER NSEC_MIN

/* The thread owns this while it runs. */
struct attempt {
    uv_work_t work;
    struct snap *snap;
    struct raft_snapshot_info info;
    nsec_t now;
    nsec_t newest; /* The time of this server's newest file afterwards, or 0. */
    bool saved, skipped;
    int error;
    struct err err;
};

struct snapshot_schedule {
    struct server *s;
    struct snapshot_dir dir;
    nsec_t interval;
    struct env_timer *timer;
    nsec_t due;              /* monotonic */
    nsec_t started;          /* wall clock */
    nsec_t newest;           /* wall clock, atomic; 0 if there is none */
    uint64_t failures;       /* atomic */
    struct attempt *attempt; /* NULL unless one is under way */
    bool was_skipped;
    struct err warning;
};

/* A slow directory must not hold up a scheduler's worker, so this runs in libuv's pool. */
static void run_attempt(uv_work_t *work)
{
    const struct snapshot_schedule *x = work->data;
    struct attempt *t = container_of(work, struct attempt, work);
    if ((t->error = snapshot_dir_scan(&x->dir, t->now, &t->newest, &t->err)) < 0)
        return;
    if (t->newest && t->now - t->newest < x->interval)
        return;
    /* Servers that have lost their state must not save a file that is newer than the one to
     * restore. */
    t->skipped = cluster_is_unused(t->snap);
    if (t->skipped ||
        (t->error = snapshot_dir_save(&x->dir, t->snap, &t->info, t->now, &t->err)) < 0)
        return;
    t->saved = true;
    t->newest = t->now / NSEC_SEC * NSEC_SEC;
    t->error = snapshot_dir_prune(&x->dir, t->now, &t->err);
}

static void report_attempt(struct snapshot_schedule *x, const struct attempt *t)
{
    x->warning.text[0] = '\0';
    if (t->saved)
        log_info("server", "saved a snapshot of index %llu to %s",
                 (unsigned long long)t->info.index, x->dir.path);
    if (t->skipped && !x->was_skipped)
        log_warn("server",
                 "no snapshot is saved while this cluster has no jobs, variables or volumes");
    x->was_skipped = t->skipped;
    if (t->error == 0)
        return;
    __atomic_add_fetch(&x->failures, 1, __ATOMIC_RELAXED);
    err_set(&x->warning, 0, "%s: %s",
            t->saved ? "old snapshots were not deleted" : "the scheduled snapshot failed",
            t->err.text);
    log_error("server", "%s", x->warning.text);
}

static void on_attempt_done(uv_work_t *work, int status unused_arg)
{
    struct snapshot_schedule *x = work->data;
    cleanup_free struct attempt *t = take_ptr(x->attempt);
    struct server_env *env = x->s->env;
    nsec_t wait = MIN(x->interval, RETRY_AFTER);
    state_unpin(t->snap);
    report_attempt(x, t);
    if (t->newest || t->error == 0)
        __atomic_store_n(&x->newest, t->newest, __ATOMIC_RELAXED);
    if (t->saved || (t->error == 0 && !t->skipped))
        wait = MIN(t->newest + x->interval - env->now(env), x->interval);
    x->due = env->mono(env) + wait;
}

static void begin_attempt(struct snapshot_schedule *x)
{
    struct server *s = x->s;
    struct raft_host_stats stats;
    struct attempt *t = calloc(1, sizeof(*t));
    if (!t)
        return; /* The next tick tries again. */
    raft_host_stats(s->raft, &stats);
    t->info = (struct raft_snapshot_info){.index = stats.applied_index,
                                          .term = stats.term,
                                          .config = *raft_host_configuration(s->raft)};
    t->snap = state_pin(s->state);
    t->now = s->env->now(s->env);
    t->work.data = x;
    x->attempt = t;
    x->dir.server_id = raft_host_id(s->raft);
    (void)uv_queue_work(s->loop, &t->work, run_attempt, on_attempt_done);
}

static void on_tick(void *ctx)
{
    struct snapshot_schedule *x = ctx;
    struct server_env *env = x->s->env;
    x->timer = env->timer(env, TICK, on_tick, x);
    if (x->s->leader && !x->attempt && env->mono(env) >= x->due)
        begin_attempt(x);
}

int snapshot_schedule_start(struct server *s)
{
    const struct snapshot_options *o = &s->settings->snapshot;
    if (isempty(o->directory))
        return 0;
    struct snapshot_schedule *x = calloc(1, sizeof(*x));
    if (!x)
        return -ENOMEM;
    x->s = s;
    x->dir = (struct snapshot_dir){.fs = &raft_fs_real,
                                   .path = o->directory,
                                   .region = s->o->region,
                                   .retain = (size_t)o->retain,
                                   .data_dir = s->o->data_dir};
    x->interval = o->interval;
    x->started = s->env->now(s->env);
    x->timer = s->env->timer(s->env, TICK, on_tick, x);
    s->snapshots = x;
    return 0;
}

void snapshot_schedule_stop(struct snapshot_schedule *x)
{
    if (x && x->timer)
        x->s->env->cancel(x->s->env, take_ptr(x->timer));
}

bool snapshot_schedule_is_busy(const struct snapshot_schedule *x)
{
    return x && x->attempt;
}

struct snapshot_schedule *snapshot_schedule_free(struct snapshot_schedule *x)
{
    free(x);
    return NULL;
}

const char *server_snapshot_warning(const struct server *s)
{
    return s->leader && s->snapshots && s->snapshots->warning.text[0] ? s->snapshots->warning.text
                                                                      : NULL;
}

void snapshot_schedule_metrics(const struct snapshot_schedule *x, metric_cb cb, void *ctx)
{
    if (!x)
        return;
    const nsec_t newest = __atomic_load_n(&x->newest, __ATOMIC_RELAXED);
    const nsec_t age = MAX(now_wall() - (newest ? newest : x->started), (nsec_t)0);
    const uint64_t failures = __atomic_load_n(&x->failures, __ATOMIC_RELAXED);
    cb(ctx, &(struct metric){.name = "nomad.nomad.snapshot.failures", .value = (double)failures});
    if (__atomic_load_n(&x->s->leader, __ATOMIC_ACQUIRE))
        cb(ctx, &(struct metric){.name = "nomad.nomad.snapshot.age_seconds",
                                 .value = (double)age / NSEC_SEC});
}
