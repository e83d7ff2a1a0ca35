// SPDX-License-Identifier: Apache-2.0
/* A restored snapshot does not know the allocations that were placed after it was saved, so they
 * stop. One with a sticky or migrating disk has the newest data of its instance, and often the only
 * copy. Its directory is therefore kept for a day, and the next allocation of that name on this
 * node takes the disk over. */
#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_runner.h"

#define KEEP_TIME (24 * NSEC_HOUR)

void alloc_runner_keep_disk(struct alloc_runner *ar, nsec_t restored_at)
{
    const int32_t type = ar->home.alloc->job->type;
    if ((type != JOB_SERVICE && type != JOB_SYSTEM) || ar->home.alloc->create_time >= restored_at ||
        now_wall() - KEEP_TIME >= restored_at || !alloc_runner_takes_data(ar) ||
        !alloc_runner_has_begun(ar) || alloc_is_canary(ar->home.alloc))
        return;
    ar->disk_kept_until = now_wall() + KEEP_TIME;
    log_warn("client",
             "the ephemeral disk of allocation %s (%s) is kept for 24 hours in %s, or until the "
             "next allocation of that name on this node takes it over",
             UUID_Z(&ar->home.id), nonull(ar->home.alloc->name), ar->home.dir.path);
}

bool alloc_runner_keeps_disk(const struct alloc_runner *ar)
{
    return ar->removed && !ar->destroying && !ar->data_taken && now_wall() < ar->disk_kept_until;
}

struct alloc_runner *alloc_runner_find_kept_disk(const struct alloc_runner *heir)
{
    const struct allocation *own = heir->home.alloc;
    struct alloc_runner *newest = NULL;
    list_for_each (it, &heir->allocs->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        const struct allocation *x = ar->home.alloc;
        if (ar != heir && alloc_runner_keeps_disk(ar) && streq(x->name, own->name) &&
            streq(x->ns, own->ns) && streq(x->job_id, own->job_id) &&
            x->job_create_index == own->job_create_index && !alloc_is_canary(own) &&
            (!newest || newest->home.alloc->create_index < x->create_index) &&
            alloc_data_is_there(&ar->home.dir, &heir->home))
            newest = ar;
    }
    return newest;
}
