// SPDX-License-Identifier: Apache-2.0
/* Defines the plugins, volumes and claims of the Container Storage Interface (CSI). The schemas use
 * Nomad's field names, and extensions are marked "Not in Nomad". All functions are pure.
 * docs/csi-internals.md explains how the parts work together. */
#pragma once
#include "model/node.h"
#include "model/volume.h"

enum { CSI_FORMAT = 11 };       /* This log format introduced CSI. */
enum { CSI_OWNER_FORMAT = 12 }; /* This one added csi_owner and csi_volume.has_plugin_context. */
enum { CSI_ID_MAX = 128 };      /* This limits the bytes in the ID of a plugin or a volume. */
/* A node has this attribute if its agent can run plugins and follow claims. */
#define CSI_ATTRIBUTE "nomad.csi_claims"

/* CSI volumes have these access modes besides VOLUME_READER and VOLUME_WRITER. */
#define CSI_MULTI_NODE_READER "multi-node-reader-only"
#define CSI_MULTI_NODE_SINGLE_WRITER "multi-node-single-writer"
#define CSI_MULTI_NODE_MULTI_WRITER "multi-node-multi-writer"
#define CSI_ACCESS_MODES                                                                           \
    VOLUME_READER ", " VOLUME_WRITER ", " CSI_MULTI_NODE_READER ", " CSI_MULTI_NODE_SINGLE_WRITER  \
                  ", " CSI_MULTI_NODE_MULTI_WRITER

/* This text stands in for secrets and mount flags. */
#define CSI_REDACTED "[REDACTED]"

/* --- plugins --- */

enum csi_role { CSI_NODE, CSI_CONTROLLER, CSI_ROLES };

/* This is a task's `csi_plugin` block. */
struct csi_plugin_config {
    const char *id, *type; /* The type is "node", "controller" or "monolith". */
    const char *mount_dir, *base_dir;
    nsec_t health_timeout;
};

struct csi_topology {
    struct smap segments;
};

struct csi_node_info {
    const char *id;      /* The storage system knows the node by this ID. */
    int64_t max_volumes; /* It is INT64_MAX if there is no limit. */
    struct csi_topology *topology;
    bool stages, has_stats, expands, has_condition;
};

struct csi_controller_info {
    bool creates, attaches, lists_volumes, gets_capacity, creates_snapshots, lists_snapshots,
        clones, attaches_read_only, expands, lists_attachments, has_condition, gets_volume;
};

/* A node reports one instance for each plugin and role. */
struct csi_instance {
    const char *plugin_id;
    struct uuid alloc_id;
    bool healthy;
    const char *health_description;
    nsec_t update_time;
    const char *provider, *version;
    bool has_controller_service, has_topology;
    struct csi_controller_info *controller; /* Only the member for its role is set. */
    struct csi_node_info *node;
};

/* This record exists while a job or a node has the plugin. It remembers what instances have last
 * reported. Their numbers are counted for each request (state/csi.h). */
struct csi_plugin {
    const char *id, *provider, *version;
    struct csi_controller_info *controller; /* It is NULL until a controller has been healthy. */
    bool has_controller_service;
    uint64_t create_index, modify_index;
    int64_t create_time, modify_time; /* These are in ns since 1970. */
};

struct csi_counts {
    bool controller_required;
    int64_t healthy[CSI_ROLES], expected[CSI_ROLES];
};

/* --- volumes --- */

struct csi_topology_request {
    struct objs required, preferred; /* Each is a csi_topology. */
};

/* These values of `on_node_loss` decide about the claim of an exclusive writer on a lost node. */
#define CSI_LOSS_RELEASE "release"
#define CSI_LOSS_WAIT "wait"
#define CSI_LOSS_AUTO "auto" /* It is stored as an empty value. */

struct csi_volume {
    const char *id, *ns, *name, *external_id, *plugin_id;
    struct objs topologies; /* Each is a csi_topology. */
    struct csi_topology_request *requested_topologies;
    struct mount_options *mount_options;
    struct smap secrets, parameters, context;
    int64_t capacity, capacity_min, capacity_max; /* These are bytes, or 0 if unspecified. */
    struct objs capabilities;                     /* Each is a volume_capability. */
    const char *clone_id, *snapshot_id;
    /* The next four are not in Nomad. */
    const char *on_node_loss; /* If it is empty, csi_plugin_fences() decides. */
    bool is_deleting;         /* DeleteVolume may have been sent, so no claim is granted. */
    int64_t expand_to;        /* No node has grown the file system to this size yet. It may be 0. */
    bool has_plugin_context;  /* CreateVolume has returned `context`, so it must not change. */
    uint64_t create_index, modify_index;
    int64_t create_time, modify_time; /* These are in ns since 1970. */
};

/* This records the namespace of storage that is not a registered volume. It is not in Nomad.
 * server/volumes/csi_ownership.h has the rules. */
struct csi_owner {
    struct uuid id; /* See csi_owner_new(). */
    const char *plugin_id;
    const char *external_id; /* It is empty while the plugin has not confirmed the creation. */
    const char *name;        /* The plugin was asked to create the storage under this name. */
    bool is_snapshot;
    bool is_deleted; /* The volume is gone, and the record only stands for its snapshots. */
    const char *ns;
    const char *volume_id; /* An unconfirmed volume was to be registered with this ID. */
    int64_t held_until;    /* It is 0 unless this is a hold (server/volumes/csi_hold.h). */
    struct uuid copy_id;   /* A hold's call may create the unconfirmed copy with this ID. */
    int64_t open_requests; /* This many requests for an unconfirmed copy have not been refused. */
    uint64_t ns_index;     /* A later namespace of the same name has another create index. */
    uint64_t create_index, modify_index;
};

/* --- claims, which Nomad does not expose --- */

/* The numbers are stored. */
enum csi_step {
    CSI_WAITING,    /* The claim has not been granted. In all later steps it holds the volume. */
    CSI_ATTACHING,  /* A controller calls ControllerPublishVolume. */
    CSI_MOUNTING,   /* The node calls NodeStageVolume and NodePublishVolume. */
    CSI_MOUNTED,    /* The allocation may use the volume. */
    CSI_UNMOUNTING, /* The node calls NodeUnpublishVolume and NodeUnstageVolume. */
    CSI_DETACHING,  /* A controller calls ControllerUnpublishVolume, and the claim is deleted. */
};

/* A claim is one allocation's use of one volume. It has all that its release needs, so that it can
 * outlive the allocation, the job and the node. */
struct csi_claim {
    struct uuid id;
    const char *ns, *volume_id, *job_id;
    struct uuid alloc_id, node_id;
    const char *access_mode, *attachment_mode;
    bool read_only;
    struct mount_options *mount_options; /* These are the job's. */
    /* A node that is cut off has stopped the allocation after this time, unless it is 0. */
    nsec_t stops_within;

    int32_t step; /* It is an enum csi_step. */
    /* This is the log index at which the step or its controller last changed. Reports and decisions
     * quote it, so that late ones are ignored. */
    uint64_t step_index;
    int64_t step_time;   /* It is in ns since 1970. */
    const char *failure; /* It is the last error of the step, or NULL. */
    /* This node's controller has to attach or detach the volume now. Otherwise it is zero. */
    struct uuid controller_id;
    /* Another controller has had this step, and may not know yet that it has lost it. */
    bool is_handed_over;

    /* The rest is set when the claim is granted. */
    const char *plugin_id, *external_id, *external_node_id;
    /* Claims with the same number have had the volume on their node without an interruption.
     * It is 0 if that is not known, and no other claim joins this one then. */
    uint64_t tenure;
    /* Each is set before the first call that can make it true, and until that call is undone. */
    bool may_be_attached, may_be_mounted;
    struct smap publish_context;
    int64_t expand_to; /* The node has to grow the file system to this size, unless it is 0. */
    uint64_t create_index, modify_index;
};

/* These limit the reports in one request, and the publish_context of each. */
enum { CSI_REPORTS_MAX = 64, CSI_REPORT_BYTES_MAX = 16 << 10 };

/* A node reports the result of a step with this. */
struct csi_report {
    struct uuid claim_id;
    uint64_t step_index;
    const char *failure; /* It is empty after a success. */
    struct smap publish_context;
    int64_t expanded_to; /* It is set if the report is about NodeExpandVolume. */
};

extern const struct enum_def csi_step_texts;
extern const struct schema csi_plugin_config_schema, csi_topology_schema, csi_node_info_schema,
    csi_controller_info_schema, csi_instance_schema, csi_plugin_schema, csi_topology_request_schema,
    csi_volume_schema, csi_owner_schema, csi_claim_schema, csi_report_schema;

/* These expand to the schema fields of a struct csi_volume: those that lists show, and the others.
 * `AT` is empty if S is the volume itself, or "member." if S embeds it. */
#define CSI_VOLUME_LIST_FIELDS(AT)                                                                 \
    F(1, AT id, "ID", "id", FT_STR, CHG_NONE),                                                     \
        F(2, AT ns, "Namespace", "namespace", FT_STR, CHG_NONE),                                   \
        F(3, AT name, "Name", "name", FT_STR, CHG_NONE),                                           \
        F(4, AT external_id, "ExternalID", "external_id", FT_STR, CHG_NONE),                       \
        F(5, AT plugin_id, "PluginID", "plugin_id", FT_STR, CHG_NONE),                             \
        F(6, AT topologies, "Topologies", NULL, FT_OBJS, CHG_NONE, .flags = FF_HAS_NULLS,          \
          .sub = &csi_topology_schema),                                                            \
        F(7, AT create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE, .flags = FF_SERVER),         \
        F(8, AT modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE, .flags = FF_SERVER),         \
        F(9, AT create_time, "CreateTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER),            \
        F(10, AT modify_time, "ModifyTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER)
#define CSI_VOLUME_OTHER_FIELDS(AT, MOUNT_OPTIONS_FLAGS)                                           \
    F(11, AT requested_topologies, "RequestedTopologies", NULL, FT_OBJ, CHG_NONE,                  \
      .sub = &csi_topology_request_schema),                                                        \
        F(12, AT mount_options, "MountOptions", "mount_options", FT_OBJ, CHG_NONE,                 \
          .flags = FF_BLOCK | (MOUNT_OPTIONS_FLAGS), .sub = &mount_options_schema),                \
        F(13, AT secrets, "Secrets", "secrets", FT_SMAP, CHG_NONE, .flags = FF_BLOCK | FF_SECRET), \
        F(14, AT parameters, "Parameters", "parameters", FT_SMAP, CHG_NONE,                        \
          .flags = FF_BLOCK | FF_THERE),                                                           \
        F(15, AT context, "Context", "context", FT_SMAP, CHG_NONE, .flags = FF_BLOCK | FF_THERE),  \
        F(16, AT capacity, "Capacity", NULL, FT_INT, CHG_NONE),                                    \
        F(17, AT capacity_min, "RequestedCapacityMin", "capacity_min", FT_INT, CHG_NONE,           \
          .flags = FF_BYTES),                                                                      \
        F(18, AT capacity_max, "RequestedCapacityMax", "capacity_max", FT_INT, CHG_NONE,           \
          .flags = FF_BYTES),                                                                      \
        F(19, AT capabilities, "RequestedCapabilities", "capability", FT_OBJS, CHG_NONE,           \
          .flags = FF_BLOCK, .sub = &volume_capability_schema),                                    \
        F(20, AT clone_id, "CloneID", "clone_id", FT_STR, CHG_NONE),                               \
        F(21, AT snapshot_id, "SnapshotID", "snapshot_id", FT_STR, CHG_NONE),                      \
        F(22, AT on_node_loss, "OnNodeLoss", "on_node_loss", FT_STR, CHG_NONE, .flags = FF_OMIT),  \
        F(23, AT is_deleting, "Deleting", NULL, FT_BOOL, CHG_NONE, .flags = FF_SERVER | FF_OMIT),  \
        F(24, AT expand_to, "NodeExpansionBytes", NULL, FT_INT, CHG_NONE,                          \
          .flags = FF_SERVER | FF_OMIT)

/* Returns whether the block, which may be NULL, runs the plugin in that role. */
bool csi_config_has_role(const struct csi_plugin_config *config, enum csi_role role);
/* These accept NULL. CSI_ROLES stands for any role. */
bool group_runs_csi_plugin(const struct task_group *g, const char *id, enum csi_role role);
bool group_has_csi_plugin(const struct task_group *g);
bool group_has_csi_volume(const struct task_group *g);
bool job_has_csi_plugin(const struct job *j);

/* Returns the node's csi_instance objects in that role, by plugin ID. */
static inline const struct omap *node_csi_instances(const struct node *n, enum csi_role role)
{
    return role == CSI_NODE ? &n->csi_nodes : &n->csi_controllers;
}
/* Returns the instance if it is healthy and the node, which may be NULL, is up. */
const struct csi_instance *node_healthy_csi_instance(const struct node *n, enum csi_role role,
                                                     const char *plugin_id);

/* Returns the ID by which the plugin knows the volume. */
static inline const char *csi_volume_external_id(const struct csi_volume *v)
{
    return isempty(v->external_id) ? v->id : v->external_id;
}
static inline bool csi_counts_are_schedulable(const struct csi_counts *c)
{
    return c->healthy[CSI_NODE] && (!c->controller_required || c->healthy[CSI_CONTROLLER]);
}
