// SPDX-License-Identifier: Apache-2.0
#include "relay/journal_queue.h"

#include <ctype.h>
#include <inttypes.h>
#include <syslog.h>

#include "relay/journal_format.h"

enum drop_reason { DROP_RATE_LIMIT, DROP_QUEUE_FULL, DROP_MAX };

struct journal_task {
    struct list idle_node;
    uint64_t key, burst, interval_ms;
    unsigned sources;
    nsec_t interval_start;
    uint64_t used; /* The part of `burst` that the current interval has used. */
    size_t bytes;  /* The task's share of the queue. */
};

struct journal_source {
    struct list ready_node, dropping_node;
    struct journal_task *task;
    struct buf partial; /* The beginning of a line. */
    struct buf lines;   /* Whole lines, of which the first `sent` bytes have been taken. */
    size_t sent;
    uint64_t dropped[DROP_MAX];
    nsec_t report_at;
    bool is_closed;
    size_t fields_size;
    char fields[];
};

void journal_queue_init(struct journal_queue *q, size_t max_bytes)
{
    *q = (struct journal_queue){.max_bytes = max_bytes};
    list_init(&q->ready);
    list_init(&q->dropping);
    list_init(&q->idle_tasks);
}

/* ---- rate limits ---- */

static struct str map_key(const uint64_t *key)
{
    return str_n((const char *)key, sizeof(*key));
}

static bool interval_is_over(const struct journal_task *t, nsec_t now)
{
    return !t->used || (uint64_t)((now - t->interval_start) / NSEC_MSEC) >= t->interval_ms;
}

static bool rate_limit_admits(struct journal_task *t, size_t length, nsec_t now)
{
    if (interval_is_over(t, now)) {
        t->interval_start = now;
        t->used = 0;
    }
    if (t->burst && t->used >= t->burst)
        return false;
    t->used += (length + JOURNAL_LINE_UNIT - 1) / JOURNAL_LINE_UNIT;
    return true;
}

static void expire_idle_tasks(struct journal_queue *q, nsec_t now)
{
    list_for_each_safe (it, &q->idle_tasks) {
        struct journal_task *t = list_item(it, struct journal_task, idle_node);
        if (!interval_is_over(t, now))
            break;
        list_del(it);
        map_del(&q->tasks, map_key(&t->key));
        free(t);
    }
}

static struct journal_task *acquire_task(struct journal_queue *q, const struct journal_options *o)
{
    struct journal_task *t = map_get(&q->tasks, map_key(&o->task));
    if (!t) {
        cleanup_free struct journal_task *created = calloc(1, sizeof(*created));
        if (!created)
            return NULL;
        created->key = o->task;
        list_init(&created->idle_node);
        if (map_put(&q->tasks, map_key(&created->key), created, NULL) < 0)
            return NULL;
        t = take_ptr(created);
    }
    list_del(&t->idle_node);
    t->sources++;
    t->burst = o->burst;
    t->interval_ms = o->interval_ms;
    return t;
}

/* ---- input ---- */

struct journal_source *journal_queue_open(struct journal_queue *q, const struct journal_options *o,
                                          nsec_t now)
{
    expire_idle_tasks(q, now);
    const size_t size = sizeof(struct journal_source) + o->fields.n;
    cleanup_free struct journal_source *s = q->bytes < q->max_bytes ? calloc(1, size) : NULL;
    if (!s || !(s->task = acquire_task(q, o)))
        return NULL;
    q->bytes += size;
    list_init(&s->ready_node);
    list_init(&s->dropping_node);
    s->fields_size = o->fields.n;
    memcpy(s->fields, o->fields.p, o->fields.n);
    return take_ptr(s);
}

static void mark_ready(struct journal_queue *q, struct journal_source *s)
{
    if (list_empty(&s->ready_node))
        list_add_tail(&q->ready, &s->ready_node);
}

static void count_drop(struct journal_queue *q, struct journal_source *s, enum drop_reason reason,
                       nsec_t now)
{
    s->dropped[reason]++;
    if (!list_empty(&s->dropping_node))
        return;
    s->report_at = now + JOURNAL_REPORT_DELAY;
    list_add_tail(&q->dropping, &s->dropping_node);
}

/* Like journald, this removes trailing white space and ignores empty lines. */
static void add_line(struct journal_queue *q, struct journal_source *s, struct str line, nsec_t now)
{
    while (line.n && isspace((unsigned char)line.p[line.n - 1]))
        line.n--;
    if (!line.n)
        return;
    const size_t size = line.n + 1;
    if (!rate_limit_admits(s->task, line.n, now)) {
        count_drop(q, s, DROP_RATE_LIMIT, now);
    } else if (q->bytes + s->task->bytes + size > q->max_bytes || !buf_reserve(&s->lines, size)) {
        s->lines.failed = false;
        count_drop(q, s, DROP_QUEUE_FULL, now);
    } else {
        buf_add_str(&s->lines, line);
        buf_addc(&s->lines, '\n');
        q->bytes += size;
        s->task->bytes += size;
        mark_ready(q, s);
    }
}

static void end_partial_line(struct journal_queue *q, struct journal_source *s, nsec_t now)
{
    add_line(q, s, buf_str(&s->partial), now);
    buf_free(&s->partial);
}

void journal_queue_add(struct journal_queue *q, struct journal_source *s, struct str output,
                       nsec_t now)
{
    while (output.n) {
        const size_t space = JOURNAL_LINE_MAX - s->partial.n;
        const char *newline = memchr(output.p, '\n', MIN(output.n, space));
        const size_t n = newline ? (size_t)(newline - output.p) : MIN(output.n, space);
        if (newline && !s->partial.n) {
            add_line(q, s, str_n(output.p, n), now);
        } else {
            buf_add(&s->partial, output.p, n);
            if (newline || n == space)
                end_partial_line(q, s, now);
        }
        const size_t used = n + (newline != NULL);
        output = str_n(output.p + used, output.n - used);
    }
}

void journal_queue_close(struct journal_queue *q, struct journal_source *s, nsec_t now)
{
    end_partial_line(q, s, now);
    s->is_closed = true;
    mark_ready(q, s);
}

/* ---- output ---- */

/* journald writes entries of the priority "emerg" to every terminal, which no job should cause. */
static void write_line(const struct journal_source *s, struct str line, struct buf *out)
{
    int priority = LOG_INFO;
    if (line.n >= 3 && line.p[0] == '<' && line.p[1] >= '0' && line.p[1] <= '7' &&
        line.p[2] == '>') {
        priority = MAX(line.p[1] - '0', LOG_ALERT);
        line = str_n(line.p + 3, line.n - 3);
    }
    buf_add(out, s->fields, s->fields_size);
    buf_addz(out, "PRIORITY=");
    buf_addc(out, (char)('0' + priority));
    buf_addz(out, "\nMESSAGE=");
    buf_add_str(out, line);
    buf_addz(out, "\n\n");
}

static void write_drop_report(struct journal_source *s, struct buf *out)
{
    static const char *const reasons[DROP_MAX] = {
        [DROP_RATE_LIMIT] = "the task exceeded client.journal.rate_limit_burst",
        [DROP_QUEUE_FULL] = "journald did not keep up"};
    list_del(&s->dropping_node);
    for (size_t i = 0; i < DROP_MAX; i++) {
        if (!s->dropped[i])
            continue;
        buf_add(out, s->fields, s->fields_size);
        buf_printf(out,
                   "PRIORITY=%d\nMESSAGE_ID=" MESSAGE_OUTPUT_DROPPED "\nN_DROPPED=%" PRIu64 "\n"
                   "MESSAGE=Dropped %" PRIu64
                   " lines from the journal because %s; see `nomad alloc logs`\n\n",
                   LOG_WARNING, s->dropped[i], s->dropped[i], reasons[i]);
        s->dropped[i] = 0;
    }
}

static struct str take_line(struct journal_queue *q, struct journal_source *s)
{
    const char *start = s->lines.p + s->sent;
    const size_t size = (size_t)((const char *)rawmemchr(start, '\n') - start) + 1;
    s->sent += size;
    s->task->bytes -= size;
    q->bytes -= size;
    return str_n(start, size - 1);
}

static void free_source(struct journal_queue *q, struct journal_source *s)
{
    q->bytes -= sizeof(*s) + s->fields_size;
    if (--s->task->sources == 0)
        list_add_tail(&q->idle_tasks, &s->task->idle_node);
    list_del(&s->ready_node);
    list_del(&s->dropping_node);
    buf_free(&s->lines);
    free(s);
}

static void take_from_source(struct journal_queue *q, struct journal_source *s, struct buf *out)
{
    while (s->sent < s->lines.n && out->n < JOURNAL_BATCH_SIZE)
        write_line(s, take_line(q, s), out);
    if (s->sent > s->lines.n / 2) {
        buf_consume(&s->lines, s->sent);
        s->sent = 0;
    }
    if (s->lines.n)
        return;
    buf_free(&s->lines);
    list_del(&s->ready_node);
    if (s->is_closed) {
        write_drop_report(s, out);
        free_source(q, s);
    }
}

void journal_queue_take(struct journal_queue *q, nsec_t now, struct buf *out)
{
    list_for_each_safe (it, &q->dropping) {
        struct journal_source *s = list_item(it, struct journal_source, dropping_node);
        if (s->report_at > now || out->n >= JOURNAL_BATCH_SIZE)
            break;
        write_drop_report(s, out);
    }
    while (!list_empty(&q->ready) && out->n < JOURNAL_BATCH_SIZE)
        take_from_source(q, list_item(list_rotate(&q->ready), struct journal_source, ready_node),
                         out);
}

nsec_t journal_queue_next(const struct journal_queue *q)
{
    if (!list_empty(&q->ready))
        return 0;
    if (list_empty(&q->dropping))
        return INT64_MAX;
    return list_item(q->dropping.next, struct journal_source, dropping_node)->report_at;
}

uint64_t journal_queue_clear(struct journal_queue *q)
{
    uint64_t lost = 0;
    list_for_each_safe (it, &q->ready) {
        struct journal_source *s = list_item(it, struct journal_source, ready_node);
        for (; s->sent < s->lines.n; lost++)
            (void)take_line(q, s);
        lost += s->dropped[DROP_RATE_LIMIT] + s->dropped[DROP_QUEUE_FULL];
        free_source(q, s);
    }
    map_free_with_values(&q->tasks);
    return lost;
}
