// SPDX-License-Identifier: Apache-2.0
/* The server's support for jobs that "follow" a Nomad variable, as in `image = "web:{{
 * deployments/web }}"` (jobspec/follow.h). RPC handlers insert the value when a job is submitted,
 * and the leader's follow_controller submits the job again when the variable changes. */
#pragma once
#include "server/controllers/controller.h"
#include "server/server_internal.h"

/* Inserts the values of the followed variables into the job. Problems, such as a variable that the
 * caller may not read, are added to `errors`. Returns 0 or -ENOMEM. */
int server_resolve_follows(struct server *s, struct rpc_call *call, struct job *j,
                           struct strs *errors);
/* Checks that the caller may read each variable which `j` follows, unless the running job follows
 * it already. Returns 0, -EPERM with the reason, or -ENOMEM. */
int server_authorize_follows(const struct snap *snap, struct rpc_call *call, const struct job *j,
                             struct err *err);
extern const struct controller_ops follow_controller; /* Its ctx is the server. */
/* Calls follow_note_revert() for `job revert`, with the variables of `snap`. */
int server_note_revert(struct server *s, const struct snap *snap, struct arena *a, struct job *j,
                       const struct job *undone);
