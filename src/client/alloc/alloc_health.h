// SPDX-License-Identifier: Apache-2.0
/* Is an allocation of a service healthy? All tasks must have run for min_healthy_time without a
 * restart, and with `health_check = "checks"` the checks of its services have passed for as long,
 * before healthy_deadline. Deployments go on by that, and so do drains. Pure. */
#pragma once
#include "client/alloc/alloc_fsm.h"

enum alloc_health { HEALTH_WAIT, HEALTH_GOOD, HEALTH_BAD };

struct health_times {
    nsec_t min_healthy_time, healthy_deadline; /* deadline: since the allocation was received */
    bool by_checks, by_people;                 /* by_people: `health_check = "manual"` */
};
/* Of the group's `update` block for a deployment, else of its `migrate` block. */
struct health_times alloc_health_times(const struct task_group *g, bool deployment);

/* passing_since: of its checks; 0: one does not pass; 1: there are none. ret_at: for HEALTH_WAIT,
 * when to ask again (wall clock). */
enum alloc_health alloc_health_decide(const struct alloc_fsm_task *tasks, size_t n,
                                      struct health_times times, nsec_t received_at,
                                      nsec_t passing_since, nsec_t now, nsec_t *ret_at);
