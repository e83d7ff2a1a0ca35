// SPDX-License-Identifier: Apache-2.0
/* Keeps the records of instances up to date as their allocations change. */
#include <errno.h>

#include "model/deployment.h"
#include "model/migration.h"
#include "model/move.h"
#include "state/instances.h"
#include "state/state_impl.h"

void state_upsert_instance(struct state *st, const struct instance *i)
{
    const struct key k = key_of_instance(i);
    struct instance marked = *i;
    struct disk required;
    if (state_disk_lacks_mark(state_txn(st), i)) {
        required = *i->disk;
        required.is_required = true;
        marked.disk = &required;
        i = &marked;
    }
    const struct instance *old = table_data(state_txn(st), TABLE_INSTANCES, &k);
    if (!old || !model_equal(&instance_schema, old, i, true))
        must(upsert_plain(st, TABLE_INSTANCES, &k, i), "storing an instance");
}

void state_delete_instance(struct state *st, const struct instance *like)
{
    const struct key k = key_of_instance(like);
    delete_plain(st, TABLE_INSTANCES, &k);
}

void mark_required_disks(struct state *st, const struct job *j)
{
    struct state_iter it;
    struct objs all = {0};
    bool is_any_required = false;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        is_any_required |= disk_is_required(g->ephemeral_disk);
    if (!is_any_required)
        return;
    cleanup_arena struct arena *a = arena_new(0);
    state_instances_by_job(&it, state_txn(st), j);
    must(a ? state_collect(&it, a, &all) : -ENOMEM, "marking required disks");
    OBJS_FOR (const struct instance, i, all)
        if (state_disk_lacks_mark(state_txn(st), i))
            state_upsert_instance(st, i);
}

void forget_instances(struct state *st, const struct job *j)
{
    struct state_iter it;
    const struct instance *i;
    do {
        state_instances_by_job(&it, state_txn(st), j);
        if ((i = state_next(&it)))
            state_delete_instance(st, i);
    } while (i);
}

/* --- disks --- */

static const struct task_group *group_with_disk(const struct allocation *x)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    return g && disk_is_taken_over(g->ephemeral_disk) ? g : NULL;
}

static bool is_in_use(const struct snap *v, const struct disk *d)
{
    const struct allocation *holder = state_get_alloc(v, &d->id);
    return holder && !alloc_terminal(holder);
}

/* A node that was cut off can report the start of an allocation after its successor's claim. */
static bool is_outdated(const struct instance *i, const struct allocation *x)
{
    bool has_later_copy = i->disk && i->disk->generation > x->create_index;
    OBJS_FOR (const struct disk, d, i->kept)
        has_later_copy |= alloc_terminal(x) && d->generation > x->create_index;
    return has_later_copy;
}

/* Returns why an allocation that claims no disk has not got this one, or NULL if it may have. */
static const char *guess_loss(const struct snap *v, const struct disk *d,
                              const struct allocation *x)
{
    const struct node *from = state_get_node(v, &d->node_id);
    const char *event;
    if (d->is_recovered && !state_get_alloc(v, &d->id) && snap_entry_version(v) >= MOVE_FORMAT)
        return "the new allocation's client cannot fetch a disk that a restore has found";
    if (uuid_eq(&d->node_id, &x->node_id))
        return NULL;
    if (!from || node_is_away(from))
        return "its node was out of contact";
    if (!alloc_wants_data(x))
        return DISK_NOT_MIGRATING;
    return alloc_started_without_data(x, 0, &event) ? "it could not be fetched" : NULL;
}

/* Only a node that claims disks keeps a copy for the servers. */
static const char *guess_reason_to_keep(const struct snap *v, const struct disk *d,
                                        const struct allocation *x)
{
    const struct node *from = state_get_node(v, &d->node_id);
    if (d->is_required || is_in_use(v, d))
        return "another allocation took its place";
    return from && smap_get(&from->attributes, DISKS_ATTRIBUTE) ? guess_loss(v, d, x) : NULL;
}

/* Every client takes the data over before these events, even if no task starts afterwards. */
static bool has_prepared_task(const struct allocation *x)
{
    for (size_t k = 0; k < x->task_states.n; k++) {
        const struct task_state *s = x->task_states.items[k].value;
        OBJS_FOR (const struct task_event, e, s->events)
            if (streq(e->display_message, "Building Task Directory") ||
                streq(e->type, "Failed Artifact Download") || streq(e->type, "Driver Failure"))
                return true;
    }
    return false;
}

static bool has_taken_disk(const struct snap *v, const struct instance *i,
                           const struct allocation *x)
{
    return i->disk && !uuid_eq(&i->disk->id, &x->id) && !is_in_use(v, i->disk) &&
           has_prepared_task(x) && !guess_loss(v, i->disk, x);
}

/* Nomad's clients and earlier releases claim no disk. An allocation that has started there is
 * assumed to have taken over the data of its predecessor, unless that one is still meant to run. */
static void guess_disk(const struct snap *v, struct arena *a, struct instance *i,
                       const struct allocation *x)
{
    if (instance_find_disk(i, &x->id) || uuid_eq(&i->lost_id, &x->id) || is_outdated(i, x))
        return;
    const char *loss = i->disk ? guess_reason_to_keep(v, i->disk, x) : NULL;
    struct disk *d = disk_of_alloc(a, x, x->create_index, 0);
    if (d && i->disk && snap_entry_version(v) >= MOVE_FORMAT)
        d->origin = loss || guess_loss(v, i->disk, x) ? x->create_index : i->disk->origin;
    must(d ? instance_replace_disk(a, i, d, loss, x->modify_time) : -ENOMEM, "recording a disk");
}

/* An allocation that has outlived all its replacements, after a reconnect or an abandoned handover,
 * goes on with its own disk, unless an operator has just released that. */
static void return_to_survivor(struct state *st, struct arena *a, struct instance *i, nsec_t now)
{
    const struct snap *v = state_txn(st);
    const struct allocation *holder = i->disk ? state_get_alloc(v, &i->disk->id) : NULL;
    if (i->disk && (!holder || !alloc_terminal(holder) || i->disk->is_required))
        return;
    const struct allocation *last = state_get_alloc(v, &i->alloc_id);
    OBJS_FOR (struct disk, d, i->kept) {
        const struct allocation *x = state_get_alloc(v, &d->id);
        if (!x || (last && last != x && !alloc_terminal(last)) || alloc_terminal(x) ||
            x->client_status == ALLOC_UNKNOWN || alloc_is_handing_over(x) ||
            (!i->disk && uuid_eq(&i->lost_id, &d->id)))
            continue;
        d->generation = txn_index(st);
        must(instance_replace_disk(a, i, d, "the allocation that it had replaced went on", now),
             "recording a disk");
        return;
    }
}

/* A promotion stops the old allocation first, and then makes its disk a kept copy. */
static bool has_canary(const struct snap *v, const struct instance *i)
{
    struct instance like = *i;
    like.is_canary = true;
    const struct instance *canary = i->is_canary ? NULL : state_get_instance(v, &like);
    return canary && canary->disk && is_in_use(v, canary->disk);
}

/* A system job's instance keeps its disk until it is collected, so a stop does not cost it. */
static bool has_no_use_for_disk(const struct snap *v, const struct instance *i, const struct job *j)
{
    if (!i->disk || i->disk->is_restored || is_in_use(v, i->disk))
        return false;
    if (i->disk->is_required)
        return instance_has_finished(i, j);
    return !job_runs_everywhere(j) &&
           (instance_has_finished(i, j) ||
            (i->result != RESULT_NONE && i->stop_reason == STOP_NOT_NEEDED && !has_canary(v, i)));
}

static void go_on_without_disk(struct arena *a, struct instance *i, nsec_t now)
{
    must(instance_replace_disk(a, i, NULL, "the group no longer passes its disk on", now),
         "recording a disk");
}

bool alloc_adopts_disk_of(const struct allocation *x, const struct allocation *before)
{
    return group_with_disk(x) && streq(before->task_group, x->task_group) &&
           !group_with_disk(before);
}

/* The update that makes a disk sticky takes over the data of a version that had no such disk. */
static void adopt_predecessor(const struct snap *v, struct arena *a, struct instance *i,
                              const struct allocation *x)
{
    const struct allocation *before = state_get_alloc(v, &x->previous_allocation);
    if (!i->disk && before && alloc_adopts_disk_of(x, before) && alloc_has_started(before))
        guess_disk(v, a, i, before);
}

static void note_disk(struct state *st, struct arena *a, struct instance *i, const struct job *j,
                      const struct allocation *old, const struct allocation *x)
{
    const bool starts = alloc_has_started(x) && !(old && alloc_has_started(old));
    if (!old)
        adopt_predecessor(state_txn(st), a, i, x);
    if (group_with_disk(x) &&
        (starts || (has_taken_disk(state_txn(st), i, x) && !(old && has_prepared_task(old)))))
        guess_disk(state_txn(st), a, i, x);
    else if (starts && i->disk && i->disk->generation < x->create_index)
        go_on_without_disk(a, i, x->modify_time);
    if (i->disk && uuid_eq(&i->disk->id, &x->id) && alloc_has_started(x))
        instance_forget_loss(i);
    return_to_survivor(st, a, i, x->modify_time);
    if (has_no_use_for_disk(state_txn(st), i, j))
        must(instance_replace_disk(a, i, NULL, NULL, x->modify_time), "releasing a disk");
}

/* --- changes of allocations --- */

static struct instance *copy_record(struct arena *a, const struct instance *i)
{
    struct instance *copy = a ? model_copy(&instance_schema, a, i) : NULL;
    must(copy ? 0 : -ENOMEM, "changing an instance");
    return copy;
}

/* A promoted canary brings the disk that it has started with, and its kept copies. */
static void promote(struct state *st, struct arena *a, struct instance *i,
                    const struct allocation *canary, nsec_t now)
{
    const struct instance *own = state_instance_of(state_txn(st), canary);
    if (i->disk && !group_with_disk(canary))
        go_on_without_disk(a, i, now);
    if (!own)
        return;
    const struct instance *brought = copy_record(a, own);
    if (brought->disk)
        must(instance_replace_disk(a, i, brought->disk, "a canary has been promoted", now),
             "recording a disk");
    OBJS_FOR (struct disk, d, brought->kept)
        must(instance_keep_disk(a, i, d, d->loss, d->lost_at), "recording a disk");
    state_delete_instance(st, own);
}

/* The first allocation of an instance leaves nothing to record while it runs without a disk. */
static bool needs_record(const struct allocation *old, const struct allocation *x)
{
    if (alloc_terminal(x) || !old)
        return alloc_terminal(x) ? !old || !alloc_terminal(old) || alloc_end(x) != alloc_end(old)
                                 : !uuid_is_zero(&x->previous_allocation);
    return alloc_is_canary(old) != alloc_is_canary(x) ||
           (!alloc_has_started(old) && alloc_has_started(x) && group_with_disk(x));
}

void note_instance(struct state *st, const struct allocation *old, const struct allocation *x)
{
    const struct instance identity = instance_of_alloc(x);
    const struct instance *stored = state_get_instance(state_txn(st), &identity);
    const struct job *j =
        stored || needs_record(old, x) ? state_get_job(state_txn(st), x->ns, x->job_id) : NULL;
    if (!j || j->create_index != x->job_create_index)
        return;
    cleanup_arena struct arena *a = arena_new(0);
    struct instance *i = copy_record(a, stored ?: &identity);
    const bool is_promoted = old && instance_of_alloc(old).is_canary != identity.is_canary;
    if (is_promoted)
        promote(st, a, i, old, x->modify_time);
    instance_note_alloc(i, j, is_promoted ? NULL : old, x);
    note_disk(st, a, i, j, old, x);
    state_upsert_instance(st, i);
}

/* --- the upgrade --- */

static bool is_plain(const struct allocation *x)
{
    return !alloc_terminal(x) && !group_with_disk(x);
}

static void derive_disks(struct state *st, struct arena *a, const struct job *j, struct objs allocs)
{
    OBJS_FOR (const struct allocation, x, allocs) {
        const struct instance *stored =
            x->job_create_index == j->create_index ? state_instance_of(state_txn(st), x) : NULL;
        if (!stored || alloc_stop_reason(x) == STOP_RECONNECTED ||
            (!stored->disk && !group_with_disk(x)))
            continue;
        struct instance *i = copy_record(a, stored);
        note_disk(st, a, i, j, NULL, x);
        if (alloc_stop_reason(x) == STOP_NOT_NEEDED && !job_runs_everywhere(j))
            instance_drop_disk(i, &x->id);
        state_upsert_instance(st, i);
    }
}

static void derive_job(struct state *st, struct arena *a, const struct job *j)
{
    struct objs allocs = {0}, derived = {0};
    struct state_iter it;
    bool has_history = false;
    state_allocs_by_job(&it, state_txn(st), j->ns, j->id);
    must(state_collect(&it, a, &allocs), "deriving instances");
    OBJS_FOR (const struct allocation, x, allocs)
        has_history = has_history || !is_plain(x);
    if (!has_history)
        return;
    must(instances_derive(a, j, allocs, &derived), "deriving instances");
    OBJS_FOR (const struct instance, i, derived)
        state_upsert_instance(st, i);
    derive_disks(st, a, j, allocs);
}

void derive_instances(struct state *st)
{
    struct state_iter it;
    state_iter_all(&it, state_txn(st), TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));) {
        cleanup_arena struct arena *a = arena_new(0);
        must(a ? 0 : -ENOMEM, "deriving instances");
        forget_instances(st, j);
        derive_job(st, a, j);
    }
    /* Servers differ in when their earlier guesses last changed. */
    store_load_table_index(st->store, TABLE_INSTANCES, txn_index(st));
}
