// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "sched/place/run.h"

#include "sched/rules/csi_claims.h"

#define CLASS_UNKNOWN UINT16_MAX
#define MISSING_BOOST (-1) /* of a node without the spread's attribute */
#define WISH_SAME 1e-5f    /* more than rounding makes of it */

#define FIT(array, cap) ledger_widen(&(array), 0, (cap), sizeof(*(array)))

static int scratch_fit(struct scratch *x, const struct ledger *l)
{
    if (x->class_epoch != l->class_epoch) {
        for (size_t i = 0; i < CLASS_MEMOS; i++)
            x->memos[i].used_at = 0;
        x->class_epoch = l->class_epoch;
    }
    if (x->class_cap < l->class_list.n) {
        size_t cap = MAX(l->class_list.n, x->class_cap * 2);
        if (FIT(x->class_n, cap) < 0 || FIT(x->class_node, cap) < 0 ||
            FIT(x->class_affinity, cap) < 0)
            return -ENOMEM;
        x->class_cap = cap;
    }
    if (x->cap == l->cap)
        return 0;
    if (FIT(x->s.extra, l->cap) < 0 || FIT(x->s.inv_k, l->cap) < 0 || FIT(x->s.bias, l->cap) < 0 ||
        FIT(x->s.key, l->cap) < 0 || FIT(x->s.block, l->cap / SCORE_BLOCK) < 0 ||
        FIT(x->s.packed, l->cap) < 0 || FIT(x->s.rest, l->cap) < 0 || FIT(x->out, l->cap) < 0 ||
        FIT(x->count, l->cap) < 0 || FIT(x->hosts, l->cap) < 0)
        return -ENOMEM;
    x->cap = l->cap;
    for (size_t i = 0; i < l->cap; i++)
        x->s.inv_k[i] = 1.0f;
    return 0;
}

void scratch_free(struct scratch *x)
{
    void *arrays[] = {x->s.extra,  x->s.inv_k,    x->s.bias,        x->s.key, x->s.block,
                      x->s.packed, x->s.rest,     x->out,           x->count, x->hosts,
                      x->class_n,  x->class_node, x->class_affinity};
    for (size_t i = 0; i < ARRAY_LEN(arrays); i++)
        free(arrays[i]);
    for (size_t i = 0; i < CLASS_MEMOS; i++)
        free(x->memos[i].results);
    vec_free(&x->touched);
    *x = (struct scratch){0};
}

int scratch_budget_error(struct scratch *x, struct err *err)
{
    for (size_t i = 0; i < CLASS_MEMOS; i++)
        x->memos[i].used_at = 0;
    return budget_error(&x->budget, err, -E2BIG);
}

/* --- values of an attribute --- */

/* Numbers the values of all nodes, those that cannot be used now too: their allocations count. */
static int values_init(struct run *r, struct value_counts *v)
{
    struct arena *a = r->f->arena;
    cleanup_map struct map numbers = {0}; /* text -> number + 1 */
    struct uuid_text scratch;
    if (!(v->of = arena_array(a, uint32_t, r->l->cap + 1)))
        return -ENOMEM;
    for (size_t i = 0; i < r->l->cap; i++) {
        const struct node *n = r->l->nodes[i];
        const char *text = n ? target_value(&v->target, n, &scratch) : NULL;
        if (text == scratch.z)
            text = arena_strdup(a, text);
        uintptr_t number = text ? (uintptr_t)map_get(&numbers, str_of(text)) : 0;
        if (text && !number) {
            number = v->texts.n + 1;
            if (strs_add(a, &v->texts, text) < 0 ||
                map_put(&numbers, str_of(text), (void *)number, NULL) < 0)
                return -ENOMEM;
        }
        v->of[i] = text ? (uint32_t)number - 1 : UINT32_MAX;
    }
    return (v->counts = arena_array(a, uint32_t, v->texts.n + 1)) ? 0 : -ENOMEM;
}

static void values_add(struct value_counts *v, uint32_t slot, int delta)
{
    uint32_t n = v->of[slot];
    if (n != UINT32_MAX && (delta > 0 || v->counts[n]))
        v->counts[n] += (uint32_t)delta;
}

/* --- spread --- */

/* How many of the group's count each value should get. What the targets leave is for all other
 * values together; a target "*" names them where nothing is left. */
static void spread_wants(const struct run *r, struct spread_state *s)
{
    double total = (double)r->group->count, named = 0;
    s->want_rest = -1;
    for (size_t i = 0; i < s->v.texts.n; i++)
        s->want[i] = -1;
    OBJS_FOR (const struct spread_target, t, s->spread->targets) {
        double d = (double)t->percent / 100 * total;
        named += d;
        if (streq(t->value, "*"))
            s->want_rest = d;
        for (size_t i = 0; i < s->v.texts.n; i++)
            if (streq(t->value, s->v.texts.items[i]))
                s->want[i] = d;
    }
    if (named < total)
        s->want_rest = total - named;
}

/* Boosts when every value should get its part of the count. One that should get nothing is liked no
 * better than any that has too much. */
static void targeted_boosts(struct spread_state *s)
{
    double lowest = -1;
    s->n_rest = 0;
    for (size_t i = 0; i < s->v.texts.n; i++)
        s->n_rest += s->want[i] < 0 ? s->v.counts[i] : 0;
    for (size_t i = 0; i < s->v.texts.n; i++) {
        bool named = s->want[i] >= 0;
        double want = named ? s->want[i] : s->want_rest;
        double used = named ? s->v.counts[i] : s->n_rest;
        s->boost[i] = want > 0 ? (want - (used + 1)) / want * s->weight : -1;
        lowest = MIN(lowest, s->boost[i]);
    }
    for (size_t i = 0; i < s->v.texts.n; i++)
        if (s->want[i] == 0)
            s->boost[i] = lowest;
}

/* Boost when all values should be used alike: towards the least used one. */
static double even_boost(uint32_t used, uint32_t min, uint32_t max)
{
    if (!max)
        return 0;
    if (used != min)
        return ((double)min - used) / min;
    return min == max ? -1 : ((double)max - min) / min;
}

static void even_boosts(struct spread_state *s)
{
    uint32_t min = 0, max = 0;
    for (size_t i = 0; i < s->v.texts.n; i++) {
        uint32_t n = s->v.counts[i];
        min = n && (!min || n < min) ? n : min;
        max = MAX(max, n);
    }
    for (size_t i = 0; i < s->v.texts.n; i++)
        s->boost[i] = even_boost(s->v.counts[i], min, max);
}

static void spreads_refresh(struct run *r)
{
    for (size_t i = 0; i < r->n_spreads; i++)
        if (r->spreads[i].spread->targets.n)
            targeted_boosts(&r->spreads[i]);
        else
            even_boosts(&r->spreads[i]);
}

/* So that the slots of the values that are due need no look at all others. */
static void spread_index(const struct run *r, struct spread_state *s)
{
    for (uint32_t i = 0; i < r->l->n; i++)
        if (s->v.of[i] != UINT32_MAX)
            s->first[s->v.of[i] + 2]++;
    for (size_t v = 2; v < s->v.texts.n + 2; v++)
        s->first[v] += s->first[v - 1];
    for (uint32_t i = 0; i < r->l->n; i++)
        if (s->v.of[i] != UINT32_MAX)
            s->slots[s->first[s->v.of[i] + 1]++] = i;
}

static int spread_add(struct run *r, const struct spread *spread)
{
    struct arena *a = r->f->arena;
    struct spread_state *s = &r->spreads[r->n_spreads++];
    s->spread = spread;
    if (target_parse(a, spread->attribute, &s->v.target) < 0 || values_init(r, &s->v) < 0)
        return -ENOMEM;
    const size_t n = s->v.texts.n;
    s->boost = arena_array(a, double, n + 1);
    s->want = arena_array(a, double, n + 1);
    s->best = arena_array(a, struct value_best, n + 1);
    s->first = arena_array(a, uint32_t, n + 2);
    s->slots = arena_array(a, uint32_t, r->l->n + 1);
    if (!s->boost || !s->want || !s->best || !s->first || !s->slots)
        return -ENOMEM;
    spread_wants(r, s);
    spread_index(r, s);
    return 0;
}

static int spreads_init(struct run *r)
{
    const struct objs lists[] = {r->in->job->spreads, r->group->spreads};
    int64_t sum = 0;
    if (!(r->spreads = arena_array(r->f->arena, struct spread_state, lists[0].n + lists[1].n + 1)))
        return -ENOMEM;
    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        OBJS_FOR (const struct spread, spread, lists[k]) {
            sum += spread->weight;
            if (spread_add(r, spread) < 0)
                return -ENOMEM;
        }
    for (size_t i = 0; i < r->n_spreads; i++)
        r->spreads[i].weight = sum ? (double)r->spreads[i].spread->weight / (double)sum : 1;
    return 0;
}

double run_boost(const struct run *r, uint32_t slot)
{
    double sum = 0;
    for (size_t i = 0; i < r->n_spreads; i++) {
        const struct spread_state *s = &r->spreads[i];
        uint32_t n = s->v.of[slot];
        sum += n == UINT32_MAX ? MISSING_BOOST : s->boost[n];
    }
    return sum;
}

/* --- distinct_hosts, distinct_property --- */

static int distinct_init(struct run *r)
{
    r->distinct = arena_array(r->f->arena, struct value_counts, r->f->n_distinct + 1);
    if (!r->distinct)
        return -ENOMEM;
    for (size_t i = 0; i < r->f->n_distinct; i++) {
        r->distinct[i].target = r->f->distinct[i].target;
        if (values_init(r, &r->distinct[i]) < 0)
            return -ENOMEM;
    }
    return 0;
}

const struct distinct_property *run_full_property(const struct run *r, uint32_t slot)
{
    for (size_t i = 0; i < r->f->n_distinct; i++) {
        const uint32_t n = r->distinct[i].of[slot];
        if (n == UINT32_MAX || r->distinct[i].counts[n] >= r->f->distinct[i].allowed)
            return &r->f->distinct[i];
    }
    return NULL;
}

uint16_t run_distinct_conflict(const struct run *r, uint32_t slot)
{
    if ((r->f->distinct_hosts_job && r->x->hosts[slot]) ||
        (r->f->distinct_hosts_group && r->x->count[slot]))
        return OUT_HOST;
    return run_full_property(r, slot) ? OUT_PROPERTY : 0;
}

static void set_out(struct run *r, uint32_t slot, uint16_t why)
{
    r->x->out[slot] = why;
    r->x->s.bias[slot] = why ? SCORE_NONE : 0;
}

static void recheck_members(struct run *r, uint32_t slot)
{
    uint16_t was = r->x->out[slot];
    if (was && was != OUT_HOST && was != OUT_PROPERTY)
        return;
    set_out(r, slot, run_distinct_conflict(r, slot));
}

/* --- members --- */

float run_node_affinity(const struct run *r, uint32_t slot)
{
    if (!r->f->n_affinities || !r->l->nodes[slot])
        return 0;
    return r->affinity_by_node ? (float)feasible_affinity(r->f, r->l->nodes[slot])
                               : r->x->class_affinity[r->l->class_id[slot]];
}

double run_others(const struct run *r, uint32_t slot, int *ret_n)
{
    double sum = 0;
    uint32_t n = r->x->count[slot];
    float affinity = run_node_affinity(r, slot);
    *ret_n = 0;
    if (n) {
        sum -= (double)(n + 1) / (double)MAX(r->group->count, (int64_t)1);
        ++*ret_n;
    }
    if (r->l->pressured[slot]) {
        sum += SCORE_PRESSURE;
        ++*ret_n;
    }
    if (affinity != 0) {
        sum += affinity;
        ++*ret_n;
    }
    for (size_t i = 0; r->any_uses & USES_SCORE && i < N_COUNTABLES; i++) {
        sum += run_row_score(r, i, slot);
        *ret_n += (r->uses[i] & USES_SCORE) != 0;
    }
    return sum;
}

/* Before a slot first differs from the clean state the arrays are kept in between runs. */
static int touch(struct run *r, uint32_t slot)
{
    const struct scratch *x = r->x;
    bool clean = !x->count[slot] && !x->hosts[slot] && x->s.inv_k[slot] == 1.0f;
    return clean ? vec_push(&r->x->touched, slot) : 0;
}

static void untouch_all(struct scratch *x)
{
    for (size_t i = 0; i < x->touched.n; i++) {
        uint32_t slot = x->touched.items[i];
        x->count[slot] = x->hosts[slot] = 0;
        x->s.extra[slot] = 0;
        x->s.inv_k[slot] = 1.0f;
    }
    x->touched.n = 0;
}

static void set_others(struct run *r, uint32_t slot)
{
    int n;
    r->x->s.extra[slot] = (float)run_others(r, slot, &n);
    r->x->s.inv_k[slot] = 1.0f / (float)(n + 1);
}

static void count_member(struct run *r, uint32_t slot, bool same_group, int delta)
{
    for (size_t i = 0; i < r->f->n_distinct; i++)
        if (same_group || r->f->distinct[i].whole_job)
            values_add(&r->distinct[i], slot, delta);
    if (delta > 0 || r->x->hosts[slot])
        r->x->hosts[slot] = (uint16_t)(r->x->hosts[slot] + delta);
    if (!same_group)
        return;
    if (delta > 0 || r->x->count[slot])
        r->x->count[slot] = (uint16_t)(r->x->count[slot] + delta);
    for (size_t i = 0; i < r->n_spreads; i++)
        values_add(&r->spreads[i].v, slot, delta);
}

static int count_members(struct run *r)
{
    const struct members *m = ledger_members(r->l, r->in->job->ns, r->in->job->id);
    if (!m)
        return 0;
    int group = members_find_group(m, r->group->name);
    for (size_t i = 0; i < m->cap; i++) {
        uint32_t slot = m->cells[i].slot;
        if (m->cells[i].count > 0 && touch(r, slot) < 0)
            return -ENOMEM;
        for (int32_t k = 0; k < m->cells[i].count; k++)
            count_member(r, slot, m->cells[i].group == group, 1);
    }
    return 0;
}

static bool shares_property(const struct run *r, uint32_t a, uint32_t b)
{
    for (size_t i = 0; i < r->f->n_distinct; i++)
        if (r->distinct[i].of[a] == r->distinct[i].of[b])
            return true;
    return false;
}

int run_member(struct run *r, uint32_t slot, const char *group, int delta)
{
    bool same = streq(group, r->group->name);
    if (touch(r, slot) < 0)
        return -ENOMEM;
    count_member(r, slot, same, delta);
    if (same)
        set_others(r, slot);
    recheck_members(r, slot);
    run_rescore(r, slot);
    spreads_refresh(r);
    for (uint32_t k = 0; r->f->n_distinct && k < r->l->n; k++) {
        if (k == slot || !shares_property(r, k, slot))
            continue;
        const uint16_t was = r->x->out[k];
        recheck_members(r, k);
        if (r->x->out[k] != was)
            run_rescore(r, k);
    }
    return 0;
}

/* --- the scan --- */

static void class_seen_first(struct run *r, uint32_t class, const struct node *n)
{
    r->x->class_node[class] = n;
    if (r->f->n_affinities && !r->affinity_by_node)
        r->x->class_affinity[class] = (float)feasible_affinity(r->f, n);
}

/* The memo of this signature, or the one unused for longest emptied for it. */
static struct class_memo *memo_find(struct scratch *x, const uint64_t sig[2])
{
    struct class_memo *oldest = &x->memos[0];
    for (size_t i = 0; i < CLASS_MEMOS; i++) {
        struct class_memo *m = &x->memos[i];
        if (m->used_at && m->signature[0] == sig[0] && m->signature[1] == sig[1])
            return m;
        if (m->used_at < oldest->used_at)
            oldest = m;
    }
    memcpy(oldest->signature, sig, sizeof(oldest->signature));
    oldest->n = 0;
    return oldest;
}

static int memo_take(struct run *r)
{
    uint64_t sig[2];
    if (feasible_signature(r->f, sig) < 0)
        return -ENOMEM;
    struct class_memo *m = memo_find(r->x, sig);
    m->used_at = ++r->x->memo_clock;
    if (m->n < r->x->class_cap) {
        uint16_t *p = realloc(m->results, r->x->class_cap * sizeof(*p));
        if (!p)
            return -ENOMEM;
        memset(p + m->n, 0xff, (r->x->class_cap - m->n) * sizeof(*p));
        m->results = p;
        m->n = r->x->class_cap;
    }
    r->by_class = m->results;
    return 0;
}

/* Pointers are kept in locals: every store might change them, as far as the compiler knows. On its
 * own, as inlined it has too few registers for them. */
static __attribute__((noinline)) void scan_classes(struct run *r, const uint8_t *ready)
{
    const uint32_t *class_id = r->l->class_id;
    uint16_t *by_class = r->by_class, *out = r->x->out;
    uint32_t *class_n = r->x->class_n;
    float *bias = r->x->s.bias;
    for (uint32_t i = 0, n = (uint32_t)r->l->cap; i < n; i++) {
        uint16_t why = OUT_NOT_READY;
        if (ready[i]) {
            why = by_class[class_id[i]];
            if (why == CLASS_UNKNOWN)
                why = by_class[class_id[i]] = (uint16_t)feasible_class(r->f, r->l->nodes[i]);
            if (!class_n[class_id[i]]++)
                class_seen_first(r, class_id[i], r->l->nodes[i]);
        }
        out[i] = why;
        bias[i] = why ? SCORE_NONE : 0;
    }
}

/* Decides on a slot that is feasible but for the allocations that are there. */
static void check_usage(struct run *r, uint32_t slot)
{
    set_out(r, slot, run_distinct_conflict(r, slot) ?: run_conflict(r, slot, NULL));
}

static const uint8_t *find_usable_nodes(struct run *r)
{
    const struct ledger *l = r->l;
    if (r->in->usable)
        return r->in->usable;
    uint8_t *usable =
        l->n && r->in->is_pinned_plugin ? arena_memdup(r->f->arena, l->ready, l->cap) : NULL;
    for (uint32_t i = 0; usable && i < l->n; i++)
        usable[i] =
            usable[i] || (l->nodes[i] && csi_node_need(l->snap, l->nodes[i], r->f->job, r->group));
    return usable ? usable : l->ready;
}

static void scan(struct run *r)
{
    struct scratch *x = r->x;
    if (x->class_cap) /* none without nodes */
        memset(x->class_n, 0, x->class_cap * sizeof(*x->class_n));
    bool special = r->f->distinct_hosts_job || r->f->distinct_hosts_group || r->f->n_distinct ||
                   r->any_uses & USES_SCAN;
    scan_classes(r, find_usable_nodes(r));
    for (uint32_t i = 0; r->f->needs_node && i < r->l->n; i++)
        if (!x->out[i])
            set_out(r, i, (uint16_t)feasible_node(r->f, r->l->nodes[i]));
    for (uint32_t i = 0; special && i < r->l->n; i++)
        if (!x->out[i])
            check_usage(r, i);
}

static int fill_others(struct run *r)
{
    struct scratch *x = r->x;
    size_t n = x->touched.n;
    for (size_t i = 0; i < n; i++)
        set_others(r, x->touched.items[i]);
    for (uint32_t i = 0; (x->s.has_affinities || r->l->n_pressured) && i < r->l->n; i++) {
        if (x->out[i] || !(x->s.has_affinities || r->l->pressured[i]))
            continue;
        if (touch(r, i) < 0)
            return -ENOMEM;
        set_others(r, i);
    }
    return 0;
}

void run_rescore(struct run *r, uint32_t slot)
{
    const struct score_ask *credit = slot == r->special.own ? &r->special.credit : NULL;
    score_slot(r->l, run_ask(r, slot), &r->x->s, slot, credit);
    if (r->n_spreads && r->spreads[0].v.of[slot] != UINT32_MAX)
        r->spreads[0].best[r->spreads[0].v.of[slot]].known = false;
}

void run_refresh(struct run *r, uint32_t slot)
{
    if (!r->x->out[slot] || r->x->out[slot] >= OUT_COUNTABLE)
        check_usage(r, slot);
    run_rescore(r, slot);
}

void run_exclude(struct run *r, uint32_t slot, uint16_t why)
{
    set_out(r, slot, why);
    run_rescore(r, slot);
}

static void recheck_row(struct run *r, size_t row)
{
    const uint16_t why = (uint16_t)(OUT_COUNTABLE + row);
    for (uint32_t i = 0; i < r->l->n; i++) {
        uint16_t was = r->x->out[i];
        if ((was && was != why) || countables[row]->has_enough(r, i, NULL) == !was)
            continue;
        if (was)
            run_refresh(r, i);
        else
            run_exclude(r, i, why);
    }
}

int run_prepare_request(struct run *r, const struct place_request *q)
{
    for (size_t i = 0; r->any_uses & USES_REQUEST && i < N_COUNTABLES; i++) {
        if (!(r->uses[i] & USES_REQUEST))
            continue;
        if (countables[i]->prepare(r, q) < 0)
            return -ENOMEM;
        recheck_row(r, i);
    }
    return 0;
}

bool run_lacks_only_resources(const struct run *r, uint32_t slot)
{
    if ((r->x->out[slot] && r->x->out[slot] < OUT_COUNTABLE) || run_distinct_conflict(r, slot))
        return false;
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (r->uses[i] && countables[i]->is_filter && !countables[i]->has_enough(r, slot, NULL))
            return false;
    return true;
}

void run_exclude_if_full(struct run *r, uint32_t slot)
{
    uint16_t why = r->x->out[slot] ? 0 : run_conflict(r, slot, NULL);
    if (why)
        run_exclude(r, slot, why);
}

/* The rows' scores depend on the items that are given up. */
static void update_row_scores(struct run *r, uint32_t slot)
{
    if (r->any_uses & USES_SCORE && touch(r, slot) == 0)
        set_others(r, slot);
}

/* The penalty counts as one more scorer. */
void run_apply_exceptions(struct run *r)
{
    struct exceptions *x = &r->special;
    struct score_arrays *s = &r->x->s;
    if (x->yields) {
        if (r->x->out[x->own] >= OUT_COUNTABLE && !run_conflict(r, x->own, x->yields))
            set_out(r, x->own, run_distinct_conflict(r, x->own));
        update_row_scores(r, x->own);
    }
    if (x->own != SLOT_NONE)
        run_rescore(r, x->own);
    for (size_t i = 0; i < x->n_penalty; i++) {
        uint32_t slot = x->penalty[i];
        x->extra[i] = s->extra[slot];
        x->inv_k[i] = s->inv_k[slot];
        s->extra[slot] -= 1;
        s->inv_k[slot] /= 1 + s->inv_k[slot];
        run_rescore(r, slot);
    }
}

void run_lift_exceptions(struct run *r)
{
    const struct exceptions x = r->special;
    r->special = (struct exceptions){.own = SLOT_NONE};
    for (size_t i = 0; i < x.n_penalty; i++) {
        r->x->s.extra[x.penalty[i]] = x.extra[i];
        r->x->s.inv_k[x.penalty[i]] = x.inv_k[i];
        run_rescore(r, x.penalty[i]);
    }
    if (x.own == SLOT_NONE)
        return;
    update_row_scores(r, x.own);
    run_rescore(r, x.own);
    run_exclude_if_full(r, x.own);
}

/* With spread the boosts change with every placement, so all feasible slots are looked at again. */
static float spread_key(const struct score_arrays *s, uint32_t i, float boost)
{
    float inv = boost == 0 ? s->inv_k[i] : s->inv_k[i] / (1.0f + s->inv_k[i]);
    return (s->packed[i] + boost) * inv + s->rest[i];
}

/* What speaks for a slot beside room: spreads and affinities, and against it a failure there. */
static float spread_wish(const struct run *r, uint32_t i, float boost)
{
    uint16_t n = r->x->count[i];
    float crowd = n ? (float)(n + 1) / (float)MAX(r->group->count, (int64_t)1) : 0;
    return boost + r->x->s.extra[i] + crowd - (r->l->pressured[i] ? SCORE_PRESSURE : 0);
}

/* Where the wishes are the same, the score decides: it would rather fill nodes, or keep starts
 * apart, than give each value its part. */
static uint32_t best_of_all(const struct run *r)
{
    const struct score_arrays *s = &r->x->s;
    uint32_t best = SLOT_NONE;
    float top = SCORE_NONE / 10, top_wish = SCORE_NONE / 10;
    for (uint32_t i = 0; i < r->l->n; i++) {
        if (s->rest[i] < SCORE_NONE / 10)
            continue;
        float boost = (float)run_boost(r, i), wish = spread_wish(r, i, boost);
        if (wish < top_wish - WISH_SAME)
            continue;
        float key = spread_key(s, i, boost);
        if (wish > top_wish + WISH_SAME || key > top) {
            top_wish = wish;
            top = key;
            best = i;
        }
    }
    return best;
}

static struct value_best best_of_value(const struct run *r, const struct spread_state *one,
                                       size_t v)
{
    const struct score_arrays *s = &r->x->s;
    struct value_best b = {true, SLOT_NONE, (float)one->boost[v], SCORE_NONE / 10};
    if (one->best[v].known && one->best[v].boost == b.boost)
        return one->best[v];
    for (uint32_t k = one->first[v]; k < one->first[v + 1]; k++) {
        uint32_t i = one->slots[k];
        float key = spread_key(s, i, b.boost);
        if ((s->rest[i] > SCORE_NONE / 10) & (key > b.key)) {
            b.key = key;
            b.slot = i;
        }
    }
    return one->best[v] = b;
}

/* As best_of_all() where one spread is all that is wished for: only the values that are due are
 * looked at. SLOT_NONE: they have no room, or nothing is due. */
static uint32_t best_of_due(const struct run *r, const struct spread_state *one)
{
    uint32_t best = SLOT_NONE;
    float due = MISSING_BOOST + WISH_SAME, top = SCORE_NONE / 10;
    for (size_t v = 0; v < one->v.texts.n; v++)
        due = MAX(due, (float)one->boost[v] - WISH_SAME);
    for (size_t v = 0; v < one->v.texts.n; v++) {
        if ((float)one->boost[v] < due)
            continue;
        struct value_best b = best_of_value(r, one, v);
        if (b.key > top) {
            top = b.key;
            best = b.slot;
        }
    }
    return best;
}

uint32_t run_best(struct run *r)
{
    if (!r->n_spreads)
        return score_best(&r->x->s, r->l->cap);
    bool alone = r->n_spreads == 1 && !r->x->s.has_affinities && !r->special.n_penalty;
    uint32_t best = alone ? best_of_due(r, &r->spreads[0]) : SLOT_NONE;
    return best == SLOT_NONE ? best_of_all(r) : best;
}

/* All as if the cores were worth what the first node's are, then the nodes where they are not. */
static void score_first(struct run *r)
{
    const uint8_t *first =
        r->in->usable && !r->n_spreads ? memchr(r->in->usable, 1, r->l->cap) : NULL;
    const size_t slot = first ? (size_t)(first - r->in->usable) : 0;
    if (first && !memchr(first + 1, 1, r->l->cap - slot - 1)) { /* Only one node may be used. */
        score_none(&r->x->s, r->l->cap);
        run_rescore(r, (uint32_t)slot);
        return;
    }
    if (r->cores && r->l->n)
        run_ask(r, 0);
    int64_t mhz = r->core_mhz;
    score_all(r->l, &r->ask, &r->x->s);
    for (uint32_t i = 0; r->cores && i < r->l->n; i++)
        if (ledger_core_mhz(r->l, i) != mhz)
            run_rescore(r, i);
}

static int run_init(struct run *r)
{
    struct scratch *x = r->x;
    for (size_t i = 0; i < r->f->n_affinities; i++)
        r->affinity_by_node |= r->f->affinities[i].c.escapes;
    r->plain = group_resources(r->a, r->group);
    if (!r->plain || scratch_fit(x, r->l) < 0 || memo_take(r) < 0 || run_begin_countables(r) < 0 ||
        !run_charge_begin(r) || spreads_init(r) < 0 || distinct_init(r) < 0 || count_members(r) < 0)
        return -ENOMEM;
    x->s.empty_first = r->in->empty_first;
    x->s.has_affinities = r->f->n_affinities > 0 || r->any_uses & USES_SCORE;
    x->s.has_spreads = r->n_spreads > 0;
    scan(r);
    if (fill_others(r) < 0)
        return -ENOMEM;
    spreads_refresh(r);
    score_first(r);
    return 0;
}

int run_begin(struct run *r, struct ledger *l, struct scratch *x, struct arena *a,
              const struct place_input *in, struct task_group *g, struct err *err)
{
    *r = (struct run){.l = l, .x = x, .in = in, .group = g, .a = a, .special.own = SLOT_NONE};
    int e = feasible_new(in->job, g, &x->budget, err, &r->f);
    if (e == 0 && run_init(r) < 0)
        e = x->budget.state ? -E2BIG : err_set(err, -ENOMEM, "out of memory");
    if (e < 0)
        run_end(r);
    return e;
}

void run_end(struct run *r)
{
    if (r->x)
        untouch_all(r->x);
    feasible_free(r->f);
    *r = (struct run){0};
}
