// SPDX-License-Identifier: Apache-2.0
#include "model/instance.h"

#include <errno.h>
#include <stdlib.h>

#include "base/hash.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "model/table.h"
#include "model/work.h"

#define B CHG_NONE

static const char *const result_texts[] = {
    [RESULT_NONE] = "",
    [RESULT_FINISHED] = "finished",
    [RESULT_TIMED_OUT] = "timed-out",
    [RESULT_ABANDONED] = "abandoned",
    [RESULT_FAILED] = "failed",
    [RESULT_INTERRUPTED] = "interrupted",
};
const struct enum_def instance_result_texts = {result_texts, ARRAY_LEN(result_texts)};

#define S struct disk
static const struct field disk_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, node_id, "NodeID", NULL, FT_UUID, B),
    F(3, node_name, "NodeName", NULL, FT_STR, B),
    F(4, tasks, "Tasks", NULL, FT_STRS, B),
    F(5, generation, "Generation", NULL, FT_UINT, B),
    F(6, epoch, "Epoch", NULL, FT_UINT, B, .flags = FF_LOCAL),
    F(7, is_required, "Required", NULL, FT_BOOL, B),
    F(8, loss, "Loss", NULL, FT_STR, B),
    F(9, lost_at, "LostAt", NULL, FT_TIME, B),
    F(10, is_recovered, "Recovered", NULL, FT_BOOL, B, .flags = FF_LOCAL),
    F(12, source, "Source", NULL, FT_UUID, B, .flags = FF_LOCAL),
    F(13, is_restored, "Restored", NULL, FT_BOOL, B, .flags = FF_LOCAL),
    F(14, origin, "Origin", NULL, FT_UINT, B, .flags = FF_LOCAL),
    F(11, expires_at, "ExpiresAt", NULL, FT_TIME, B, .flags = FF_WIRE),
};
SCHEMA(disk_schema, "Disk", disk_fields);
#undef S

#define S struct instance
static const struct field instance_fields[] = {
    F(1, job_create_index, "JobCreateIndex", NULL, FT_UINT, B),
    F(2, ns, "Namespace", NULL, FT_STR, B),
    F(3, job_id, "JobID", NULL, FT_STR, B),
    F(4, task_group, "TaskGroup", NULL, FT_STR, B),
    F(5, name, "Name", NULL, FT_STR, B),
    F(6, node_id, "NodeID", NULL, FT_UUID, B),
    F(7, is_canary, "Canary", NULL, FT_BOOL, B),
    F(8, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(9, result, "Result", NULL, FT_ENUM, B, .texts = &instance_result_texts),
    F(10, stop_reason, "StopReason", NULL, FT_ENUM, B, .texts = &stop_reason_texts),
    F(11, job_version, "JobVersion", NULL, FT_UINT, B),
    F(12, job_modify_index, "JobModifyIndex", NULL, FT_UINT, B),
    F(13, started_id, "StartedAllocID", NULL, FT_UUID, B),
    F(14, started_index, "StartedIndex", NULL, FT_UINT, B),
    F(15, started_version, "StartedVersion", NULL, FT_UINT, B),
    F(16, healthy_id, "HealthyAllocID", NULL, FT_UUID, B),
    F(17, unhealthy_version, "UnhealthyVersion", NULL, FT_UINT, B),
    F(18, disk, "Disk", NULL, FT_OBJ, B, .sub = &disk_schema),
    F(19, kept, "KeptDisks", NULL, FT_OBJS, B, .sub = &disk_schema),
    F(22, lost_id, "LostDiskID", NULL, FT_UUID, B),
    F(23, loss, "Loss", NULL, FT_STR, B),
    F(20, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(21, modify_index, "ModifyIndex", NULL, FT_UINT, B),
};
SCHEMA(instance_schema, "Instance", instance_fields);
#undef S

struct instance instance_of_alloc(const struct allocation *x)
{
    const bool everywhere = job_runs_everywhere(x->job);
    return (struct instance){.job_create_index = x->job_create_index,
                             .ns = x->ns,
                             .job_id = x->job_id,
                             .task_group = x->task_group,
                             .name = x->name,
                             .node_id = everywhere ? x->node_id : (struct uuid){{0}},
                             .is_canary = !everywhere && alloc_is_canary(x)};
}

bool instance_is_same(const struct instance *a, const struct instance *b)
{
    return a->job_create_index == b->job_create_index && streq(a->name, b->name) &&
           uuid_eq(&a->node_id, &b->node_id) && a->is_canary == b->is_canary;
}

/* --- reading a record --- */

static bool is_final(int32_t result)
{
    return result == RESULT_FINISHED || result == RESULT_TIMED_OUT || result == RESULT_ABANDONED;
}

bool instance_has_result_of(const struct instance *i, const struct job *j)
{
    const bool is_complete = i->result == RESULT_FINISHED || i->result == RESULT_TIMED_OUT;
    if (i->result == RESULT_NONE || i->job_version == j->version)
        return i->result != RESULT_NONE;
    if (is_complete)
        return i->job_modify_index >= job_work_index(j, i->task_group);
    /* Work that has not succeeded gets another chance with other resources. */
    const struct task_group *g = j->type == JOB_SYSBATCH ? job_find_group(j, i->task_group) : NULL;
    return g && g->tasks_index && i->job_modify_index >= g->tasks_index;
}

bool instance_is_over(const struct instance *i, const struct job *j)
{
    if (!i || (j->type != JOB_BATCH && j->type != JOB_SYSBATCH) || !instance_has_result_of(i, j))
        return false;
    return is_final(i->result) || (j->type == JOB_SYSBATCH && i->result == RESULT_FAILED);
}

bool instance_awaits_successor(const struct instance *i)
{
    return i->result == RESULT_INTERRUPTED &&
           (i->stop_reason == STOP_NONE || i->stop_reason == STOP_MIGRATING ||
            i->stop_reason == STOP_LOST || i->stop_reason == STOP_PREEMPTED);
}

enum run_outcome instance_outcome(const struct instance *i)
{
    static const enum run_outcome outcomes[] = {
        [RESULT_NONE] = RUN_OPEN,           [RESULT_FINISHED] = RUN_COMPLETE,
        [RESULT_TIMED_OUT] = RUN_TIMED_OUT, [RESULT_ABANDONED] = RUN_STOPPED,
        [RESULT_FAILED] = RUN_FAILED,       [RESULT_INTERRUPTED] = RUN_STOPPED};
    const bool is_lost = i->stop_reason == STOP_LOST && i->result != RESULT_FINISHED &&
                         i->result != RESULT_TIMED_OUT;
    return is_lost || (size_t)i->result >= ARRAY_LEN(outcomes) ? RUN_FAILED : outcomes[i->result];
}

/* --- disks --- */

int disk_list_tasks(struct arena *a, const struct task_group *g, struct strs *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && g && i < g->tasks.n; i++)
        r = strs_add(a, ret, ((const struct task *)g->tasks.items[i])->name);
    return r;
}

struct disk *disk_of_alloc(struct arena *a, const struct allocation *x, uint64_t generation,
                           uint64_t epoch)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    struct disk d = {x->id, x->node_id, x->node_name, .generation = generation, .epoch = epoch};
    d.is_required = g && disk_is_required(g->ephemeral_disk);
    return disk_list_tasks(a, g, &d.tasks) < 0 ? NULL : model_copy(&disk_schema, a, &d);
}

void instance_drop_disk(struct instance *i, const struct uuid *id)
{
    size_t n = 0;
    OBJS_FOR (struct disk, d, i->kept)
        if (!uuid_eq(&d->id, id))
            i->kept.items[n++] = d;
    i->kept.n = n;
    if (i->disk && uuid_eq(&i->disk->id, id))
        i->disk = NULL;
}

/* The first loss has the most data. The later copies have begun empty, so they make way. */
int instance_keep_disk(struct arena *a, struct instance *i, struct disk *d, const char *loss,
                       nsec_t now)
{
    enum { KEPT_MAX = 4 };
    void **items = arena_array(a, void *, KEPT_MAX);
    const size_t n = MIN(i->kept.n, (size_t)KEPT_MAX - 1);
    if (!items)
        return -ENOMEM;
    for (size_t k = 0; k < n; k++)
        items[k] = i->kept.items[k];
    d->loss = loss;
    d->lost_at = now;
    d->is_required = d->is_restored = false;
    items[n] = d;
    i->kept = (struct objs){items, n + 1};
    return 0;
}

int instance_replace_disk(struct arena *a, struct instance *i, struct disk *d, const char *loss,
                          nsec_t now)
{
    struct disk *earlier = i->disk;
    if (d) {
        instance_drop_disk(i, &d->id);
        d->loss = NULL;
        d->lost_at = 0;
    }
    i->disk = d;
    instance_forget_loss(i);
    const bool keeps = earlier && loss && !(d && uuid_eq(&d->id, &earlier->id));
    return keeps ? instance_keep_disk(a, i, earlier, loss, now) : 0;
}

const struct disk *instance_find_disk(const struct instance *i, const struct uuid *id)
{
    OBJS_FOR (const struct disk, d, i->kept)
        if (uuid_eq(&d->id, id))
            return d;
    return i->disk && uuid_eq(&i->disk->id, id) ? i->disk : NULL;
}

nsec_t disk_expiry(const struct disk *kept, const struct node *n)
{
    if (n && node_is_away(n))
        return 0;
    return MAX(kept->lost_at, n ? n->status_updated_at * NSEC_SEC : 0) + DISK_KEEP_TIME;
}

/* --- following the allocations --- */

bool alloc_is_abandoned(const struct allocation *x)
{
    if (x->job->type == JOB_SYSBATCH)
        return alloc_should_migrate(x);
    return x->job->type == JOB_BATCH && x->desired_transition &&
           x->desired_transition->migrate_disable_placement == 1;
}

/* A service has no work that could finish, so its end is an interruption. */
static enum instance_result result_of(const struct allocation *x)
{
    const bool is_batch = job_type_is_batch(x->job->type);
    const enum work_end end = alloc_end(x);
    if (!alloc_terminal(x))
        return RESULT_NONE;
    if (is_batch && end == END_FINISHED)
        return RESULT_FINISHED;
    if (is_batch && alloc_timeout_is_final(x, end))
        return RESULT_TIMED_OUT;
    if (alloc_is_abandoned(x))
        return RESULT_ABANDONED;
    const bool is_current = x->desired_status == ALLOC_RUN && uuid_is_zero(&x->next_allocation);
    return end == END_FAILED && is_current ? RESULT_FAILED : RESULT_INTERRUPTED;
}

/* Two allocations fill an instance at once during a handover and after a reconnect. The one that
 * has no successor is the one that counts. */
static bool takes_instance(const struct instance *i, const struct allocation *old,
                           const struct allocation *x)
{
    if (!old || uuid_eq(&i->alloc_id, &x->id))
        return true;
    return alloc_terminal(x) && !alloc_terminal(old) &&
           (uuid_is_zero(&i->alloc_id) || uuid_is_zero(&x->next_allocation));
}

static void note_result(struct instance *i, const struct job *newest, const struct allocation *old,
                        const struct allocation *x)
{
    struct instance next = *i;
    next.alloc_id = x->id;
    next.result = (int32_t)result_of(x);
    next.stop_reason = (int32_t)alloc_stop_reason(x);
    /* The loss of its node does not make an instance wanted again. */
    if (next.stop_reason == STOP_LOST && i->stop_reason == STOP_NOT_NEEDED &&
        uuid_eq(&i->alloc_id, &x->id))
        next.stop_reason = STOP_NOT_NEEDED;
    next.job_version = x->job_version;
    next.job_modify_index = x->job->job_modify_index;
    const bool finishes = next.result == RESULT_FINISHED && instance_has_result_of(&next, newest);
    const bool times_out = next.result == RESULT_TIMED_OUT && instance_has_result_of(&next, newest);
    const bool is_settled =
        is_final(i->result) &&
        (x->job_version <= i->job_version || instance_has_result_of(i, newest)) &&
        (i->result == RESULT_FINISHED || !uuid_eq(&i->alloc_id, &x->id));
    if (finishes ? i->result != RESULT_FINISHED || !is_settled
                 : !is_settled && (times_out || takes_instance(i, old, x)))
        *i = next;
}

static void note_versions(struct instance *i, const struct allocation *old,
                          const struct allocation *x)
{
    if (!alloc_terminal(x)) {
        if (alloc_was_healthy(x))
            i->healthy_id = (struct uuid){{0}};
        return;
    }
    if (alloc_has_started(x) && x->create_index >= i->started_index) {
        i->started_id = x->id;
        i->started_index = x->create_index;
        i->started_version = x->job_version;
    }
    if (health_is_bad(x->deployment_status))
        i->unhealthy_version = MAX(i->unhealthy_version, x->job_version);
    const enum stop_reason reason = alloc_stop_reason(x);
    const bool is_needless = reason == STOP_NOT_NEEDED || reason == STOP_RECONNECTED;
    if (alloc_was_healthy(x) && !(old && (alloc_terminal(old) || alloc_is_handing_over(old))) &&
        !is_needless)
        i->healthy_id = x->id;
}

void instance_note_alloc(struct instance *i, const struct job *newest, const struct allocation *old,
                         const struct allocation *x)
{
    note_result(i, newest, old, x);
    note_versions(i, old, x);
}

/* --- the upgrade --- */

/* The loser of a reconnect has never had the instance for good, so it counts as the oldest. */
static int compare_tenures(const void *left, const void *right)
{
    const struct allocation *a = *(struct allocation *const *)left,
                            *b = *(struct allocation *const *)right;
    const bool a_lost = alloc_stop_reason(a) == STOP_RECONNECTED,
               b_lost = alloc_stop_reason(b) == STOP_RECONNECTED;
    if (a_lost != b_lost)
        return b_lost - a_lost;
    if (a->create_index != b->create_index)
        return a->create_index < b->create_index ? -1 : 1;
    return uuid_cmp(&a->id, &b->id);
}

static struct instance *find_or_add(struct arena *a, struct map *known, const struct allocation *x,
                                    struct objs *all)
{
    const struct instance identity = instance_of_alloc(x);
    const char *key =
        arena_printf(a, "%d%s%s", identity.is_canary, UUID_Z(&identity.node_id), nonull(x->name));
    struct instance *i = key ? map_get(known, str_of(key)) : NULL;
    if (i || !key || !(i = arena_memdup(a, &identity, sizeof(identity))))
        return i;
    return map_put(known, str_of(key), i, NULL) < 0 || objs_add(a, all, i) < 0 ? NULL : i;
}

int instances_derive(struct arena *a, const struct job *newest, struct objs allocs,
                     struct objs *ret)
{
    cleanup_map struct map known = {0};
    struct objs all = {0};
    if (allocs.n > 1)
        qsort(allocs.items, allocs.n, sizeof(*allocs.items), compare_tenures);
    OBJS_FOR (const struct allocation, x, allocs) {
        if (!newest || !x->job || x->job_create_index != newest->create_index)
            continue;
        struct instance *i = find_or_add(a, &known, x, &all);
        if (!i)
            return -ENOMEM;
        instance_note_alloc(i, newest, NULL, x);
    }
    *ret = all;
    return 0;
}
