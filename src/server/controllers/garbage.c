// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/garbage.h"

#include <errno.h>

#include "base/hash.h"
#include "base/vec.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "model/preemption.h"
#include "sched/sched.h"
#include "server/apply/references.h"

/* A node that is down is kept at least this long if a victim of preemption needs it. */
#define VICTIM_WAIT_TIME (24 * NSEC_HOUR)

struct ended {
    const char *ns;
    nsec_t changed;
    size_t bytes;
    /* A job copy that only allocations keep. It is charged to the newest. */
    const struct job *held;
};

struct ended_list {
    struct ended *items;
    size_t n, cap;
};

/* One walk over the state. Objects older than `cutoff` are collected regardless of their threshold.
 * If `times` is set, the walk only records the age of each object that could be collected. */
struct walk {
    struct arena *a;
    const struct snap *snap;
    const struct garbage_options *o;
    nsec_t now, cutoff;
    struct garbage *out;
    struct ended_list *times;
    const char *ns;            /* The current namespace, to which `cutoff` applies. */
    nsec_t count_cutoff;       /* The cutoff for all namespaces. */
    struct ended_list cutoffs; /* The cutoffs of the namespaces that use too much memory. */
    bool awaits_placement;     /* The current job has a pending or blocked evaluation. */
    bool keeps_results;        /* See has_surplus_work(). */
};

static bool is_batch(int32_t type)
{
    return type == JOB_BATCH || type == JOB_SYSBATCH;
}

static bool is_old(const struct walk *w, nsec_t changed, nsec_t threshold)
{
    return changed <= w->cutoff || w->now - changed > threshold;
}

static nsec_t eval_threshold(const struct walk *w, int32_t type)
{
    return is_batch(type) ? w->o->batch_eval_threshold : w->o->eval_threshold;
}

/* --- eligibility for collection --- */

static bool is_unused(const struct walk *w, enum state_table table, const void *object)
{
    return !is_referenced(w->snap, table, object, COMMAND_VERSION, NULL);
}

/* A system job needs its ended allocation only as long as the node exists. */
static bool is_needed(const struct walk *w, const struct job *j, const struct allocation *x)
{
    return (sched_needs_ended(j, x) || is_unfinished_sysbatch_victim(j, x)) &&
           (!job_runs_everywhere(j) || state_get_node(w->snap, &x->node_id));
}

/* Returns whether the allocation's replacement has yet to be placed. The allocation was drained,
 * preempted or lost, or it had ended before a snapshot was restored in which it should run. */
static bool awaits_replacement(const struct walk *w, const struct allocation *x)
{
    const bool is_undone = x->job->type == JOB_SERVICE && x->desired_status == ALLOC_RUN &&
                           x->client_status == ALLOC_COMPLETE;
    const struct node *n = state_get_node(w->snap, &x->node_id);
    /* A system job has no evaluation while it waits for its node. */
    const bool awaits_own_node =
        n && job_runs_everywhere(x->job) && (!node_is_ready(n) || x->desired_status == ALLOC_EVICT);
    return n && (w->awaits_placement || awaits_own_node) &&
           (alloc_should_migrate(x) || is_undone || sched_was_lost(x) ||
            x->desired_status == ALLOC_EVICT) &&
           uuid_is_zero(&x->next_allocation);
}

/* A node deletes the directory of an allocation that the servers have forgotten. */
static bool has_disk_to_pass_on(const struct walk *w, const struct allocation *x)
{
    enum { SUCCESSORS_MAX = 64 };
    const struct allocation *last = state_last_passing_data(w->snap, x, SUCCESSORS_MAX);
    const struct allocation *next = state_get_alloc(w->snap, &last->next_allocation);
    if (next)
        return !alloc_terminal(next) && !alloc_has_started(next);
    if (!uuid_is_zero(&last->next_allocation))
        return false;
    if (!alloc_terminal(last) && alloc_never_ran(last))
        return true; /* It takes the disk when its node returns. */
    /* The next placement finds the disk by way of the allocations that never began. */
    if (alloc_never_ran(last) && !uuid_is_zero(&last->previous_allocation) && w->awaits_placement)
        return true;
    const struct node *n = state_get_node(w->snap, &x->node_id);
    return (n && n->drain) || awaits_replacement(w, last);
}

/* Only an ended allocation says where the job's ephemeral disk is, and that the job waits for the
 * volumes of that node. */
static bool leads_to_data(const struct walk *w, const struct job *j, const struct allocation *x)
{
    if (!j || j->stop)
        return false;
    const struct task_group *g = alloc_latest_group(j, x);
    const bool has_disk = alloc_wants_data(x) || (g && disk_is_taken_over(g->ephemeral_disk));
    return (has_disk && has_disk_to_pass_on(w, x)) ||
           (group_has_host_volume(g) && awaits_replacement(w, x));
}

/* A replacement follows allocations that never started back to the one that is still stopping. */
static bool links_to_stopping(const struct walk *w, const struct allocation *x)
{
    enum { PREDECESSORS_MAX = 64 };
    for (int i = 0; x && i < PREDECESSORS_MAX && alloc_client_terminal(x); i++)
        x = alloc_has_started(x) ? NULL : state_get_alloc(w->snap, &x->previous_allocation);
    return x && x->desired_status != ALLOC_RUN && !alloc_client_terminal(x);
}

/* After scaling down, only this allocation shows that the update under way does not work. */
static bool halts_update(const struct walk *w, const struct job *j, const struct allocation *x)
{
    if (!j || j->type != JOB_SERVICE || !health_is_bad(x->deployment_status) ||
        !streq(x->desired_description, STOP_NOT_NEEDED))
        return false;
    const struct deployment *d = state_latest_deployment(w->snap, j->ns, j->id);
    return d && !deployment_terminal(d);
}

/* A batch job that is scaled down lets work with a higher index fill its count. Its outcome then
 * depends on the allocations of earlier versions. */
static bool has_surplus_work(const struct walk *w, const struct job *j)
{
    struct state_iter it;
    if (!j || j->type != JOB_BATCH || !j->version)
        return false;
    state_allocs_by_job(&it, w->snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct task_group *g = job_find_group(j, x->task_group);
        if (g && alloc_name_index(x->name) >= g->count &&
            (!alloc_terminal(x) || x->job_version == j->version))
            return true;
    }
    return false;
}

static bool can_collect_alloc(const struct walk *w, const struct job *j, const struct allocation *x)
{
    return alloc_client_terminal(x) && !w->keeps_results && !is_needed(w, j, x) &&
           is_old(w, x->modify_time, eval_threshold(w, x->job->type)) && !leads_to_data(w, j, x) &&
           !links_to_stopping(w, x) && !halts_update(w, j, x);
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
static bool can_collect_eval(const struct walk *w, const struct job *j, const struct evaluation *e,
                             nsec_t *ret_changed)
{
    struct state_iter it;
    const struct allocation *x;
    nsec_t changed = e->modify_time;
    if (!eval_terminal(e) || !is_old(w, changed, eval_threshold(w, e->type)) ||
        explains_blocked_eval(w, e))
        return false;
    state_allocs_by_eval(&it, w->snap, &e->id);
    while ((x = state_next(&it))) {
        if (!can_collect_alloc(w, j, x))
            return false;
        changed = MAX(changed, x->modify_time);
    }
    *ret_changed = changed;
    return true;
}

static bool job_is_finished(const struct job *j)
{
    return j && j->status == JOB_DEAD && (j->stop || is_batch(j->type));
}

/* Such a job counts as dead meanwhile. A launched run does not follow the changes of nodes. */
static bool awaits_node(const struct walk *w, const struct job *j, const struct allocation *x)
{
    return is_unfinished_sysbatch_victim(j, x) && isempty(j->parent_id) &&
           state_get_node(w->snap, &x->node_id);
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
    state_allocs_by_job(&it, w->snap, j->ns, j->id);
    while ((x = state_next(&it))) {
        if (!alloc_client_terminal(x) || awaits_node(w, j, x))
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
    w->ns = nonull(ns);
    w->cutoff = w->count_cutoff;
    for (size_t i = 0; i < w->cutoffs.n; i++)
        if (streq(w->cutoffs.items[i].ns, w->ns))
            w->cutoff = MAX(w->cutoff, w->cutoffs.items[i].changed);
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
    int r = 0;
    if (w->times) {
        r = record_age(w, changed, job_bytes(w, j), NULL);
    } else {
        struct job_ref *ref = arena_new_of(w->a, struct job_ref);
        if (!ref || objs_add(w->a, &w->out->jobs, ref) < 0)
            return -ENOMEM;
        *ref = (struct job_ref){arena_strdup(w->a, j->ns), arena_strdup(w->a, j->id)};
        r = ref->ns && ref->id ? 0 : -ENOMEM;
    }
    state_allocs_by_job(&it, w->snap, j->ns, j->id);
    while (r == 0 && (x = state_next(&it)))
        r = collect_alloc(w, &w->out->orphans, x, changed);
    state_evals_by_job(&it, w->snap, j->ns, j->id);
    while (r == 0 && (e = state_next(&it)))
        r = collect_object(w, &w->out->evals, e, &e->id, changed);
    return r;
}

static int collect_job_history(struct walk *w, const struct job *j, const char *ns, const char *id)
{
    struct state_iter it;
    const struct allocation *x;
    const struct evaluation *e;
    nsec_t changed;
    int r = 0;
    w->awaits_placement = j && state_job_awaits_placement(w->snap, j);
    w->keeps_results = has_surplus_work(w, j);
    state_allocs_by_job(&it, w->snap, ns, id);
    while (r == 0 && (x = state_next(&it)))
        if (can_collect_alloc(w, j, x))
            r = collect_alloc(w, &w->out->allocs, x, x->modify_time);
    state_evals_by_job(&it, w->snap, ns, id);
    while (r == 0 && (e = state_next(&it)))
        if (can_collect_eval(w, j, e, &changed))
            r = collect_object(w, &w->out->evals, e, &e->id, changed);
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
    nsec_t a = ((const struct ended *)pa)->changed, b = ((const struct ended *)pb)->changed;
    return (a > b) - (a < b);
}

/* Returns the cutoff that keeps the newest `max` objects. The objects that ended last are kept even
 * if they are more than that. */
static nsec_t cutoff_by_count(struct ended_list *times, size_t max)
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

static int charge_held_jobs(struct ended_list *newest_first)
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

/* Adds the newest object of each namespace that exceeds `max`. The last to end always stay. */
static int find_size_cutoffs(struct ended_list *times, size_t max, struct ended_list *cuts)
{
    if (times->n)
        qsort(times->items, times->n, sizeof(*times->items), by_namespace_newest_first);
    if (charge_held_jobs(times) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < times->n;) {
        const struct ended *newest = &times->items[i], *cut = NULL;
        for (size_t bytes = 0; i < times->n && streq(times->items[i].ns, newest->ns); i++) {
            bytes += times->items[i].bytes;
            if (!cut && bytes > max && times->items[i].changed < newest->changed)
                cut = &times->items[i];
        }
        if (cut && vec_push(cuts, *cut) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Without this deployment, the job would continue to roll out the version that failed. */
static bool blocks_failed_version(const struct walk *w, const struct deployment *d)
{
    const struct job *j = state_get_job(w->snap, d->ns, d->job_id);
    return d->status == DEPLOYMENT_FAILED && j && !j->stop && deployment_is_of(d, j) &&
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
        if (deployment_terminal(d) && !blocks_failed_version(w, d) &&
            is_old(w, d->modify_time, w->o->deployment_threshold) &&
            is_unused(w, TABLE_DEPLOYMENTS, d))
            r = collect_object(w, &w->out->deployments, d, &d->id, d->modify_time);
    }
    return r;
}

static int find_cutoffs(struct walk *w)
{
    struct ended_list times = {0};
    w->count_cutoff = INT64_MAX;
    w->times = &times;
    int r = walk_jobs(w);
    const nsec_t cut = cutoff_by_count(&times, w->o->max_ended);
    if (r == 0)
        r = walk_deployments(w);
    w->times = NULL;
    w->count_cutoff = cut;
    if (r == 0)
        r = find_size_cutoffs(&times, w->o->max_ended_bytes, &w->cutoffs);
    vec_free(&times);
    return r;
}

/* A victim has ended, so its node would not keep the disk as it does for a running allocation that
 * the servers have forgotten. */
static bool has_waiting_victim(const struct walk *w, const struct node *n)
{
    struct state_iter it;
    if (w->now - n->status_updated_at * NSEC_SEC > VICTIM_WAIT_TIME)
        return false;
    state_allocs_by_node(&it, w->snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct job *j =
            x->desired_status == ALLOC_EVICT ? state_get_job(w->snap, x->ns, x->job_id) : NULL;
        struct walk of_job = *w;
        of_job.awaits_placement = j && state_job_awaits_placement(w->snap, j);
        if (leads_to_data(&of_job, j, x) || awaits_node(w, j, x))
            return true;
    }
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
            is_unused(w, TABLE_NODES, n) && !has_waiting_victim(w, n))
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
    struct garbage out = {{0}};
    struct walk w = {.a = a, .snap = snap, .o = o, .now = now, .out = &out};
    bool has_failed = find_cutoffs(&w) < 0 || walk_jobs(&w) < 0;
    w.count_cutoff = INT64_MIN; /* Deployments count only by their size. */
    has_failed = has_failed || walk_deployments(&w) < 0;
    vec_free(&w.cutoffs);
    if (has_failed || walk_nodes(&w) < 0 || walk_tokens(&w) < 0 ||
        garbage_find_one_time_tokens(a, snap, now, &out.one_time_tokens) < 0)
        return -ENOMEM;
    *ret = out;
    return 0;
}
