// SPDX-License-Identifier: Apache-2.0
/* Writes commands to the Raft log, for RPC handlers and for the leader's own controllers. A handler
 * calls server_command(), fills in the command, and passes it to server_write(), which finishes the
 * call once the entry has been applied. Everything runs on the event loop. */
#pragma once
#include "server/apply/fsm.h"
#include "server/server_internal.h"

/* Returns the timestamp for a new command: the current time, but never less than an earlier one. */
nsec_t server_stamp(struct server *s);

/* Allocates the call's reply and an empty command. On error, fails the call and returns NULL. */
struct command *server_command(struct server *s, struct rpc_call *call, enum command_type type);
/* Fills in the reply after the command was applied successfully, before the call is finished. */
typedef void (*server_applied_cb)(struct server *s, struct rpc_call *call,
                                  const struct fsm_result *res);
/* Proposes the command, and finishes the call when it is applied or fails. call->reply must already
 * exist. `applied` may be NULL. */
void server_write(struct server *s, struct rpc_call *call, const struct command *c,
                  server_applied_cb applied);
/* Like server_write(), but after a success `next` has to finish the call. */
void server_write_then(struct server *s, struct rpc_call *call, const struct command *c,
                       server_applied_cb next);
/* Like server_write(), for a command that was built from the stored job. If the job has changed by
 * the time the entry is applied, the call is handled again instead of rejected. */
void server_write_derived(struct server *s, struct rpc_call *call, const struct command *c,
                          server_applied_cb applied);
/* Fails a call whose entry was not applied. Translates the raft_host error `r` to the message that
 * clients recognize. */
void server_refuse(struct rpc_call *call, int r);
/* Proposes a command that belongs to no call, for the leader's controllers. Returns 0, or a
 * negative errno if Raft rejected it and the caller should retry. */
int server_write_internal(struct server *s, const struct command *c);

/* Returns whether the state may be replaced before a command that is proposed now is applied. */
bool server_has_restore_in_flight(const struct server *s);

/* Creates a pending evaluation in `a`. Returns NULL if out of memory. */
struct evaluation *server_new_eval(struct server *s, struct arena *a, const char *ns,
                                   const char *job_id, int32_t type, int64_t priority,
                                   const char *trigger);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct writes *writes_new(struct arena *a);
