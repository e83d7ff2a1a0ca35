// SPDX-License-Identifier: Apache-2.0
/* Applies what nodes report of their instances, and what operators decide about disks. */
#include <stdlib.h>

#include "model/migration.h"
#include "server/apply/disk_rules.h"
#include "server/apply/fsm_volumes.h"
#include "state/instances.h"

static void evaluate_job_of(struct fsm_apply *f, const struct instance *i, const char *trigger)
{
    fsm_add_eval(f, state_get_job(f->snap, i->ns, i->job_id), trigger, NULL);
}

/* Returns whether the list of unclaimed disks in `n`, which is a copy, has changed. */
static bool apply_report(struct fsm_apply *f, struct node *n, const struct instance_report *report)
{
    const struct disk_context c = {f->arena, f->snap, n, f->cmd->now};
    struct instance *i;
    if (disk_apply_report(&c, report, &i) < 0)
        abort();
    if (i && report->finished_job_index)
        evaluate_job_of(f, i, TRIGGER_RECONNECT);
    if (i)
        state_upsert_instance(f->st, i);
    const int r = disk_note_unclaimed(&c, report, &n->unclaimed_disks);
    if (r < 0)
        abort();
    return r;
}

static void adopt_disks_of_node(struct fsm_apply *f, const struct job *j, const struct node *stored)
{
    struct node *n = NULL;
    bool has_changed = false;
    OBJS_FOR (const struct instance_report, report, stored->unclaimed_disks)
        if (streq(report->job_id, j->id) && streq(report->ns, j->ns)) {
            n = n ?: fsm_node_change(f, &stored->id);
            has_changed |= apply_report(f, n, report);
        }
    if (has_changed)
        state_upsert_node(f->st, n);
}

void fsm_adopt_disks(struct fsm_apply *f, const struct job *j)
{
    struct state_iter it;
    struct objs holders = {0};
    bool has_disks = false;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        has_disks |= disk_is_taken_over(g->ephemeral_disk);
    state_iter_all(&it, f->snap, TABLE_NODES);
    for (const struct node *n; has_disks && (n = state_next(&it));)
        if (n->unclaimed_disks.n && objs_add(f->arena, &holders, (void *)n) < 0)
            abort();
    OBJS_FOR (const struct node, n, holders)
        adopt_disks_of_node(f, j, n);
}

void fsm_instance_sync(struct fsm_apply *f)
{
    const struct instance_sync *sync = &f->cmd->instance_sync;
    struct node *n = fsm_node_change(f, &sync->node_id);
    const struct disk_context c = {f->arena, f->snap, n, f->cmd->now};
    struct instance *i;
    if (!n)
        return;
    bool has_changed = sync->is_complete && n->owes_instance_reports;
    OBJS_FOR (const struct instance_report, report, sync->reports)
        has_changed |= apply_report(f, n, report);
    n->owes_instance_reports &= !sync->is_complete;
    if (has_changed)
        state_upsert_node(f->st, n);
    if (!sync->claim)
        return;
    if (disk_apply_claim(&c, sync->claim, &i) < 0)
        abort();
    if (!i)
        return;
    state_upsert_instance(f->st, i);
    fsm_note_volume_writer(f, state_get_alloc(f->snap, &sync->claim->alloc_id));
}

/* --- `nomad disk release` and `nomad disk restore` --- */

static struct instance *find_owner(struct fsm_apply *f)
{
    const struct job *j = state_get_job(f->snap, f->cmd->disk.ns, f->cmd->disk.job_id);
    const struct instance *i = NULL;
    struct state_iter it;
    if (j)
        state_instances_by_job(&it, f->snap, j);
    while (j && (i = state_next(&it)) && !instance_find_disk(i, &f->cmd->disk.id))
        ;
    struct instance *copy = i ? model_copy(&instance_schema, f->arena, i) : NULL;
    if (i && !copy)
        abort();
    if (!i)
        fsm_refuse(f, 404, "job \"%s\" has no disk %s", nonull(f->cmd->disk.job_id),
                   UUID_Z(&f->cmd->disk.id));
    return copy;
}

/* It has the same effect as `alloc stop`. */
static void replace_alloc(struct fsm_apply *f, const struct instance *i, const struct uuid *id)
{
    const struct allocation *old = state_get_alloc(f->snap, id);
    if (!old || alloc_terminal(old))
        return;
    struct allocation *x = model_copy(&allocation_schema, f->arena, old);
    if (!x || !(x->desired_transition = model_new(&desired_transition_schema, f->arena)))
        abort();
    x->desired_transition->migrate = 1;
    x->desired_transition->actor = f->cmd->actor;
    x->modify_time = f->cmd->now;
    state_upsert_alloc(f->st, x);
    evaluate_job_of(f, i, TRIGGER_ALLOC_STOP);
}

static bool is_running_there(const struct fsm_apply *f, const struct disk *d)
{
    const struct allocation *x = state_get_alloc(f->snap, &d->id);
    const struct node *n = state_get_node(f->snap, &d->node_id);
    return x && x->client_status == ALLOC_RUNNING && !alloc_terminal(x) && n && !node_is_away(n);
}

/* The current disk becomes a kept copy, so that a mistake can be undone. A request that is
 * repeated must not delete that copy. */
static void release_disk(struct fsm_apply *f, struct instance *i, const struct disk *d)
{
    static const char loss[] = "an operator has released it";
    const bool is_current = d == i->disk;
    if (!is_current && !f->cmd->disk.deletes)
        return;
    if (is_current && f->cmd->disk.deletes) {
        fsm_refuse(f, 409, "this is the current disk of %s, and only a kept copy can be deleted",
                   i->name);
        return;
    }
    if (is_running_there(f, d)) {
        fsm_refuse(f, 409, "allocation %.8s is running with this disk; stop it first",
                   UUID_Z(&d->id));
        return;
    }
    if (!is_current) {
        instance_drop_disk(i, &d->id);
    } else if (instance_replace_disk(f->arena, i, NULL, loss, f->cmd->now) < 0) {
        abort();
    } else {
        i->lost_id = d->id;
        i->loss = loss;
    }
    state_upsert_instance(f->st, i);
    replace_alloc(f, i, &d->id);
}

static void restore_disk(struct fsm_apply *f, struct instance *i, struct disk *d)
{
    const struct allocation *holder = state_get_alloc(f->snap, &d->id);
    const struct uuid user = i->disk ? i->disk->id : (struct uuid){{0}};
    if (d == i->disk) {
        fsm_refuse(f, 409, "this is the current disk of %s already", i->name);
        return;
    }
    const struct task_group *g =
        job_find_group(state_get_job(f->snap, i->ns, i->job_id), i->task_group);
    if (!g || !disk_is_taken_over(g->ephemeral_disk)) {
        fsm_refuse(f, 409,
                   "group \"%s\" has no sticky or migrating disk; run a version with one first",
                   nonull(i->task_group));
        return;
    }
    if (state_disk_is_missing(f->snap, d)) {
        fsm_refuse(f, 409, "only the restored snapshot has this copy; node \"%s\" no longer does",
                   nonull(d->node_name));
        return;
    }
    if (holder && !alloc_terminal(holder)) {
        fsm_refuse(f, 409, "allocation %.8s may still be running with this disk; stop it first",
                   UUID_Z(&d->id));
        return;
    }
    d->generation = f->result->index;
    d->is_required = d->is_restored = true;
    d->is_recovered = false;
    if (instance_replace_disk(f->arena, i, d, "an operator has restored an earlier copy",
                              f->cmd->now) < 0)
        abort();
    state_upsert_instance(f->st, i);
    replace_alloc(f, i, &user);
}

void fsm_disk(struct fsm_apply *f)
{
    struct instance *i = find_owner(f);
    struct disk *d = i ? (struct disk *)instance_find_disk(i, &f->cmd->disk.id) : NULL;
    if (d && f->cmd->disk.restores)
        restore_disk(f, i, d);
    else if (d)
        release_disk(f, i, d);
}
