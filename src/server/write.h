// SPDX-License-Identifier: Apache-2.0
/* Writes commands to the Raft log, for RPC handlers and for the leader's own controllers. A handler
 * calls server_command(), fills in the command, and passes it to server_write(), which finishes the
 * call once the entry has been applied. Everything runs on the event loop. */
#pragma once
#include "server/apply/fsm.h"
#include "server/server_internal.h"

/* The later of now and all before: stamped into commands. */
nsec_t server_stamp(struct server *s);

/* Makes the call's reply and a command for it. NULL: the call has failed. */
struct command *server_command(struct server *s, struct rpc_call *call, enum command_type type);
/* Sends a command through the log for a call. `applied` (may be NULL) runs after a successful apply
 * and before the call is finished; it fills the reply. Errors finish the call. `reply` is made
 * already. */
typedef void (*server_applied_cb)(struct server *s, struct rpc_call *call,
                                  const struct fsm_result *res);
void server_write(struct server *s, struct rpc_call *call, const struct command *c,
                  server_applied_cb applied);
/* The same for what was made from the stored job: if that has changed by the time the entry is
 * applied, the call is handled once more instead of refused. */
void server_write_derived(struct server *s, struct rpc_call *call, const struct command *c,
                          server_applied_cb applied);
/* Finishes a call whose entry was not applied (raft_host's codes), in the words clients know. */
void server_refuse(struct rpc_call *call, int r);
/* Writes a command without a call: the server's own duties. Negative errno: the log refused it, try
 * again. */
int server_write_own(struct server *s, const struct command *c);

/* A pending evaluation in `a`. NULL: memory. */
struct evaluation *server_new_eval(struct server *s, struct arena *a, const char *ns,
                                   const char *job_id, int32_t type, int64_t priority,
                                   const char *trigger);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct writes *writes_new(struct arena *a);
