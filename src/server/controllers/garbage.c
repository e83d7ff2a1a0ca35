// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/garbage.h"

#include "base/vec.h"
#include "model/lists.h"
#include "server/apply/references.h"
#include "server/controllers/garbage_instances.h"
#include "state/volume_ties.h"

struct ended {
    const char *ns;
    nsec_t changed;
    size_t bytes;
    /* A job copy that only allocations keep. It is charged to the newest. */
    const struct job *held;
};

typedef VEC(struct ended) ended_list;

/* One walk over the state. Objects older than `cutoff` are collected regardless of their threshold.
 * If `times` is set, the walk only records the age of each object that could be collected. */
struct walk {
    struct arena *a;
    const struct snap *snap;
    const struct garbage_options *o;
    nsec_t now, cutoff;
    struct garbage *out;
    ended_list *times;
    const char *ns;      /* The current namespace, to which `cutoff` applies. */
    nsec_t count_cutoff; /* The cutoff for all namespaces. */
    struct imap cutoffs; /* The cutoffs of the namespaces that use too much memory. */
    struct map named; /* It has the IDs of the allocations that the current job's records keep. */
};

static bool is_old(const struct walk *w, nsec_t changed, nsec_t threshold)
{
    return changed <= w->cutoff || w->now - changed > threshold;
}

static nsec_t eval_threshold(const struct walk *w, int32_t type)
{
    return job_type_is_batch(type) ? w->o->batch_eval_threshold : w->o->eval_threshold;
}

/* --- eligibility for collection --- */

static bool is_unused(const struct walk *w, enum state_table table, const void *object)
{
    return !is_referenced(w->snap, table, object, COMMAND_VERSION, NULL);
}

static bool has_ended(const struct walk *w, const struct allocation *x)
{
    return alloc_client_terminal(x) && !alloc_may_report_success(w->snap, x, w->now);
}

static bool is_old_alloc(const struct walk *w, const struct allocation *x)
{
    return has_ended(w, x) && is_old(w, x->modify_time, eval_threshold(w, x->job->type));
}

static bool can_collect_alloc(const struct walk *w, const struct allocation *x)
{
    return is_old_alloc(w, x) && !map_get(&w->named, uuid_key(&x->id)) &&
           !instance_needs_link(w->snap, x) && !state_moves_keep_alloc(w->snap, x);
}

/* Until a blocked evaluation has been retried, the diagnosis reads the one that has created it. */
static bool explains_blocked_eval(const struct walk *w, const struct evaluation *e)
{
    const struct evaluation *blocked =
        e->failed_tg_allocs.n ? state_get_eval(w->snap, &e->blocked_eval) : NULL;
    return blocked && blocked->status == EVAL_BLOCKED &&
           (!blocked->failed_tg_allocs.n || blocked->modify_index == blocked->create_index);
}

/* Sets *ret_changed to the last change of the evaluation or of its allocations. */
static bool can_collect_eval(const struct walk *w, const struct evaluation *e, nsec_t *ret_changed)
{
    struct state_iter it;
    const struct allocation *x;
    nsec_t changed = e->modify_time;
    if (!eval_terminal(e) || !is_old(w, changed, eval_threshold(w, e->type)) ||
        explains_blocked_eval(w, e))
        return false;
    state_allocs_by_eval(&it, w->snap, &e->id);
    while ((x = state_next(&it))) {
        if (!can_collect_alloc(w, x))
            return false;
        changed = MAX(changed, x->modify_time);
    }
    *ret_changed = changed;
    return true;
}

static bool job_is_finished(const struct job *j)
{
    return j && j->status == JOB_DEAD && (j->stop || job_type_is_batch(j->type));
}

/* Returns whether the job can be collected together with all its allocations and evaluations. */
static bool can_collect_job(const struct walk *w, const struct job *j, nsec_t *ret_changed)
{
    struct state_iter it;
    const struct allocation *x;
    const struct evaluation *e;
    nsec_t changed = j->submit_time;
    if (!is_unused(w, TABLE_JOBS, j))
        return false;
    state_instances_by_job(&it, w->snap, j);
    for (const struct instance *i; (i = state_next(&it));)
        if (i->kept.n || instance_awaits_node(w->snap, j, i))
            return false;
    state_allocs_by_job(&it, w->snap, j->ns, j->id);
    while ((x = state_next(&it))) {
        if (!has_ended(w, x))
            return false;
        changed = MAX(changed, x->modify_time);
    }
    state_evals_by_job(&it, w->snap, j->ns, j->id);
    while ((e = state_next(&it))) {
        if (!eval_terminal(e))
            return false;
        changed = MAX(changed, e->modify_time);
    }
    *ret_changed = changed;
    return is_old(w, changed, w->o->job_threshold);
}

/* --- the walk --- */

static void enter_namespace(struct walk *w, const char *ns)
{
    nsec_t own = INT64_MIN;
    w->ns = nonull(ns);
    imap_get(&w->cutoffs, w->ns, &own);
    w->cutoff = MAX(w->count_cutoff, own);
}

static int record_age(struct walk *w, nsec_t changed, size_t bytes, const struct job *held)
{
    const struct ended e = {w->ns, changed, bytes, held};
    return vec_push(w->times, e);
}

static int collect_object(struct walk *w, struct uuids *list, const void *object,
                          const struct uuid *id, nsec_t changed)
{
    return w->times ? record_age(w, changed, state_object_bytes(object), NULL)
                    : uuids_add(w->a, list, id);
}

static int collect_alloc(struct walk *w, struct uuids *list, const struct allocation *x,
                         nsec_t changed)
{
    if (!w->times)
        return uuids_add(w->a, list, &x->id);
    const struct job *stored = state_get_job_version(w->snap, x->ns, x->job_id, x->job->version);
    return record_age(w, changed, state_object_bytes(x), x->job != stored ? x->job : NULL);
}

static size_t job_bytes(const struct walk *w, const struct job *j)
{
    struct state_iter it;
    size_t bytes = state_object_bytes(state_get_job_summary(w->snap, j->ns, j->id)) +
                   state_object_bytes(state_get_job_scaling(w->snap, j->ns, j->id));
    state_job_versions(&it, w->snap, j->ns, j->id);
    for (const struct job *v; (v = state_next(&it));)
        bytes += state_object_bytes(v) +
                 state_object_bytes(state_get_job_submission(w->snap, j->ns, j->id, v->version));
    return bytes;
}

static int collect_job(struct walk *w, const struct job *j, nsec_t changed)
{
    struct state_iter it;
    const struct allocation *x;
    const struct evaluation *e;
    struct job_ref ref = {j->ns, j->id};
    int r = w->times ? record_age(w, changed, job_bytes(w, j), NULL)
            : (ref.ns = arena_strdup(w->a, ref.ns)) && (ref.id = arena_strdup(w->a, ref.id))
                ? objs_add_copy(w->a, &w->out->jobs, &ref, sizeof(ref))
                : -ENOMEM;
    state_allocs_by_job(&it, w->snap, j->ns, j->id);
    while (r == 0 && (x = state_next(&it)))
        r = collect_alloc(w, &w->out->orphans, x, changed);
    state_evals_by_job(&it, w->snap, j->ns, j->id);
    while (r == 0 && (e = state_next(&it)))
        r = collect_object(w, &w->out->evals, e, &e->id, changed);
    return r;
}

static int add_identity(struct walk *w, struct objs *list, const struct instance *i,
                        const struct uuid *disk)
{
    const struct instance identity = {.job_create_index = i->job_create_index,
                                      .job_id = i->job_id,
                                      .name = i->name,
                                      .node_id = i->node_id,
                                      .is_canary = i->is_canary,
                                      .lost_id = disk ? *disk : (struct uuid){{0}}};
    if (w->times)
        return 0;
    struct instance *copy = model_copy(&instance_schema, w->a, &identity);
    return copy ? objs_add(w->a, list, copy) : -ENOMEM;
}

static int collect_expired_disk(struct walk *w, const struct instance *i)
{
    OBJS_FOR (const struct disk, d, i->kept) {
        const struct allocation *x = state_get_alloc(w->snap, &d->id);
        const nsec_t expiry = disk_expiry(d, state_get_node(w->snap, &d->node_id));
        if (expiry && expiry <= w->now && (!x || alloc_client_terminal(x)))
            return add_identity(w, &w->out->kept_disks, i, &d->id);
    }
    return 0;
}

static int walk_instances(struct walk *w, const struct job *j)
{
    struct state_iter it;
    int r = 0;
    state_instances_by_job(&it, w->snap, j);
    for (const struct instance *i; r == 0 && (i = state_next(&it));) {
        const struct allocation *last = state_get_alloc(w->snap, &i->alloc_id);
        const bool is_recent = last && alloc_terminal(last) && !is_old_alloc(w, last);
        if (is_recent || instance_is_needed(w->snap, j, i))
            r = instance_add_named(w->snap, j, i, &w->named) ?: collect_expired_disk(w, i);
        else
            r = add_identity(w, &w->out->instances, i, NULL);
    }
    return r;
}

static int collect_job_history(struct walk *w, const struct job *j, const char *ns, const char *id)
{
    struct state_iter it;
    const struct allocation *x;
    const struct evaluation *e;
    nsec_t changed;
    int r = j ? walk_instances(w, j) : 0;
    state_allocs_by_job(&it, w->snap, ns, id);
    while (r == 0 && (x = state_next(&it)))
        if (can_collect_alloc(w, x))
            r = collect_alloc(w, &w->out->allocs, x, x->modify_time);
    state_evals_by_job(&it, w->snap, ns, id);
    while (r == 0 && (e = state_next(&it)))
        if (can_collect_eval(w, e, &changed))
            r = collect_object(w, &w->out->evals, e, &e->id, changed);
    map_free(&w->named);
    return r;
}

static int walk_jobs(struct walk *w)
{
    struct state_iter it;
    const struct job *j;
    const struct job_stats *s;
    nsec_t changed;
    int r = 0;
    state_iter_all(&it, w->snap, TABLE_JOBS);
    while (r == 0 && (j = state_next(&it))) {
        enter_namespace(w, j->ns);
        r = job_is_finished(j) && can_collect_job(w, j, &changed)
                ? collect_job(w, j, changed)
                : collect_job_history(w, j, j->ns, j->id);
    }
    /* Purged jobs leave allocations and evaluations behind. */
    state_iter_all(&it, w->snap, TABLE_JOB_STATS);
    while (r == 0 && (s = state_next(&it))) {
        enter_namespace(w, s->ns);
        if (!state_get_job(w->snap, s->ns, s->job_id))
            r = collect_job_history(w, NULL, s->ns, s->job_id);
    }
    return r;
}

static int by_time(const void *pa, const void *pb)
{
    return COMPARE(((const struct ended *)pa)->changed, ((const struct ended *)pb)->changed);
}

/* Returns the cutoff that keeps the newest `max` objects. The objects that ended last are kept even
 * if they are more than that. */
static nsec_t cutoff_by_count(ended_list *times, size_t max)
{
    if (times->n <= max)
        return INT64_MIN;
    qsort(times->items, times->n, sizeof(*times->items), by_time);
    for (size_t i = times->n - max; i-- > 0;)
        if (times->items[i].changed < times->items[times->n - 1].changed)
            return times->items[i].changed;
    return INT64_MIN;
}

static int by_namespace_newest_first(const void *a, const void *b)
{
    const int order = strcmp(((const struct ended *)a)->ns, ((const struct ended *)b)->ns);
    return order ? order : by_time(b, a);
}

static int charge_held_jobs(ended_list *newest_first)
{
    cleanup_map struct map charged = {0};
    for (size_t i = 0; i < newest_first->n; i++) {
        struct ended *e = &newest_first->items[i];
        const struct str address = str_n((const char *)&e->held, sizeof(void *));
        if (!e->held || map_get(&charged, address))
            continue;
        if (map_put(&charged, address, e, NULL) < 0)
            return -ENOMEM;
        e->bytes += state_object_bytes(e->held);
    }
    return 0;
}

/* Adds the newest object of each namespace that exceeds its size. The last to end always stay. */
static int find_size_cutoffs(struct walk *w, ended_list *times)
{
    if (times->n)
        qsort(times->items, times->n, sizeof(*times->items), by_namespace_newest_first);
    if (charge_held_jobs(times) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < times->n;) {
        const struct ended *newest = &times->items[i], *cut = NULL;
        for (size_t bytes = 0; i < times->n && streq(times->items[i].ns, newest->ns); i++) {
            bytes += times->items[i].bytes;
            if (!cut && bytes > w->o->max_ended_bytes && times->items[i].changed < newest->changed)
                cut = &times->items[i];
        }
        if (cut && imap_set(w->a, &w->cutoffs, cut->ns, cut->changed) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* The scheduler reads a job's latest deployment until a version has been rolled out. */
static bool steers_job(const struct walk *w, const struct deployment *d)
{
    const struct job *j = state_get_job(w->snap, d->ns, d->job_id);
    return j && !j->stop && (d->status != DEPLOYMENT_SUCCESSFUL || !j->stable) &&
           state_latest_deployment(w->snap, d->ns, d->job_id) == d;
}

static int walk_deployments(struct walk *w)
{
    struct state_iter it;
    const struct deployment *d;
    int r = 0;
    state_iter_all(&it, w->snap, TABLE_DEPLOYMENTS);
    while (r == 0 && (d = state_next(&it))) {
        enter_namespace(w, d->ns);
        if (deployment_terminal(d) && !steers_job(w, d) &&
            is_old(w, d->modify_time, w->o->deployment_threshold) &&
            is_unused(w, TABLE_DEPLOYMENTS, d))
            r = collect_object(w, &w->out->deployments, d, &d->id, d->modify_time);
    }
    return r;
}

static int find_cutoffs(struct walk *w)
{
    cleanup_vec ended_list times = {0};
    w->count_cutoff = INT64_MAX;
    w->times = &times;
    int r = walk_jobs(w);
    const nsec_t cut = cutoff_by_count(&times, w->o->max_ended);
    r = r ?: walk_deployments(w);
    w->times = NULL;
    w->count_cutoff = cut;
    return r ?: find_size_cutoffs(w, &times);
}

/* A node that has an instance's disk, or work without a result, gets a day to return. */
static bool is_awaited(const struct walk *w, const struct node *n)
{
    struct state_iter it;
    if (w->now - n->status_updated_at * NSEC_SEC > DISK_KEEP_TIME)
        return false;
    state_instances_by_node(&it, w->snap, &n->id);
    for (const struct instance *i; (i = state_next(&it));) {
        const struct job *j = state_get_job(w->snap, i->ns, i->job_id);
        if (j &&
            (instance_awaits_node(w->snap, j, i) || (i->disk && instance_is_needed(w->snap, j, i))))
            return true;
    }
    state_allocs_by_node(&it, w->snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!has_ended(w, x))
            return true;
    return false;
}

static int walk_nodes(struct walk *w)
{
    struct state_iter it;
    const struct node *n;
    int r = 0;
    state_iter_all(&it, w->snap, TABLE_NODES);
    while (r == 0 && (n = state_next(&it)))
        if (node_is_away(n) && w->now - n->status_updated_at * NSEC_SEC > w->o->node_threshold &&
            is_unused(w, TABLE_NODES, n) && !is_awaited(w, n))
            r = uuids_add(w->a, &w->out->nodes, &n->id);
    return r;
}

static int walk_tokens(struct walk *w)
{
    struct state_iter it;
    const struct acl_token *t;
    int r = 0;
    state_iter_all(&it, w->snap, TABLE_ACL_TOKENS);
    while (r == 0 && (t = state_next(&it)))
        if (t->expiration_time && w->now - t->expiration_time > w->o->token_threshold &&
            !(t->global && w->o->keep_global_tokens))
            r = uuids_add(w->a, &w->out->tokens, &t->accessor_id);
    return r;
}

int garbage_find_one_time_tokens(struct arena *a, const struct snap *snap, nsec_t now,
                                 struct uuids *ret)
{
    struct state_iter it;
    const struct one_time_token *t;
    int r = 0;
    state_iter_all(&it, snap, TABLE_ONE_TIME_TOKENS);
    while (r == 0 && (t = state_next(&it)))
        if (t->expires_at <= now)
            r = uuids_add(a, ret, &t->accessor_id);
    return r;
}

int garbage_find(struct arena *a, const struct snap *snap, const struct garbage_options *o,
                 nsec_t now, struct garbage *ret)
{
    struct walk w = {.a = a, .snap = snap, .o = o, .now = now, .out = ret};
    *ret = (struct garbage){{0}};
    int r = find_cutoffs(&w) ?: walk_jobs(&w);
    w.count_cutoff = INT64_MIN; /* Deployments count only by their size. */
    r = r ?: walk_deployments(&w) ?: walk_nodes(&w) ?: walk_tokens(&w);
    return r ?: garbage_find_one_time_tokens(a, snap, now, &ret->one_time_tokens);
}
