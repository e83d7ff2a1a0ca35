// SPDX-License-Identifier: Apache-2.0
/* A fixture with a leader's scheduling on it, in virtual time. */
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
/* What happens to the state beside the plans gets its own entry, too. */
void leader_apply(struct leader *l, const struct command *c);
