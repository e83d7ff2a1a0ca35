// SPDX-License-Identifier: Apache-2.0
/* Turns the output of tasks into journal entries. The queue splits it into lines, applies each
 * task's rate limit, holds the lines until journald takes them, and reports what it has dropped. It
 * never refuses input, so a slow journald cannot block a task.
 *
 * The module is pure and not thread-safe; journal_writer.h adds the lock and the I/O. All times are
 * monotonic. */
#pragma once
#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "relay/descriptor.h"

enum {
    JOURNAL_LINE_MAX = 48 << 10,   /* Longer lines are split, as with journald's LineMax=. */
    JOURNAL_LINE_UNIT = 1 << 10,   /* For the rate limit, a line counts once for each such part. */
    JOURNAL_BATCH_SIZE = 64 << 10, /* A batch ends with the entry that exceeds this size. */
};
#define JOURNAL_REPORT_DELAY (5 * NSEC_SEC)

/* One stream of a task. */
struct journal_source;

struct journal_queue {
    size_t bytes, max_bytes;
    struct list ready;    /* The sources that have entries to send, in round-robin order. */
    struct list dropping; /* The sources with unreported drops, by the time of their report. */
    struct map tasks;     /* The rate limits, by journal_options.task. */
    struct list
        idle_tasks; /* The rate limits without a source. A restarted task resumes its own. */
};

/* A task may queue as many bytes as remain free of `max_bytes`, so none can displace the others. */
void journal_queue_init(struct journal_queue *q, size_t max_bytes);
/* Frees the queue after all sources have been closed. Returns the number of lines that were neither
 * sent nor reported as dropped. */
uint64_t journal_queue_clear(struct journal_queue *q);

/* Returns NULL if the queue is full or memory is short. */
struct journal_source *journal_queue_open(struct journal_queue *q, const struct journal_options *o,
                                          nsec_t now);
void journal_queue_add(struct journal_queue *q, struct journal_source *s, struct str output,
                       nsec_t now);
/* Ends the last line. The queue frees the source once its entries have been taken. */
void journal_queue_close(struct journal_queue *q, struct journal_source *s, nsec_t now);

/* Appends the next batch of entries to `out`, in journald's native protocol. */
void journal_queue_take(struct journal_queue *q, nsec_t now, struct buf *out);
/* Returns the time from which journal_queue_take() has work, or INT64_MAX. */
nsec_t journal_queue_next(const struct journal_queue *q);
