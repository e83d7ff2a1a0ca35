// SPDX-License-Identifier: Apache-2.0
/* A test fixture that runs the leader's scheduling (`s`) on a state store (`f`) in virtual time
 * (`v`). Call leader_open(), apply commands, and advance the time with venv_run(). */
#pragma once
#include "server/controllers/scheduling.h"
#include "tests/unit/server/fixture.h"

struct leader {
    struct fx *f;
    struct venv v;
    struct scheduling *s;
};

void leader_open(struct leader *l);
void leader_close(struct leader *l);
/* Applies a command as its own log entry, alongside the entries that plans create. */
void leader_apply(struct leader *l, const struct command *c);
/* Works like leader_apply(), but returns the status of a refusal, or 0. */
int leader_try_apply(struct leader *l, const struct command *c);
