// SPDX-License-Identifier: Apache-2.0
#include "server/methods/drain_warnings.h"

#include "base/buf.h"
#include "model/csi.h"
#include "model/orphans.h"
#include "sched/rules/csi_claims.h"
#include "state/csi.h"

static bool has_other_controller(const struct snap *snap, const struct node *drained,
                                 const char *plugin_id)
{
    struct state_iter it;
    state_nodes_with_csi_plugins(&it, snap);
    for (const struct node *n; (n = state_next(&it));)
        if (!n->drain && !uuid_eq(&n->id, &drained->id) &&
            node_healthy_csi_instance(n, CSI_CONTROLLER, plugin_id))
            return true;
    return false;
}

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
        if (x && !controller_stays(snap, d, x) && !has_other_controller(snap, n, id))
            buf_printf(out,
                       "%sThis node has the last healthy controller of CSI plugin \"%s\". Once it "
                       "stops, no volume can be created, attached or detached until another runs.",
                       out->n ? " " : "", id);
    }
}
