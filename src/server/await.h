// SPDX-License-Identifier: Apache-2.0
/* A region that has just begun has no root key for a moment, and what is secret cannot be stored
 * before. */
#pragma once
#include "server/server_parts.h"

/* Holds a call until there is one: `again` has it then. It fails when that takes ten seconds. On
 * the loop. */
void server_await_root_key(struct server *s, struct rpc_call *call,
                           void (*again)(void *server, struct rpc_call *call));
