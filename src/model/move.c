// SPDX-License-Identifier: Apache-2.0
#include "model/move.h"

#include "model/eval.h"
#include "model/table.h"
#include "model/volume.h"

#define B CHG_NONE

#define S struct reservation
static const struct field reservation_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, owner_id, "OwnerID", NULL, FT_UUID, B),
    F(3, job_create_index, "JobCreateIndex", NULL, FT_UINT, B),
    F(4, ns, "Namespace", NULL, FT_STR, B),
    F(5, job_id, "JobID", NULL, FT_STR, B),
    F(6, task_group, "TaskGroup", NULL, FT_STR, B),
    F(7, name, "Name", NULL, FT_STR, B),
    F(8, is_per_node, "PerNode", NULL, FT_BOOL, B),
    F(9, is_canary, "Canary", NULL, FT_BOOL, B),
    F(10, job_version, "JobVersion", NULL, FT_UINT, B),
    F(11, node_id, "NodeID", NULL, FT_UUID, B),
    F(12, resources, "Resources", NULL, FT_OBJ, B, .sub = &allocated_resources_schema),
    F(13, is_binding, "Binding", NULL, FT_BOOL, B),
    F(14, has_volumes, "HasVolumes", NULL, FT_BOOL, B),
    F(15, previous_id, "PreviousAllocation", NULL, FT_UUID, B),
    F(16, previous_node_id, "PreviousNodeID", NULL, FT_UUID, B),
    F(17, replaces_running, "ReplacesRunning", NULL, FT_BOOL, B),
    F(18, previous_resources, "PreviousResources", NULL, FT_OBJ, B,
      .sub = &allocated_resources_schema),
    F(19, expires_at, "ExpiresAt", NULL, FT_TIME, B),
    F(20, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(21, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(22, is_way_back, "WayBack", NULL, FT_BOOL, B),
};
SCHEMA(reservation_schema, "Reservation", reservation_fields);
#undef S

static const char *const cause_texts[] = {
    [MOVE_DRAIN] = "drain",           [MOVE_REBALANCE] = "rebalance",
    [MOVE_ALLOC_STOP] = "alloc-stop", [MOVE_CSI_PLUGIN] = "csi-plugin",
    [MOVE_RETURN] = "return",
};
const struct enum_def move_cause_texts = {cause_texts, ARRAY_LEN(cause_texts)};

static const char *const step_texts[] = {
    [MOVE_PLANNED] = "planned", [MOVE_RESERVED] = "reserved",   [MOVE_STOPPING] = "stopping",
    [MOVE_COPYING] = "copying", [MOVE_STARTING] = "starting",   [MOVE_RETURNING] = "returning",
    [MOVE_DONE] = "done",       [MOVE_ABANDONED] = "abandoned", [MOVE_CLEANING] = "cleaning",
};
const struct enum_def move_step_texts = {step_texts, ARRAY_LEN(step_texts)};

static const char *const wait_texts[] = {
    [MOVE_WAIT_NONE] = "",
    [MOVE_WAIT_TURN] = "turn",
    [MOVE_WAIT_LIMIT] = "limit",
    [MOVE_WAIT_CLAIMS] = "csi-claims",
    [MOVE_WAIT_USERS] = "volume-users",
    [MOVE_WAIT_VOLUME] = "volume",
    [MOVE_WAIT_ROOM] = "room",
    [MOVE_WAIT_TOGETHER] = "max-parallel",
    [MOVE_WAIT_BLOCKED] = "system-job",
    [MOVE_WAIT_TRANSFER] = "transfer",
};
const struct enum_def move_wait_texts = {wait_texts, ARRAY_LEN(wait_texts)};

#define S struct move_instance
static const struct field instance_fields[] = {
    F(1, job_id, "JobID", NULL, FT_STR, B),
    F(2, task_group, "TaskGroup", NULL, FT_STR, B),
    F(3, name, "Name", NULL, FT_STR, B),
    F(4, job_create_index, "JobCreateIndex", NULL, FT_UINT, B),
    F(5, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(6, is_idle, "Idle", NULL, FT_BOOL, B),
};
SCHEMA(move_instance_schema, "MoveInstance", instance_fields);
#undef S

#define S struct move_volume
static const struct field volume_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, name, "Name", NULL, FT_STR, B),
};
SCHEMA(move_volume_schema, "MoveVolume", volume_fields);
#undef S

#define S struct move
static const struct field move_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, ns, "Namespace", NULL, FT_STR, B),
    F(3, cause, "Cause", NULL, FT_ENUM, B, .texts = &move_cause_texts),
    F(4, instances, "Instances", NULL, FT_OBJS, B, .sub = &move_instance_schema),
    F(5, volumes, "Volumes", NULL, FT_OBJS, B, .sub = &move_volume_schema),
    F(6, source_id, "SourceNodeID", NULL, FT_UUID, B),
    F(7, target_id, "TargetNodeID", NULL, FT_UUID, B),
    F(8, source_name, "SourceNodeName", NULL, FT_STR, B),
    F(9, target_name, "TargetNodeName", NULL, FT_STR, B),
    F(10, deadline, "Deadline", NULL, FT_TIME, B),
    F(11, order, "Order", NULL, FT_INT, B),
    F(12, step, "Step", NULL, FT_ENUM, B, .texts = &move_step_texts),
    F(13, wait, "Wait", NULL, FT_ENUM, B, .texts = &move_wait_texts),
    F(14, step_time, "StepTime", NULL, FT_TIME, B),
    F(15, reason, "Reason", NULL, FT_STR, B),
    F(16, unplaced, "Unplaced", NULL, FT_STR, B),
    F(17, metrics, "Metrics", NULL, FT_OBJ, B, .sub = &alloc_metric_schema),
    F(18, failed_nodes, "FailedNodeIDs", NULL, FT_UUIDS, B),
    F(19, failure, "Failure", NULL, FT_STR, B),
    F(20, failed_at, "FailedAt", NULL, FT_TIME, B),
    F(21, turned_back_at, "TurnedBackAt", NULL, FT_TIME, B),
    F(22, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(23, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(24, leaves_volumes, "LeavesVolumes", NULL, FT_BOOL, B),
    F(25, preempts, "Preempts", NULL, FT_BOOL, B),
    F(26, keeps_home, "KeepsHome", NULL, FT_BOOL, B),
    F(27, resumptions, "Resumptions", NULL, FT_INT, B),
    F(28, claims_volumes, "ClaimsVolumes", NULL, FT_BOOL, B),
    F(29, has_been_stuck, "HasBeenStuck", NULL, FT_BOOL, B),
};
SCHEMA(move_schema, "Move", move_fields);
#undef S

int move_note_failure(struct arena *a, struct move *m, const struct uuid *node_id,
                      const char *failure, nsec_t now)
{
    struct uuids failed = {0};
    int r = uuids_add(a, &failed, node_id);
    for (size_t i = 0; r == 0 && i < m->failed_nodes.n; i++)
        r = uuids_add(a, &failed, &m->failed_nodes.items[i]);
    m->failed_nodes = failed;
    m->failed_at = now;
    m->reason = m->failure = failure;
    return r;
}

struct move move_resumed(const struct move *ended, nsec_t now)
{
    struct move m = *ended;
    if (!m.volumes.n)
        move_set_target(&m, NULL);
    m.step = MOVE_STARTING;
    m.step_time = now;
    m.resumptions++;
    return m;
}

int move_add_instance(struct arena *a, struct move *m, struct move_instance *i)
{
    const bool waits = !i->is_idle && uuid_is_zero(&i->alloc_id);
    return waits && move_has_instance(m, i->job_create_index, i->name)
               ? 0
               : objs_add(a, &m->instances, i);
}

bool move_may_free_volumes(const struct move *old, const struct move *now)
{
    if (now && now->volumes.n && move_may_lose_users(now) && !(old && move_may_lose_users(old)))
        return true;
    if (!old || !old->volumes.n)
        return false;
    if (old->step != MOVE_PLANNED)
        return move_is_under_way(old) || old->claims_volumes;
    return !move_may_lose_users(old) && (!now || move_has_ended(now));
}

bool drain_may_free_volumes(const struct node *old, const struct node *now)
{
    return old && old->drain && old->host_volumes.n && (!node_is_up(now) || !now->drain);
}

const char *move_trigger(const struct move *m)
{
    return m->cause == MOVE_REBALANCE ? TRIGGER_REBALANCE
           : move_is_repair(m)        ? TRIGGER_NODE_UPDATE
                                      : TRIGGER_NODE_DRAIN;
}

nsec_t move_verdict_time(const struct allocation *x)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    nsec_t deadline = g && g->migrate ? g->migrate->healthy_deadline : 0;
    if (g && g->update && !uuid_is_zero(&x->deployment_id))
        deadline = g->update->healthy_deadline;
    return MAX(RESERVATION_TIME, MIN(deadline, 24 * NSEC_HOUR) + RESERVATION_TIME / 2);
}

/* The counts of nodes in the metrics change all the time in a large cluster, and are refreshed only
 * when the kind of shortage does. */
bool move_has_changed(const struct move *m, const struct move *stored)
{
    struct move now = *m;
    const struct alloc_metric *old = stored ? stored->metrics : NULL;
    if (old && now.metrics && old->dimension_exhausted.n == now.metrics->dimension_exhausted.n &&
        old->constraint_filtered.n == now.metrics->constraint_filtered.n &&
        old->nodes_evaluated == now.metrics->nodes_evaluated &&
        old->nodes_exhausted == now.metrics->nodes_exhausted)
        now.metrics = stored->metrics;
    return !stored || !model_equal(&move_schema, &now, stored, true);
}

bool move_has_volume(const struct move *m, const struct uuid *id)
{
    OBJS_FOR (const struct move_volume, v, m->volumes)
        if (uuid_eq(&v->id, id))
            return true;
    return false;
}

bool move_has_namesake(const struct move *m, const struct uuid *id, const char *name)
{
    OBJS_FOR (const struct move_volume, v, m->volumes)
        if (streq(v->name, name) && !uuid_eq(&v->id, id))
            return true;
    return false;
}

const char *group_instance_for_volume(struct arena *a, const struct job *j,
                                      const struct task_group *g, const char *name)
{
    const struct volume_request *q = group_request_for(g, name);
    return q ? alloc_name_of(a, j->id, g->name, q->per_alloc ? alloc_name_index(name) : 0) : NULL;
}

bool alloc_names_volume_of(const struct allocation *x, const struct move *m)
{
    OBJS_FOR (const struct move_volume, v, m->volumes)
        if (alloc_mounts(x, m->ns, v->name))
            return true;
    return false;
}

bool alloc_used_volume_of(const struct allocation *x, const struct move *m)
{
    return uuid_eq(&x->node_id, &m->source_id) && alloc_names_volume_of(x, m);
}

const struct move_instance *move_find_instance(const struct move *m, const struct job *j)
{
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (i->job_create_index == j->create_index && streq(i->job_id, j->id))
            return streq(m->ns, j->ns) ? i : NULL;
    return NULL;
}

bool move_has_instance(const struct move *m, uint64_t job_create_index, const char *name)
{
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (i->job_create_index == job_create_index && !i->is_idle &&
            (!name || streq(i->name, name)))
            return true;
    return false;
}

bool move_has_alloc(const struct move *m, const struct uuid *id)
{
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (uuid_eq(&i->alloc_id, id))
            return true;
    return false;
}

struct move_instance *move_instance_of(struct arena *a, const struct allocation *x)
{
    const struct move_instance i = {
        x->job_id,           x->task_group, x->name,
        x->job_create_index, x->id,         .is_idle = x->job && job_type_is_batch(x->job->type)};
    return arena_memdup(a, &i, sizeof(i));
}

struct move *move_of_alloc(struct arena *a, const struct allocation *x, enum move_cause cause)
{
    struct move *m = arena_new_of(a, struct move);
    void **instances = arena_array(a, void *, 1);
    if (!m || !instances || !(*instances = move_instance_of(a, x)))
        return NULL;
    *m = (struct move){
        x->id, x->ns, cause, {instances, 1}, .source_id = x->node_id, .source_name = x->node_name};
    return m;
}
