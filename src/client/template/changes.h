// SPDX-License-Identifier: Apache-2.0
/* The rules for changed templates: when a template is rendered again (its `wait` block), and how
 * its task is notified (`change_mode` and `splay`). The functions are pure. */
#pragma once
#include "model/job.h"

/* The default wait and its bounds in the agent's configuration. 0 means not set. */
struct wait_limits {
    struct wait_config wait, bounds;
};
/* Returns the template's effective wait. `min` is how long its inputs must be quiet before it is
 * rendered, and `max` is the longest total delay. */
struct wait_config changes_wait(const struct template *t, const struct wait_limits *l);
/* Returns when to render, given the times of the first and last changes since the previous
 * rendering. */
nsec_t changes_due(const struct wait_config *w, nsec_t first, nsec_t last);

/* The combined notification for all changed templates of a task. A restart replaces signals and
 * scripts, because the new process reads all files again. */
struct change_plan {
    bool restart;
    uint64_t signals; /* See signal_bit(). */
    bool scripts;     /* The changed templates have change scripts to run. */
    bool at_once;     /* At least one template is not `rolling`, so no restart slot is awaited. */
    nsec_t splay;     /* The longest splay. The task is notified at a random time within it. */
};
/* Adds a changed template to a plan, which starts zeroed. */
void changes_add(struct change_plan *p, const struct template *t);
static inline bool changes_need_notice(const struct change_plan *p)
{
    return p->restart || p->signals || p->scripts;
}
/* Returns whether the notification waits for a restart slot (restart_slot.h), in which case there
 * is no splay. */
static inline bool changes_need_slot(const struct change_plan *p)
{
    return changes_need_notice(p) && !p->at_once;
}
