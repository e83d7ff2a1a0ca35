// SPDX-License-Identifier: Apache-2.0
/* How the leader looks after the servers: takes new ones in without a vote, gives them one once
 * they have been healthy for a while, follows changed addresses, removes what is gone. Pure: one
 * step at a time from what is seen now. */
#pragma once
#include "model/cluster.h"
#include "raft/types.h"

struct autopilot_row { /* a server, of the log's configuration or heard of */
    struct raft_server server;
    bool member;            /* of the configuration */
    const char *reached_at; /* the address where it answered just now; NULL: it does not */
    bool stranger;          /* belongs to another cluster, or is leaving: not to be taken in */
    bool dead;              /* silent for long */
    nsec_t healthy_since;   /* monotonic; 0: it is not healthy */
};

enum autopilot_what {
    AUTOPILOT_NOTHING,
    AUTOPILOT_ADD,
    AUTOPILOT_MOVE,
    AUTOPILOT_PROMOTE,
    AUTOPILOT_REMOVE,
};
struct autopilot_step {
    enum autopilot_what what;
    struct raft_server server; /* as it should be; of a removed one only the id counts */
    const char *why;
};
struct autopilot_step autopilot_next(const struct autopilot_config *c,
                                     const struct autopilot_row *rows, size_t n, nsec_t now);
