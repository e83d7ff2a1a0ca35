// SPDX-License-Identifier: Apache-2.0
/* Estimates the cost of applying a command, before the leader proposes it. Stored objects are
 * immutable, so a small command that changes a large object copies all of it. The function is
 * pure. */
#pragma once
#include "server/apply/command.h"
#include "state/state.h"

struct command_cost {
    const char *ns, *job_id; /* The affected job (borrowed), or NULL if there is none. */
    size_t bytes;
};

/* Estimates how much of a job and its related objects applying the command will copy. */
struct command_cost command_cost(const struct snap *snap, const struct command *c);
