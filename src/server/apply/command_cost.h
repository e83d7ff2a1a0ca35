// SPDX-License-Identifier: Apache-2.0
/* Stored objects are immutable, so a small command that changes a large one copies all of it. */
#pragma once
#include "server/apply/command.h"
#include "state/state.h"

struct command_cost {
    const char *ns, *job_id; /* They are borrowed, and NULL if the command changes no job. */
    size_t bytes;
};

/* Estimates how much of a job and its related objects applying the command will copy. */
struct command_cost command_cost(const struct snap *snap, const struct command *c);
