// SPDX-License-Identifier: Apache-2.0
/* Finds the host volumes that an allocation uses. model/volume.h declares these functions. */
#include "model/alloc.h"
#include "model/volume.h"

const struct omap *alloc_volume_requests(const struct allocation *a)
{
    static const struct omap none;
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    return g ? &g->volumes : &none;
}

const struct volume_request *volume_use_of(const struct allocation *x, const char *name)
{
    return x->job ? volume_find_request(job_find_group(x->job, x->task_group), x->name, name)
                  : NULL;
}

bool alloc_mounts(const struct allocation *x, const char *ns, const char *name)
{
    return streq(x->ns, ns) && volume_use_of(x, name);
}
