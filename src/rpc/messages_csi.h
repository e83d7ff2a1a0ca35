// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses for CSI (model/csi.h). The first part has those of users,
 * which are Nomad's. The second has those between servers and clients, which are our own. */
#pragma once
#include "model/csi_call.h"
#include "rpc/messages.h"

/* This is a claim as users see it. It is not in Nomad. */
struct csi_claim_view {
    struct uuid alloc_id, node_id;
    const char *job_id;
    bool read_only;
    int32_t step;       /* It is an enum csi_step. */
    int64_t step_time;  /* It is in ns since 1970. */
    const char *status; /* It says what the step waits for, with the plugin's error, or is NULL. */
};

/* csi_volume_stub_schema has the part of this that lists show. */
struct csi_volume_view {
    struct csi_volume v; /* Its mount flags are redacted. */
    struct csi_counts counts;
    const char *provider, *version;
    const char *access_mode, *attachment_mode; /* These are the modes of a current claim. */
    bool is_schedulable;
    nsec_t resource_exhausted; /* It is always 0. */
    int64_t readers, writers;
    struct val read_allocs, write_allocs; /* These map allocation IDs to null. */
    struct objs allocations;              /* Each is an alloc_stub. */
    struct objs claims;                   /* Each is a csi_claim_view. */
};

/* csi_plugin_stub_schema has the part of this that lists show. */
struct csi_plugin_view {
    struct csi_plugin p;
    struct csi_counts counts;
    struct omap instances[CSI_ROLES]; /* Each has csi_instance objects by node ID. */
    struct objs allocations;          /* Each is an alloc_stub. */
};

/* Each request of users has a schema with some of these members. */
struct csi_args {
    struct rpc_common c;
    const char *id, *plugin_id;
    struct strs ids;
    struct uuid node_id;
    struct objs volumes;   /* Each is a csi_volume. */
    struct objs snapshots; /* Each is a csi_snapshot. */
    struct smap secrets;
    bool force, policy_override;
    bool is_unconfirmed; /* The IDs are those of unconfirmed copies. It is not in Nomad. */
};

/* Each response to users has a schema with some of these members. */
struct csi_reply {
    struct rpc_meta m;
    struct csi_volume_view *volume;
    struct csi_plugin_view *plugin;
    struct objs items;
    const char *warnings;
};

extern const struct schema csi_claim_view_schema, csi_volume_view_schema, csi_volume_stub_schema,
    csi_plugin_view_schema, csi_plugin_stub_schema, csi_get_args_schema, csi_list_args_schema,
    csi_write_args_schema, csi_deregister_args_schema, csi_delete_args_schema,
    csi_detach_args_schema, csi_external_args_schema, csi_snapshot_args_schema,
    csi_volume_reply_schema, csi_volumes_reply_schema, csi_write_reply_schema,
    csi_external_reply_schema, csi_snapshots_reply_schema, csi_plugin_reply_schema,
    csi_plugins_reply_schema;

/* --- between servers and clients --- */

/* This is the request of CSIClaim.List, CSIClaim.Report and ClientCSI.Call. */
struct csi_node_args {
    struct rpc_common c;
    struct uuid node_id;
    bool as_controller;  /* The list has the claims that the node's controllers work on. */
    struct objs reports; /* Each is a csi_report. */
    const char *plugin_id;
    struct csi_request *request;
};

struct csi_assignment {
    struct csi_claim *claim;
    struct csi_volume *volume; /* It has the secrets, so it is NULL unless the step needs it. */
};

struct csi_node_reply {
    struct rpc_meta m;
    struct objs assignments; /* Each is a csi_assignment. */
    struct csi_response *response;
};

extern const struct schema csi_node_args_schema, csi_assignment_schema, csi_node_reply_schema;

/* ClientCSI.Call fails with this text if it has not reached the plugin. */
#define CSI_CONTROLLER_UNHEALTHY "the plugin's controller is not healthy"
