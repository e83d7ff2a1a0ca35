// SPDX-License-Identifier: Apache-2.0
/* Defines a call to a CSI plugin independently of gRPC, so that servers can send one to the node of
 * a controller and simulations can answer it. A method uses those members that its messages have in
 * the specification, and ignores the others. csi/connection.h makes the calls. */
#pragma once
#include "model/csi.h"

/* The texts in csi_method_texts are the specification's names. */
enum csi_method {
    CSI_PROBE,
    CSI_GET_PLUGIN_INFO,
    CSI_GET_PLUGIN_CAPABILITIES,
    CSI_CONTROLLER_GET_CAPABILITIES,
    CSI_CREATE_VOLUME,
    CSI_DELETE_VOLUME,
    CSI_VALIDATE_CAPABILITIES,
    CSI_LIST_VOLUMES,
    CSI_CONTROLLER_EXPAND,
    CSI_CREATE_SNAPSHOT,
    CSI_DELETE_SNAPSHOT,
    CSI_LIST_SNAPSHOTS,
    CSI_CONTROLLER_PUBLISH,
    CSI_CONTROLLER_UNPUBLISH,
    CSI_NODE_GET_CAPABILITIES,
    CSI_NODE_GET_INFO,
    CSI_NODE_STAGE,
    CSI_NODE_UNSTAGE,
    CSI_NODE_PUBLISH,
    CSI_NODE_UNPUBLISH,
    CSI_NODE_EXPAND,
    CSI_METHODS
};

/* These are gRPC's status codes. */
enum grpc_code {
    GRPC_OK,
    GRPC_CANCELLED,
    GRPC_UNKNOWN,
    GRPC_INVALID_ARGUMENT,
    GRPC_DEADLINE_EXCEEDED,
    GRPC_NOT_FOUND,
    GRPC_ALREADY_EXISTS,
    GRPC_PERMISSION_DENIED,
    GRPC_RESOURCE_EXHAUSTED,
    GRPC_FAILED_PRECONDITION,
    GRPC_ABORTED,
    GRPC_OUT_OF_RANGE,
    GRPC_UNIMPLEMENTED,
    GRPC_INTERNAL,
    GRPC_UNAVAILABLE,
    GRPC_DATA_LOSS,
    GRPC_UNAUTHENTICATED,
    GRPC_CODES
};

/* Returns whether the code says that the plugin has not acted. After other errors it may have. */
static inline bool grpc_code_is_refusal(int32_t code)
{
    return code == GRPC_INVALID_ARGUMENT || code == GRPC_PERMISSION_DENIED ||
           code == GRPC_FAILED_PRECONDITION || code == GRPC_UNIMPLEMENTED ||
           code == GRPC_UNAUTHENTICATED;
}

/* Returns whether a call with this result has certainly created and changed nothing. */
static inline bool grpc_code_has_no_effect(int32_t code)
{
    return grpc_code_is_refusal(code) || code == GRPC_NOT_FOUND || code == GRPC_ALREADY_EXISTS ||
           code == GRPC_OUT_OF_RANGE;
}

/* A node sends no user's call that has waited longer than this for the volume's earlier calls. */
#define CSI_QUEUE_TIMEOUT (10 * NSEC_MIN)

struct csi_request {
    int32_t method;        /* It is an enum csi_method. */
    const char *volume_id; /* This is the external ID. For CreateSnapshot, it is the source. */
    const char *name, *node_id;
    /* For CreateVolume, one of these may name the source of the content. */
    const char *snapshot_id, *clone_id;
    const char *staging_path, *target_path; /* The target is NodeExpandVolume's volume_path. */
    /* Each is a volume_capability. A method that takes one uses the first, if there is any. */
    struct objs capabilities;
    struct mount_options *mount_options; /* These go into each capability of a file system. */
    bool read_only;
    int64_t capacity_min, capacity_max; /* If both are 0, no range is sent. */
    struct csi_topology_request *topologies;
    struct smap secrets, parameters, context, publish_context;
    int64_t max_entries;
    const char *starting_token;
    bool is_in_use; /* For ControllerExpandVolume, a node may have the volume. It is not sent. */
};

/* This is a volume as its storage system describes it. */
struct csi_external_volume {
    const char *external_id;
    int64_t capacity;
    struct smap context;
    const char *clone_id, *snapshot_id;
    struct strs published_nodes;
    bool is_abnormal;
    const char *status;
    struct objs topologies; /* Each is a csi_topology. Not in Nomad. */
};

/* A plugin fills in the first five members. The others come from a user's request. */
struct csi_snapshot {
    const char *id, *external_source_id;
    int64_t size, create_time; /* The time is in seconds since 1970. */
    bool is_ready;
    const char *source_id, *plugin_id, *name;
    struct smap secrets, parameters;
};

struct csi_response {
    int32_t code;        /* It is an enum grpc_code. */
    const char *message; /* It is the error's text, or that of ValidateVolumeCapabilities. */
    /* Probe and the methods that get information or capabilities fill in their part of this. Probe
     * sets `healthy` unless the plugin says that it is not ready. */
    struct csi_instance *instance;
    struct objs volumes;   /* Each is a csi_external_volume. CreateVolume returns one. */
    struct objs snapshots; /* Each is a csi_snapshot. CreateSnapshot returns one. */
    const char *next_token;
    struct smap publish_context;
    /* ValidateVolumeCapabilities returns these. An unknown or missing mode is NULL. */
    bool is_confirmed;
    struct objs capabilities;
    /* ControllerExpandVolume returns these. */
    int64_t capacity;
    bool needs_node_expansion;
    bool expands_only_offline; /* GetPluginCapabilities returns this. */
};

extern const struct enum_def csi_method_texts, grpc_code_texts;
extern const struct schema csi_request_schema, csi_external_volume_schema, csi_snapshot_schema,
    csi_response_schema;
