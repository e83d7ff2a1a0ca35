// SPDX-License-Identifier: Apache-2.0
/* Shared by the files of the host only. */
#pragma once
#include "base/clock.h"
#include "base/list.h"
#include "base/vec.h"
#include "raft-io/raft_host.h"
#include "raft-io/snapshot.h"
#include "raft-io/wal.h"

/* Work for the log's thread, in order. */
struct log_job {
    struct list link;
    enum { LOG_APPEND, LOG_ADOPT, LOG_INSTALL, LOG_COMMIT } kind;
    struct raft_persist persist;
    uint64_t index, term, log_index, log_term; /* LOG_ADOPT; the others: the first two */
    nsec_t posted;                             /* LOG_APPEND; monotonic */
    int r;
};

struct log_thread {
    struct wal *wal;
    uv_thread_t thread;
    uv_async_t *wake;
    pthread_mutex_t lock;
    pthread_cond_t cond;
    struct list todo, done; /* log_job; under lock */
    bool stop;              /* under lock */
    uint64_t bytes, syncs;  /* under lock, for statistics */
    struct err err;         /* why the first failed job failed; set before it is in `done` */
};
int log_thread_start(struct log_thread *t, struct wal *wal, uv_async_t *wake);
void log_thread_post(struct log_thread *t, struct log_job *j);
void log_thread_take(struct log_thread *t, struct list *ret_done);
void log_thread_stop(struct log_thread *t); /* after all that is queued */
struct log_job *log_job_free(struct log_job *j);

/* `run` on a worker thread, then `done` on the loop, always, also when the host is dead or closing;
 * it owns the task. */
struct host_task {
    uv_work_t work;
    struct raft_host *h;
    void (*run)(struct host_task *t);
    void (*done)(struct host_task *t);
};

struct proposal {
    uint64_t index, term; /* once in the log */
    size_t bytes;
    nsec_t proposed;          /* monotonic */
    struct raft_entry *entry; /* until then */
    raft_proposed_cb cb;
    void *ctx;
};

struct snapshot_run {
    struct host_task task;
    bool running; /* from pin to adoption */
    void *pin;
    uint64_t index, term, log_index, log_term, bytes;
    struct raft_config config;
    int r, disk; /* the outcome; the disk's part in it */
    struct err err;
};
struct snapshot_waiter {
    raft_snapshot_cb cb;
    void *ctx;
};

struct read_waiter {
    uint64_t seq;   /* 0: not asked yet */
    uint64_t index; /* 0: not confirmed yet */
    raft_done_cb cb;
    void *ctx;
};

/* Snapshots to and from other servers. */
struct exchange {
    struct raft_shelf shelf;
    VEC(struct raft_piece) asks; /* answered one after the other */
    bool answering;
    struct raft_fetch fetch; /* the running task's, or the loop's */
    bool fetching;           /* a task is at it */
    nsec_t ask_again;
    void *image; /* read from what was fetched, until it is installed */
    struct raft_config config;
    uint64_t installing;
    uv_timer_t timer; /* runs while something is to be asked or tidied */
};

struct raft_host {
    uv_loop_t *loop;
    struct raft_host_options o;
    struct raft_host_callbacks cb;
    void *ctx;
    char *dir; /* NULL: memory only */
    struct uuid id;
    struct raft *raft;
    struct raft_transport transport;
    struct raft_config told_config; /* what the transport knows */
    bool told;
    struct wal *wal;
    struct log_thread log;
    uv_async_t wake;
    uv_idle_t flush; /* It passes the proposals of one loop iteration to the log. */
    uv_timer_t timer;
    bool dead, closing, log_running, led;
    bool commit_wanted; /* See raft_host_keep_applied(). */
    uint64_t led_term;
    uint64_t memory_seq; /* memory only: given out and "persisted" at the next turn */
    uint64_t applied, applied_term, snap_index, snap_term;
    uint64_t stored_commit; /* It was last given to wal_store_commit(), at `commit_stored_at`. */
    nsec_t commit_stored_at;
    nsec_t behind_until; /* This atomic copy of raft_behind_until() is for other threads. */
    uint64_t entries_since, bytes_since, next_try; /* since the last snapshot */
    uint64_t snapshot_size;                        /* of the newest one's file */
    VEC(struct proposal) queued;                   /* not in the log yet */
    VEC(struct proposal) inflight;                 /* in the log from inflight_head on, by index */
    size_t inflight_head;
    size_t held_bytes, held_entries; /* both of them */
    nsec_t space_checked;
    bool space_low;
    struct snapshot_run snap;
    VEC(struct snapshot_waiter) snap_waiters;
    VEC(struct read_waiter) reads;
    uint64_t read_seq; /* the last that was asked */
    bool read_out;     /* it is not confirmed yet */
    raft_done_cb transfer_cb;
    void *transfer_ctx;
    struct exchange x;
    size_t tasks;
    void (*closed_cb)(void *ctx);
    void *closed_ctx;
    int handles;
};

/* host.c */
void raft_host_fatal(struct raft_host *h, const char *fmt, ...) printf_like(2, 3);
/* < 0: refused by the step machine, or the host is dead; then nothing has happened. */
int raft_host_step(struct raft_host *h, struct raft_event *ev);
void raft_host_wake(struct raft_host *h); /* what the log's thread did, and what was queued */
void raft_host_task(struct raft_host *h, struct host_task *t);
static inline bool raft_host_works(const struct raft_host *h)
{
    return !h->dead && !h->closing;
}
void raft_host_finish_close(struct raft_host *h);
/* host_apply.c */
void raft_host_apply(struct raft_host *h);
/* Has the log's thread record the applied index as committed, unless it has already. */
void raft_host_store_commit(struct raft_host *h);
void raft_host_fail_proposals(struct raft_host *h, int r);
void raft_host_flush_proposals(struct raft_host *h);
/* host_snapshot.c */
void raft_host_snapshot_maybe(struct raft_host *h);
void raft_host_snapshot_adopted(struct raft_host *h, const struct log_job *j);
void raft_host_snapshot_answer(struct raft_host *h, int r);
void raft_host_measure_snapshot(
    struct raft_host *h); /* the newest one, which came from elsewhere */
/* host_exchange.c */
void raft_host_exchange_init(struct raft_host *h); /* the loop's handle comes later */
void raft_host_exchange_free(struct raft_host *h);
void raft_host_load(struct raft_host *h, const struct raft_load *l);
void raft_host_fetch(struct raft_host *h); /* asks for what is wanted, if it is time */
void raft_host_install(struct raft_host *h, uint64_t index, uint64_t term);
void raft_host_installed(struct raft_host *h, const struct log_job *j);
/* host_lead.c */
int raft_host_queue_change(struct raft_host *h, struct raft_entry *e, raft_proposed_cb cb,
                           void *ctx);
void raft_host_ask_reads(struct raft_host *h); /* all that came since the last question */
void raft_host_confirm_reads(struct raft_host *h, uint64_t seq, uint64_t index);
void raft_host_answer_reads(struct raft_host *h);
void raft_host_fail_reads(struct raft_host *h, int r);
void raft_host_check_transfer(struct raft_host *h);
