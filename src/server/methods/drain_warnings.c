// SPDX-License-Identifier: Apache-2.0
#include "server/methods/drain_warnings.h"

#include "base/buf.h"
#include "model/csi.h"
#include "model/orphans.h"
#include "sched/rules/csi_claims.h"
#include "state/csi.h"

static bool controller_stays(const struct snap *snap, const struct drain_strategy *d,
                             const struct csi_instance *controller)
{
    const struct allocation *x = state_get_alloc(snap, &controller->alloc_id);
    return x && x->job &&
           (x->job->type == JOB_SYSTEM ? d->ignore_system_jobs : csi_plugin_stays(snap, d, x));
}

void drain_add_warnings(const struct snap *snap, const struct node *n,
                        const struct drain_strategy *d, struct buf *out)
{
    if (node_has_orphans(n))
        buf_printf(out, "%s" NODE_ORPHANS_WARNING, out->n ? " " : "", UUID_Z(&n->id));
    for (size_t i = 0; i < n->csi_controllers.n; i++) {
        const char *id = n->csi_controllers.items[i].key;
        const struct csi_instance *x = node_healthy_csi_instance(n, CSI_CONTROLLER, id);
        if (x && !controller_stays(snap, d, x) && !state_has_other_csi_controller(snap, n, id))
            buf_printf(out,
                       "%sThis node has the last healthy controller of CSI plugin \"%s\". Once it "
                       "stops, no volume can be created, attached or detached until another runs.",
                       out->n ? " " : "", id);
    }
}
