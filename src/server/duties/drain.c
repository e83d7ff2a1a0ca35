// SPDX-License-Identifier: Apache-2.0
#include "server/duties/drain.h"

#include <errno.h>

#include "base/hash.h"
#include "model/moving.h"
#include "sched/availability.h"
#include "sched/sched.h"
#include "server/apply/fsm_volumes.h"
#include "server/duties/drain_room.h"
#include "server/duties/drain_volumes.h"
#include "state/by_group.h"

struct pass {
    struct arena *a;
    const struct snap *snap;
    nsec_t now;
    uint64_t *seed;
    struct duty_result *out;
    /* Allocations that are told to go, and the evaluations of their jobs. */
    struct command *move[MIGRATE_START_FIRST + 1]; /* to other nodes, by enum migrate_mode */
    struct command *end;                           /* batch work, which is not placed again */
    struct command *reschedule; /* These have failed, and their disks are to migrate. */
    struct command *done;       /* nodes that are empty */
    struct map services;        /* jobs whose allocations go a few at a time */
    struct map evaluated[MIGRATE_START_FIRST + 1]; /* jobs that have an evaluation in an order */
    struct map outlooks;                           /* It caches volume_outlooks() by node ID. */
    struct objs followers;                         /* Each is a struct follower. */
    struct map follower_ids;
    struct capacity in_transit; /* This pass has told services of so many resources to leave. */
    bool marks_conditions;      /* All servers know the modes other than MIGRATE_NOW. */
};

static bool is_over(const struct drain_strategy *d, nsec_t now)
{
    return d->deadline < 0 || (d->force_deadline && d->force_deadline <= now);
}

/* A set of jobs by name. *ret_new: it was not in there. */
static int add_job(struct pass *p, struct map *to, const char *ns, const char *id,
                   const void *value, bool *ret_new)
{
    const char *key = arena_printf(p->a, "%s/%s", ns, id); /* no namespace has a slash */
    if (!key)
        return -ENOMEM;
    *ret_new = !map_get(to, str_of(key));
    return *ret_new ? map_put(to, str_of(key), (void *)value, NULL) : 0;
}

static int evaluate(struct pass *p, struct command *c, const struct allocation *x)
{
    struct evaluation *e = duty_eval(p->a, p->seed, x->job, TRIGGER_NODE_DRAIN);
    return e ? objs_add(p->a, &c->evals, e) : -ENOMEM;
}

static int tell(struct pass *p, const struct allocation *x, enum migrate_mode mode)
{
    bool fresh;
    struct command *c = x->job->type == JOB_BATCH ? p->end : p->move[mode];
    int r = add_job(p, &p->evaluated[mode], x->ns, x->job_id, x, &fresh);
    if (r == 0 && fresh)
        r = evaluate(p, c, x);
    return r < 0 ? r : uuids_add(p->a, &c->alloc_transition.ids, &x->id);
}

/* --- a node --- */

/* Must it go before the drain is complete? */
static bool must_go(const struct node *n, const struct allocation *x)
{
    return !alloc_client_terminal(x) &&
           !(x->job->type == JOB_SYSTEM && n->drain->ignore_system_jobs);
}

static bool has_others(struct pass *p, const struct node *n)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, p->snap, &n->id);
    while ((x = state_next(&it)))
        if (!alloc_client_terminal(x) && x->job->type != JOB_SYSTEM)
            return true;
    return false;
}

static int look_at_alloc(struct pass *p, const struct allocation *x, bool over, bool others)
{
    const struct job *j = state_get_job(p->snap, x->ns, x->job_id);
    bool fresh;
    if (alloc_terminal(x) || (alloc_is_told_to_migrate(x) && alloc_migrate_mode(x) == MIGRATE_NOW))
        return 0;
    if (over || (x->job->type == JOB_SYSTEM && (!others || drain_volume_waits_for(p->snap, x))))
        return tell(p, x, MIGRATE_NOW);
    return x->job->type == JOB_SERVICE && j ? add_job(p, &p->services, j->ns, j->id, j, &fresh) : 0;
}

/* Nothing has taken its place yet, but something is to. */
static bool is_awaited(const struct pass *p, const struct allocation *x)
{
    const struct job *j = state_get_job(p->snap, x->ns, x->job_id);
    return alloc_wants_data(x) && j && !j->stop && state_job_awaits_placement(p->snap, j);
}

/* Its data are still to be read by what replaces it. */
static bool has_data_to_give(const struct pass *p, const struct allocation *x, bool over)
{
    /* The limit ends a cycle, which only a damaged snapshot can contain. */
    const struct allocation *last =
        state_last_passing_data(p->snap, x, snap_count(p->snap, TABLE_ALLOCS));
    const struct allocation *next = state_get_alloc(p->snap, &last->next_allocation);
    const struct node *there = next ? state_get_node(p->snap, &next->node_id) : NULL;
    return next ? there && !node_is_away(there) && alloc_is_needed_by(x, next)
                : !over && (last != x || alloc_is_told_to_leave(x)) && is_awaited(p, last);
}

/* A failed allocation's disk can leave only with its replacement, so that does not wait for the
 * reschedule delay. */
static bool is_to_be_rescheduled_now(const struct pass *p, const struct allocation *x)
{
    nsec_t at;
    return x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN &&
           uuid_is_zero(&x->next_allocation) && !alloc_is_forced(x) && is_awaited(p, x) &&
           reschedule_time(x, &at);
}

static int reschedule(struct pass *p, const struct allocation *x)
{
    const int r = evaluate(p, p->reschedule, x);
    return r < 0 ? r : uuids_add(p->a, &p->reschedule->alloc_transition.ids, &x->id);
}

/* An order of its own says what stays. */
static int end_with(struct pass *p, const struct node *n, const struct smap *left)
{
    struct command *c = command_new(p->a, CMD_NODE_DRAINED);
    if (!c)
        return -ENOMEM;
    c->node_drained.seen_index = snap_index(p->snap);
    c->node_drained.left = *left;
    return uuids_add(p->a, &c->node_drained.ids, &n->id) < 0 ? -ENOMEM
                                                             : objs_add(p->a, &p->out->commands, c);
}

static int look_at_node(struct pass *p, const struct node *n)
{
    struct state_iter it;
    const struct allocation *x;
    const struct drain_strategy *d = n->drain;
    bool over = is_over(d, p->now), others = has_others(p, n), empty = true;
    struct drained_volumes volumes = {0};
    int r = 0;
    p->out->busy = true;
    state_allocs_by_node(&it, p->snap, &n->id);
    while (r == 0 && (x = state_next(&it))) {
        if (!over && is_to_be_rescheduled_now(p, x)) {
            empty = false;
            r = reschedule(p, x);
        } else if (alloc_client_terminal(x)) {
            empty = empty && !has_data_to_give(p, x, over);
        }
        if (!must_go(n, x))
            continue;
        empty = false;
        r = look_at_alloc(p, x, over, others);
    }
    if (r == 0) /* those that nobody uses any more wait for nobody */
        r = drain_volumes(p->a, p->snap, n, p->now, &p->out->commands, &volumes);
    empty = empty && !volumes.moving;
    if (r == 0 && empty)
        return volumes.left.n ? end_with(p, n, &volumes.left)
                              : uuids_add(p->a, &p->done->node_drained.ids, &n->id);
    if (!over && d->force_deadline && (!p->out->next || d->force_deadline < p->out->next))
        p->out->next = d->force_deadline;
    return r;
}

/* A drain in a restored snapshot may have ended long ago. If it has no time left, it would stop all
 * that runs on the node at once. */
static bool is_outdated_by_restore(const struct pass *p, const struct node *n)
{
    const nsec_t restored = state_restore_time(p->snap, p->now);
    return n->last_drain && n->last_drain->updated_at < restored &&
           is_over(n->drain, restored + CLIENT_REPORT_TIME);
}

static int cancel(struct pass *p, const struct node *n)
{
    struct command *c = command_new(p->a, CMD_NODE_DRAIN);
    if (!c || smap_set(p->a, &c->node_drain.meta, "cancel_message",
                       "A snapshot was restored when the drain had no time left") < 0)
        return -ENOMEM;
    c->node_drain.id = n->id;
    c->node_drain.mark_eligible = n->until_start;
    return objs_add(p->a, &p->out->commands, c);
}

/* --- a service --- */

/* Returns the volume_outlook of each of the node's volumes, or NULL if memory is short. */
static const struct objs *volume_outlooks(struct pass *p, const struct node *n)
{
    struct objs *all = map_get(&p->outlooks, uuid_key(&n->id));
    if (all)
        return all;
    all = arena_new_of(p->a, struct objs);
    return all && drain_volumes_preview(p->a, p->snap, n, p->now, false, all) == 0 &&
                   map_put(&p->outlooks, uuid_key(&n->id), all, NULL) == 0
               ? all
               : NULL;
}

/* This allocation is to stop so that the volumes of its party can move. */
struct follower {
    const struct allocation *alloc;
    const struct party *party;
    enum migrate_mode otherwise; /* This mode applies while another service holds a volume. */
};

/* A party stops as a whole, and only when what is under way leaves it room. */
static int mark_party(struct pass *p, const struct follower *first, struct capacity *in_transit)
{
    const struct party *party = first->party;
    const struct node *from = state_get_node(p->snap, &first->alloc->node_id);
    const bool is_held = party_is_held_by_service(p->snap, party, from, &p->follower_ids);
    const bool may_stop = !is_held && drain_room_take(p->snap, party, in_transit);
    OBJS_FOR (struct follower, f, p->followers) {
        if (f->party != party)
            continue;
        f->party = NULL;
        const bool changes = may_stop || (is_held && alloc_migrate_mode(f->alloc) != f->otherwise);
        if (changes && tell(p, f->alloc, may_stop ? MIGRATE_WITHIN_LIMIT : f->otherwise) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Followers come after all other services. */
static int mark_followers(struct pass *p)
{
    if (!p->followers.n)
        return 0;
    struct capacity in_transit = drain_room_in_transit(p->snap);
    capacity_add_compute(&in_transit, p->in_transit);
    OBJS_FOR (const struct follower, f, p->followers)
        if (f->party && mark_party(p, f, &in_transit) < 0)
            return -ENOMEM;
    return 0;
}

/* Marks a service's allocation, or updates the mode of its mark. A volume or a disk follows only
 * after the allocation has ended, so its replacement cannot come first. */
static int mark(struct pass *p, const struct task_group *g, const struct allocation *x,
                enum standing s)
{
    const struct node *n = state_get_node(p->snap, &x->node_id);
    const struct objs *outlooks = volume_outlooks(p, n);
    if (!outlooks)
        return -ENOMEM;
    /* Keeping an instance on a machine that is shutting down would only delay its return. */
    enum migrate_mode mode = n->drain->until_start ? MIGRATE_WITHIN_LIMIT : MIGRATE_KEEP_LAST;
    const bool may_serve = s >= STANDING_UNPROVEN || x->healthy_before_update ||
                           alloc_migrate_mode(x) == MIGRATE_START_FIRST;
    if (g->migrate && g->migrate->start_first == 1 && may_serve && !alloc_wants_data(x))
        mode = MIGRATE_START_FIRST;
    struct follower f = {.alloc = x, .otherwise = mode};
    OBJS_FOR (const struct volume_outlook, o, *outlooks) {
        if (!o->party || !alloc_mounts(x, o->volume->ns, o->volume->name))
            continue;
        if (o->is_delayed ||
            (o->moved && !n->drain->until_start && party_is_held_by_batch(p->snap, o->party, n)))
            return 0;
        if (o->moved) {
            mode = MIGRATE_WITHIN_LIMIT;
            f.party = o->party;
        }
    }
    if (mode == alloc_migrate_mode(x))
        return 0;
    if (f.party && p->marks_conditions && !n->drain->until_start) {
        struct follower *later = arena_memdup(p->a, &f, sizeof(f));
        if (!later || map_put(&p->follower_ids, uuid_key(&x->id), later, NULL) < 0)
            return -ENOMEM;
        return objs_add(p->a, &p->followers, later);
    }
    capacity_add_compute(&p->in_transit, alloc_needs(x));
    return tell(p, x, p->marks_conditions ? mode : MIGRATE_NOW);
}

static enum standing standing_now(const struct pass *p, const struct allocation *x)
{
    return alloc_standing(x, state_get_node(p->snap, &x->node_id));
}

static bool is_draining(const struct pass *p, const struct allocation *x)
{
    const struct node *n = state_get_node(p->snap, &x->node_id);
    return n && n->drain && !is_over(n->drain, p->now);
}

/* Counts an allocation that has no mark yet and keeps the mode of a marked one up to date. Canaries
 * are no part of the count, so they move at once. */
static int sort_out(struct pass *p, const struct task_group *g, const struct allocation *x,
                    struct availability *v, struct objs candidates[])
{
    const enum standing s = standing_now(p, x);
    const bool drains = is_draining(p, x);
    if (alloc_is_canary(x))
        return drains && !alloc_is_told_to_migrate(x) ? tell(p, x, MIGRATE_NOW) : 0;
    if (!alloc_is_told_to_migrate(x)) {
        availability_add(v, s, drains);
        return drains ? objs_add(p->a, &candidates[s], (void *)x) : 0;
    }
    v->starting++;
    return drains && alloc_migrate_mode(x) != MIGRATE_NOW ? mark(p, g, x, s) : 0;
}

static int by_name(const void *a, const void *b)
{
    return strverscmp(nonull((*(const struct allocation *const *)a)->name),
                      nonull((*(const struct allocation *const *)b)->name));
}

static int move_some(struct pass *p, const struct job *j, const struct task_group *g,
                     struct objs allocs)
{
    struct availability v = {.count = g->count};
    struct objs candidates[STANDING_SERVING + 1] = {0};
    OBJS_FOR (const struct allocation, x, allocs)
        if (!alloc_terminal(x) && x->job_create_index == j->create_index &&
            sort_out(p, g, x, &v, candidates) < 0)
            return -ENOMEM;
    for (enum standing s = 0; s <= STANDING_SERVING; s++) {
        if (candidates[s].n > 1)
            qsort(candidates[s].items, candidates[s].n, sizeof(void *), by_name);
        OBJS_FOR (const struct allocation, x, candidates[s])
            if (availability_take(&v, s, g->migrate ? g->migrate->max_parallel : 1) &&
                mark(p, g, x, s) < 0)
                return -ENOMEM;
    }
    return 0;
}

/* A group that an unfinished update has renamed runs with its last version. Its successor may have
 * filled some of its places, so only the occupied ones count here. The scheduler has the last word.
 */
static int move_outgoing(struct pass *p, const struct job *j, struct objs allocs)
{
    const struct allocation *newest = NULL;
    int64_t count = 0;
    OBJS_FOR (const struct allocation, x, allocs) {
        if (x->desired_status != ALLOC_RUN || x->job_create_index != j->create_index)
            continue;
        count += !alloc_is_replaced(x);
        newest = !newest || x->job_version > newest->job_version ? x : newest;
    }
    const struct task_group *last = newest ? alloc_latest_group(j, newest) : NULL;
    if (!last)
        return 0;
    struct task_group g = *last;
    g.count = MIN(g.count, count);
    return move_some(p, j, &g, allocs);
}

static int look_at_services(struct pass *p)
{
    size_t i = 0;
    struct map_slot *slot;
    int r = 0;
    while (r == 0 && (slot = map_next(&p->services, &i))) {
        const struct job *j = slot->value;
        cleanup_map struct map by_group = {0};
        struct state_iter it;
        state_allocs_by_job(&it, p->snap, j->ns, j->id);
        r = allocs_by_group(&it, p->a, &by_group);
        OBJS_FOR (const struct task_group, g, j->task_groups) {
            r = r < 0 ? r : move_some(p, j, g, allocs_of_group(&by_group, g->name));
            map_del(&by_group, str_of(g->name));
        }
        for (size_t k = 0; r == 0 && (slot = map_next(&by_group, &k));)
            r = move_outgoing(p, j, *(const struct objs *)slot->value);
    }
    return r;
}

/* --- all --- */

static struct command *order_new(struct pass *p, enum migrate_mode mode)
{
    struct command *c = command_new(p->a, CMD_ALLOC_TRANSITION);
    if (!c || !(c->alloc_transition.transition = model_new(&desired_transition_schema, p->a)))
        return NULL;
    c->alloc_transition.transition->migrate = 1;
    c->alloc_transition.transition->migrate_mode = mode;
    return c;
}

static int give_order(struct pass *p, struct command *c)
{
    return c->alloc_transition.ids.n ? objs_add(p->a, &p->out->commands, c) : 0;
}

static int run(struct pass *p)
{
    struct state_iter it;
    const struct node *n;
    int r = 0;
    if (!p->done || !(p->end = order_new(p, MIGRATE_NOW)) ||
        !(p->reschedule = order_new(p, MIGRATE_NOW)))
        return -ENOMEM;
    p->reschedule->alloc_transition.transition->migrate = TRI_UNSET;
    p->reschedule->alloc_transition.transition->force_reschedule = 1;
    for (size_t mode = 0; mode < ARRAY_LEN(p->move); mode++)
        if (!(p->move[mode] = order_new(p, (enum migrate_mode)mode)))
            return -ENOMEM;
    p->end->alloc_transition.transition->migrate_disable_placement = 1;
    p->done->node_drained.seen_index = snap_index(p->snap);
    state_iter_all(&it, p->snap, TABLE_NODES);
    while (r == 0 && (n = state_next(&it)))
        if (n->drain)
            r = is_outdated_by_restore(p, n) ? cancel(p, n) : look_at_node(p, n);
    if (r == 0)
        r = look_at_services(p);
    if (r == 0)
        r = mark_followers(p);
    for (size_t mode = 0; r == 0 && mode < ARRAY_LEN(p->move); mode++)
        r = give_order(p, p->move[mode]);
    if (r == 0)
        r = give_order(p, p->end);
    if (r == 0)
        r = give_order(p, p->reschedule);
    if (r == 0 && p->done->node_drained.ids.n)
        r = objs_add(p->a, &p->out->commands, p->done);
    return r;
}

static int decide(void *ctx, struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                  struct duty_result *ret)
{
    struct pass p = {
        .a = a,
        .snap = snap,
        .now = now,
        .seed = seed,
        .out = ret,
        .marks_conditions = snap_entry_version(snap) >= 6,
        .done = command_new(a, CMD_NODE_DRAINED),
    };
    int r = run(&p);
    map_free(&p.services);
    map_free(&p.outlooks);
    map_free(&p.follower_ids);
    for (size_t mode = 0; mode < ARRAY_LEN(p.evaluated); mode++)
        map_free(&p.evaluated[mode]);
    return r;
}

/* A node that drains, and meanwhile whatever becomes of any allocation: replacements too have to
 * get well. */
static bool cares(const struct store_change *c, bool busy)
{
    const struct node *n = c->table == TABLE_NODES ? state_data(c->now) : NULL;
    return (n && n->drain) || (busy && (n || c->table == TABLE_ALLOCS || c->table == TABLE_JOBS ||
                                        c->table == TABLE_VOLUMES || c->table == TABLE_EVALS));
}

const struct duty_rules drain_rules = {cares, decide};
