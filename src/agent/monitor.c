// SPDX-License-Identifier: Apache-2.0
/* Agent.Monitor: what this agent logs, as it happens, to whoever asks. */
#include "agent/monitor.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>

#include "agent/log_outputs.h"
#include "agent/parts.h"
#include "base/base64.h"

enum { KEPT_MAX = 512 * 1024 };

struct monitor {
    struct list link; /* of `monitors` */
    enum log_level level;
    bool json, plain;
    struct buf kept; /* not sent yet */
    unsigned dropped;
    uv_async_t woken;
    uv_timer_t beat; /* so that a dead peer is noticed */
    struct rpc_stream *to;
    bool paused;
    int open_handles;
};

/* Threads log while the loop reads what is kept. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list monitors = {&monitors, &monitors};

/* ---- keeping lines, on any thread ---- */

static void keep(struct monitor *m, enum log_level level, const char *subsystem,
                 const char *message)
{
    char head[200];
    if (m->kept.n > KEPT_MAX) {
        m->dropped++;
        return;
    }
    if (m->json) {
        log_json_line(&m->kept, level, subsystem, message);
    } else {
        log_begin_line(head, sizeof(head), level, subsystem);
        buf_addz(&m->kept, head);
        buf_addz(&m->kept, message);
    }
    buf_addz(&m->kept, "\n");
    uv_async_send(&m->woken);
}

static void on_log(enum log_level level, const char *subsystem, const char *message)
{
    pthread_mutex_lock(&lock);
    list_for_each (it, &monitors) {
        struct monitor *m = list_item(it, struct monitor, link);
        if (level >= m->level)
            keep(m, level, subsystem, message);
    }
    pthread_mutex_unlock(&lock);
}

/* The log's lock is taken before ours, so it is never asked for with ours held. */
static void listen_for_all(void)
{
    enum log_level lowest = LOGL_MAX;
    pthread_mutex_lock(&lock);
    list_for_each (it, &monitors)
        lowest = MIN(lowest, list_item(it, struct monitor, link)->level);
    pthread_mutex_unlock(&lock);
    log_tap(lowest, lowest == LOGL_MAX ? NULL : on_log);
}

/* ---- sending them, on the loop ---- */

static void on_closed(uv_handle_t *h)
{
    struct monitor *m = h->data;
    if (--m->open_handles > 0)
        return;
    buf_free(&m->kept);
    free(m);
}

static void cancel(struct rpc_stream *to)
{
    struct monitor *m = to->producer;
    pthread_mutex_lock(&lock);
    list_del(&m->link);
    pthread_mutex_unlock(&lock);
    listen_for_all();
    uv_close((uv_handle_t *)&m->woken, on_closed);
    uv_close((uv_handle_t *)&m->beat, on_closed);
}

static struct buf take(struct monitor *m)
{
    pthread_mutex_lock(&lock);
    struct buf b = m->kept;
    m->kept = (struct buf){0};
    if (m->dropped && !m->json)
        buf_printf(&b, "[WARN] Monitor dropped %u logs during monitor request\n", m->dropped);
    m->dropped = 0;
    pthread_mutex_unlock(&lock);
    return b;
}

int monitor_send(struct rpc_stream *to, bool plain, struct str text)
{
    if (plain)
        return to->write(to, text.p, text.n) > 0;
    cleanup_buf struct buf frame = {0};
    buf_addz(&frame, "{\"Data\":\"");
    base64_encode(&frame, text);
    buf_addz(&frame, "\"}");
    return frame.failed ? -ENOMEM : to->write(to, frame.p, frame.n) > 0;
}

static void send_kept(struct monitor *m)
{
    if (m->paused)
        return;
    cleanup_buf struct buf b = take(m);
    if (b.n && !b.failed)
        m->paused = monitor_send(m->to, m->plain, buf_str(&b)) == 0;
}

static void on_woken(uv_async_t *h)
{
    send_kept(h->data);
}

static void on_beat(uv_timer_t *h)
{
    struct monitor *m = h->data;
    if (!m->paused && !m->plain)
        m->paused = m->to->write(m->to, "{}", 2) <= 0;
}

static void resume(struct rpc_stream *to)
{
    struct monitor *m = to->producer;
    m->paused = false;
    uv_async_send(&m->woken);
}

void agent_monitor(void *impl, struct rpc_call *call, struct rpc_stream *to)
{
    struct agent *a = impl;
    const struct monitor_args *args = call->args;
    int level = isempty(args->log_level) ? LOGL_INFO : log_level_parse(args->log_level);
    struct monitor *m = level < 0 ? NULL : calloc(1, sizeof(*m));
    if (!m) {
        rpc_fail(call, level < 0 ? 400 : 503, level < 0 ? "Unknown log level: %s" : "out of memory",
                 nonull(args->log_level));
        return;
    }
    m->level = (enum log_level)level;
    m->json = args->log_json;
    m->plain = args->plain_text;
    m->to = to;
    *to = (struct rpc_stream){.write = to->write,
                              .more = to->more,
                              .end = to->end,
                              .ctx = to->ctx,
                              .resume = resume,
                              .cancel = cancel,
                              .producer = m};
    uv_async_init(a->loop, &m->woken, on_woken);
    uv_timer_init(a->loop, &m->beat);
    m->woken.data = m->beat.data = m;
    m->open_handles = 2;
    uv_timer_start(&m->beat, on_beat, MONITOR_HEARTBEAT_MS, MONITOR_HEARTBEAT_MS);
    pthread_mutex_lock(&lock);
    list_add_tail(&monitors, &m->link);
    pthread_mutex_unlock(&lock);
    listen_for_all();
    rpc_finish(call);
}
