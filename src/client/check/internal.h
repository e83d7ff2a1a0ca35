// SPDX-License-Identifier: Apache-2.0
/* The private state of the health checks (checks.h). `struct checks` is the node's, each allocation
 * has a `struct alloc_checks`, and that owns a `struct check` for each check of its registered
 * services. Use them only on the event loop. */
#pragma once
#include "client/check/checks.h"
#include "client/check/probe_thread.h"
#include "client/check/script.h"
#include "client/env/slot.h"
#include "consul/sync.h"
#include "consul/service.h"

#define CHECK_ID_SIZE 65 /* 64 hex digits and a NUL. */

struct check_namespace {
    struct probe_thread *thread; /* NULL until its first probe. */
    struct checks *all;
    size_t n_allocs;
    struct client_timer *idle_timer; /* It exists while no allocation uses the thread. */
    char name[];
};

struct checks {
    struct client_env *env;
    struct map namespaces; /* name -> check_namespace */
    struct consul_sync *consul;
    bool has_consul;     /* False on a node that has never had Consul. */
    struct list polling; /* The checks that wait for their status from Consul. */
};

/* The checks of one allocation, stored in alloc_runner.checks. */
struct alloc_checks {
    struct checks *all;
    struct check_namespace *ns;
    struct alloc_runner *ar;
    struct arena *arena;   /* Owns the service instances that the checks borrow. */
    struct list list;      /* The checks, linked by check.node. */
    struct map by_service; /* service_instance.id -> its first check */
    uint64_t input_hash;   /* A hash of the inputs from which the list was built. */
    bool unrecorded;       /* A status has changed since checks_save(). */
    /* These limit how often a changing output is reported. The time is monotonic. */
    nsec_t report_at, report_delay;
    bool has_new_output;
};

/* The state of the tasks that a check is about. */
struct check_subject {
    /* The wall-clock time when the last of them started, or 0 if they are not running. */
    nsec_t started;
    /* The start of check_restart's grace period. While it is 0, no failure counts. */
    nsec_t grace_from;
    bool may_run; /* The check runs: something has started, and is not being stopped. */
    bool is_paused;
    bool is_restarting; /* A template, a new token or a user has asked for a restart. */
};

struct check {
    struct list node, poll_node;
    struct check *next_of_service; /* NULL for the last check of its service. */
    struct alloc_checks *parent;
    struct task_runner *tr;    /* The task that owns the service, or NULL for the group. */
    struct task_runner *about; /* The task that owns it or that it names, or NULL. */
    const struct service_instance *instance;
    const struct service_check *check; /* The interpolated `check` block. */
    char id[CHECK_ID_SIZE];
    struct check_subject subject;
    struct check_target target;
    const char *problem; /* Why the check cannot be run, or NULL. */

    struct client_timer *timer;
    struct slot *slot; /* Held or awaited for the probe. */
    struct probe_request *probe;
    struct check_script *script; /* `probe` or `script` is set while a run is in progress. */
    nsec_t polled_at;   /* The monotonic time since which it has waited for a poll of Consul. */
    nsec_t due;         /* The monotonic time of the next run. */
    bool in_consul;     /* The check belongs to a Consul service. */
    bool run_by_consul; /* Otherwise this agent runs it. */
    /* As in Nomad, a script runs as soon as its task has started or is updated in place. That run
     * comes before `due`, and does not count for check_restart. */
    bool runs_early;

    struct check_state state;
    bool has_result;         /* The status comes from a result, not just from initial_status. */
    bool awaits_pass;        /* The check has not passed since its task started. */
    bool is_starting;        /* The service's phase is REGISTRATION_STARTING. */
    nsec_t restarting_until; /* The wall-clock time when REGISTRATION_RESTARTING ends, or 0. */
    nsec_t time_to_pass;     /* The time from its task's start to its first pass. */
    /* Until this monotonic time, Consul's result may be that of an earlier process. */
    nsec_t distrust_until;
    struct check_restarts restarts;
    nsec_t
        passing_since; /* The wall-clock time since which it has let a deployment continue, or 0. */
    nsec_t at; /* The wall-clock time of the last result, or else of the check's creation. */
    int http_status;
    char *text; /* The last output, or NULL. */
};

/* Returns the first check of the service with this instance ID, or NULL. */
static inline const struct check *check_first_of_service(const struct alloc_runner *ar,
                                                         const char *id)
{
    return ar->checks ? map_get(&ar->checks->by_service, str_of(id)) : NULL;
}

/* Starts running the check at its interval (check_run.c). */
void check_begin(struct check *c);
/* Cancels the run in progress, and begins again as after a start. */
void check_restart_runs(struct check *c);
struct check *check_free(struct check *c); /* Accepts NULL and returns NULL. */

/* Sets the timer for the next run, which is due at `c->due`. */
void check_schedule(struct check *c, nsec_t now);
/* Handles the outcome of a run and schedules the next. This is a check_done_cb. */
void check_run_done(void *check, const struct check_outcome *f);
/* Applies an outcome to the status, without counting it for check_restart. */
void check_apply_outcome(struct check *c, const struct check_outcome *f);

/* Returns whether Consul may have stalled, in which case the check's last result says nothing. */
static inline bool check_poll_is_late(const struct check *c)
{
    return !list_empty(&c->poll_node) && now_mono() - c->polled_at > NSEC_SEC;
}

/* Returns the current state of a task, for the checks that are about it (check_subject.c). */
struct check_subject check_subject_of_task(const struct task_runner *tr);
/* Returns the combined state of the group's tasks. */
struct check_subject check_subject_of_group(const struct alloc_runner *ar);
/* Updates the check for the current state of its tasks. */
void check_update_subject(struct check *c, const struct check_subject *now);
/* Begins or prolongs the phase REGISTRATION_RESTARTING. */
void check_extend_restart(struct check *c);

/* Returns whether Consul can run the check without giving the job access that its tasks lack
 * (check_consul.c). */
bool check_consul_may_run(const struct check *c);
/* Ignores Consul's result until Consul has run the check again. */
void check_distrust_consul(struct check *c);
/* Sends the status of a check that this agent runs to Consul, if it is registered there. */
void check_report_to_consul(const struct check *c);

/* Returns false for a Consul check on a node without Consul, which is ignored. */
static inline bool check_is_enabled(const struct check *c)
{
    return !c->in_consul || c->parent->all->has_consul;
}

/* Writes the check's ID in Consul to `ret`, and returns that string. */
const char *check_consul_id(const struct check *c, struct buf *ret);

/* Writes the check's failure to the journal (check_failure.c). */
void check_log_failure(const struct check *c);
/* Updates alloc_runner.check_failure, which the client reports to the servers. */
void checks_report_failure(struct alloc_checks *ac);

/* Saves the statuses in the allocation's record, as one "<id> <status>" line each
 * (check_record.c). */
void checks_save(struct alloc_checks *ac);
/* Indexes the lines of a record by check ID. The map borrows the record. Returns 0 or -ENOMEM. */
int checks_index_record(const char *record, struct map *ret);
/* Returns the recorded status, or CHECK_PENDING if the earlier agent had not run the check. */
enum check_status checks_saved_status(const struct map *index, const char *id);
/* Returns whether the check was recorded in the phase REGISTRATION_RESTARTING. */
bool checks_saved_restarting(const struct map *index, const char *id);

/* Computes Nomad's ID for a check (check_id.c). `salt` distinguishes checks that would have the
 * same ID, and may be NULL. */
int check_make_id(const struct allocation *alloc, const struct service_check *c, const char *salt,
                  char ret[CHECK_ID_SIZE]);
