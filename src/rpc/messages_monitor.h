// SPDX-License-Identifier: Apache-2.0
/* Defines the requests of the methods that observe an agent or the cluster: logs, health, metrics
 * and the event stream. */
#pragma once
#include "rpc/messages.h"

/* The request of Agent.MonitorExport, which streams an agent's past log. */
struct monitor_export_args {
    struct rpc_common c;
    struct uuid node_id; /* These two select the agent as in struct monitor_args. */
    const char *server_id;
    const char *service_name; /* The systemd unit. Either this or `on_disk` is set. */
    const char *logs_since;   /* A duration such as "1h". It applies only to the journal. */
    bool on_disk, follow, plain_text;
};

extern const struct schema monitor_export_args_schema;

/* Checks what does not depend on the target agent. Returns 0 and the age of the oldest journal
 * entry to export, or an HTTP status with Nomad's text in `err`. */
int monitor_export_check(const struct monitor_export_args *args, nsec_t *ret_age, struct err *err);

/* The request of Event.Stream. */
struct event_stream_args {
    struct rpc_common c;
    struct val topics; /* Maps each topic to a list of keys. */
    uint64_t index;
};
/* The request of Agent.Health and Agent.Metrics. */
struct agent_args {
    struct rpc_common c;
    /* The health type is "client" or "server". The metrics format may be "prometheus". */
    const char *type, *format;
};
/* The request of Agent.Monitor and Agent.Host. */
struct monitor_args {
    struct rpc_common c;
    const char *log_level, *server_id; /* server_id is a server's name or ID, or "leader". */
    struct uuid node_id; /* Without this and server_id, the receiving agent is the target. */
    bool log_json, plain_text;
};

extern const struct schema agent_args_schema, monitor_args_schema, event_stream_args_schema;
