// SPDX-License-Identifier: Apache-2.0
#include "server/events/event_feed.h"

#include <errno.h>

#include "base/hash.h"
#include "base/list.h"
#include "server/apply/command.h"

#define HEARTBEAT_INTERVAL (10 * NSEC_SEC)
#define SLICE (5 * NSEC_MSEC)
/* Beyond this size, the events of one entry continue in the next line. */
#define LINE_BYTES (8 << 20)

/* The events of one log entry. */
struct batch {
    struct batch *next;
    uint64_t index;
    size_t waiting;    /* The number of readers for which this batch is next. */
    struct buf *texts; /* The encoded events while readers are being served, or NULL. */
    size_t bytes;      /* The size of the objects that the entry has stored. */
    size_t n;
    struct event events[];
};

struct event_reader {
    struct list link;
    struct event_feed *feed;
    struct arena *arena; /* Holds this struct. */
    struct event_filter filter;
    const char *token;
    struct rpc_stream *stream;
    struct batch *next;                    /* NULL if the reader has caught up. */
    size_t n_served;                       /* The number of events of `next` that are done. */
    bool paused, heartbeat_due, acl_stale; /* With acl_stale, the permissions may have changed. */
};

struct event_feed {
    struct server_env *env;
    struct state *state;
    struct store_listener listener;
    event_acl_cb get_acl;
    void *ctx;
    struct batch *oldest, *kept, *newest; /* Batches before `kept` remain only for slow readers. */
    size_t size, n_kept, bytes_kept, events_behind, bytes_behind;
    struct batch *written; /* The oldest batch that has `texts`, or NULL. */
    struct map plans;      /* It maps indexes to the batches of plans. */
    struct list readers;
    size_t n_readers;
    struct env_timer *soon, *beat;
};

/* --- batches --- */

static struct str index_key(const uint64_t *index)
{
    return str_n((const char *)index, sizeof(*index));
}

static void free_texts(struct batch *b)
{
    for (size_t i = 0; b->texts && i < b->n; i++)
        buf_free(&b->texts[i]);
    free(take_ptr(b->texts));
}

static void seek_reader(struct event_reader *r, struct batch *b)
{
    if (r->next)
        r->next->waiting--;
    r->n_served = 0;
    if ((r->next = b))
        b->waiting++;
}

static void reader_free(struct event_reader *r)
{
    seek_reader(r, NULL);
    list_del(&r->link);
    r->feed->n_readers--;
    acl_unref(r->filter.acl);
    arena_free(r->arena);
}

static void reader_end(struct event_reader *r, const char *why)
{
    struct rpc_stream *stream = r->stream;
    struct err err;
    err_set(&err, 0, "%s", why);
    reader_free(r);
    stream->end(stream, &err);
}

/* Ends the readers whose next batch is `at`, or all readers if it is NULL. */
static void end_readers(struct event_feed *f, const struct batch *at, const char *why)
{
    for (struct list *l = f->readers.next, *next; l != &f->readers; l = next) {
        struct event_reader *r = list_item(l, struct event_reader, link);
        next = l->next;
        if (!at || r->next == at)
            reader_end(r, why);
    }
}

static bool is_too_far_behind(const struct event_feed *f)
{
    return f->events_behind > EVENTS_BEHIND_MAX || f->bytes_behind > EVENT_BYTES_MAX;
}

static void trim_buffer(struct event_feed *f, size_t size)
{
    for (; f->n_kept > size || (f->n_kept > 1 && f->bytes_kept > EVENT_BYTES_MAX); f->n_kept--) {
        f->bytes_kept -= f->kept->bytes;
        f->bytes_behind += f->kept->bytes;
        f->events_behind += f->kept->n;
        f->kept = f->kept->next;
    }
    while (f->oldest != f->kept && (!f->oldest->waiting || is_too_far_behind(f))) {
        struct batch *b = f->oldest;
        if (b->waiting)
            end_readers(f, b, "event dropped from buffer: the reader is too slow");
        f->oldest = b->next;
        f->newest = b->next ? f->newest : NULL;
        f->written = f->written == b ? b->next : f->written;
        f->events_behind -= b->n;
        f->bytes_behind -= b->bytes;
        map_del(&f->plans, index_key(&b->index));
        free_texts(b);
        for (size_t i = 0; i < b->n; i++)
            state_unref(b->events[i].object);
        free(b);
    }
}

/* Readers must not miss events silently, so their streams end with an error. */
static void reset_feed(struct event_feed *f, const char *why)
{
    end_readers(f, NULL, why);
    trim_buffer(f, 0);
}

/* --- writing --- */

static void add_event(struct event_feed *f, struct batch *b, size_t i, struct buf *line)
{
    if (!b->texts && !(b->texts = calloc(b->n, sizeof(*b->texts)))) {
        line->failed = true;
        return;
    }
    if (!f->written || b->index < f->written->index)
        f->written = b;
    if (!b->texts[i].n)
        event_json(&b->events[i], b->index, &b->texts[i]);
    if (line->n)
        buf_addc(line, ',');
    else
        buf_printf(line, "{\"Index\":%llu,\"Events\":[", (unsigned long long)b->index);
    buf_add(line, b->texts[i].p, b->texts[i].n);
    line->failed |= b->texts[i].failed;
}

static bool recheck_acl(struct event_reader *r)
{
    if (!r->acl_stale || !r->filter.acl)
        return true;
    r->acl_stale = false;
    acl_unref(r->filter.acl);
    r->filter.acl = r->feed->get_acl(r->feed->ctx, r->token);
    return r->filter.acl && event_filter_lacks(&r->filter) == CAP_NONE;
}

/* Writes at most one line. */
static void serve_reader(struct event_reader *r)
{
    cleanup_buf struct buf line = {0};
    if (!recheck_acl(r)) {
        reader_end(r, "Permission denied");
        return;
    }
    if (r->heartbeat_due) {
        buf_addz(&line, "{}\n");
        r->heartbeat_due = false;
    } else {
        cleanup_snap struct snap *snap = state_pin(r->feed->state);
        for (; r->n_served < r->next->n && line.n < LINE_BYTES; r->n_served++) {
            const struct event *e = &r->next->events[r->n_served];
            if (event_passes(&r->filter, e) &&
                !event_predates_namespace(&r->filter, e, r->next->index, snap))
                add_event(r->feed, r->next, r->n_served, &line);
        }
        if (line.n)
            buf_addz(&line, "]}\n");
        if (r->n_served == r->next->n)
            seek_reader(r, r->next->next);
    }
    if (line.failed)
        reader_end(r, "out of memory");
    else if (line.n)
        r->paused = r->stream->write(r->stream, line.p, line.n) <= 0;
}

static void serve_readers(void *ctx);

static void schedule_serving(struct event_feed *f)
{
    if (!f->soon && f->n_readers)
        f->soon = f->env->timer(f->env, 0, serve_readers, f);
}

/* Serves the readers round-robin, and yields to the event loop after each time slice. */
static void serve_readers(void *ctx)
{
    struct event_feed *f = ctx;
    nsec_t end = f->env->mono(f->env) + SLICE;
    f->soon = NULL;
    for (size_t idle = 0; idle < f->n_readers;) {
        struct event_reader *r = list_item(f->readers.next, struct event_reader, link);
        list_del(&r->link);
        list_add_tail(&f->readers, &r->link);
        idle = r->paused || (!r->next && !r->heartbeat_due) ? idle + 1 : 0;
        if (idle)
            continue;
        serve_reader(r);
        if (f->env->mono(f->env) >= end && f->n_readers) {
            schedule_serving(f);
            return;
        }
    }
    for (; f->written; f->written = f->written->next)
        free_texts(f->written);
    trim_buffer(f, f->size);
}

/* Also rechecks permissions, because tokens expire. */
static void on_heartbeat(void *ctx)
{
    struct event_feed *f = ctx;
    list_for_each (l, &f->readers) {
        struct event_reader *r = list_item(l, struct event_reader, link);
        r->heartbeat_due = r->acl_stale = true;
    }
    f->beat = f->n_readers ? f->env->timer(f->env, HEARTBEAT_INTERVAL, on_heartbeat, f) : NULL;
    schedule_serving(f);
}

/* --- changes --- */

static void append_batch(struct event_feed *f, struct batch *b, bool affects_acls)
{
    *(f->newest ? &f->newest->next : &f->oldest) = b;
    f->newest = b;
    f->kept = f->kept ? f->kept : b;
    f->n_kept++;
    f->bytes_kept += b->bytes;
    list_for_each (l, &f->readers) {
        struct event_reader *r = list_item(l, struct event_reader, link);
        r->acl_stale |= affects_acls;
        if (!r->next)
            seek_reader(r, b);
    }
    trim_buffer(f, f->size);
    schedule_serving(f);
}

/* Each new allocation is soon replaced by a version with its client's report. The event of its
 * placement then moves to that version, so that the buffer does not keep both. */
static void release_placed_version(struct event_feed *f, const struct store_change *c)
{
    if (c->table != TABLE_ALLOCS || !c->old || !c->now)
        return;
    const struct allocation *old = state_data(c->old), *now = state_data(c->now);
    struct batch *b = map_get(&f->plans, index_key(&old->modify_index));
    if (!b || !event_can_restore(old, now))
        return;
    for (struct event *e = b->events; e < b->events + b->n; e++)
        if (e->object == old) {
            e->object = state_ref(now);
            e->is_as_placed = true;
            state_unref(old);
            return;
        }
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct event_feed *f = container_of(l, struct event_feed, listener);
    const size_t capacity = c->n * EVENTS_PER_CHANGE_MAX;
    struct batch *b =
        c->cause == STATE_RESTORED ? NULL : malloc(sizeof(*b) + capacity * sizeof(struct event));
    bool affects_acls = false;
    if (!b) {
        reset_feed(f, "subscription closed by server, client should resubscribe");
        return;
    }
    *b = (struct batch){.index = c->index};
    for (size_t i = 0; i < c->n; i++) {
        const struct event *e = &b->events[b->n];
        const size_t n = events_of(c, &c->items[i], &b->events[b->n]);
        if (!n)
            continue;
        affects_acls |= e->kind->needs == CAP_MANAGEMENT;
        /* A deletion adds no memory, and one collection must not cut off every reader. */
        b->bytes += e->deleted ? 0 : state_object_bytes(e->object);
        for (size_t k = 0; k < n; k++)
            state_ref(b->events[b->n++].object);
        release_placed_version(f, &c->items[i]);
    }
    if (!b->n) { /* Many changes are no events. */
        free(b);
        return;
    }
    struct batch *smaller = realloc(b, sizeof(*b) + b->n * sizeof(struct event));
    if (smaller)
        b = smaller;
    if (c->cause == CMD_PLAN) /* Without the entry, the batch only keeps more memory. */
        (void)map_put(&f->plans, index_key(&b->index), b, NULL);
    append_batch(f, b, affects_acls);
}

/* --- lifecycle --- */

static void on_resume(struct rpc_stream *s)
{
    struct event_reader *r = s->producer;
    r->paused = false;
    schedule_serving(r->feed);
}

static void on_cancel(struct rpc_stream *s)
{
    reader_free(s->producer);
}

int event_feed_subscribe(struct event_feed *f, struct arena *a, const struct event_filter *filter,
                         const char *token, uint64_t index, struct rpc_stream *stream)
{
    struct event_reader *r = arena_new_of(a, struct event_reader);
    struct batch *first = f->kept;
    if (!r)
        return -ENOMEM;
    *r = (struct event_reader){.feed = f,
                               .arena = a,
                               .filter = *filter,
                               .token = token,
                               .stream = stream,
                               .heartbeat_due = true};
    while (first && first->index < index)
        first = first->next;
    seek_reader(r, first);
    list_add_tail(&f->readers, &r->link);
    f->n_readers++;
    stream->producer = r;
    stream->resume = on_resume;
    stream->cancel = on_cancel;
    if (!f->beat)
        f->beat = f->env->timer(f->env, HEARTBEAT_INTERVAL, on_heartbeat, f);
    schedule_serving(f);
    return 0;
}

struct event_feed *event_feed_new(struct server_env *env, struct state *st, size_t size,
                                  event_acl_cb get_acl, void *ctx)
{
    struct event_feed *f = malloc(sizeof(*f));
    if (!f)
        return NULL;
    *f = (struct event_feed){.env = env,
                             .state = st,
                             .listener.cb = on_changes,
                             .get_acl = get_acl,
                             .ctx = ctx,
                             .size = size};
    list_init(&f->readers);
    state_listen(st, &f->listener);
    return f;
}

struct event_feed *event_feed_free(struct event_feed *f)
{
    if (!f)
        return NULL;
    reset_feed(f, "agent is shutting down");
    map_free(&f->plans);
    store_unlisten(&f->listener);
    if (f->soon)
        f->env->cancel(f->env, f->soon);
    if (f->beat)
        f->env->cancel(f->env, f->beat);
    free(f);
    return NULL;
}
