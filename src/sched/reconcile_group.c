// SPDX-License-Identifier: Apache-2.0
/* What one task group needs: how many to stop, update and place, and under which names. */
#include "model/moving.h"
#include "sched/reconcile_impl.h"

#define FOLLOWUP_WINDOW (5 * NSEC_SEC)

static int by_time(const void *pa, const void *pb)
{
    const struct later *a = pa, *b = pb;
    if (a->at != b->at)
        return a->at < b->at ? -1 : 1;
    return uuid_cmp(&a->alloc->id, &b->alloc->id);
}

/* Failed allocations due within five seconds share one evaluation. */
static int plan_followups(struct reconciler *r, struct group_sets *s)
{
    struct evaluation *e = NULL;
    if (s->n_later > 1)
        qsort(s->later, s->n_later, sizeof(*s->later), by_time);
    for (size_t i = 0; i < s->n_later; i++) {
        if (!e || s->later[i].at - e->wait_until >= FOLLOWUP_WINDOW) {
            e = new_followup(r, s->later[i].at, TRIGGER_ALLOC_FAILURE, EVAL_FOLLOWUP_DESC);
            if (!e ||
                arena_push(r->a, r->out->followups, r->out->n_followups, r->cap_followups, e) < 0)
                return -ENOMEM;
        }
        struct followup_mark m = {s->later[i].alloc, e->id};
        if (arena_push(r->a, r->out->marks, r->out->n_marks, r->cap_marks, m) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Stops up to `excess` living allocations of the list, highest index first; the others stay. */
static int stop_highest(struct reconciler *r, struct alloc_list *l, size_t *excess,
                        struct name_index *names, struct reconcile_group *out)
{
    if (!*excess || !l->n)
        return 0;
    alloc_list_sort(l);
    size_t kept = l->n;
    for (size_t i = l->n; i-- > 0;) {
        const struct allocation *x = l->items[i];
        if (!*excess || alloc_terminal(x)) {
            l->items[--kept] = x;
            continue;
        }
        if (add_stop(r, x, STOP_NOT_NEEDED, -1) < 0)
            return -ENOMEM;
        name_index_unset(names, alloc_name_index(x->name));
        out->updates.stop++;
        (*excess)--;
    }
    l->items += kept;
    l->n -= kept;
    return 0;
}

static int stop_excess(struct reconciler *r, const struct task_group *g, struct group_sets *s,
                       struct name_index *names, struct reconcile_group *out)
{
    for (size_t i = 0; i < s->lost.n; i++)
        if (add_stop(r, s->lost.items[i], STOP_LOST, ALLOC_LOST) < 0)
            return -ENOMEM;
    out->updates.stop += (int64_t)s->lost.n;
    int64_t over = (int64_t)(s->keep.n + s->migrate.n) - g->count;
    size_t excess = over > 0 ? (size_t)over : 0;
    int e = stop_highest(r, &s->migrate, &excess, names, out);
    if (e == 0)
        e = stop_highest(r, &s->keep, &excess, names, out);
    return e;
}

int take_update(struct reconciler *r, const struct allocation *x, enum change c,
                struct alloc_list *destructive, struct reconcile_group *out)
{
    if (c == CHG_DESTROY)
        return alloc_list_add(r->a, destructive, x);
    if (c != CHG_INPLACE) {
        out->updates.ignore++;
        return 0;
    }
    out->updates.in_place++;
    return arena_push(r->a, r->out->inplace, r->out->n_inplace, r->cap_inplace, x);
}

/* Splits `keep`: in-place updates go to the result, destructive ones to the list. */
static int split_updates(struct reconciler *r, const struct task_group *g, struct group_sets *s,
                         struct alloc_list *destructive, struct reconcile_group *out)
{
    bool distinct = asks_distinct(r->in->job, g);
    if (distinct)
        alloc_list_sort(&s->keep);
    for (size_t i = 0; i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        enum change c = update_class(r, g, x);
        bool stays = true;
        if (distinct && c == CHG_INPLACE && keep_distinct(r, g, x, &stays) < 0)
            return -ENOMEM;
        if (take_update(r, x, stays ? c : CHG_DESTROY, destructive, out) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* One of the new version: has it come so far that the next may follow? Of a group without
 * deployments health counts where checks say more than that a task runs. */
static bool has_settled(const struct reconciler *r, const struct task_group *g,
                        const struct allocation *x)
{
    const struct alloc_deployment_status *d = x->deployment_status;
    if (x->client_status == ALLOC_RUNNING && r->in->job->type == JOB_SERVICE &&
        group_rolls_by_checks(g))
        return d && d->healthy == 1;
    return x->client_status == ALLOC_RUNNING || x->client_status == ALLOC_COMPLETE;
}

/* How many more allocations of the new version may be under way. One that is not there yet
 * (pending, without passing checks, or failed and waiting) uses up one of max_parallel. */
size_t rolling_limit(const struct reconciler *r, const struct task_group *g,
                     const struct group_sets *s, size_t n_destructive)
{
    if (!g->update || g->update->max_parallel <= 0 || n_destructive + s->migrate.n == 0)
        return (size_t)MAX(g->count, (int64_t)0) + n_destructive;
    int64_t limit = g->update->max_parallel;
    for (size_t i = 0; i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        bool fresh = x->job_version == r->in->job->version &&
                     x->job_create_index == r->in->job->create_index;
        limit -= fresh && !has_settled(r, g, x);
    }
    return (size_t)MAX(limit, (int64_t)0);
}

static int place_rescheduled(struct reconciler *r, struct task_group *g, struct group_sets *s,
                             int64_t *existing, struct reconcile_group *out)
{
    alloc_list_sort(&s->reschedule);
    for (size_t i = 0; i < s->reschedule.n; i++) {
        const struct allocation *x = s->reschedule.items[i];
        out->updates.stop++;
        if (*existing >= g->count) {
            if (add_stop(r, x, STOP_NOT_NEEDED, -1) < 0)
                return -ENOMEM;
            continue;
        }
        struct place_request p = reschedule_of(r, g, x);
        if (!p.tracker || add_place(r, p, out) < 0)
            return -ENOMEM;
        out->updates.place++;
        (*existing)++;
    }
    return 0;
}

static int place_lost(struct reconciler *r, struct task_group *g, struct alloc_list *l,
                      int64_t *existing, struct reconcile_group *out)
{
    alloc_list_sort(l);
    for (size_t i = 0; i < l->n && *existing < g->count; i++, (*existing)++) {
        const struct allocation *x = l->items[i];
        struct place_request p = {.name = x->name, .group = g, .previous = x};
        if (add_place(r, p, out) < 0)
            return -ENOMEM;
        out->updates.place++;
    }
    return 0;
}

static int index_newest(struct reconciler *r)
{
    for (size_t i = 0; i < r->in->n_allocs; i++) {
        const struct allocation *x = r->in->allocs[i];
        const struct allocation *other = map_get(&r->newest, str_of(x->name));
        if ((!other || other->create_index < x->create_index) &&
            map_put(&r->newest, str_of(x->name), (void *)x, NULL) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* It was lost before it could take the data over, so they are still where they were. */
static bool was_lost_without_data(const struct allocation *x)
{
    return x->client_status == ALLOC_LOST && !alloc_has_begun(x) &&
           !uuid_is_zero(&x->previous_allocation);
}

/* An allocation that is asked to move stops even if its replacement has to wait for a place. Its
 * ephemeral disk goes to the allocation that takes its name later. */
static int find_predecessor(struct reconciler *r, struct place_request *p)
{
    if (!disk_is_taken_over(p->group->ephemeral_disk))
        return 0;
    if (r->newest.n == 0 && index_newest(r) < 0)
        return -ENOMEM;
    const struct allocation *x = map_get(&r->newest, str_of(p->name));
    if (x && x->desired_status != ALLOC_RUN &&
        (streq(x->desired_description, STOP_MIGRATING) || was_lost_without_data(x)) &&
        uuid_is_zero(&x->next_allocation) && x->job_create_index == r->in->job->create_index)
        p->previous = x;
    return 0;
}

static int place_new(struct reconciler *r, struct task_group *g, struct name_index *names,
                     int64_t existing, struct reconcile_group *out)
{
    for (; existing < g->count; existing++) {
        int64_t i = name_index_next(names);
        if (i < 0)
            break; /* only after duplicate names; the next evaluation finds a free one */
        struct place_request p = {.name = member_name(r, g, i), .group = g};
        if (!p.name || find_predecessor(r, &p) < 0 || add_place(r, p, out) < 0)
            return -ENOMEM;
        out->updates.place++;
    }
    return 0;
}

int place_destructive(struct reconciler *r, struct task_group *g, struct alloc_list *l,
                      size_t limit, struct reconcile_group *out)
{
    alloc_list_sort(l);
    size_t n = MIN(l->n, limit);
    /* A node without room for the new version must not hold up the others. */
    size_t first = r->everywhere && l->n ? r->in->seed[0] % l->n : 0;
    for (size_t i = 0; i < n; i++) {
        const struct allocation *x = l->items[(first + i) % l->n];
        struct place_request p = {
            .name = x->name,
            .group = g,
            .node = r->everywhere ? r->in->node_cb(r->in->ctx, &x->node_id) : NULL,
            .previous = x,
            .stop_description = STOP_UPDATING,
        };
        out->queued++;
        if (arena_push(r->a, r->destructive, r->n_destructive, r->cap_destructive, p) < 0)
            return -ENOMEM;
    }
    out->updates.destructive += (int64_t)n;
    out->updates.ignore += (int64_t)(l->n - n);
    out->rolling_left = l->n - n;
    return 0;
}

static int place_migrating(struct reconciler *r, struct task_group *g, struct alloc_list *l,
                           struct reconcile_group *out)
{
    alloc_list_sort(l);
    for (size_t i = 0; i < l->n; i++) {
        const struct allocation *x = l->items[i];
        struct place_request p = {.name = x->name, .group = g, .previous = x};
        bool ends = is_dropped(r->in->job, x), lost = ends && node_lost(r, x);
        if (add_stop(r, x, lost ? STOP_LOST : STOP_MIGRATING, lost ? ALLOC_LOST : -1) < 0 ||
            (!ends && add_place(r, p, out) < 0))
            return -ENOMEM;
        out->updates.migrate++;
    }
    return 0;
}

/* A few at a time while there is something to replace; `on`: by what the deployment says. */
static size_t limit_of(const struct reconciler *r, const struct task_group *g,
                       const struct group_sets *s, size_t n_destructive, const struct rollout *ro)
{
    bool steps = ro->waits || (ro->on && n_destructive + s->migrate.n);
    return steps ? rollout_limit(r, g, s, ro) : rolling_limit(r, g, s, n_destructive);
}

/* What is not there: lost, failed, or never placed. */
static int place_missing(struct reconciler *r, struct task_group *g, struct group_sets *s,
                         struct name_index *names, const struct rollout *ro,
                         struct reconcile_group *out)
{
    int64_t existing = (int64_t)(s->keep.n + s->migrate.n);
    if (place_rescheduled(r, g, s, &existing, out) < 0 ||
        place_lost(r, g, &s->lost, &existing, out) < 0 ||
        place_lost(r, g, &s->absent, &existing, out) < 0)
        return -ENOMEM;
    return ro->waits ? 0 : place_new(r, g, names, existing, out);
}

int reconcile_group(struct reconciler *r, struct task_group *g, struct group_sets *s,
                    struct reconcile_group *out)
{
    struct name_index names;
    struct alloc_list destructive = {0};
    struct rollout ro;
    size_t count = (size_t)MAX(g->count, (int64_t)0);
    out->updates.ignore += (int64_t)s->ignored;
    bool settled =
        s->keep.n == count && !s->migrate.n && !s->lost.n && !s->absent.n && !s->reschedule.n;
    if (plan_followups(r, s) < 0 || name_index_init(r->a, &names, settled ? 0 : count) < 0)
        return -ENOMEM;
    if (!settled) {
        take_names(&names, &s->keep);
        take_names(&names, &s->migrate);
        take_names(&names, &s->reschedule);
        take_names(&names, &s->lost);
        take_names(&names, &s->absent);
        if (stop_excess(r, g, s, &names, out) < 0)
            return -ENOMEM;
    }
    if (split_updates(r, g, s, &destructive, out) < 0 ||
        rollout_begin(r, g, s, &destructive, &names, &ro, out) < 0)
        return -ENOMEM;
    size_t limit = limit_of(r, g, s, destructive.n, &ro), before = r->out->n_place;
    if (!settled && place_missing(r, g, s, &names, &ro, out) < 0)
        return -ENOMEM;
    limit -= MIN(limit, r->out->n_place - before);
    if (place_destructive(r, g, &destructive, limit, out) < 0 ||
        place_migrating(r, g, &s->migrate, out) < 0)
        return -ENOMEM;
    return rollout_end(r, g, s, destructive.n, &ro, out);
}
