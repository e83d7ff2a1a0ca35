// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_disk.h"

#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "model/deployment.h"
#include "model/migration.h"

static bool has_data(const struct alloc_runner *ar)
{
    return alloc_data_exists(&ar->ctx.dir, &ar->ctx);
}

/* The data of an allocation that has ended without any were probably moved to its successor. */
static enum disk_status guess_status(struct alloc_runner *ar)
{
    const bool has_ended = ar->phase == PHASE_FOUND_ENDED;
    if (!alloc_runner_takes_data(ar) || (!has_ended && !alloc_runner_has_begun(ar)))
        return DISK_NONE;
    if (alloc_runner_is_removed(ar))
        return ar->disk_kept_until ? DISK_UNKNOWN : DISK_RELEASED;
    return !has_ended || has_data(ar)   ? DISK_CURRENT
           : alloc_runner_has_begun(ar) ? DISK_PASSED_ON
                                        : DISK_NONE;
}

void alloc_disk_note_adoption(struct alloc_runner *ar)
{
    if (ar->ctx.alloc->has_adopted_disk && ar->disk.status == DISK_NONE &&
        alloc_runner_has_begun(ar)) {
        ar->disk.status = DISK_CURRENT;
        ar->disk.generation = ar->ctx.alloc->create_index;
    }
}

void alloc_disk_restore(struct alloc_runner *ar, const struct alloc_record *rec)
{
    ar->disk_kept_until = rec->disk_kept_until;
    if (rec->disk) {
        ar->disk = *rec->disk;
        return;
    }
    ar->disk.status = guess_status(ar);
    ar->disk.generation = ar->ctx.alloc->create_index;
    if (alloc_disk_is_held(ar))
        ar->disk.source = ar->ctx.alloc->previous_allocation;
}

/* Servers without records of disks take the last allocation that has started for the owner, and do
 * not know that a successor has moved the data and has then failed to start. */
static struct alloc_runner *find_unstarted_taker(const struct allocs *all, const struct uuid *id)
{
    list_for_each (it, &all->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (uuid_eq(&ar->disk.source, id) && ar->disk.status == DISK_CURRENT && !ar->disk.epoch &&
            !alloc_runner_has_begun(ar) && ar->removal != REMOVAL_UNDOING && has_data(ar))
            return ar;
    }
    return NULL;
}

struct alloc_runner *alloc_disk_locate(const struct allocs *all, const struct uuid *id)
{
    struct alloc_runner *ar = allocs_find(all, id);
    if (ar && ar->removal != REMOVAL_UNDOING && alloc_dir_exists(&ar->ctx.dir) &&
        (ar->disk.status != DISK_PASSED_ON || has_data(ar)))
        return ar;
    return uuid_is_zero(id) ? NULL : find_unstarted_taker(all, id);
}

static int move_source(struct alloc_runner *ar, struct err *err)
{
    struct alloc_runner *source = alloc_disk_locate(ar->allocs, &ar->disk.source);
    if (!source || source == ar || ar->disk.skips_source)
        return 0;
    ar->ctx.user = alloc_context_shared_user(&source->ctx); /* It owns the data. */
    const int r = alloc_data_move(&source->ctx.dir, &ar->ctx, err);
    if (r == 0) {
        source->disk.status = DISK_PASSED_ON;
        source->ctx.ops->changed(&source->ctx);
    }
    return r;
}

int alloc_disk_set_status(struct alloc_runner *ar, enum disk_status status, struct err *err)
{
    const bool is_accepted =
        ar->disk.status == DISK_CLAIMING && status >= DISK_CURRENT && status <= DISK_KEPT;
    const int r = is_accepted ? move_source(ar, err) : 0;
    if (r < 0 || status == ar->disk.status)
        return r;
    ar->disk.status = status;
    if (status != DISK_UNKNOWN)
        ar->disk.was_passed_over = status == DISK_KEPT;
    ar->disk_kept_until = status == DISK_UNKNOWN ? now_wall() + DISK_KEEP_TIME : 0;
    if (status == DISK_UNKNOWN)
        log_warn("client",
                 "the ephemeral disk of allocation %s (%s) is kept%s in %s, or until "
                 "the next allocation of that name takes it over",
                 UUID_Z(&ar->ctx.id), nonull(ar->ctx.alloc->name),
                 ar->ctx.group && disk_is_required(ar->ctx.group->ephemeral_disk) ? ""
                                                                                  : " for 24 hours",
                 ar->ctx.dir.path);
    ar->ctx.ops->changed(&ar->ctx);
    return 0;
}

struct instance_report *alloc_disk_report(struct arena *a, const struct alloc_runner *ar)
{
    const struct allocation *x = ar->ctx.alloc;
    struct instance_report report = {.alloc_id = x->id,
                                     .ns = x->ns,
                                     .job_id = x->job_id,
                                     .task_group = x->task_group,
                                     .name = x->name,
                                     .ns_index = x->ns_index,
                                     .is_canary = alloc_is_canary(x),
                                     .disk_status = ar->disk.status,
                                     .generation = ar->disk.generation,
                                     .was_passed_over = ar->disk.was_passed_over,
                                     .epoch = ar->disk.epoch,
                                     .is_in_use =
                                         !alloc_runner_is_removed(ar) && !alloc_runner_is_done(ar)};
    return disk_list_tasks(a, ar->ctx.group, &report.tasks) < 0
               ? NULL
               : model_copy(&instance_report_schema, a, &report);
}

bool alloc_disk_is_of_same_instance(const struct alloc_runner *a, const struct alloc_runner *b)
{
    const struct allocation *x = a->ctx.alloc, *y = b->ctx.alloc;
    return streq(x->name, y->name) && streq(x->ns, y->ns) && streq(x->job_id, y->job_id) &&
           alloc_is_canary(x) == alloc_is_canary(y);
}

struct alloc_runner *alloc_disk_find_newest(const struct alloc_runner *ar)
{
    struct alloc_runner *newest = NULL;
    list_for_each (it, &ar->allocs->all) {
        struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (other != ar && alloc_disk_is_held(other) && alloc_disk_is_of_same_instance(other, ar) &&
            (!newest || other->disk.generation > newest->disk.generation))
            newest = other;
    }
    return newest;
}

/* Until the servers name the source, only a local predecessor with the data rules it out. */
bool alloc_disk_is_migrating(const struct alloc_runner *ar)
{
    const struct allocation *x = ar->ctx.alloc;
    if (!alloc_runner_awaits_setup(ar) || alloc_runner_has_begun(ar) || !alloc_disk_is_awaited(ar))
        return false;
    if (!uuid_is_zero(&ar->disk.source))
        return !allocs_find(ar->allocs, &ar->disk.source);
    const struct alloc_runner *before = allocs_find(ar->allocs, &x->previous_allocation);
    return alloc_wants_data(x) && !uuid_is_zero(&x->previous_allocation) &&
           !(before && (alloc_disk_is_held(before) || alloc_runner_has_begun(before)));
}

bool disk_sync_is_unsupported(const struct rpc_call *call)
{
    return call->code == 501 || rpc_failed_with(call, RPC_UNKNOWN_METHOD);
}
