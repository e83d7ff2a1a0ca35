// SPDX-License-Identifier: Apache-2.0
/* The numbers behind a placement or its failure, under the names Nomad's users know. */
#include <errno.h>

#include "base/text.h"
#include "sched/place/run.h"

static const char *property_text(struct run *r, uint32_t slot)
{
    const struct distinct_property *p = run_full_property(r, slot);
    if (!p)
        return NULL;
    const struct value_counts *v = &r->distinct[p - r->f->distinct];
    const uint32_t n = v->of[slot];
    return n == UINT32_MAX ? arena_printf(r->a, "missing property \"%s\"", p->attribute)
                           : arena_printf(r->a, "distinct_property: %s=%s used by %u allocs",
                                          p->attribute, v->texts.items[n], v->counts[n]);
}

const char *run_row_text(const struct run *r, size_t row, uint32_t slot)
{
    const struct countable *c = countables[row];
    return (c->describe ? c->describe(r, slot) : NULL) ?: c->shortage;
}

static const char *run_why(struct run *r, uint32_t slot)
{
    uint16_t why = r->x->out[slot];
    if (why >= OUT_COUNTABLE)
        return run_row_text(r, why - OUT_COUNTABLE, slot);
    const struct capacity lack = why ? (struct capacity){0} : run_shortfall(r, slot);
    switch (why) {
    case FEAS_OK:
        return lack.cpu > 0         ? "cpu"
               : lack.memory_mb > 0 ? "memory"
               : lack.disk_mb > 0   ? "disk"
                                    : NULL;
    case OUT_HOST:
        return "distinct_hosts";
    case OUT_PROPERTY:
        return property_text(r, slot);
    default:
        return why >= FEAS_REASONS && why < r->f->n_reasons ? r->f->reasons[why] : NULL;
    }
}

/* The same text follows itself on thousands of nodes: one look-up for each run of them. */
struct tally {
    struct imap *map;
    const char *key;
    int64_t n;
};

static int tally_flush(struct run *r, struct tally *t)
{
    int e = t->n ? imap_add(r->a, t->map, t->key, t->n) : 0;
    t->n = 0;
    return e;
}

static int tally_add(struct run *r, struct tally *t, const char *key, int64_t n)
{
    if (t->n && t->key != key && !streq(t->key, key) && tally_flush(r, t) < 0)
        return -ENOMEM;
    t->key = key;
    t->n += n;
    return 0;
}

struct tallies {
    struct tally available, filtered, exhausted, class_filtered, class_exhausted;
};

bool run_is_exhausted(const struct run *r, uint32_t slot)
{
    const uint16_t why = r->x->out[slot];
    return !why || (why >= OUT_COUNTABLE && !countables[why - OUT_COUNTABLE]->is_filter);
}

/* Counts `n` nodes of a computed class that have failed for the same reason. */
static int count_failed(struct run *r, struct alloc_metric *m, struct tallies *t, uint32_t class,
                        const char *reason, bool exhausted, int64_t n)
{
    const char *name = r->x->class_node[class]->node_class;
    const char *text = text_shorten(r->a, reason, SCHED_REASON_BYTES);
    *(exhausted ? &m->nodes_exhausted : &m->nodes_filtered) += n;
    if (!text || (!isempty(name) &&
                  tally_add(r, exhausted ? &t->class_exhausted : &t->class_filtered, name, n) < 0))
        return -ENOMEM;
    return tally_add(r, exhausted ? &t->exhausted : &t->filtered, text, n);
}

static int count_slot(struct run *r, struct alloc_metric *m, struct tallies *t, uint32_t slot)
{
    const bool fits = !r->x->out[slot] && r->x->s.key[slot] > SCORE_NONE / 10;
    const char *reason = fits ? NULL : run_why(r, slot);
    return reason
               ? count_failed(r, m, t, r->l->class_id[slot], reason, run_is_exhausted(r, slot), 1)
               : 0;
}

/* A class that failed as a whole is counted as a whole. */
static int count_class(struct run *r, struct alloc_metric *m, struct tallies *t, uint32_t class)
{
    uint16_t why = r->by_class[class];
    int64_t n = r->x->class_n[class];
    const struct node *node = r->x->class_node[class];
    if (!n)
        return 0;
    if (why != FEAS_OTHER_POOL)
        m->nodes_in_pool += n;
    if (why == FEAS_OTHER_POOL || why == FEAS_OTHER_DC)
        return 0;
    m->nodes_evaluated += n;
    if (tally_add(r, &t->available, nonull(node->datacenter), n) < 0)
        return -ENOMEM;
    return why == FEAS_OK ? 0 : count_failed(r, m, t, class, r->f->reasons[why], false, n);
}

static struct tallies tallies_of(struct alloc_metric *m)
{
    return (struct tallies){
        .available.map = &m->nodes_available,
        .filtered.map = &m->constraint_filtered,
        .exhausted.map = &m->dimension_exhausted,
        .class_filtered.map = &m->class_filtered,
        .class_exhausted.map = &m->class_exhausted,
    };
}

/* The sums go to the metric, with texts of their own: those of run and nodes may die before it. */
static int finish_tallies(struct run *r, struct tallies *t)
{
    struct tally *all[] = {&t->available, &t->filtered, &t->exhausted, &t->class_filtered,
                           &t->class_exhausted};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct imap *m = all[i]->map;
        if (tally_flush(r, all[i]) < 0)
            return -ENOMEM;
        for (size_t k = 0; k < m->n; k++)
            if (!(m->items[k].key = arena_strdup(r->a, m->items[k].key)))
                return -ENOMEM;
    }
    return 0;
}

/* Where no node could be asked, the datacenters that the job names are what one looks at first. */
static int name_empty_datacenters(struct run *r, struct alloc_metric *m)
{
    enum { NAMED_MAX = 100 }; /* Each group has a metric of its own. */
    const struct strs *dcs = &r->f->job->datacenters;
    for (size_t i = 0; i < MIN(dcs->n, (size_t)NAMED_MAX); i++)
        if (!streq(dcs->items[i], "*") && imap_add(r->a, &m->nodes_available, dcs->items[i], 0) < 0)
            return -ENOMEM;
    return 0;
}

static int count_all(struct run *r, struct alloc_metric *m)
{
    struct tallies t = tallies_of(m);
    for (uint32_t i = 0; i < r->l->class_list.n; i++)
        if (count_class(r, m, &t, i) < 0)
            return -ENOMEM;
    if (!m->nodes_evaluated && name_empty_datacenters(r, m) < 0)
        return -ENOMEM;
    bool all_usable = m->nodes_evaluated - m->nodes_filtered == score_usable(&r->x->s, r->l->cap);
    for (uint32_t i = 0; !all_usable && i < r->l->n; i++)
        if (run_class_suits(r, i) && count_slot(r, m, &t, i) < 0)
            return -ENOMEM;
    return finish_tallies(r, &t);
}

struct alloc_metric *run_metric(struct run *r)
{
    struct alloc_metric *m = model_new(&alloc_metric_schema, r->a);
    return m && count_all(r, m) == 0 ? m : NULL;
}

int run_explain(struct run *r, struct alloc_metric *m)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (r->uses[i] && countables[i]->explain && countables[i]->explain(r, m) < 0)
            return -ENOMEM;
    return 0;
}

int run_add_reason(struct run *r, struct alloc_metric *m, uint32_t slot)
{
    struct tallies t = tallies_of(m);
    m->nodes_evaluated++;
    m->nodes_in_pool++;
    const int e = tally_add(r, &t.available, nonull(r->l->nodes[slot]->datacenter), 1);
    return e ?: count_slot(r, m, &t, slot) ?: finish_tallies(r, &t);
}

static int add_score(struct run *r, struct alloc_metric *m, uint32_t slot,
                     const struct score_ask *credit)
{
    struct node_score *s = arena_new_of(r->a, struct node_score);
    struct nkv *kv = arena_array(r->a, struct nkv, 5);
    if (!s || !kv)
        return -ENOMEM;
    const bool penalty = run_is_penalized(r, slot);
    int n;
    double pack = score_binpack(r->l, run_ask(r, slot), slot, credit, r->in->empty_first),
           boost = run_boost(r, slot);
    double others = run_others(r, slot, &n);
    uint32_t same = r->x->count[slot];
    double anti = same ? -(double)(same + 1) / (double)MAX(r->group->count, (int64_t)1) : 0;
    s->node_id = r->l->ids[slot];
    s->norm_score = (pack + others + boost - penalty) / (1 + n + (boost != 0) + penalty);
    s->scores.items = kv; /* in the order of the keys */
    if (boost != 0)
        kv[s->scores.n++] = (struct nkv){"allocation-spread", boost};
    kv[s->scores.n++] = (struct nkv){"binpack", pack};
    kv[s->scores.n++] = (struct nkv){"job-anti-affinity", anti};
    kv[s->scores.n++] = (struct nkv){"node-affinity", run_node_affinity(r, slot)};
    kv[s->scores.n++] = (struct nkv){"node-reschedule-penalty", penalty ? -1 : 0};
    if (r->l->pressured[slot] && nmap_set(r->a, &s->scores, "node-pressure", SCORE_PRESSURE) < 0)
        return -ENOMEM;
    for (size_t i = 0; r->any_uses & USES_SCORE && i < N_COUNTABLES; i++)
        if (r->uses[i] & USES_SCORE &&
            nmap_set(r->a, &s->scores, countables[i]->score_name, run_row_score(r, i, slot)) < 0)
            return -ENOMEM;
    return objs_add(r->a, &m->score_meta, s);
}

int run_scores(struct run *r, struct alloc_metric *m, uint32_t chosen, size_t top,
               const struct score_ask *credit)
{
    uint32_t best[SCORE_TOP_MAX];
    const size_t n = top > 1 ? score_top(&r->x->s, r->l->cap, top, best) : 0;
    int e = add_score(r, m, chosen, credit);
    for (size_t i = 0; i < n && m->score_meta.n < top; i++)
        if (best[i] != chosen)
            e = e ?: add_score(r, m, best[i], NULL);
    return e;
}

/* The ledger's list is in the map's order, so the first group's classes are merely appended. */
int run_classes(const struct run *r, struct arena *a, struct imap *to)
{
    const bool appends = !to->n;
    if (appends && !(to->items = arena_array(a, struct ikv, r->l->class_list.n + 1)))
        return -ENOMEM;
    for (size_t i = 0; i < r->l->class_list.n; i++) {
        const struct node_class *c = r->l->class_list.items[i];
        if (c->id >= r->x->class_cap || !r->x->class_n[c->id])
            continue;
        const int64_t is_ok = r->by_class[c->id] == FEAS_OK;
        int64_t known;
        if (appends && to->n && streq(to->items[to->n - 1].key, c->text)) {
            to->items[to->n - 1].value |= is_ok;
        } else if (appends) {
            to->items[to->n++] = (struct ikv){arena_strdup(a, c->text), is_ok};
        } else if (!imap_get(to, c->text, &known) || (is_ok && !known)) {
            const char *key = arena_strdup(a, c->text);
            if (!key || imap_set(a, to, key, is_ok) < 0)
                return -ENOMEM;
        }
    }
    return 0;
}
