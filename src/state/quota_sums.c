// SPDX-License-Identifier: Apache-2.0
/* Maintains the usage of each quota: the sums over the non-terminal allocations, variables and
 * volumes of its namespaces. Namespaces without a quota are not counted. A namespace may change its
 * quota while it has allocations. */
#include <errno.h>

#include "state/state_impl.h"

static void add_sum(struct state *st, const struct quota_sum *delta, int sign)
{
    struct key k = key_of_text(delta->quota);
    struct quota_sum *sum = own_data(st, TABLE_QUOTA_SUMS, &k);
    if (!sum) {
        struct quota_sum first = {.quota = delta->quota};
        struct record *r = record_new(st->scratch, &quota_sum_schema, &first);
        sum = r->data;
        must(put_record(st, TABLE_QUOTA_SUMS, r), "counting what a quota is used for");
    }
    quota_use_add(&sum->used, &delta->used, sign);
    sum->allocs += sign * delta->allocs;
    sum->variables += sign * delta->variables;
    sum->volumes += sign * delta->volumes;
    if (!sum->allocs && !sum->variables && !sum->volumes)
        delete_plain(st, TABLE_QUOTA_SUMS, &k);
}

static bool is_counted(const struct allocation *a)
{
    return a && !alloc_terminal(a);
}

void count_quota(struct state *st, const struct allocation *old, const struct allocation *now)
{
    if (!is_counted(old) && !is_counted(now))
        return;
    const struct namespace *n = state_get_namespace(state_txn(st), now ? now->ns : old->ns);
    if (!n || isempty(n->quota))
        return;
    const struct quota *q = state_get_quota(state_txn(st), n->quota);
    struct quota_sum delta = {.quota = n->quota, .used = quota_use_of(q, now)};
    struct quota_use was = quota_use_of(q, old);
    delta.allocs = is_counted(now) - is_counted(old);
    quota_use_add(&delta.used, &was, -1);
    if (delta.allocs || memcmp(&delta.used, &(struct quota_use){{0}}, sizeof(was)) != 0)
        add_sum(st, &delta, 1);
}

static void add_growth(struct state *st, const char *ns, struct quota_sum growth)
{
    const struct namespace *n =
        growth.variables || growth.volumes ? state_get_namespace(state_txn(st), ns) : NULL;
    growth.quota = n ? n->quota : NULL;
    if (!isempty(growth.quota))
        add_sum(st, &growth, 1);
}

void count_variables(struct state *st, const char *ns, int64_t growth)
{
    add_growth(st, ns, (struct quota_sum){.variables = growth});
}

void count_volumes(struct state *st, const char *ns, int64_t growth)
{
    add_growth(st, ns, (struct quota_sum){.volumes = growth});
}

static void add_allocs(const struct snap *txn, const char *ns, struct quota_sum *to)
{
    const struct quota *q = state_get_quota(txn, to->quota);
    struct state_iter jobs, allocs;
    const struct job_stats *s;
    const struct allocation *a;
    state_iter_id_prefix(&jobs, txn, TABLE_JOB_STATS, ns, NULL);
    while ((s = state_next(&jobs))) {
        state_allocs_by_job(&allocs, txn, ns, s->job_id);
        while (s->live_allocs && (a = state_next(&allocs))) {
            struct quota_use u = quota_use_of(q, a);
            quota_use_add(&to->used, &u, 1);
            to->allocs += is_counted(a);
        }
    }
}

static struct quota_sum sum_namespace(const struct snap *txn, const char *ns, const char *quota)
{
    struct quota_sum sum = {.quota = quota};
    struct state_iter it;
    const struct variable *v;
    add_allocs(txn, ns, &sum);
    state_iter_id_prefix(&it, txn, TABLE_VARIABLES, ns, NULL);
    while ((v = state_next(&it)))
        sum.variables += (int64_t)v->sealed.n;
    const struct volume *volume;
    state_iter_all(&it, txn, TABLE_VOLUMES);
    while ((volume = state_next(&it)))
        sum.volumes += streq(volume->ns, ns) ? volume_quota_bytes(volume) : 0;
    return sum;
}

void move_quota(struct state *st, const char *ns, const char *quota)
{
    const struct snap *txn = state_txn(st);
    const struct namespace *n = state_get_namespace(txn, ns);
    const char *const both[] = {nonull(quota), n ? nonull(n->quota) : ""};
    if (streq(both[0], both[1]))
        return;
    for (int i = 0; i < 2; i++) {
        if (isempty(both[i]))
            continue;
        struct quota_sum sum = sum_namespace(txn, ns, both[i]);
        if (sum.allocs || sum.variables || sum.volumes)
            add_sum(st, &sum, i ? -1 : 1);
    }
}

void recount_quota(struct state *st, const char *quota)
{
    const struct snap *txn = state_txn(st);
    struct quota_sum all = {.quota = quota};
    struct key k = key_of_text(quota);
    struct state_iter it;
    const struct namespace *n;
    state_iter_all(&it, txn, TABLE_NAMESPACES);
    while ((n = state_next(&it)))
        if (streq(n->quota, quota))
            add_allocs(txn, n->name, &all);
    struct quota_sum *sum = own_data(st, TABLE_QUOTA_SUMS, &k);
    if (sum)
        sum->used = all.used;
}
