// SPDX-License-Identifier: Apache-2.0
/* Lists the server's RPC endpoints. Each one is the method table of a file in server/methods. A
 * server registers all of them when it starts; tests register only those that they need. */
#pragma once
#include "rpc/rpc.h"

/* clang-format off */
#define SERVER_ENDPOINTS(X)                                                                        \
    X(alloc) X(auth) X(deployment) X(deployment_change) X(eval) X(event) X(gossip) X(identity)     \
    X(job) X(job_change) X(keyring) X(launch) X(members) X(node) X(one_time) X(operator) X(quota)  \
    X(rebalance) X(csi_claim) X(csi_external) X(csi_read) X(csi_volume)                            \
    X(raft) X(role) X(scaling) X(search) X(service) X(snapshot) X(status) X(system) X(token)       \
    X(node_event) X(variable) X(volume) X(volume_claim) X(setup) X(enroll) X(diagnosis)    \
    X(instance) X(move)
/* clang-format on */

#define DECLARE(name) extern const struct rpc_endpoint name##_endpoint;
SERVER_ENDPOINTS(DECLARE)
#undef DECLARE

struct server;
/* Creates the feed that event_endpoint serves, if the event stream is enabled. Returns 0 or
 * -ENOMEM. */
int server_new_events(struct server *s);

extern struct rpc_endpoint object_endpoint; /* Built from model/kinds.def before main() runs. */
