// SPDX-License-Identifier: Apache-2.0
#include "agent/metric_sinks.h"

#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/address.h"
#include "base/log.h"
#include "base/retry.h"

enum { PACKET_MAX = 1400, PENDING_MAX = 1 << 20, SINKS = 3, LABELS_MAX = 80 };

struct sink {
    const char *address; /* NULL if the sink is not configured. */
    enum metric_form form;
    int type;            /* SOCK_DGRAM or SOCK_STREAM */
    struct buf pending;  /* Whole lines, protected by the lock. */
    bool has_overflowed; /* Dropped lines have been logged. Protected by the lock. */
    int fd;
    nsec_t retry_at;
    unsigned failures;
    bool failing;
};

struct metric_sinks {
    const struct metric_rules *rules;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool stop; /* Protected by the lock. */
    struct sink all[SINKS];
};

/* ---- lines ---- */

static void add_sanitized(struct buf *b, const char *text)
{
    for (const char *p = nonull(text); *p; p++)
        buf_addc(b, strchr(": |\n", *p) ? '_' : *p);
}

static void add_tags(struct buf *b, const struct metric *m, const struct strs *tags)
{
    const char *sep = "|#";
    for (size_t i = 0; i < m->n_labels; i++, sep = ",") {
        buf_addz(b, sep);
        add_sanitized(b, m->labels[i].key);
        if (!isempty(m->labels[i].value))
            buf_addc(b, ':');
        add_sanitized(b, m->labels[i].value);
    }
    for (size_t i = 0; tags && i < tags->n; i++, sep = ",") {
        buf_addz(b, sep);
        buf_addz(b, tags->items[i]);
    }
}

void metric_line(struct buf *b, enum metric_form form, const struct metric *m,
                 const struct strs *tags)
{
    static const char *const types[] = {"g", "c", "ms"};
    add_sanitized(b, m->name);
    for (size_t i = 0; form == METRIC_STATSD && i < m->n_labels; i++) {
        buf_addc(b, '.');
        add_sanitized(b, m->labels[i].value);
    }
    if (form == METRIC_DATADOG && m->kind == METRIC_COUNTER)
        buf_printf(b, ":%lld|c", (long long)m->value);
    else
        buf_printf(b, ":%f|%s", m->value, types[m->kind]);
    if (form == METRIC_DATADOG)
        add_tags(b, m, tags);
    buf_addc(b, '\n');
}

void metric_sinks_send(void *sinks, const struct metric *m)
{
    struct metric_sinks *s = sinks;
    struct metric_label labels[LABELS_MAX + 1];
    struct metric own = *m;
    if (!metric_is_wanted(s->rules, m->name))
        return;
    own.n_labels = MIN(m->n_labels, (size_t)LABELS_MAX);
    own.n_labels = metric_labels(s->rules, &own, labels);
    own.labels = labels;
    pthread_mutex_lock(&s->lock);
    const char *overflowed = NULL;
    for (struct sink *to = s->all; to < s->all + SINKS; to++) {
        if (to->address && to->pending.n < PENDING_MAX) {
            metric_line(&to->pending, to->form, &own, &s->rules->t->datadog_tags);
        } else if (to->address && !to->has_overflowed && !overflowed) {
            to->has_overflowed = true;
            overflowed = to->address;
        }
    }
    pthread_mutex_unlock(&s->lock);
    if (overflowed)
        log_warn("agent",
                 "metrics for %s are dropped whenever more than %d MiB are queued; "
                 "telemetry.prefix_filter can reduce them",
                 overflowed, PENDING_MAX >> 20);
}

/* ---- the thread ---- */

static int connect_sink(struct sink *s)
{
    char host[256];
    const struct address to = address_split(s->address);
    struct addrinfo hint = {.ai_socktype = s->type}, *found = NULL;
    snprintf(host, sizeof(host), STR_FMT, STR_ARG(to.host));
    if (getaddrinfo(host, to.port.n ? to.port.p : "8125", &hint, &found) != 0)
        return -EHOSTUNREACH;
    int r = -EHOSTUNREACH;
    for (struct addrinfo *a = found; a && r < 0; a = a->ai_next) {
        int fd = socket(a->ai_family, a->ai_socktype | SOCK_CLOEXEC, 0);
        struct timeval timeout = {.tv_sec = 5};
        if (fd < 0)
            continue;
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
        if (connect(fd, a->ai_addr, a->ai_addrlen) == 0) {
            r = fd;
        } else {
            r = -errno;
            close(fd);
        }
    }
    freeaddrinfo(found);
    return r;
}

static void report_sink_status(struct sink *s, int r)
{
    if (r < 0 && !s->failing)
        log_warn("agent", "metrics do not reach %s: %s", s->address, strerror(-r));
    s->failing = r < 0;
}

static void send_lines(struct sink *s, struct str text)
{
    static const struct retry_policy policy = {NSEC_SEC, 8 * NSEC_SEC};
    nsec_t now = now_mono();
    if (s->fd >= 0) { /* The connection survived the previous send. */
        s->failures = 0;
    } else if (now >= s->retry_at) {
        s->retry_at = now + retry_delay(&policy, &s->failures);
        s->fd = connect_sink(s);
        report_sink_status(s, MIN(s->fd, 0));
    }
    while (s->fd >= 0 && text.n) {
        size_t n = text.n;
        if (s->type == SOCK_DGRAM && n > PACKET_MAX)
            for (n = PACKET_MAX; n > 0 && text.p[n - 1] != '\n'; n--)
                ;
        if (n == 0) /* The line is longer than a packet. */
            n = strcspn(text.p, "\n") + 1;
        ssize_t w = send(s->fd, text.p, n, MSG_NOSIGNAL);
        if (w < 0 && errno != ECONNREFUSED && errno != EMSGSIZE) {
            report_sink_status(s, -errno);
            close(take_fd(&s->fd));
            return;
        }
        n = w < 0 ? n : (size_t)w;
        text = str_n(text.p + n, text.n - n);
    }
}

static void *sender_main(void *arg)
{
    struct metric_sinks *s = arg;
    struct timespec until;
    pthread_mutex_lock(&s->lock);
    while (!s->stop) {
        for (size_t i = 0; i < SINKS; i++) {
            cleanup_buf struct buf text = s->all[i].pending;
            s->all[i].pending = (struct buf){0};
            pthread_mutex_unlock(&s->lock);
            if (text.n && !text.failed)
                send_lines(&s->all[i], buf_str(&text));
            pthread_mutex_lock(&s->lock);
        }
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_nsec += 200 * NSEC_MSEC;
        until.tv_sec += until.tv_nsec / NSEC_SEC;
        until.tv_nsec %= NSEC_SEC;
        if (!s->stop)
            pthread_cond_timedwait(&s->cond, &s->lock, &until);
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}

/* ---- start and stop ---- */

int metric_sinks_new(const struct metric_rules *r, struct metric_sinks **ret)
{
    const struct sink all[SINKS] = {
        {.address = r->t->statsd_address, .form = METRIC_STATSD, .type = SOCK_DGRAM, .fd = -1},
        {.address = r->t->statsite_address, .form = METRIC_STATSD, .type = SOCK_STREAM, .fd = -1},
        {.address = r->t->datadog_address, .form = METRIC_DATADOG, .type = SOCK_DGRAM, .fd = -1},
    };
    bool any = false;
    for (size_t i = 0; i < SINKS; i++)
        any |= !isempty(all[i].address);
    *ret = NULL;
    struct metric_sinks *s = any ? calloc(1, sizeof(*s)) : NULL;
    if (!s)
        return any ? -ENOMEM : 0;
    s->rules = r;
    memcpy(s->all, all, sizeof(all));
    for (size_t i = 0; i < SINKS; i++)
        if (isempty(all[i].address))
            s->all[i].address = NULL;
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->cond, NULL);
    if (pthread_create(&s->thread, NULL, sender_main, s) != 0) {
        free(s);
        return -ENOMEM;
    }
    metric_set_sink(metric_sinks_send, s);
    *ret = s;
    return 0;
}

struct metric_sinks *metric_sinks_free(struct metric_sinks *s)
{
    if (!s)
        return NULL;
    metric_set_sink(NULL, NULL);
    pthread_mutex_lock(&s->lock);
    s->stop = true;
    pthread_cond_signal(&s->cond);
    pthread_mutex_unlock(&s->lock);
    pthread_join(s->thread, NULL);
    for (size_t i = 0; i < SINKS; i++) {
        buf_free(&s->all[i].pending);
        if (s->all[i].fd >= 0)
            close(s->all[i].fd);
    }
    free(s);
    return NULL;
}
