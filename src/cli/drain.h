// SPDX-License-Identifier: Apache-2.0
/* The parts of `node drain`. */
#pragma once
#include "base/vec.h"
#include "cli/internal.h"

/* The exit code when a service is down after a drain, or has no place in a dry run. */
enum { DRAIN_EXIT_NO_PLACE = 2 };

/* --- drain_plan.c --- */

/* Prints what that drain would do, and returns the exit code. */
int drain_dry_run(struct cli *c, const struct node *n, struct drain_strategy *strategy);
/* Adds a text for each volume that a job needs and that cannot leave the draining node. Returns
 * whether there is certainly none, which is not known if the token may not plan a drain. */
bool drain_add_held_volumes(struct cli *c, const struct uuid *node,
                            const struct drain_strategy *strategy, struct strs *out);

/* --- drain_text.c --- */

/* Returns a text such as `job "web"`, which also names a namespace other than the default. */
const char *drain_job_text(struct cli *c, const char *ns, const char *job_id);
/* Returns a text such as `group "app" of job "web"`. */
const char *drain_group_text(struct cli *c, const char *ns, const char *job_id, const char *group);
/* Returns a text such as ` (job "web")`, to be put behind a line about the allocation. */
const char *drain_job_suffix(struct cli *c, const struct allocation *a);
/* Returns why a blocked evaluation found no node, by task group. The map may be empty. */
struct omap drain_placement_failures(struct cli *c, const struct evaluation *blocked);

/* --- drain_waits.c --- */

/* Returns a text for each job of a draining node that has no room elsewhere, with the reason, and
 * one for each service that is kept running, batch job, volume and disk that the drain waits for.
 * `strategy` is NULL if it is not known. */
struct strs drain_waits(struct cli *c, const struct objs *allocs,
                        const struct drain_strategy *strategy);
/* Returns texts about the data that are still on their way from the node. */
struct strs drain_moves(struct cli *c, const char *node_id);
/* Returns texts about the data that a complete drain has left on the node. *ret_failed is set if
 * some of them should have left. */
struct strs drain_left(struct cli *c, const struct node *n, bool *ret_failed);

/* --- drain_services.c --- */

/* A task group of a service job that had an instance on the drained node. */
struct drained_service {
    const char *ns, *job_id, *group;
    const struct task_group *last_seen; /* It is the group in that instance's version, or NULL. */
    uint64_t job_create_index;          /* It tells a purged job from a later one of its name. */
};
struct drained_services {
    struct arena *arena; /* It holds the texts, and is borrowed. */
    VEC(struct drained_service) all;
};

/* Remembers the services among a node's allocations that still run, or that a drain has stopped
 * which began at `since`. That time is 0 as long as it is not known. */
void drained_services_note(struct drained_services *s, const struct objs *allocs, nsec_t since);

bool drain_group_names_volume(const struct task_group *g, const char *name);

/* Adds a text for each service that stays on the node because its other instances are down. */
void drained_services_add_blocked(struct cli *c, const struct objs *allocs, struct strs *out);

enum service_state {
    SERVICE_UP,       /* An instance runs, or none is wanted. */
    SERVICE_SHORT,    /* An instance runs, but others have no place. */
    SERVICE_STARTING, /* No instance runs yet, but one is being placed or started. */
    SERVICE_DOWN,
};
struct service_verdict {
    enum service_state state;
    const char *text; /* It is a line for the operator, or NULL for SERVICE_UP. */
};
/* Finds out how the service is after the drain of `n`. The caller has waited for `waited` so far,
 * and a service that has been starting for too long is down. Returns 0, or non-zero with c->err. */
int drained_service_check(struct cli *c, const struct node *n, const struct drained_service *s,
                          nsec_t waited, struct service_verdict *ret);
