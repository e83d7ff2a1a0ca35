// SPDX-License-Identifier: Apache-2.0
#include "rpc/peer_check.h"

#include "rpc/table.h"

void rpc_set_peer_check(struct rpc_table *t, const struct rpc_peer_check *pc)
{
    t->entrance = pc;
}

bool rpc_check_peer(struct rpc_table *t, struct rpc_call *call, const struct rpc_origin *origin)
{
    if (!t->entrance || t->entrance->check(t->entrance->ctx, call, origin) == 0)
        return true;
    call->code = 403;
    return false;
}

/* The capabilities of harmless reads. Those that expose the whole state or are reserved for agents
 * are not included. */
static const enum capability read_capabilities[] = {
    CAP_NONE,
    CAP_FILTERED,
    CAP_SIGNED_IN,
    CAP_AGENT_READ,
    CAP_NODE_READ,
    CAP_OPERATOR_READ,
    CAP_QUOTA_READ,
    CAP_PLUGIN_LIST,
    CAP_PLUGIN_READ,
    CAP_LICENSE_READ,
    CAP_READ_SERVICES,
    CAP_ANY_IN_NAMESPACE,
    CAP_LIST_JOBS,
    CAP_PARSE_JOB,
    CAP_READ_JOB,
    CAP_PLAN_JOB,
    CAP_READ_LOGS,
    CAP_READ_FS,
    CAP_READ_JOB_SCALING,
    CAP_CSI_READ_VOLUME,
    CAP_CSI_LIST_VOLUME,
    CAP_HOST_VOLUME_READ,
    CAP_LIST_SCALING_POLICIES,
    CAP_READ_SCALING_POLICY,
    CAP_LIST_VARIABLE,
    CAP_READ_NODE_POOL,
};

/* RPC_WRITE alone does not decide, because it also marks reads that the leader must handle. */
bool rpc_is_privileged(const struct rpc_method *m)
{
    size_t i = 0;
    if (cap_scope(m->capability) == CAP_SCOPE_CALLER && m->flags & RPC_WRITE)
        return true;
    while (i < ARRAY_LEN(read_capabilities) && read_capabilities[i] != m->capability)
        i++;
    return i == ARRAY_LEN(read_capabilities);
}
