// SPDX-License-Identifier: Apache-2.0
/* Private to this room: a check of an allocation, and the allocation's. */
#pragma once
#include "client/check/checks.h"
#include "client/check/probe_thread.h"
#include "client/check/script.h"
#include "client/env/slot.h"
#include "client/service/instance.h"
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
    bool had_consul;    /* when it was asked last */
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

struct check {
    struct list node, asking_node;
    struct check *next_of_service; /* NULL: this is the last check of its service. */
    struct alloc_checks *of;
    struct task_runner *tr; /* NULL: the group's */
    const struct service_instance *instance;
    const struct service_check *check; /* its texts interpolated */
    char id[CHECK_ID_SIZE];
    nsec_t started; /* the task, or the group's last (wall clock) */
    struct check_target target;
    const char *problem; /* why there is nothing to ask; NULL: there is */

    struct client_timer *timer;
    struct slot *slot; /* It is held or awaited for the probe. */
    struct probe_request *probe;
    struct check_script *script; /* of a run; NULL both: none is under way */
    nsec_t due;                  /* monotonic */
    bool in_consul;              /* it is registered there, too */
    bool run_by_consul;          /* Otherwise this agent runs it. */

    struct check_state state;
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
struct check *check_free(struct check *c); /* accepts NULL, returns NULL */

/* For its next run, which is due at c->due. */
void check_wait(struct check *c, nsec_t now);
/* A result of its run. */
void check_found(void *check, const struct check_finding *f);
/* check_consul.c: returns whether Consul can run the check without lending the job anything. */
bool check_consul_may_run(const struct check *c);

/* Without a Consul that answers, its services are nowhere, and nothing waits for them. */
static inline bool check_counts(const struct check *c)
{
    return !c->in_consul || (c->of->all->consul && consul_is_there(c->of->all->consul));
}

/* Its id in Consul; the buffer's. */
const char *check_consul_id(const struct check *c, struct buf *ret);

/* check_record.c: what the next agent must know. A line for each: id, blank, status. */
void checks_remember(struct alloc_checks *ac);
/* Indexes the lines of a record by check ID. The map borrows the record. Returns 0 or -ENOMEM. */
int checks_index_record(const char *record, struct map *ret);
/* CHECK_PENDING: an earlier agent had not run it. Pure. */
enum check_status checks_recall(const struct map *index, const char *id);

/* check_id.c: Nomad's. `salt`: what tells two apart that are alike to Nomad; NULL: nothing. */
int check_make_id(const struct allocation *alloc, const struct service_check *c, const char *salt,
                  char ret[CHECK_ID_SIZE]);
