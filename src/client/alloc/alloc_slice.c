// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_slice.h"

#include <errno.h>
#include <stdio.h>

int alloc_slice_ensure(struct alloc_runner *ar, bool sets_limits, units_done_cb cb, void *user,
                       struct err *err)
{
    struct unit_name name = unit_name_slice(&ar->ctx.id);
    cleanup_free char *description = NULL;
    struct unit_spec spec = UNIT_SPEC_INIT;
    struct uuid_text node = uuid_text(&ar->ctx.env->node_id);
    if (asprintf(&description, "nomad allocation %s of node %s", nonull(ar->ctx.alloc->name),
                 node.z) < 0)
        return -ENOMEM;
    spec.name = name.z;
    spec.description = description;
    spec.node_id = node.z;
    spec.limits_best_effort = true;
    if (sets_limits)
        ar->allocs->ops->slice_limits(ar, &spec.limits);
    return units_ensure_slice(ar->ctx.env->units, &spec, cb, user, err);
}
