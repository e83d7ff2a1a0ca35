// SPDX-License-Identifier: Apache-2.0
/* When a template is rendered again, and what its task is told of it. Pure. */
#pragma once
#include "model/job.h"

/* As the agent's configuration says; 0: not set. */
struct wait_limits {
    struct wait_config wait, bounds;
};
/* How long nothing may change before a template is rendered, and how long that may take. */
struct wait_config changes_wait(const struct template *t, const struct wait_limits *l);
/* When news that came between `first` and `last` are rendered. */
nsec_t changes_due(const struct wait_config *w, nsec_t first, nsec_t last);

/* What follows for the task from templates that changed, taken together. A restart is all of it:
 * the new process reads everything anew. */
struct change_plan {
    bool restart;
    uint64_t signals; /* See signal_bit(). */
    bool scripts;     /* those of the changed templates */
    bool at_once;     /* one of them does not wait for a turn */
    nsec_t splay;     /* the longest: it is done at a random time within that */
};
void changes_add(struct change_plan *p, const struct template *t);
static inline bool changes_say(const struct change_plan *p)
{
    return p->restart || p->signals || p->scripts;
}
/* When it is the allocation's turn, which needs no splay. */
static inline bool changes_take_turns(const struct change_plan *p)
{
    return changes_say(p) && !p->at_once;
}
