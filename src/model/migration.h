// SPDX-License-Identifier: Apache-2.0
/* Provides pure predicates for allocations that migrate to another node: whether one must leave,
 * whether its replacement still needs its ephemeral disk, and how long a failing transfer is
 * retried. Servers, clients and the CLI share them, along with the status texts below. */
#pragma once
#include "model/alloc.h"
#include "model/deployment.h"
#include "model/ending.h"
#include "model/node.h"

/* The client_description of an allocation that is fetching its predecessor's data. */
#define ALLOC_TAKES_DATA "Takes over its data from another node"
/* The task event of a replacement that is held back begins with this text. */
#define ALLOC_AWAITS_PREVIOUS "Waiting for previous allocation"
#define ALLOC_AWAITS_DATA "Waits for the data"            /* The prefix of a task event. */
#define ALLOC_TRANSFER_FAILED "Cannot take over the data" /* The prefix of a task event. */
#define ALLOC_WITHOUT_DATA "Starts without the data"      /* The prefix of a task event. */
/* Keys in the details of a node's "drain complete" event. A key such as "volume db (0a1b2c3d)"
 * gives the reason why that volume stays. DRAIN_FAILED is "true" if data that should have moved is
 * still on the node. */
#define DRAIN_LEFT "volume "
#define DRAIN_FAILED "transfer_failed"
#define MOVE_RETRY_TIME (5 * NSEC_MIN)

/* Returns whether any task has ever started. If none has, the data that the allocation was to
 * receive may still be on the previous node. */
static inline bool alloc_has_started(const struct allocation *a)
{
    for (size_t i = 0; i < a->task_states.n; i++)
        if (((const struct task_state *)a->task_states.items[i].value)->started_at)
            return true;
    return false;
}

/* Returns whether an event since that time says that it lacks its data, and then has that text. */
static inline bool alloc_started_without_data(const struct allocation *a, nsec_t since,
                                              const char **ret)
{
    const struct task_state *t = a->task_states.n ? a->task_states.items[0].value : NULL;
    for (size_t i = 0; t && i < t->events.n; i++) {
        const struct task_event *e = t->events.items[i];
        *ret = e->display_message;
        if (e->time >= since && has_prefix(nonull(*ret), ALLOC_WITHOUT_DATA))
            return true;
    }
    return false;
}

/* Returns the text of a pending allocation's last event if its disk cannot be fetched, or NULL. */
static inline const char *alloc_transfer_error(const struct allocation *a)
{
    const struct task_state *t = a->task_states.n ? a->task_states.items[0].value : NULL;
    const struct task_event *e = t && t->events.n ? t->events.items[t->events.n - 1] : NULL;
    return e && a->client_status == ALLOC_PENDING &&
                   has_prefix(e->display_message, ALLOC_TRANSFER_FAILED)
               ? e->display_message
               : NULL;
}

/* Returns the time of the first failure, which such an error states, or 0. Neither progress between
 * two failed attempts nor a restart of the agent changes it. */
static inline nsec_t transfer_error_time(const char *error)
{
    const char *label = " since ", *begin = strstr(error, label);
    const char *end = begin ? strstr(begin += strlen(label), ": ") : NULL;
    nsec_t since;
    return end && time_parse_rfc3339(str_n(begin, (size_t)(end - begin)), &since) == 0 ? since : 0;
}

/* The allocation must have a transfer error. The client's clock may be ahead. */
static inline nsec_t alloc_transfer_failing_since(const struct allocation *a)
{
    const nsec_t since = transfer_error_time(alloc_transfer_error(a));
    return since ? MIN(since, a->modify_time) : a->modify_time;
}

/* Returns whether a drain or `alloc stop` has requested a replacement. */
static inline bool alloc_should_migrate(const struct allocation *a)
{
    return a->desired_transition && a->desired_transition->migrate == 1;
}

static inline enum migrate_mode alloc_migrate_mode(const struct allocation *a)
{
    return alloc_should_migrate(a) ? (enum migrate_mode)a->desired_transition->migrate_mode
                                   : MIGRATE_NOW;
}

/* Returns whether it has stopped in order to migrate. The cancellation of a drain withdraws its
 * marks, also from what a plan is about to stop. */
static inline bool alloc_has_left(const struct allocation *x)
{
    return alloc_terminal(x) && (alloc_should_migrate(x) || alloc_stop_reason(x) == STOP_MIGRATING);
}

/* Returns whether the allocation has ended although the servers want it to run, without a failure.
 * A service does that if a restore has brought back an allocation that its client has stopped. */
static inline bool alloc_was_cut_short(const struct allocation *x)
{
    return x->desired_status == ALLOC_RUN && x->client_status == ALLOC_COMPLETE;
}

/* Returns whether the allocation is unhealthy or has failed, and has not been replaced. */
static inline bool alloc_has_gone_wrong(const struct allocation *a)
{
    return a->desired_status == ALLOC_RUN && uuid_is_zero(&a->next_allocation) &&
           (a->client_status == ALLOC_FAILED || health_is_bad(a->deployment_status));
}

/* Returns 0 if it may stay, 1 if it leaves once it can be replaced, and 2 if it leaves at once. */
static inline int alloc_urgency_to_leave(const struct allocation *a)
{
    return !alloc_should_migrate(a) ? 0 : alloc_migrate_mode(a) == MIGRATE_NOW ? 2 : 1;
}

/* Returns whether the allocation runs only until its replacement is healthy. Meanwhile its name and
 * its place in the group's count belong to the replacement. */
static inline bool alloc_is_handing_over(const struct allocation *a)
{
    return !alloc_terminal(a) && alloc_migrate_mode(a) == MIGRATE_START_FIRST;
}

static inline bool alloc_handover_has_begun(const struct allocation *x)
{
    return alloc_is_handing_over(x) && !uuid_is_zero(&x->next_allocation);
}

/* Returns whether the allocation is about to stop, whatever becomes of its move. */
static inline bool alloc_is_about_to_leave(const struct allocation *x)
{
    return alloc_should_migrate(x) &&
           (alloc_migrate_mode(x) <= MIGRATE_WITHIN_LIMIT || alloc_handover_has_begun(x));
}

/* Clients find a new leader, or notice a restore, and report within this time. */
#define CLIENT_REPORT_TIME NSEC_MIN

/* Returns whether a failed allocation is to be replaced at once, whatever its policy says. */
static inline bool alloc_is_forced(const struct allocation *a)
{
    return a->desired_transition && a->desired_transition->force_reschedule == 1;
}

/* Returns whether a drain or a user has requested the replacement of a running or failed
 * allocation. */
static inline bool alloc_should_leave(const struct allocation *a)
{
    return alloc_should_migrate(a) || (a->client_status == ALLOC_FAILED && alloc_is_forced(a));
}

/* Returns whether the allocation's group sets ephemeral_disk.migrate. */
static inline bool alloc_wants_data(const struct allocation *a)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    return g && g->ephemeral_disk && g->ephemeral_disk->migrate;
}

/* Returns whether the group asks for no replacement while a node is out of contact. */
static inline bool group_forbids_replacement(const struct task_group *g)
{
    return g->disconnect ? g->disconnect->replace == 0 : g->prevent_reschedule_on_lost;
}

/* Returns whether the allocation is terminal or disconnected and no task is known to have started.
 * Its replacement must then take the data from an earlier allocation. */
static inline bool alloc_never_ran(const struct allocation *a)
{
    return (alloc_terminal(a) || a->client_status == ALLOC_UNKNOWN) && !alloc_has_started(a);
}

/* Returns whether the allocation may still have to fetch its instance's disk from that node. */
static inline bool alloc_awaits_data_from(const struct allocation *x, const struct uuid *node)
{
    return x && alloc_wants_data(x) && !alloc_terminal(x) && !uuid_eq(&x->node_id, node) &&
           x->client_status == ALLOC_PENDING &&
           (isempty(x->client_description) || streq(x->client_description, ALLOC_TAKES_DATA));
}

/* Returns when the node's drain expires: INT64_MAX if never, and 0 if there is none. */
static inline nsec_t node_drain_deadline(const struct node *n)
{
    const struct drain_strategy *d = n->drain;
    return !d || d->deadline < 0 ? 0 : d->force_deadline ?: INT64_MAX;
}

/* Returns whether the node is draining and the deadline has not passed. */
static inline bool drain_has_time(const struct node *n, nsec_t now)
{
    return now < node_drain_deadline(n);
}

/* Returns whether to give up a transfer that has been failing since `since` (0 if it is not
 * failing). It is retried until the node_drain_deadline() of the source, and for at least
 * MOVE_RETRY_TIME. */
static inline bool move_has_timed_out(nsec_t drain_deadline, nsec_t since, nsec_t now)
{
    return since && now >= since + MOVE_RETRY_TIME && now >= drain_deadline;
}

/* Returns whether the drain is forced or its deadline has passed. */
static inline bool drain_is_expired(const struct drain_strategy *d, nsec_t now)
{
    return d->deadline < 0 || (d->force_deadline && d->force_deadline <= now);
}

/* Returns whether the allocation's node went down during its drain, which is still going on. */
static inline bool alloc_was_lost_in_drain(const struct allocation *x, const struct node *n)
{
    return n && n->drain && alloc_stop_reason(x) == STOP_LOST &&
           x->stop_time > n->drain->started_at;
}

/* Returns whether the drain keeps a service running while that has nowhere to go. On a machine that
 * is shutting down, this would only delay its return. */
static inline bool drain_keeps_services(const struct drain_strategy *d)
{
    return !d->until_start && d->allows_downtime != 1;
}

/* Returns whether a drain still waits for its node to do something. It outlasts an outage, unless
 * the node was down already when it began. */
static inline bool drain_awaits_node(const struct node *n, nsec_t now)
{
    return drain_has_time(n, now) &&
           (n->status == NODE_READY || (drain_keeps_services(n->drain) &&
                                        n->status_updated_at * NSEC_SEC > n->drain->started_at));
}

/* An operator who sets the drain again has probably repaired what had failed before that time. The
 * node may be NULL. */
static inline bool drain_is_newer(const struct node *n, nsec_t time)
{
    return time <= (n && n->last_drain ? n->last_drain->updated_at : 0);
}
