// SPDX-License-Identifier: Apache-2.0
/* Events into the step machine, its effects out to disk, network and state. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "base/log.h"
#include "base/metric.h"
#include "raft-io/host_internal.h"

void raft_host_fatal(struct raft_host *h, const char *fmt, ...)
{
    struct err e = {{0}};
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(e.text, sizeof(e.text), fmt, ap);
    va_end(ap);
    if (h->dead)
        return;
    h->dead = true;
    uv_timer_stop(&h->timer);
    if (h->cb.fatal) {
        h->cb.fatal(h->ctx, e.text);
        return;
    }
    log_error("raft", "stopping: %s", e.text);
    _exit(RAFT_EXIT_FATAL);
}

/* ---- effects ---- */

static void give_to_log(struct raft_host *h, struct raft_out *out)
{
    if (!out->persist.seq)
        return;
    if (!h->dir) {
        h->memory_seq = out->persist.seq;
        uv_async_send(&h->wake);
        return;
    }
    struct log_job *j = calloc(1, sizeof(*j));
    if (!j) {
        raft_host_fatal(h, "out of memory");
        return;
    }
    j->kind = LOG_APPEND;
    j->posted = now_mono();
    j->persist = out->persist;
    out->persist = (struct raft_persist){0};
    log_thread_post(&h->log, j);
}

static void tell_transport(struct raft_host *h)
{
    const struct raft_config *c = raft_configuration(h->raft);
    if (!h->transport.send || (h->told && memcmp(c, &h->told_config, sizeof(*c)) == 0))
        return;
    h->told = true;
    h->told_config = *c;
    h->transport.set_servers(h->transport.ctx, c);
}

static void carry_out(struct raft_host *h, struct raft_out *out)
{
    give_to_log(h, out);
    tell_transport(h);
    for (size_t i = 0; i < out->n_msgs && h->transport.send; i++)
        h->transport.send(h->transport.ctx, &out->msgs[i]);
    for (size_t i = 0; i < out->n_loads; i++)
        raft_host_load(h, &out->loads[i]);
    if (out->install)
        raft_host_install(h, out->install, out->install_term);
    if (out->read_seq)
        raft_host_confirm_reads(h, out->read_seq, out->read_index);
}

static void on_timer(uv_timer_t *t)
{
    struct raft_event ev = {.type = RAFT_EV_TICK};
    raft_host_step(t->data, &ev);
}

static void set_timer(struct raft_host *h)
{
    nsec_t deadline = raft_deadline(h->raft);
    if (deadline == INT64_MAX) {
        uv_timer_stop(&h->timer);
        return;
    }
    nsec_t wait = MAX(deadline - now_mono(), 0);
    uv_update_time(h->loop);
    uv_timer_start(&h->timer, on_timer, (uint64_t)((wait + NSEC_MSEC - 1) / NSEC_MSEC), 0);
}

static void check_leadership(struct raft_host *h)
{
    bool leads = raft_role(h->raft) == RAFT_LEADER;
    if (h->led && !(leads && raft_term(h->raft) == h->led_term)) {
        h->led = false;
        if (h->cb.leader_changed)
            h->cb.leader_changed(h->ctx, false, raft_term(h->raft));
    }
    if (leads)
        return;
    if (h->held_entries)
        raft_host_fail_proposals(h, -ECANCELED);
    if (h->reads.n)
        raft_host_fail_reads(h, -ECANCELED);
}

static void count_role_change(enum raft_role role)
{
    if (role == RAFT_LEADER)
        metric_count("nomad.raft.state.leader", 1);
    else if (role == RAFT_FOLLOWER)
        metric_count("nomad.raft.state.follower", 1);
    else if (role == RAFT_CANDIDATE)
        metric_count("nomad.raft.state.candidate", 1);
}

int raft_host_step(struct raft_host *h, struct raft_event *ev)
{
    struct raft_out out = {0};
    if (h->dead)
        return -ESHUTDOWN;
    ev->now = now_mono();
    const enum raft_role role = raft_role(h->raft);
    int r = raft_step(h->raft, ev, &out);
    if (raft_role(h->raft) != role)
        count_role_change(raft_role(h->raft));
    __atomic_store_n(&h->behind_until, raft_behind_until(h->raft), __ATOMIC_RELEASE);
    if (r == -EUCLEAN && h->wal) /* After a recovery, the next start has to follow the leader. */
        wal_forget_commit(h->wal);
    if (r == -ENOMEM || r == -EUCLEAN)
        raft_host_fatal(h, "consensus: %s",
                        r == -ENOMEM ? strerror(-r) : "the leader's log contradicts this server's");
    else
        carry_out(h, &out);
    raft_out_clear(&out);
    if (h->dead)
        return -ESHUTDOWN;
    check_leadership(h);
    raft_host_check_transfer(h);
    if (!raft_host_works(h))
        return r;
    set_timer(h);
    raft_host_fetch(h);
    /* Only raft_host_wake() reports persisted entries, and it applies them next. */
    if (raft_commit_index(h->raft) > h->applied && ev->type != RAFT_EV_PERSISTED)
        uv_async_send(&h->wake); /* messages that wait are answered before anything is applied */
    return r;
}

bool raft_host_is_behind(const struct raft_host *h)
{
    const nsec_t until = __atomic_load_n(&h->behind_until, __ATOMIC_ACQUIRE);
    return until && now_mono() < until;
}

/* ---- events ---- */

void raft_host_receive(struct raft_host *h, const struct raft_msg *m)
{
    struct raft_event ev = {.type = RAFT_EV_MESSAGE, .msg = m};
    if (raft_host_works(h))
        raft_host_step(h, &ev);
}

static void job_done(struct raft_host *h, const struct log_job *j)
{
    struct raft_event ev = {.type = RAFT_EV_PERSISTED, .seq = j->persist.seq};
    if (!raft_host_works(h))
        return;
    if (j->kind == LOG_APPEND && j->persist.n_entries)
        metric_time(raft_role(h->raft) == RAFT_LEADER ? "nomad.raft.leader.dispatchLog"
                                                      : "nomad.raft.rpc.appendEntries",
                    j->posted);
    if (j->r < 0)
        raft_host_fatal(h, "%s", h->log.err.text);
    else if (j->kind == LOG_ADOPT)
        raft_host_snapshot_adopted(h, j);
    else if (j->kind == LOG_INSTALL)
        raft_host_installed(h, j);
    else if (j->kind == LOG_APPEND)
        raft_host_step(h, &ev);
}

static void take_done(struct raft_host *h)
{
    struct list done;
    list_init(&done);
    log_thread_take(&h->log, &done);
    list_for_each_safe (it, &done) {
        struct log_job *j = list_item(it, struct log_job, link);
        list_del(it);
        job_done(h, j);
        log_job_free(j);
    }
}

void raft_host_wake(struct raft_host *h)
{
    if (!raft_host_works(h))
        return;
    if (h->dir) {
        take_done(h);
    } else if (h->memory_seq) {
        struct raft_event ev = {.type = RAFT_EV_PERSISTED, .seq = h->memory_seq};
        h->memory_seq = 0;
        raft_host_step(h, &ev);
    }
    if (raft_host_works(h))
        raft_host_flush_proposals(h);
    if (raft_host_works(h))
        raft_host_ask_reads(h);
    if (raft_host_works(h))
        raft_host_apply(h);
    raft_host_snapshot_maybe(h);
}

/* ---- other threads ---- */

static void run_task(uv_work_t *w)
{
    struct host_task *t = container_of(w, struct host_task, work);
    t->run(t);
}

static void end_task(uv_work_t *w, int status)
{
    struct host_task *t = container_of(w, struct host_task, work);
    struct raft_host *h = t->h;
    t->done(t);
    if (--h->tasks == 0 && h->closing)
        raft_host_finish_close(h);
}

void raft_host_task(struct raft_host *h, struct host_task *t)
{
    t->h = h;
    h->tasks++;
    int r = uv_queue_work(h->loop, &t->work, run_task, end_task);
    assert(r == 0); /* it fails only without a function */
    (void)r;
}

/* ---- the end ---- */

static void free_host(struct raft_host *h)
{
    raft_free(h->raft);
    raft_host_exchange_free(h);
    wal_close(h->wal);
    vec_free(&h->queued);
    vec_free(&h->inflight);
    vec_free(&h->snap_waiters);
    vec_free(&h->reads);
    free(h->dir);
    free(h);
}

static void on_closed(uv_handle_t *handle)
{
    struct raft_host *h = handle->data;
    if (--h->handles)
        return;
    void (*closed_cb)(void *) = h->closed_cb;
    void *ctx = h->closed_ctx;
    free_host(h);
    if (closed_cb)
        closed_cb(ctx);
}

/* Once nothing runs on other threads; whatever the log still has to write, it writes first. */
void raft_host_finish_close(struct raft_host *h)
{
    if (h->log_running)
        log_thread_stop(&h->log);
    h->log_running = false;
    if (!h->handles) {
        free_host(h);
        return;
    }
    uv_close((uv_handle_t *)&h->wake, on_closed);
    uv_close((uv_handle_t *)&h->flush, on_closed);
    uv_close((uv_handle_t *)&h->timer, on_closed);
    uv_close((uv_handle_t *)&h->x.timer, on_closed);
}

void raft_host_close(struct raft_host *h, void (*closed_cb)(void *ctx), void *ctx)
{
    if (!h)
        return;
    assert(!h->closing);
    raft_host_store_commit(h);
    h->closing = true;
    h->closed_cb = closed_cb;
    h->closed_ctx = ctx;
    uv_timer_stop(&h->timer);
    raft_host_fail_proposals(h, -ESHUTDOWN);
    raft_host_fail_reads(h, -ESHUTDOWN);
    raft_host_snapshot_answer(h, -ESHUTDOWN);
    raft_host_check_transfer(h);
    if (!h->tasks)
        raft_host_finish_close(h);
}
