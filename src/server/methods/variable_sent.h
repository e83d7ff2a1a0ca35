// SPDX-License-Identifier: Apache-2.0
/* What of a variable goes from server to server: variable_sent.c. */
#pragma once
#include "rpc/messages_variable.h"
#include "server/server_internal.h"

/* As it is for callers: neither key nor sealed text. */
void variable_forget_seal(struct variable *v);
/* For an answer, of a variable that is open: seals it if another server asks for that. On failure
 * it says nothing secret. */
int variable_close(struct server *s, struct rpc_call *call, const struct snap *snap,
                   struct variable *v, struct err *err);

/* Variables travel sealed to the leader and back; see rpc_router. */
void server_seal_call(void *s, struct rpc_call *call);
void server_open_answer(void *s, struct rpc_call *call);
/* One that was sealed to be sent on is answered here after all. */
void server_open_call(struct server *s, struct rpc_call *call);
