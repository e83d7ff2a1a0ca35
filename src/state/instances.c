// SPDX-License-Identifier: Apache-2.0
#include "state/instances.h"

#include "model/group_change.h"
#include "model/migration.h"
#include "model/work.h"
#include "state/tables.h"

const struct instance *state_get_instance(const struct snap *v, const struct instance *like)
{
    if (!snap_count(v, TABLE_INSTANCES))
        return NULL;
    const struct key k = key_of_instance(like);
    return table_data(v, TABLE_INSTANCES, &k);
}

const struct instance *state_instance_of(const struct snap *v, const struct allocation *x)
{
    const struct instance like = instance_of_alloc(x);
    return state_get_instance(v, &like);
}

void state_instances_by_job(struct state_iter *it, const struct snap *v, const struct job *j)
{
    const struct key k = key_of_instances(j->create_index, j->id);
    snap_iter(&it->it, v, TABLE_INSTANCES, key_str(&k));
}

void state_instances_by_node(struct state_iter *it, const struct snap *v, const struct uuid *node)
{
    const struct key k = key_of_uuid(node);
    iter_key(it, v, TABLE_INSTANCES, INSTANCES_BY_NODE, &k);
}

static const struct allocation *get_successor(const struct snap *v, const struct allocation *x)
{
    const struct allocation *next =
        uuid_is_zero(&x->next_allocation) ? NULL : state_get_alloc(v, &x->next_allocation);
    return next && next->create_index > x->create_index ? next : NULL;
}

const struct allocation *state_last_successor(const struct snap *v, const struct allocation *x)
{
    for (const struct allocation *next; (next = get_successor(v, x));)
        x = next;
    return x;
}

const struct allocation *state_live_successor(const struct snap *v, const struct allocation *x)
{
    while ((x = get_successor(v, x)) && alloc_terminal(x))
        ;
    return x;
}

bool state_alloc_has_result(const struct snap *v, const struct job *j, const struct allocation *x)
{
    const struct instance *i = state_instance_of(v, x);
    if (!i || j->stop || x->job_create_index != j->create_index || !uuid_eq(&i->alloc_id, &x->id))
        return false;
    if (j->type == JOB_SYSBATCH) {
        const struct task_group *g = job_find_group(j, x->task_group);
        return instance_is_over(i, j) ||
               (group_lacks_work_index(j, g) && instance_is_over(i, x->job) &&
                group_change(x->job, j, g) != CHG_DESTROY);
    }
    return instance_is_over(i, j) ||
           (i->result == RESULT_FAILED && (j->type != JOB_BATCH || instance_has_result_of(i, j)));
}

bool state_disk_lacks_mark(const struct snap *v, const struct instance *i)
{
    const struct job *j = i->disk && !i->disk->is_required && !i->is_canary
                              ? state_get_job(v, i->ns, i->job_id)
                              : NULL;
    const struct task_group *g = j ? job_find_group(j, i->task_group) : NULL;
    return g && disk_is_required(g->ephemeral_disk);
}

bool state_disk_is_missing(const struct snap *v, const struct disk *d)
{
    const struct node *n = state_get_node(v, &d->node_id);
    return snap_restored(v) && d->epoch < state_epoch(v) && n && !n->outdated &&
           !n->owes_instance_reports && smap_get(&n->attributes, DISKS_ATTRIBUTE);
}

bool state_awaits_instance_reports(const struct snap *v, nsec_t now)
{
    const nsec_t restored = state_restore_time(v, now);
    struct state_iter it;
    if (!restored || now - restored >= CLIENT_REPORT_TIME)
        return false;
    state_iter_all(&it, v, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (n->owes_instance_reports && !node_is_away(n))
            return true;
    return false;
}

enum disk_transfer state_disk_transfer(const struct snap *v, const struct instance *i)
{
    const struct job *j = state_get_job(v, i->ns, i->job_id);
    const struct allocation *x = state_get_alloc(v, &i->alloc_id);
    const struct allocation *holder = i->disk ? state_get_alloc(v, &i->disk->id) : NULL;
    if (!i->disk || !j || j->stop || !x || (holder && !alloc_client_terminal(holder)))
        return TRANSFER_NONE;
    if (!alloc_terminal(x)) {
        const struct node *there = state_get_node(v, &x->node_id);
        if (there && !node_is_away(there) && x->client_status != ALLOC_UNKNOWN)
            return alloc_awaits_data_from(x, &i->disk->node_id) ? TRANSFER_PENDING : TRANSFER_NONE;
        /* The disk is needed whether that node reports again or the allocation is replaced. */
        return alloc_wants_data(x) && !uuid_eq(&x->node_id, &i->disk->node_id) ? TRANSFER_UNPLACED
                                                                               : TRANSFER_NONE;
    }
    const bool leaves = !job_runs_everywhere(j) &&
                        (x != holder || alloc_should_leave(x) || instance_awaits_successor(i));
    return leaves && alloc_wants_data(x) && state_job_awaits_placement(v, j) ? TRANSFER_UNPLACED
                                                                             : TRANSFER_NONE;
}

const struct allocation *state_live_alloc_on(const struct snap *v, const struct uuid *node_id,
                                             const struct job *j, const char *name)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, v, node_id);
    while ((x = state_next(&it)) &&
           (alloc_terminal(x) || x->job_create_index != j->create_index || !streq(x->name, name)))
        ;
    return x;
}

bool state_node_owes_disk(const struct snap *v, const struct node *n, bool is_urgent)
{
    struct state_iter it;
    state_instances_by_node(&it, v, &n->id);
    for (const struct instance *i; (i = state_next(&it));) {
        const enum disk_transfer t = state_disk_transfer(v, i);
        if (is_urgent ? t == TRANSFER_PENDING && !node_is_away(n) : t != TRANSFER_NONE)
            return true;
    }
    return false;
}

/* A stop is a version of its own. A sysbatch job repeats its work only where it has changed. */
static bool counts_for_version(const struct instance *i, const struct job *j)
{
    return j->type == JOB_SYSBATCH || instance_has_result_of(i, j) ||
           (j->stop && i->job_version + 1 == j->version);
}

bool state_alloc_may_yet_finish(const struct snap *v, const struct job *j,
                                const struct allocation *x)
{
    const struct instance *i =
        j->stop || alloc_client_terminal(x) || x->job_create_index != j->create_index
            ? NULL
            : state_instance_of(v, x);
    return i && i->result == RESULT_ABANDONED && counts_for_version(i, j);
}

static bool any_alloc_may_yet_finish(const struct snap *v, const struct job *j)
{
    struct state_iter it;
    state_allocs_by_job(&it, v, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (state_alloc_may_yet_finish(v, j, x))
            return true;
    return false;
}

/* An earlier release let running work with any index fill the count of a batch job that was scaled
 * down. Each index within the count must then have finished in some version. */
enum run_outcome state_outcome_of_version(const struct snap *v, const struct job *j)
{
    enum run_outcome worst = RUN_OPEN;
    int64_t wanted = 0, finished = 0, finished_indexes = 0;
    bool has_abandoned = false;
    struct state_iter it;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        wanted += g->count;
    if (!wanted)
        return RUN_STOPPED; /* Its count is 0. */
    state_instances_by_job(&it, v, j);
    for (const struct instance *i; (i = state_next(&it));) {
        const enum run_outcome o = instance_outcome(i);
        const struct task_group *g = o == RUN_COMPLETE ? job_find_group(j, i->task_group) : NULL;
        finished_indexes += g && alloc_name_index(i->name) < g->count;
        if (!counts_for_version(i, j))
            continue;
        has_abandoned |= i->result == RESULT_ABANDONED;
        finished += o == RUN_COMPLETE;
        worst = MAX(worst, o);
    }
    if (has_abandoned && any_alloc_may_yet_finish(v, j))
        return RUN_OPEN;
    if (j->type == JOB_BATCH ? MIN(finished, finished_indexes) >= wanted : worst == RUN_COMPLETE)
        return RUN_COMPLETE;
    return worst > RUN_COMPLETE ? worst : j->stop ? RUN_STOPPED : RUN_FAILED;
}
