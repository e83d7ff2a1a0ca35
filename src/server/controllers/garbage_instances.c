// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/garbage_instances.h"

#include "model/migration.h"
#include "model/work.h"
#include "sched/rules/distinct.h"
#include "state/volume_ties.h"

/* Until then, an update may fall back to an earlier version or keep a group that it has removed. */
static bool is_updating(const struct job *j)
{
    return !j->stable && !j->stop && (j->type == JOB_SERVICE || j->type == JOB_SYSTEM);
}

static bool has_node(const struct snap *snap, const struct instance *i)
{
    return uuid_is_zero(&i->node_id) || state_get_node(snap, &i->node_id);
}

/* The scheduler has seen the node since it stopped the allocation, and has placed nothing there. If
 * a distinct constraint or a volume is the reason, each evaluation asks for the place again. */
static bool has_left_node(const struct snap *snap, const struct job *j, const struct instance *i)
{
    const struct node *n = state_get_node(snap, &i->node_id);
    const struct task_group *g = job_find_group(j, i->task_group);
    return n && !(g && (asks_distinct(j, g) || g->volumes.n)) && node_is_ready(n) &&
           i->result == RESULT_INTERRUPTED && i->stop_reason == STOP_NOT_NEEDED &&
           !is_updating(j) && !state_job_awaits_placement(snap, j);
}

/* Returns whether the next plan may continue from the instance's last allocation. */
static bool needs_last_alloc(const struct snap *snap, const struct job *j, const struct instance *i)
{
    const struct task_group *g = job_find_group(j, i->task_group);
    const bool is_within_count = g ? alloc_name_index(i->name) < g->count : is_updating(j);
    if (group_lacks_work_index(j, g) && i->result != RESULT_NONE && i->result != RESULT_INTERRUPTED)
        return true;
    if (j->stop || i->result == RESULT_NONE || (!g && !is_updating(j)))
        return false;
    if (job_runs_everywhere(j))
        return is_within_count && !has_left_node(snap, j, i);
    if (instance_is_over(i, j))
        return true;
    if (i->result == RESULT_FAILED)
        return j->type != JOB_BATCH || instance_has_result_of(i, j);
    const struct allocation *last = is_within_count ? NULL : state_get_alloc(snap, &i->alloc_id);
    return !i->is_canary && (is_within_count || (last && state_move_keeps_name(snap, last, g))) &&
           (instance_awaits_successor(i) || (!g && i->stop_reason == STOP_UPDATING));
}

static bool is_at_work(const struct snap *snap, const struct uuid *alloc_id)
{
    const struct allocation *x = state_get_alloc(snap, alloc_id);
    return x && !alloc_client_terminal(x);
}

/* After a reconnect, the record names the duplicate that was stopped. */
static bool may_be_filled(const struct snap *snap, const struct job *j, const struct instance *i)
{
    return is_at_work(snap, &i->alloc_id) || (!j->stop && i->stop_reason == STOP_RECONNECTED) ||
           state_move_needs_alloc(snap, state_get_alloc(snap, &i->healthy_id));
}

static bool needs_disks(const struct snap *snap, const struct job *j, const struct instance *i)
{
    if (i->kept.n || (i->disk && (i->disk->is_required || is_at_work(snap, &i->disk->id))))
        return true;
    const struct task_group *g = job_find_group(j, i->task_group);
    /* After a restore, a node may report the disk of an instance that has had no allocation. */
    const bool is_vacant =
        uuid_is_zero(&i->alloc_id) && g && !j->stop && alloc_name_index(i->name) < g->count;
    return (i->disk || i->loss) && has_node(snap, i) &&
           (is_vacant || is_at_work(snap, &i->alloc_id) || needs_last_alloc(snap, j, i));
}

bool instance_is_needed(const struct snap *snap, const struct job *j, const struct instance *i)
{
    if (needs_disks(snap, j, i))
        return true;
    /* The outcome of batch work is that of its records, whatever becomes of its job and nodes. */
    if (job_type_is_batch(j->type))
        return true;
    if (!has_node(snap, i)) /* It may still show which version has worked. */
        return is_updating(j) && !uuid_is_zero(&i->healthy_id);
    return is_updating(j) || needs_last_alloc(snap, j, i) || is_at_work(snap, &i->started_id) ||
           (!uuid_is_zero(&i->healthy_id) && may_be_filled(snap, j, i));
}

static int add_id(struct map *ids, const struct uuid *id)
{
    return map_put(ids, uuid_key(id), ids, NULL);
}

int instance_add_named(const struct snap *snap, const struct job *j, const struct instance *i,
                       struct map *ids)
{
    const bool needs_last = needs_last_alloc(snap, j, i);
    const bool needs_healthy =
        !j->stop && (needs_last || is_updating(j) || may_be_filled(snap, j, i));
    if ((needs_last && add_id(ids, &i->alloc_id) < 0) ||
        (needs_healthy && add_id(ids, &i->healthy_id) < 0) ||
        (i->disk && add_id(ids, &i->disk->id) < 0))
        return -ENOMEM;
    OBJS_FOR (const struct disk, d, i->kept)
        if (add_id(ids, &d->id) < 0)
            return -ENOMEM;
    return 0;
}

bool instance_needs_link(const struct snap *snap, const struct allocation *x)
{
    const struct instance *i = alloc_has_started(x) ? NULL : state_instance_of(snap, x);
    return i && x->create_index > i->started_index && !uuid_is_zero(&i->started_id) &&
           (is_at_work(snap, &i->started_id) || (i->disk && uuid_eq(&i->disk->id, &i->started_id)));
}

bool alloc_may_report_success(const struct snap *snap, const struct allocation *x, nsec_t now)
{
    if (x->client_status != ALLOC_LOST ||
        (x->job->type != JOB_BATCH && x->job->type != JOB_SYSBATCH))
        return false;
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    const struct node *n = state_get_node(snap, &x->node_id);
    const struct instance *i = state_instance_of(snap, x);
    if (!j || !n || j->stop || j->create_index != x->job_create_index ||
        instance_has_finished(i, j))
        return false;
    return now - n->status_updated_at * NSEC_SEC <=
           (node_is_away(n) ? DISK_KEEP_TIME : CLIENT_REPORT_TIME);
}

/* A launched run does not follow the changes of nodes. */
bool instance_awaits_node(const struct snap *snap, const struct job *j, const struct instance *i)
{
    return j->type == JOB_SYSBATCH && isempty(j->parent_id) && instance_awaits_successor(i) &&
           has_node(snap, i) && needs_last_alloc(snap, j, i);
}
