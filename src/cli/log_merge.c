// SPDX-License-Identifier: Apache-2.0
#include "cli/log_merge.h"

#include <curl/curl.h>
#include <errno.h>

#include "cli/log_cursor.h"

/* Together these stay below the default of limits.http_max_conns_per_client. */
enum { STREAMS_MAX = 32, POLLS_MAX = 8 };
enum { STEP_MS = 200, FAILURES_OF_ENDED_MAX = 60 };
#define POLL_INTERVAL NSEC_SEC
/* An idle stream has a heartbeat every second. */
#define SILENCE_TIMEOUT (20 * NSEC_SEC)

/* Each request has its own arena, because the command may run for days. */
struct log_request {
    struct cli c;
    struct api_source source;
    struct streaming *stream;
    bool follows, is_last, is_malformed;
    nsec_t heard_at;
};

struct merged_log {
    struct list node;
    struct log_merge *merge;
    const char *path;
    struct log_cursor cursor;
    struct log_request *request;
    bool is_live;
    unsigned failures; /* In a row. */
    nsec_t due;
};

void log_merge_init(struct log_merge *m, struct cli *c, bool follows)
{
    *m = (struct log_merge){c, follows, api_streams_new()};
    curl_multi_setopt(m->multi, CURLMOPT_MAXCONNECTS, (long)STREAMS_MAX + POLLS_MAX);
    list_init(&m->logs);
}

struct merged_log *log_merge_add(struct log_merge *m, const char *path, const char *label,
                                 int64_t tail)
{
    struct arena *a = m->c->arena;
    struct merged_log *l = arena_new_of(a, struct merged_log);
    *l = (struct merged_log){
        .merge = m, .path = arena_strdup(a, path), .cursor = {arena_strdup(a, label), tail}};
    list_add_tail(&m->logs, &l->node);
    return l;
}

void log_merge_set_live(struct log_merge *m, struct merged_log *l, bool is_live)
{
    l->is_live = is_live && m->follows;
    if (l->is_live && list_empty(&l->node))
        list_add_tail(&m->logs, &l->node);
}

static void print_lines(struct log_merge *m, const struct buf *lines)
{
    if (lines->n && !to_stdout(NULL, lines->p, lines->n))
        m->must_stop = m->has_failed = true;
}

static bool on_response_data(void *ctx, const char *p, size_t n)
{
    struct merged_log *l = ctx;
    cleanup_buf struct buf lines = {0};
    l->request->is_malformed = log_cursor_feed(&l->cursor, str_n(p, n), &lines) < 0;
    print_lines(l->merge, &lines);
    l->request->heard_at = now_mono();
    if (!l->request->is_malformed)
        l->failures = 0;
    return !l->request->is_malformed && !l->merge->must_stop;
}

/* The first request is never a stream, so that its end gives the position in an empty log. */
static bool start_request(struct log_merge *m, struct merged_log *l)
{
    const bool follows = l->is_live && l->cursor.has_position && m->streams < STREAMS_MAX;
    struct arena *a = follows || m->polls < (m->follows ? POLLS_MAX : 1) ? arena_new(0) : NULL;
    cleanup_buf struct buf position = {0};
    if (!a)
        return false;
    struct log_request *q = l->request = arena_new_of(a, struct log_request);
    *q = (struct log_request){*m->c, .follows = follows, .is_last = !l->is_live,
                              .heard_at = now_mono()};
    q->c.arena = a;
    q->c.connect_to = NULL;
    log_cursor_begin(&l->cursor, &position);
    q->source = (struct api_source){
        arena_printf(a, "%s&follow=%s&%s", l->path, follows ? "true" : "false", nonull(position.p)),
        on_response_data, l};
    q->stream = api_stream_start(&q->c, m->multi, &q->source);
    ++*(follows ? &m->streams : &m->polls);
    return true;
}

/* Returns 0, an HTTP status or a negative errno. */
static int finish_request(struct log_merge *m, struct merged_log *l, struct err *err)
{
    struct log_request *q = take_ptr(l->request);
    int r = api_stream_finish(&q->c, m->multi, q->stream);
    *err = q->c.err;
    if (q->is_malformed)
        r = err_set(err, -EBADMSG, "the response is not a log");
    --*(q->follows ? &m->streams : &m->polls);
    curl_slist_free_all(q->c.connect_to);
    arena_free(q->c.arena);
    return r;
}

static void retire_log(struct log_merge *m, struct merged_log *l)
{
    cleanup_buf struct buf rest = {0};
    log_cursor_end(&l->cursor, &rest);
    print_lines(m, &rest);
    list_del(&l->node);
}

static void handle_failure(struct log_merge *m, struct merged_log *l, int status,
                           const struct err *err)
{
    if (status == 404 && !l->is_live && !api_node_is_unreachable(status, err)) {
        if (!m->has_missed_log)
            (void)fail(m->c,
                       "Some logs are missing, because their nodes have garbage-collected them");
        m->has_missed_log = true;
        retire_log(m, l);
        return;
    }
    const bool retries =
        m->follows && status != 403 && (l->is_live || l->failures < FAILURES_OF_ENDED_MAX);
    if (!m->must_stop && (l->failures++ == 0 || !retries))
        (void)fail(m->c, "%sError reading the log%s: %s", l->cursor.label,
                   retries ? ", retrying" : "", err->text);
    m->must_stop |= status == 403;
    m->has_failed |= !retries;
    if (!retries)
        retire_log(m, l);
}

static void check_request(struct log_merge *m, struct merged_log *l, nsec_t step_began)
{
    const struct log_request *q = l->request;
    const bool is_done = api_stream_is_done(q->stream), follows = q->follows, is_last = q->is_last;
    const bool is_silent = !is_done && step_began - q->heard_at > SILENCE_TIMEOUT;
    if (!is_done && !is_silent && (!follows || l->is_live))
        return;
    struct err err;
    int r = finish_request(m, l, &err);
    if (is_silent)
        r = err_set(&err, -ETIMEDOUT, "the node does not respond");
    const bool waits = r || (l->is_live && (follows || m->streams >= STREAMS_MAX));
    l->due = waits ? now_mono() + POLL_INTERVAL : 0;
    if (r) {
        handle_failure(m, l, r, &err);
        return;
    }
    l->failures = 0;
    log_cursor_caught_up(&l->cursor);
    if (is_last && !l->is_live)
        retire_log(m, l);
}

/* A log that gets a request moves to the end of the list, so that the polled logs take turns. */
void log_merge_step(struct log_merge *m)
{
    const nsec_t now = now_mono();
    list_for_each_safe (it, &m->logs) {
        struct merged_log *l = list_item(it, struct merged_log, node);
        if (l->request || l->due > now || !start_request(m, l))
            continue;
        list_del(it);
        list_add_tail(&m->logs, it);
    }
    (void)api_streams_step(m->multi, STEP_MS);
    list_for_each_safe (it, &m->logs) {
        struct merged_log *l = list_item(it, struct merged_log, node);
        if (l->request)
            check_request(m, l, now);
    }
}

void log_merge_clear(struct log_merge *m)
{
    list_for_each_safe (it, &m->logs) {
        struct merged_log *l = list_item(it, struct merged_log, node);
        struct err ignored;
        if (l->request)
            (void)finish_request(m, l, &ignored);
        retire_log(m, l);
    }
    curl_multi_cleanup(m->multi);
}
