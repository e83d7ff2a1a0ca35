// SPDX-License-Identifier: Apache-2.0
/* Validates, completes and registers jobs, for the RPC methods that create a job version. Handlers
 * call server_register_job() on the leader's event loop, or server_check_job() to validate only.
 * Both apply the server_prepare_*() functions, which add what a job's blocks imply. */
#pragma once
#include "server/server_internal.h"

/* Canonicalizes the job, and validates it against the job rules, the clients' checks and this
 * server's limits. Findings go to the two lists. Returns 0, even for an invalid job, or -ENOMEM. */
int server_check_job(struct server *s, struct rpc_call *call, struct job *j,
                     struct strs *ret_errors, struct strs *ret_warnings);
/* Chooses the provider of the job's services, and warns if they need Consul on nodes that lack it.
 * Returns 0 or -ENOMEM. */
int server_prepare_services(struct server *s, struct arena *a, struct job *j,
                            struct strs *warnings);
/* Adds the default Consul identity to tasks with a `consul` block. Returns 0 or -ENOMEM. */
int server_prepare_consul(const struct server *s, struct arena *a, struct job *j);
/* Adds the default Vault identity to tasks with a `vault` block, and a Vault constraint to their
 * groups. An unknown Vault cluster adds to `errors`. Returns 0 or -ENOMEM. */
int server_prepare_vault(struct server *s, struct arena *a, struct job *j, struct strs *errors);
/* Constrains groups to nodes that have their secret provider plugins. Returns 0 or -ENOMEM. */
int server_prepare_secrets(struct arena *a, struct job *j);
/* Constrains the groups of a valid job to nodes that support their `systemd` blocks. Servers that
 * cannot store those yet add to `errors`. Returns 0 or -ENOMEM. */
int server_prepare_systemd(struct server *s, struct arena *a, struct job *j, struct strs *errors);
/* Does the same for CSI plugins and volumes. */
int server_prepare_csi(struct server *s, struct arena *a, struct job *j, struct strs *errors);
int server_prepare_disks(struct server *s, struct arena *a, struct job *j, struct strs *errors);
/* Removes the group's constraints with this target and operator, and adds `wanted` if it is needed.
 */
int server_set_constraint(struct arena *a, struct task_group *g, struct constraint wanted,
                          bool is_needed);
/* The options of server_register_job(). */
struct registration {
    uint64_t job_modify_index; /* The expected index of the stored job, or UINT64_MAX for any. */
    int64_t eval_priority;     /* 0 selects the job's priority. */
    const char *trigger;
    bool derived; /* Write with server_write_derived(). */
    bool joint;   /* Force a new version, deployed together with other regions. */
    struct job_submission *submission; /* The job's source, or NULL. */
    struct scaling_event *event;       /* May be NULL. Its evaluation ID is filled in. */
    const char *warning;               /* An additional warning for the response, or NULL. */
};
/* Validates the job, registers it with an evaluation, and finishes the call with a
 * job_register_reply. `j` must be in the call's arena. */
void server_register_job(struct server *s, struct rpc_call *call, struct job *j,
                         const struct registration *how);
/* Returns true if the scheduler configuration lets the caller submit work. Otherwise fails the
 * call. */
bool server_accepts_jobs(struct server *s, struct rpc_call *call);
void server_job_statuses(void *impl, struct rpc_call *call); /* Handles Job.Statuses. */
void server_job_resize(void *impl, struct rpc_call *call);   /* Handles Job.Resize. */
