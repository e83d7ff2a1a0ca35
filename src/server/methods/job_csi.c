// SPDX-License-Identifier: Apache-2.0
/* Constrains groups with a CSI plugin to the agents that follow our claims. A volume's users need
 * no constraint, because they are placed beside its plugin. */
#include "model/csi.h"
#include "server/methods/job_endpoint.h"
#include "server/server_internal.h"

int server_prepare_csi(struct server *s, struct arena *a, struct job *j, struct strs *errors)
{
    const struct constraint c = {.ltarget = "${attr." CSI_ATTRIBUTE "}", .operand = "is_set"};
    int r = 0;
    for (size_t i = 0; r == 0 && !errors->n && i < j->task_groups.n; i++) {
        struct task_group *g = j->task_groups.items[i];
        if (s->env->command_version < CSI_FORMAT &&
            (group_has_csi_plugin(g) || group_has_csi_volume(g)))
            r = strs_add(a, errors, "CSI plugins and volumes need all servers to be upgraded");
        else if (group_has_csi_plugin(g))
            r = server_set_constraint(a, g, c, true);
    }
    return r;
}
