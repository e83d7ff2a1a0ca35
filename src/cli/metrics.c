// SPDX-License-Identifier: Apache-2.0
/* Why something was placed where it is, or not at all. */
#include "cli/internal.h"

static void add_counts(struct buf *b, const struct imap *m, const char *prefix, const char *what,
                       const char *tail)
{
    for (size_t i = 0; i < m->n; i++)
        buf_printf(b, "%s* %s \"%s\"%s %lld nodes%s\n", prefix, what, m->items[i].key,
                   tail[0] == ':' ? ":" : " exhausted on", (long long)m->items[i].value,
                   tail[0] == ':' ? " excluded by filter" : "");
}

/* The servers know that a driver is missing; the node knows why. */
static void explain_drivers(struct buf *b, const struct imap *constraints, const char *prefix)
{
    for (size_t i = 0; i < constraints->n; i++)
        if (has_prefix(constraints->items[i].key, "missing drivers")) {
            buf_printf(b, "%s  \"nomad node status -verbose <node>\" says why\n", prefix);
            return;
        }
}

static const char *scores_table(struct cli *c, const struct alloc_metric *m)
{
    struct table t = {{0}};
    struct smap names = {0};
    OBJS_FOR (struct node_score, s, m->score_meta)
        for (size_t i = 0; i < s->scores.n; i++)
            smap_set(c->arena, &names, s->scores.items[i].key, "");
    table_cells(&t, "Node");
    for (size_t i = 0; i < names.n; i++)
        table_cells(&t, names.items[i].key);
    table_row(&t, "final score");
    OBJS_FOR (struct node_score, s, m->score_meta) {
        table_cells(&t, id_short(c, &s->node_id));
        for (size_t i = 0; i < names.n; i++) {
            double v = 0;
            for (size_t k = 0; k < s->scores.n; k++)
                if (streq(s->scores.items[k].key, names.items[i].key))
                    v = s->scores.items[k].value;
            table_cells(&t, arena_printf(c->arena, "%.3g", v));
        }
        table_row(&t, arena_printf(c->arena, "%.3g", s->norm_score));
    }
    return table_format(c->arena, &t);
}

const char *alloc_metrics_text(struct cli *c, const struct alloc_metric *m, bool scores,
                               const char *prefix)
{
    struct buf b = {0};
    if (m->nodes_evaluated == 0)
        buf_printf(&b, "%s* No nodes were eligible for evaluation\n", prefix);
    for (size_t i = 0; i < m->nodes_available.n; i++)
        if (m->nodes_available.items[i].value == 0)
            buf_printf(&b, "%s* No nodes are available in datacenter \"%s\"\n", prefix,
                       m->nodes_available.items[i].key);
    if (m->nodes_evaluated == 0)
        buf_printf(
            &b,
            "%s  \"nomad node status\" shows which are ready, and their datacenters and pools\n",
            prefix);
    add_counts(&b, &m->class_filtered, prefix, "Class", ":");
    add_counts(&b, &m->constraint_filtered, prefix, "Constraint", ":");
    explain_drivers(&b, &m->constraint_filtered, prefix);
    for (size_t i = 0; i < m->volumes_missing.n; i++)
        buf_printf(&b, "%s  %s\n", prefix, m->volumes_missing.items[i].key);
    if (m->nodes_exhausted)
        buf_printf(&b, "%s* Resources exhausted on %lld nodes\n", prefix,
                   (long long)m->nodes_exhausted);
    add_counts(&b, &m->class_exhausted, prefix, "Class", "x");
    add_counts(&b, &m->dimension_exhausted, prefix, "Dimension", "x");
    for (size_t i = 0; i < m->quota_exhausted.n; i++)
        buf_printf(&b, "%s* Quota limit hit \"%s\"\n", prefix, m->quota_exhausted.items[i]);
    if (scores && m->score_meta.n)
        buf_addz(&b, scores_table(c, m));
    while (b.n && b.p[b.n - 1] == '\n')
        b.p[--b.n] = '\0';
    const char *r = arena_strndup(c->arena, nonull(b.p), b.n);
    buf_free(&b);
    return r;
}
