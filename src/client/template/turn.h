// SPDX-License-Identifier: Apache-2.0
/* Tasks that hear of changed templates in turns with the group's other allocations, as the servers
 * say it (server/duties/turns.h). An allocation asks once for all of its tasks, and gives its turn
 * back when it is well again. */
#pragma once
#include "client/alloc/alloc_runner.h"

enum turn_step {
    TURN_RESTS,
    TURN_ASKS, /* anew */
    TURN_COMES,
    TURN_ENDS, /* the next one's may begin */
};

struct turn_facts {
    bool wanted;    /* a task waits for it */
    bool begins;    /* a task is about to use it */
    bool well;      /* all tasks, and for long enough */
    uint64_t given; /* by the servers; 0: none */
};
/* Pure. */
enum turn_step turn_next(const struct own_turn *t, const struct turn_facts *f);

/* After each deferred pass. */
void turn_look(struct alloc_runner *ar);
/* What the servers should know of it; NULL: nothing. -ENOMEM. */
int turn_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret);
void turn_forget(struct alloc_runner *ar);
