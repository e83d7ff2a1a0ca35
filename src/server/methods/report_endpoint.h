// SPDX-License-Identifier: Apache-2.0
/* Handles Node.UpdateAlloc, with which clients report the status of their allocations. Reports that
 * arrive close together share one log entry. It runs on the leader's event loop. */
#pragma once
#include "server/server_internal.h"

/* Node.UpdateAlloc; at the end, what was not sent yet fails with 503. */
void server_take_report(void *impl, struct rpc_call *call);
void server_end_reports(struct server *s);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct alloc_reports *alloc_reports_new(struct arena *a);
