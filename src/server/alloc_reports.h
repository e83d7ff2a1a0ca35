// SPDX-License-Identifier: Apache-2.0
/* Handles Node.UpdateAlloc, with which clients report the status of their allocations. Reports that
 * arrive close together share one log entry. It runs on the leader's event loop. */
#pragma once
#include "server/server_internal.h"

/* The handler of Node.UpdateAlloc. */
void server_handle_report(void *impl, struct rpc_call *call);
/* Fails the reports that are still queued with status 503, at shutdown. */
void server_cancel_reports(struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct alloc_reports *alloc_reports_new(struct arena *a);
