// SPDX-License-Identifier: Apache-2.0
/* Rebuilds the state of a stopped server from its Raft directory, for offline commands such as
 * `operator raft state`. It uses the same state machine as a running server. */
#pragma once
#include "raft/raft.h"
#include "state/state.h"

/* Loads the snapshot that `boot` names from the Raft directory into the empty `state`, and applies
 * the entries up to `last_index`. It fills boot->snap_config and writes no file. Returns -ERANGE if
 * that index lies before the snapshot or after the log, and another negative errno if something
 * cannot be read. */
int server_replay(const char *dir, struct raft_boot *boot, uint64_t last_index, struct state *state,
                  struct err *err);
