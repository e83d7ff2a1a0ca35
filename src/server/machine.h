// SPDX-License-Identifier: Apache-2.0
/* Connects Raft to the state store: it applies committed entries, and writes and installs
 * snapshots. */
#pragma once
#include "raft-io/raft_host.h"
#include "server/apply/restore.h"
#include "server/server_internal.h"

/* The Raft callbacks, whose context is a struct server. The host adds its own callback for
 * leadership changes. */
extern const struct raft_host_callbacks server_machine;

/* Returns the index of the last change to the state. After a restore it is ahead of the log. */
uint64_t machine_state_index(const struct machine *m);
/* Returns the restore whose parts are arriving through the log. Its `reader` is NULL if there is
 * none. */
struct restoring *machine_restore(struct machine *m);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct machine *machine_new(struct arena *a);
