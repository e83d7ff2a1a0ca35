// SPDX-License-Identifier: Apache-2.0
/* Private to this room: a check of an allocation, and the allocation's. */
#pragma once
#include "client/check/checks.h"
#include "client/check/probe_thread.h"
#include "client/check/script.h"
#include "client/env/slot.h"
#include "consul/keep.h"
#include "consul/service.h"

#define CHECK_ID_SIZE 65 /* hex digits and NUL */

struct check_namespace {
    struct probe_thread *thread; /* NULL until its first probe. */
};

struct checks {
    struct client_env *env;
    struct map namespaces; /* name -> check_namespace */
    struct consul_keeper *consul;
    bool has_consul;    /* It is false on a node that has never had one. */
    struct list asking; /* check.asking_node: they wait for their status from Consul */
};

/* alloc_runner.checks */
struct alloc_checks {
    struct checks *all;
    struct check_namespace *ns;
    struct alloc_runner *ar;
    struct arena *arena;   /* what the checks borrow */
    struct list list;      /* check */
    struct map by_service; /* service_instance.id -> its first check */
    uint64_t seen;         /* what it was made for */
    bool unrecorded;       /* A status has changed since checks_remember(). */
};

/* The state of the tasks that a check is about. */
struct check_subject {
    nsec_t started;    /* They run, and the last one has started then (wall clock). Otherwise 0. */
    nsec_t grace_from; /* The grace of check_restart begins then, or no failure counts if 0. */
    bool may_run;      /* The check runs: something has started, and is not being stopped. */
    bool is_paused;
    bool is_restarting; /* A template, a new token or a user has asked for a restart. */
};

struct check {
    struct list node, asking_node;
    struct check *next_of_service; /* NULL: this is the last check of its service. */
    struct alloc_checks *of;
    struct task_runner *tr;    /* NULL: the group's */
    struct task_runner *about; /* The task that owns it or that it names, or NULL. */
    const struct service_instance *instance;
    const struct service_check *check; /* its texts interpolated */
    char id[CHECK_ID_SIZE];
    struct check_subject subject;
    struct check_target target;
    const char *problem; /* why there is nothing to ask; NULL: there is */

    struct client_timer *timer;
    struct slot *slot; /* It is held or awaited for the probe. */
    struct probe_request *probe;
    struct check_script *script; /* of a run; NULL both: none is under way */
    nsec_t asked_at;             /* It has waited for a poll of Consul since then (monotonic). */
    nsec_t due;                  /* monotonic */
    bool in_consul;              /* it is registered there, too */
    bool run_by_consul;          /* Otherwise this agent runs it. */
    /* As in Nomad, a script runs as soon as its task has started or is updated in place. That run
     * comes before `due`, and does not count for check_restart. */
    bool runs_early;

    struct check_state state;
    bool has_result;  /* The status is more than the job's initial_status, or what Consul last said.
                       */
    bool awaits_pass; /* It has not passed since its task has started. */
    bool is_starting; /* REGISTRATION_STARTING */
    nsec_t restarting_until; /* REGISTRATION_RESTARTING ends then (wall clock), or it is 0. */
    nsec_t time_to_pass;     /* How long after its task's start it has first passed. */
    nsec_t distrust_until;   /* Until then Consul's result may be that of an earlier process
                                (monotonic). */
    struct check_restarts restarts;
    nsec_t lets_since; /* it lets a deployment go on; 0: it does not (wall clock) */
    nsec_t at;         /* of the last result, or of its begin (wall clock) */
    int http_status;
    char *text; /* NULL: none yet */
};

/* Returns the first check of the service with this instance ID, or NULL. */
static inline const struct check *check_first_of_service(const struct alloc_runner *ar,
                                                         const char *id)
{
    return ar->checks ? map_get(&ar->checks->by_service, str_of(id)) : NULL;
}

/* check_run.c: from now on it runs by itself. */
void check_begin(struct check *c);
/* Cancels the run in progress, and begins again as after a start. */
void check_restart_runs(struct check *c);
struct check *check_free(struct check *c); /* accepts NULL, returns NULL */

/* For its next run, which is due at c->due. */
void check_wait(struct check *c, nsec_t now);
/* A result of its run. */
void check_found(void *check, const struct check_finding *f);
/* Takes a result into the status, without counting it for check_restart. */
void check_take_result(struct check *c, const struct check_finding *f);

/* Returns whether Consul may have stalled, in which case the check's last result says nothing. */
static inline bool check_poll_is_late(const struct check *c)
{
    return !list_empty(&c->asking_node) && now_mono() - c->asked_at > NSEC_SEC;
}

/* check_subject.c */
struct check_subject check_subject_of_task(const struct task_runner *tr);
struct check_subject check_subject_of_group(const struct alloc_runner *ar);
void check_follow(struct check *c, const struct check_subject *now);
void check_extend_restart(struct check *c);

/* check_consul.c: returns whether Consul can run the check without lending the job anything. */
bool check_consul_may_run(const struct check *c);
/* Ignores Consul's result until Consul has run the check again. */
void check_distrust_consul(struct check *c);
/* Sends the status of a check that this agent runs to Consul, if that has it. */
void check_report_to_consul(const struct check *c);

static inline bool check_counts(const struct check *c)
{
    return !c->in_consul || c->of->all->has_consul;
}

/* Its id in Consul; the buffer's. */
const char *check_consul_id(const struct check *c, struct buf *ret);

/* check_record.c: what the next agent must know. A line for each: id, blank, status. */
void checks_remember(struct alloc_checks *ac);
/* Indexes the lines of a record by check ID. The map borrows the record. Returns 0 or -ENOMEM. */
int checks_index_record(const char *record, struct map *ret);
/* CHECK_PENDING: an earlier agent had not run it. Pure. */
enum check_status checks_recall(const struct map *index, const char *id);
bool checks_recall_restarting(const struct map *index, const char *id);

/* check_id.c: Nomad's. `salt`: what tells two apart that are alike to Nomad; NULL: nothing. */
int check_make_id(const struct allocation *alloc, const struct service_check *c, const char *salt,
                  char ret[CHECK_ID_SIZE]);
