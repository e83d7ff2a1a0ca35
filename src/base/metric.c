// SPDX-License-Identifier: Apache-2.0
#include "base/metric.h"

#include <pthread.h>

#include "base/hash.h"

#define INTERVAL (10 * NSEC_SEC)
#define RECORD_TTL NSEC_MIN
enum { RECENT = 64 };

struct record {
    struct metric m; /* Its strings point into `text`. */
    struct metric_sum now, before;
    /* The number of the interval that `now` covers; `before` covers the previous one. */
    int64_t interval;
    nsec_t touched;
    struct buf text;
    float *recent; /* A sample's latest RECENT values. */
    struct metric_label labels[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct map records; /* (lock) struct record, keyed by build_key() */
static metric_cb sink;     /* (lock) */
static void *sink_ctx;
static nsec_t last_expiry; /* (lock) The time of the last expire_records(). */

/* Builds the key "name\0label\0value\0…". */
static void build_key(const struct metric *m, struct buf *b)
{
    buf_add(b, m->name, strlen(m->name) + 1);
    for (size_t i = 0; i < m->n_labels; i++) {
        buf_add(b, m->labels[i].key, strlen(m->labels[i].key) + 1);
        buf_add(b, nonull(m->labels[i].value), strlen(nonull(m->labels[i].value)) + 1);
    }
}

static void record_free(struct record *r)
{
    buf_free(&r->text);
    free(r->recent);
    free(r);
}

/* Takes ownership of the content of `key`. */
static struct record *record_new(const struct metric *m, struct buf *key)
{
    struct record *r = calloc(1, sizeof(*r) + m->n_labels * sizeof(r->labels[0]));
    if (!r)
        return NULL;
    if (m->kind == METRIC_SAMPLE && !(r->recent = calloc(RECENT, sizeof(*r->recent)))) {
        free(r);
        return NULL;
    }
    r->text = *key;
    *key = (struct buf){0};
    const char *p = r->text.p;
    r->m =
        (struct metric){.name = p, .kind = m->kind, .labels = r->labels, .n_labels = m->n_labels};
    for (size_t i = 0; i < m->n_labels; i++) {
        r->labels[i].key = p += strlen(p) + 1;
        r->labels[i].value = p += strlen(p) + 1;
    }
    if (map_put(&records, buf_str(&r->text), r, NULL) == 0)
        return r;
    record_free(r);
    return NULL;
}

static void sum_add(struct metric_sum *s, double v)
{
    s->min = s->count ? MIN(s->min, v) : v;
    s->max = s->count ? MAX(s->max, v) : v;
    s->count++;
    s->sum += v;
    s->squares += v * v;
}

static void advance_interval(struct record *r, nsec_t now)
{
    int64_t interval = now / INTERVAL;
    if (interval == r->interval)
        return;
    r->before = interval == r->interval + 1 ? r->now : (struct metric_sum){0};
    r->now = (struct metric_sum){0};
    r->interval = interval;
}

static void expire_records(nsec_t now)
{
    struct map_slot *slot;
    last_expiry = now;
    for (size_t i = 0; (slot = map_next(&records, &i));) {
        struct record *r = slot->value;
        if (!r->m.n_labels || now - r->touched <= RECORD_TTL)
            continue;
        map_del(&records, buf_str(&r->text));
        record_free(r);
    }
}

void metric_record(const struct metric *m)
{
    cleanup_buf struct buf key = {0};
    nsec_t now = now_mono();
    if (m->n_labels)
        build_key(m, &key);
    if (key.failed)
        return;
    pthread_mutex_lock(&lock);
    if (now - last_expiry > RECORD_TTL)
        expire_records(now);
    struct record *r =
        map_get(&records, key.n ? buf_str(&key) : str_n(m->name, strlen(m->name) + 1));
    if (!r && !key.n)
        build_key(m, &key);
    if (!r && !key.failed)
        r = record_new(m, &key);
    if (r) {
        advance_interval(r, now);
        if (r->recent)
            r->recent[r->m.total.count % RECENT] = (float)m->value;
        sum_add(&r->now, m->value);
        sum_add(&r->m.total, m->value);
        r->touched = now;
    }
    if (sink)
        sink(sink_ctx, m);
    pthread_mutex_unlock(&lock);
}

void metric_count(const char *name, double n)
{
    metric_record(&(struct metric){.name = name, .kind = METRIC_COUNTER, .value = n});
}

void metric_time(const char *name, nsec_t since)
{
    metric_record(&(struct metric){
        .name = name, .kind = METRIC_SAMPLE, .value = (double)(now_mono() - since) / NSEC_MSEC});
}

void metric_set_sink(metric_cb cb, void *ctx)
{
    pthread_mutex_lock(&lock);
    sink = cb;
    sink_ctx = ctx;
    pthread_mutex_unlock(&lock);
}

static int by_value(const void *x, const void *y)
{
    float a = *(const float *)x, b = *(const float *)y;
    return (a > b) - (a < b);
}

static void compute_quantiles(struct record *r)
{
    static const double at[] = {0.5, 0.9, 0.99};
    float sorted[RECENT];
    size_t n = MIN(r->m.total.count, (uint64_t)RECENT);
    if (!r->recent || !n)
        return;
    memcpy(sorted, r->recent, n * sizeof(*sorted));
    qsort(sorted, n, sizeof(*sorted), by_value);
    for (size_t i = 0; i < ARRAY_LEN(at); i++)
        r->m.quantiles[i] = (double)sorted[MIN((size_t)(at[i] * (double)n), n - 1)];
}

void metrics_foreach(metric_cb cb, void *ctx, nsec_t now)
{
    struct map_slot *slot;
    pthread_mutex_lock(&lock);
    expire_records(now);
    for (size_t i = 0; (slot = map_next(&records, &i));) {
        struct record *r = slot->value;
        advance_interval(r, now);
        r->m.recent = r->before.count ? r->before : r->now;
        compute_quantiles(r);
        cb(ctx, &r->m);
    }
    pthread_mutex_unlock(&lock);
}
