// SPDX-License-Identifier: Apache-2.0
/* Helpers for `node drain` (node_drain.c). They preview a drain, explain what a running drain is
 * waiting for, and check afterwards that the affected services run elsewhere. The functions make
 * blocking API requests, and the messages they return are allocated from the command's arena. */
#pragma once
#include "base/vec.h"
#include "cli/internal.h"

/* The exit code when a service is down after a drain, or cannot be placed in a dry run. */
enum { DRAIN_EXIT_UNPLACED = 2 };

/* --- drain_plan.c --- */

/* Prints what draining the node with `strategy` would do, and returns the exit code. */
int drain_dry_run(struct cli *c, const struct node *n, struct drain_strategy *strategy);

/* --- drain_text.c --- */

/* Returns a text such as `job "web"`, which also names a namespace other than the default. */
const char *drain_job_text(struct cli *c, const char *ns, const char *job_id);
/* Returns a text such as `group "app" of job "web"`. */
const char *drain_group_text(struct cli *c, const char *ns, const char *job_id, const char *group);
/* Returns a suffix such as ` (job "web")` for a message about the allocation. */
const char *drain_job_suffix(struct cli *c, const struct allocation *a);
/* Returns why a blocked evaluation found no node, by task group. The map may be empty. */
struct omap drain_placement_failures(struct cli *c, const struct evaluation *blocked);

/* --- drain_waits.c --- */

/* Returns messages that explain why a drain is still running: one for each move that is stuck, for
 * each job whose stopped instances cannot be placed, and for the batch jobs and ephemeral disks
 * that it waits for. `allocs` are the node's allocations. `moves` is NULL if the servers keep none.
 */
struct strs drain_wait_reasons(struct cli *c, const struct objs *allocs, const struct objs *moves,
                               const struct drain_strategy *strategy);
/* Appends a message for each cause of the drain's delay that concerns a CSI volume, and for each
 * conflict of a host volume that the node holds or that its drain has moved. */
void drain_add_diagnosed_waits(struct cli *c, const char *node_id, struct strs *out);
/* Reads only the messages about those conflicts. Returns as api_get_list(). */
int drain_read_conflicts(struct cli *c, const char *node_id, struct strs *ret);
/* Returns a message for each volume and ephemeral disk that is still migrating from the node,
 * unless one of `moves` has turned back with it. With `has_progress`, it leaves out the task events
 * that only count bytes. */
struct strs drain_migrations(struct cli *c, const char *node_id, const struct objs *moves,
                             bool has_progress);
/* The data that a completed drain has left on the node. */
struct drain_leftovers {
    struct strs messages;
    bool has_failed;       /* A migration was tried, and has failed. */
    bool has_waiting_disk; /* The drain has stopped an instance whose disk had nowhere to go. */
};
struct drain_leftovers drain_leftovers(struct cli *c, const struct node *n);

/* --- drain_services.c --- */

/* A task group of a service job that had an instance on the drained node. */
struct drained_service {
    const char *ns, *job_id, *group;
    const struct task_group *last_seen; /* The group in that instance's job version, or NULL. */
    uint64_t job_create_index;          /* Distinguishes a purged job from a new one with its ID. */
    struct strs old_groups;             /* It has the names of all groups in that version. */
};
/* The services affected by a drain. The caller sets `arena`, and frees `all` with vec_free(). */
struct drained_services {
    struct arena *arena; /* Borrowed arena for the entries' strings and groups. */
    VEC(struct drained_service) all;
};

/* Records the services among a node's allocations that still run, that were stopped by the drain
 * that began at `since`, or whose move has lasted until then. Pass 0 while that time is unknown. */
void drained_services_record(struct drained_services *s, const struct objs *allocs,
                             struct objs moves, nsec_t since);

/* Appends a message for each service of `allocs` whose other instances are down. */
void drained_services_add_blocked(struct cli *c, const struct objs *allocs, struct strs *out);

enum service_state {
    SERVICE_UP,       /* An instance runs, or none is wanted. */
    SERVICE_SHORT,    /* An instance runs, but others cannot be placed. */
    SERVICE_STARTING, /* No instance runs yet, but one is being placed or started. */
    SERVICE_DOWN,
};
struct service_report {
    enum service_state state;
    const char *text; /* A message for the operator, or NULL for SERVICE_UP. */
};
/* Determines the state of a service after node `n` was drained. `waited` is how long the caller has
 * been polling; a service that takes too long to start counts as down. Returns 0, or non-zero with
 * c->err set. */
int drained_service_check(struct cli *c, const struct node *n, const struct drained_service *s,
                          nsec_t waited, struct service_report *ret);
