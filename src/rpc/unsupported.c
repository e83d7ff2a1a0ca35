// SPDX-License-Identifier: Apache-2.0
/* Lists Nomad's RPC methods that are not implemented, with the feature to name in the error. A name
 * that ends with a dot is a prefix. */
#include "rpc/rpc.h"

static const struct {
    const char *method, *what;
} absent[] = {
#define CSI_PEERS "CSI together with the agents of Nomad"
#define INNER "calls that Nomad's servers of one region make to each other"
    {"Eval.Dequeue", INNER},
    {"Eval.Ack", INNER},
    {"Eval.Nack", INNER},
    {"Eval.Update", INNER},
    {"Eval.Create", INNER},
    {"Eval.Reblock", INNER},
    {"Eval.Reap", INNER},
    {"Plan.Submit", INNER},
    {"Deployment.Reap", INNER},
    {"Alloc.UpdateDesiredTransition", INNER},
    {"Status.RaftStats", INNER},
    {"ACL.", "access control"},
    {"Keyring.Get", INNER},
    {"Keyring.Update", INNER},
    {"ClientCSI.", CSI_PEERS},
    {"CSI.", CSI_PEERS},
    {"CSIVolume.", CSI_PEERS},
    {"CSIPlugin.", CSI_PEERS},
    {"ClientHostVolume.", "volumes"},
    {"Deployment.", "deployments together with regions of Nomad Enterprise"},
    {"Job.BatchDeregister", "stopping several jobs at once"},
    {"Node.BatchDeregister", "purging several nodes at once"},
    {"Agent.Profile", "profiles of the agent"},
    {"Agent.Host", "the host of another agent"},
    {"Operator.SnapshotRestore", "restoring a state through another region"},
    {"Operator.UpgradeCheckVaultWorkloadIdentity", "vault"},
};

const char *rpc_absent(const char *method)
{
    for (size_t i = 0; i < ARRAY_LEN(absent); i++) {
        size_t n = strlen(absent[i].method);
        if (absent[i].method[n - 1] == '.' ? strncmp(method, absent[i].method, n) == 0
                                           : streq(method, absent[i].method))
            return absent[i].what;
    }
    return NULL;
}
