// SPDX-License-Identifier: Apache-2.0
#include "state/invariants.h"

#include <errno.h>

#include "model/migration.h"
#include "state/instances.h"

static const char *check_disk(const struct snap *snap, const struct instance *i,
                              const struct disk *d)
{
    const struct allocation *x = state_get_alloc(snap, &d->id);
    if (instance_find_disk(i, &d->id) != d)
        return "it names a copy twice";
    if (x && !uuid_eq(&x->node_id, &d->node_id))
        return "a copy is not on its allocation's node";
    if (!uuid_is_zero(&i->node_id) && !uuid_eq(&i->node_id, &d->node_id))
        return "a copy is not on the instance's node";
    if (d == i->disk)
        return d->loss ? "its disk is marked as lost" : NULL;
    return isempty(d->loss) || d->is_required ? "a kept copy lacks a reason or is required" : NULL;
}

static const char *check_instance(const struct snap *snap, const struct instance *i)
{
    const struct job *j = state_get_job(snap, i->ns, i->job_id);
    const struct allocation *x = state_get_alloc(snap, &i->alloc_id);
    const char *fault = i->disk ? check_disk(snap, i, i->disk) : NULL;
    OBJS_FOR (const struct disk, d, i->kept)
        fault = fault ?: check_disk(snap, i, d);
    if (!j || j->create_index != i->job_create_index)
        return "its job does not exist";
    if (state_disk_lacks_mark(snap, i))
        return "its job requires its disk, and that is not marked";
    if (x && (x->job_create_index != i->job_create_index || !streq(x->name, i->name)))
        return "it names an allocation of another instance";
    if (x && alloc_terminal(x) != (i->result != RESULT_NONE))
        return "it must have a result exactly if its allocation has stopped";
    if (x && i->result == RESULT_FINISHED && !alloc_client_terminal(x))
        return "it has finished, and its allocation has not ended";
    return fault;
}

static const char *check_alloc(const struct snap *snap, const struct allocation *x)
{
    const struct allocation *next = state_get_alloc(snap, &x->next_allocation);
    if (!x->job)
        return "it has no job";
    if (x->desired_status == ALLOC_RUN && x->stop_reason != STOP_NONE)
        return "it has a stop reason, and is to run";
    if (next && next->create_index < x->create_index)
        return "its successor is older";
    return NULL;
}

int state_check_invariants(const struct snap *snap, struct err *err)
{
    struct state_iter it;
    const char *fault;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->modify_index == state_index(snap) && (fault = check_alloc(snap, x)))
            return err_set(err, -EUCLEAN, "allocation %s (%s): %s", UUID_Z(&x->id), nonull(x->name),
                           fault);
    state_iter_all(&it, snap, TABLE_INSTANCES);
    for (const struct instance *i; (i = state_next(&it));)
        if ((fault = check_instance(snap, i)))
            return err_set(err, -EUCLEAN, "instance %s: %s", nonull(i->name), fault);
    return 0;
}
