// SPDX-License-Identifier: Apache-2.0
#include "agent/metric_set.h"

#include <math.h>
#include <time.h>

#include "base/number.h"
#include "model/json.h"

bool metric_is_wanted(const struct metric_rules *r, const char *name)
{
    const struct strs *l = &r->t->prefix_filter;
    bool wanted = r->t->filter_default;
    size_t longest = 0;
    for (size_t i = 0; i < l->n; i++) {
        const char *rule = l->items[i];
        if (strlen(rule) > longest && has_prefix(name, rule + 1)) {
            longest = strlen(rule);
            wanted = *rule == '+';
        }
    }
    return wanted;
}

size_t metric_labels(const struct metric_rules *r, const struct metric *m, struct metric_label *ret)
{
    if (m->n_labels)
        memcpy(ret, m->labels, m->n_labels * sizeof(*ret));
    if (r->t->disable_hostname ||
        !(r->label_all || (m->n_labels && has_prefix(m->name, "nomad.client."))))
        return m->n_labels;
    ret[m->n_labels] = (struct metric_label){"host", r->host};
    return m->n_labels + 1;
}

/* The labels are copied because they are valid only during the call. */
void metric_set_add(void *set, const struct metric *m)
{
    struct metric_set *s = set;
    struct metric own = *m;
    if (!metric_is_wanted(s->rules, m->name))
        return;
    struct metric_label *labels = arena_array(s->arena, struct metric_label, m->n_labels + 1);
    s->failed |= !labels || !(own.name = arena_strdup(s->arena, m->name));
    if (s->failed)
        return;
    own.n_labels = metric_labels(s->rules, m, labels);
    own.labels = labels;
    for (size_t i = 0; i < own.n_labels; i++) {
        labels[i].key = arena_strdup(s->arena, labels[i].key);
        labels[i].value = arena_strdup(s->arena, nonull(labels[i].value));
        s->failed |= !labels[i].key || !labels[i].value;
    }
    s->failed |= vec_push(&s->all, own) < 0;
}

static int compare_metrics(const void *x, const void *y)
{
    const struct metric *a = x, *b = y;
    int r = strcmp(a->name, b->name);
    for (size_t i = 0; r == 0 && i < a->n_labels && i < b->n_labels; i++)
        r = strcmp(a->labels[i].value, b->labels[i].value);
    return r;
}

void metric_set_sort(struct metric_set *s)
{
    if (s->all.n)
        qsort(s->all.items, s->all.n, sizeof(*s->all.items), compare_metrics);
}

/* ---- for Prometheus ---- */

static void add_name(struct buf *b, const char *name)
{
    for (const char *p = name; *p; p++)
        buf_addc(b, *p == '.' || *p == '-' ? '_' : *p);
}

static void add_quoted(struct buf *b, const char *text)
{
    buf_addc(b, '"');
    for (const char *p = text; *p; p++) {
        if (*p == '"' || *p == '\\')
            buf_addc(b, '\\');
        if (*p == '\n')
            buf_addz(b, "\\n");
        else
            buf_addc(b, *p);
    }
    buf_addc(b, '"');
}

static void add_line(struct buf *b, const struct metric *m, const char *suffix,
                     const char *quantile, double value)
{
    const char *sep = "{";
    add_name(b, m->name);
    buf_addz(b, suffix);
    for (size_t k = 0; k < m->n_labels; k++) {
        buf_addz(b, sep);
        add_name(b, m->labels[k].key);
        buf_addc(b, '=');
        add_quoted(b, m->labels[k].value);
        sep = ",";
    }
    if (quantile)
        buf_printf(b, "%squantile=\"%s\"", sep, quantile);
    buf_addz(b, m->n_labels || quantile ? "} " : " ");
    number_add(b, val_num(value));
    buf_addc(b, '\n');
}

/* The set is sorted, so each name gets a single TYPE line. */
void metric_set_prometheus(const struct metric_set *s, struct buf *b)
{
    static const char *const types[] = {" gauge\n", " counter\n", " summary\n"},
                             *const quantiles[] = {"0.5", "0.9", "0.99"};
    const char *last = "";
    for (size_t i = 0; i < s->all.n; i++) {
        const struct metric *m = &s->all.items[i];
        if (!streq(last, m->name)) {
            last = m->name;
            buf_addz(b, "# HELP "); /* As in Nomad, the name serves as the description. */
            add_name(b, m->name);
            buf_addc(b, ' ');
            add_name(b, m->name);
            buf_addz(b, "\n# TYPE ");
            add_name(b, m->name);
            buf_addz(b, types[m->kind]);
        }
        if (m->kind != METRIC_SAMPLE) {
            add_line(b, m, "", NULL, m->kind == METRIC_GAUGE ? m->value : m->total.sum);
            continue;
        }
        for (size_t k = 0; k < ARRAY_LEN(quantiles); k++)
            add_line(b, m, "", quantiles[k], m->quantiles[k]);
        add_line(b, m, "_sum", NULL, m->total.sum);
        add_line(b, m, "_count", NULL, (double)m->total.count);
    }
}

/* ---- as JSON ---- */

static void put_num(struct json_writer *w, const char *key, double v)
{
    jw_key(w, key);
    jw_num(w, v);
}

static void write_sum(struct json_writer *w, const struct metric_sum *s)
{
    double n = (double)s->count, mean = s->sum / n;
    double spread = s->count > 1 ? (s->squares - s->sum * mean) / (n - 1) : 0;
    put_num(w, "Count", n);
    put_num(w, "Rate", s->sum / 10); /* The sum covers ten seconds. */
    put_num(w, "Sum", s->sum);
    put_num(w, "Min", s->min);
    put_num(w, "Max", s->max);
    put_num(w, "Mean", mean);
    put_num(w, "Stddev", spread > 0 ? sqrt(spread) : 0);
}

static void write_metric(struct json_writer *w, const struct metric *m)
{
    jw_obj_begin(w);
    jw_key(w, "Name");
    jw_str(w, m->name);
    if (m->kind == METRIC_GAUGE)
        put_num(w, "Value", m->value);
    else
        write_sum(w, &m->recent);
    jw_key(w, "Labels");
    jw_obj_begin(w);
    for (size_t i = 0; i < m->n_labels; i++) {
        jw_key(w, m->labels[i].key);
        jw_str(w, m->labels[i].value);
    }
    jw_obj_end(w);
    jw_obj_end(w);
}

static void write_list(struct json_writer *w, const char *key, const struct metric_set *s, int kind)
{
    jw_key(w, key);
    jw_arr_begin(w);
    for (size_t i = 0; i < s->all.n; i++) {
        const struct metric *m = &s->all.items[i];
        if ((int)m->kind == kind && (kind == METRIC_GAUGE || m->recent.count))
            write_metric(w, m);
    }
    jw_arr_end(w);
}

/* Go matches keys in any case and keeps the last value. With both keys, Telegraf and Nomad's
 * library therefore get Nomad's format, and scripts that were written for earlier releases get RFC
 * 3339. */
static void write_timestamp(struct json_writer *w, const char *format, nsec_t now)
{
    const bool has_rfc3339 = !streq(format, "nomad");
    const time_t seconds = now / NSEC_SEC;
    struct tm tm;
    char text[64];
    if (has_rfc3339) {
        jw_key(w, "Timestamp");
        jw_time(w, now);
    }
    if (streq(format, "rfc3339"))
        return;
    strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S +0000 UTC", gmtime_r(&seconds, &tm));
    jw_key(w, has_rfc3339 ? "timestamp" : "Timestamp");
    jw_str(w, text);
}

void metric_set_json(const struct metric_set *s, nsec_t now, struct buf *b)
{
    struct json_writer w = json_writer(b, 0);
    jw_obj_begin(&w);
    write_timestamp(&w, s->rules->t->timestamp_format, now);
    write_list(&w, "Gauges", s, METRIC_GAUGE);
    write_list(&w, "Points", s, -1);
    write_list(&w, "Counters", s, METRIC_COUNTER);
    write_list(&w, "Samples", s, METRIC_SAMPLE);
    jw_obj_end(&w);
}
