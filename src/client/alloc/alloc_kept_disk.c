// SPDX-License-Identifier: Apache-2.0
/* Keeps the ephemeral disk of an allocation that the servers have forgotten. That happens after a
 * snapshot restore, after the servers have lost their state, or through garbage collection while
 * the node is away. Such an allocation is removed, but its sticky or migrating disk may be the
 * newest or only copy of the data. Its directory is therefore kept for a day, and the next
 * allocation of that name on this node takes the disk over. */
#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_runner.h"

void alloc_runner_keep_disk(struct alloc_runner *ar)
{
    const int32_t type = ar->ctx.alloc->job->type;
    if ((type != JOB_SERVICE && type != JOB_SYSTEM) || !alloc_runner_takes_data(ar) ||
        ar->data_taken || (alloc_runner_is_done(ar) && !alloc_data_exists(&ar->ctx.dir, &ar->ctx)))
        return;
    ar->disk_kept_until = now_wall() + KEPT_DISK_TIME;
    log_warn("client",
             "the ephemeral disk of allocation %s (%s) is kept for 24 hours in %s, or until the "
             "next allocation of that name on this node takes it over",
             UUID_Z(&ar->ctx.id), nonull(ar->ctx.alloc->name), ar->ctx.dir.path);
}

bool alloc_runner_keeps_disk(const struct alloc_runner *ar)
{
    return ar->removed && !ar->destroying && !ar->data_taken && now_wall() < ar->disk_kept_until;
}

static bool is_same_instance(const struct allocation *a, const struct allocation *b)
{
    return streq(a->name, b->name) && streq(a->ns, b->ns) && streq(a->job_id, b->job_id) &&
           !alloc_is_canary(a) && !alloc_is_canary(b);
}

/* An allocation that has run since the restore has the newer data, whenever it was placed. */
static bool is_newer(const struct alloc_runner *kept, const struct alloc_runner *other)
{
    const nsec_t ended = alloc_runner_ended_at(other);
    return other->received_at < kept->received_at &&
           (other->removed || (ended && ended < kept->disk_kept_until - KEPT_DISK_TIME));
}

static bool has_data(const struct alloc_runner *ar)
{
    return ar->ctx.dir.path && alloc_data_exists(&ar->ctx.dir, &ar->ctx);
}

struct alloc_runner *alloc_runner_find_kept_disk(const struct alloc_runner *ar,
                                                 const struct alloc_runner *rival)
{
    struct alloc_runner *newest = NULL;
    list_for_each (it, &ar->allocs->all) {
        struct alloc_runner *kept = list_item(it, struct alloc_runner, node);
        if (kept == ar || !alloc_runner_keeps_disk(kept) ||
            !is_same_instance(kept->ctx.alloc, ar->ctx.alloc))
            continue;
        /* A rival that was stopped while it waited for the kept disk has no data of its own. */
        const bool wins = !rival || is_newer(kept, rival) || (!has_data(rival) && !has_data(ar));
        if (wins && alloc_data_exists(&kept->ctx.dir, &ar->ctx))
            rival = newest = kept;
    }
    return newest;
}
