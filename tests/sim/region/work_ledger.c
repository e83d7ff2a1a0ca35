// SPDX-License-Identifier: Apache-2.0
/* Records what the batch tasks on the simulated machines have really done, and compares that with
 * what the servers claim. The ledger does not use the product's definition of finished work. */
#include "client/node/client_internal.h"
#include "state/instances.h"
#include "tests/sim/region/region.h"

/* One allocation's attempt at the work of an instance. */
struct work {
    struct uuid alloc, node;
    const char *name, *program;
    uint64_t job;              /* It is the job's create index. */
    uint64_t version;          /* It is the job's modify index, which in-place updates raise. */
    unsigned unfinished_tasks; /* It has a bit for each task that has yet to reach its end. */
    bool may_be_unrecorded;    /* The agent or its machine has died since the start. */
    bool has_lost_power;
    /* This is the sysbatch job as it was at the start, while no version has changed its work. */
    const struct job *unchanged;
    uint64_t reported_index; /* This entry brought the allocation's end to the servers. */
    /* Its node has reported it as finished after the restore at this time. */
    nsec_t recovered_after;
};

static struct work *find_work(const struct region *g, const struct uuid *alloc)
{
    return map_get(&g->work, uuid_key(alloc));
}

static bool is_batch(const struct job *j)
{
    return j->type == JOB_BATCH || j->type == JOB_SYSBATCH;
}

/* The simulated users change what a group does through its first task's environment. */
static const char *program_of(const struct task_group *g)
{
    return smap_get(&((const struct task *)g->tasks.items[0])->env, "V");
}

static unsigned task_bit(const struct task_runner *tr)
{
    const enum alloc_task_role role = alloc_task_role(tr->task);
    return alloc_task_is_sidecar(role) || role == ROLE_POSTSTOP ? 0 : 1u << *tr->task->name % 32;
}

static bool is_of_instance(const struct work *w, const struct job *j, const char *name,
                           const struct uuid *node)
{
    return w->job == j->create_index && streq(w->name, name) &&
           (j->type == JOB_BATCH || uuid_eq(&w->node, node));
}

/* docs/batch.md names the cases in which finished work runs again. */
static void check_repetition(struct agent *m, const struct allocation *x)
{
    struct region *g = m->g;
    const struct map_slot *slot;
    for (size_t i = 0; !g->restored_at && (slot = map_next(&g->work, &i));) {
        const struct work *w = slot->value;
        const bool is_same_work = w->version == x->job->job_modify_index ||
                                  (w->unchanged && w->version < x->job->job_modify_index);
        if (w->unfinished_tasks || !is_same_work ||
            !is_of_instance(w, x->job, x->name, &x->node_id))
            continue;
        if (uuid_eq(&w->alloc, &x->id)
                ? !w->has_lost_power
                : !w->may_be_unrecorded && w->reported_index && w->reported_index < x->create_index)
            world_fail(&g->w, "host %u starts %s (%.8s), which %.8s has finished", m->h->number,
                       x->name, UUID_Z(&x->id), UUID_Z(&w->alloc));
    }
}

static const struct job *copy_if_newest(struct region *g, const struct job *j)
{
    const struct voter *leader = region_leader(g);
    cleanup_snap struct snap *snap = leader ? state_pin(leader->v.state) : NULL;
    const struct job *newest = snap ? state_get_job(snap, j->ns, j->id) : NULL;
    return j->type == JOB_SYSBATCH && newest && newest->job_modify_index == j->job_modify_index
               ? model_copy(&job_schema, g->w.arena, newest)
               : NULL;
}

/* Only a new count, a stop and a start are known to leave the work as it is. */
static void note_version(struct region *g, const struct job *j)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&g->work, &i));) {
        struct work *w = slot->value;
        if (!w->unchanged || !streq(w->unchanged->id, j->id))
            continue;
        cleanup_arena struct arena *a = arena_new(0);
        struct job *same = model_copy(&job_schema, a, w->unchanged);
        same->stop = j->stop;
        OBJS_FOR (struct task_group, group, same->task_groups) {
            const struct task_group *now = job_find_group(j, group->name);
            group->count = now ? now->count : 0;
        }
        if (!model_equal(&job_schema, same, j, false))
            w->unchanged = NULL;
    }
}

/* A task that is still at work could fail, so there cannot be a result yet. */
static void check_not_recovered(struct region *g, const struct work *w)
{
    if (w && w->recovered_after && w->recovered_after == g->restored_at)
        world_fail(&g->w, "a task of %s works on after its success was reported", w->name);
}

void work_ledger_task_starts(struct agent *m, const struct alloc_runner *ar,
                             const struct task_runner *tr)
{
    const struct allocation *x = ar->ctx.alloc;
    struct region *g = m->g;
    struct work *w = find_work(g, &x->id);
    if (!is_batch(x->job))
        return;
    check_not_recovered(g, w);
    if (alloc_task_role(tr->task) == ROLE_MAIN)
        check_repetition(m, x);
    if (!w) {
        w = arena_new_of(g->w.arena, struct work);
        *w = (struct work){x->id, x->node_id, arena_strdup(g->w.arena, x->name),
                           arena_strdup(g->w.arena, nonull(program_of(ar->ctx.group))),
                           x->job->create_index};
        w->unchanged = copy_if_newest(g, x->job);
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            w->unfinished_tasks |= task_bit(&ar->ctx.tasks[i]);
        map_put(&g->work, uuid_key(&w->alloc), w, NULL);
    }
    w->version = MAX(w->version, x->job->job_modify_index);
}

void work_ledger_task_finishes(struct agent *m, const struct unit_name_parts *task)
{
    struct work *w = find_work(m->g, &task->alloc);
    check_not_recovered(m->g, w);
    if (w)
        w->unfinished_tasks &= ~(1u << *task->task % 32);
}

void work_ledger_agent_dies(struct agent *m, bool loses_power)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&m->g->work, &i));) {
        struct work *w = slot->value;
        if (!uuid_eq(&w->node, &m->h->id) || w->reported_index)
            continue;
        w->may_be_unrecorded = true;
        w->has_lost_power |= loses_power;
    }
}

bool world_has_finished(const struct world *w, const struct allocation *x)
{
    const struct work *work = find_work(container_of(w, struct region, w), &x->id);
    return work && !work->unfinished_tasks;
}

static bool has_finished(const struct region *g, const struct job *j, const char *name,
                         const char *program)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&g->work, &i));) {
        const struct work *w = slot->value;
        if (!w->unfinished_tasks && is_of_instance(w, j, name, &w->node) &&
            streq(w->program, nonull(program)))
            return true;
    }
    return false;
}

static void check_success(struct region *g, const struct snap *snap, const struct job *j)
{
    char name[300];
    if (!j || j->type != JOB_BATCH || state_outcome_of_version(snap, j) != RUN_COMPLETE)
        return;
    OBJS_FOR (const struct task_group, group, j->task_groups)
        for (int64_t i = 0; i < group->count; i++) {
            snprintf(name, sizeof(name), "%s.%s[%lld]", j->id, group->name, (long long)i);
            if (!has_finished(g, j, name, program_of(group)))
                world_fail(&g->w, "%s counts as a success, but %s has never finished", j->id, name);
        }
}

void work_ledger_check_entry(struct region *g, const struct command *c)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    if (c->type == CMD_JOB_REGISTER)
        note_version(g, c->job_register.job);
    for (size_t i = 0; c->type == CMD_INSTANCE_SYNC && i < c->instance_sync.reports.n; i++) {
        const struct instance_report *report = c->instance_sync.reports.items[i];
        struct work *w = find_work(g, &report->alloc_id);
        if (report->finished_job_index && (!w || w->unfinished_tasks))
            world_fail(&g->w, "%s is reported as finished after a restore", report->name);
        else if (report->finished_job_index)
            w->recovered_after = g->restored_at;
    }
    for (size_t i = 0; c->type == CMD_ALLOC_CLIENT && i < c->alloc_client.allocs.n; i++) {
        const struct allocation *report = c->alloc_client.allocs.items[i];
        const struct allocation *x = state_get_alloc(snap, &report->id);
        struct work *w = x ? find_work(g, &x->id) : NULL;
        if (!w || x->client_status != ALLOC_COMPLETE)
            continue;
        w->version = MAX(w->version, x->job->job_modify_index);
        w->reported_index = w->reported_index ?: state_index(snap);
        check_success(g, snap, state_get_job(snap, x->ns, x->job_id));
    }
}
