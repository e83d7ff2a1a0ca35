// SPDX-License-Identifier: Apache-2.0
/* Connects Raft (raft-io/raft_host.h) to the state store. Its callbacks pass committed log entries
 * to the state machine (apply/fsm.h), and write and install snapshots. */
#pragma once
#include "raft-io/raft_host.h"
#include "server/apply/restore.h"
#include "server/server_internal.h"

/* The Raft callbacks, whose context is a struct server. The code that starts Raft adds its own
 * callback for leadership changes. */
extern const struct raft_host_callbacks server_machine;

/* Implements `propose` of the environment (controllers/env.h), whose owner is a struct server. */
int machine_propose(struct server_env *env, const void *bytes, size_t n, env_proposed_cb cb,
                    void *ctx);

/* Returns the index of the last change to the state. After a snapshot restore, state indexes are
 * higher than Raft's log indexes (apply/restore.h). */
uint64_t machine_state_index(const struct machine *m);
/* Returns the state of an operator's snapshot restore, whose data arrives in several log entries.
 * Its `reader` is NULL if no restore is in progress. */
struct restoring *machine_restore(struct machine *m);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct machine *machine_new(struct arena *a);
