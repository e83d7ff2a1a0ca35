// SPDX-License-Identifier: Apache-2.0
/* Connects Raft to the state store: it applies committed entries, and writes and installs
 * snapshots. */
#pragma once
#include "raft-io/raft_host.h"
#include "server/apply/restore.h"
#include "server/server_internal.h"

/* The log's state machine, for a struct server. Whoever hosts it says what a change of leader does.
 */
extern const struct raft_host_callbacks server_machine;

/* Returns the index of the last change to the state. After a restore it is ahead of the log. */
uint64_t machine_state_index(const struct machine *m);
/* Returns the restore whose parts are arriving through the log. Its `reader` is NULL if there is
 * none. */
struct restoring *machine_restore(struct machine *m);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct machine *machine_new(struct arena *a);
