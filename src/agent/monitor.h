// SPDX-License-Identifier: Apache-2.0
/* Declares what the two methods that stream an agent's log share: Agent.Monitor for new messages,
 * and Agent.MonitorExport for past ones. Both functions run on the event loop. */
#pragma once
#include "rpc/messages_monitor.h"

enum { MONITOR_HEARTBEAT_MS = 1000 };

/* Writes text as it is, or as one of Nomad's stream frames. Returns 1 if more may be written, 0 if
 * the stream's `resume` or `cancel` must be awaited, or -ENOMEM if the text was not written. */
int monitor_send(struct rpc_stream *to, bool plain, struct str text);

/* Handles Agent.MonitorExport. `impl` is the struct agent. */
void agent_monitor_export(void *impl, struct rpc_call *call, struct rpc_stream *to);
