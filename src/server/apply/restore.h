// SPDX-License-Identifier: Apache-2.0
/* A saved state takes the place of the present one. It goes through the log in parts, so every
 * server replaces its state at the same entry, and nothing happens before the last part.
 *
 * Client agents, Nomad's too, and whoever follows the API remember indexes and take nothing older.
 * The state that was lost, perhaps with all servers, may have come to any index since the copy was
 * saved. So the restored one goes on from the time in milliseconds: no log grows faster than that
 * for long, and the next restore begins later still. */
#pragma once
#include "raft-io/raft_host.h"
#include "server/apply/fsm.h"
#include "state/image.h"

/* A whole state; any thread. Refused with text if it is damaged, or made of log entries newer than
 * `version`, which then some server could not read. */
struct state_reader *restore_read(struct raft_source *source, uint64_t version, struct err *err);

struct restoring { /* part of the replicated state, though never of a snapshot */
    struct state_reader *reader;
    struct uuid id;
    uint64_t next; /* part */
    nsec_t latest; /* the command's time of the last part */
};

/* Applies CMD_RESTORE. True: `st` was replaced; *ret_index is the index of that change. */
bool restore_apply(struct restoring *r, struct state *st, uint64_t index, const struct command *c,
                   struct fsm_result *res, uint64_t *ret_index);
/* Any other command, given to nobody: a restore whose parts no longer come is forgotten. */
void restore_lapse(struct restoring *r, const struct command *c);
void restore_forget(struct restoring *r);
