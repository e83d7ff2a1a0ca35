// SPDX-License-Identifier: Apache-2.0
/* Validates, completes and registers jobs, for the RPC methods that create a job version. */
#pragma once
#include "server/server_internal.h"

/* Makes the job canonical and lists what its own rules, clients and this server's limits have
 * against it, and what it should be told. -ENOMEM. */
int server_check_job(struct server *s, struct rpc_call *call, struct job *j,
                     struct strs *ret_errors, struct strs *ret_warnings);
/* Who keeps its services, and a warning if that is nobody. -ENOMEM. */
int server_settle_services(struct server *s, struct arena *a, struct job *j, struct strs *warnings);
/* job_consul.c: tasks with a consul block have an identity for it. -ENOMEM. */
int server_settle_consul(const struct server *s, struct arena *a, struct job *j);
/* Tasks with a `vault` block get the identity that they show there, groups what their nodes must
 * have; an error where no such Vault is known. -ENOMEM. */
int server_settle_vault(struct server *s, struct arena *a, struct job *j, struct strs *errors);
/* Groups want nodes that have the programs their secrets come from. -ENOMEM. */
int server_settle_secrets(struct arena *a, struct job *j);
/* Checks a job and registers it with an evaluation; the reply is a job_register_reply. `j` is in
 * the call's arena. */
struct registration {
    uint64_t job_modify_index; /* the current job's, or UINT64_MAX: whatever it is */
    int64_t eval_priority;     /* 0: the job's */
    const char *trigger;
    bool derived;                      /* server_write_derived() */
    bool joint;                        /* a new version, deployed together with other regions */
    struct job_submission *submission; /* what the job was made from; NULL: not known */
    struct scaling_event *event;       /* its evaluation is filled in */
    const char *warning;               /* one more for the answer; or NULL */
};
void server_register_job(struct server *s, struct rpc_call *call, struct job *j,
                         const struct registration *how);
/* The scheduler configuration allows new work; else the call has failed. */
bool server_takes_jobs(struct server *s, struct rpc_call *call);
void server_job_statuses(void *impl, struct rpc_call *call); /* Job.Statuses */
