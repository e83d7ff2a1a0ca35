// SPDX-License-Identifier: Apache-2.0
/* Volumes that `nomad` makes on nodes, or takes over there, and who has a claim on one. Field names
 * are Nomad's; what it does not have is named. */
#pragma once
#include "model/job.h"

struct volume_capability {
    const char *attachment_mode, *access_mode;
};
/* Not in Nomad. */
struct volume_snapshot {
    const char *name;
    int64_t create_time; /* ns since 1970 */
    int64_t bytes;       /* -1: not known */
};
struct volume {
    struct uuid id;
    const char *ns, *name, *plugin_id, *node_pool;
    struct uuid node_id;
    struct objs constraints;                      /* constraint: where it may be made */
    int64_t capacity_min, capacity_max, capacity; /* bytes; 0: any, not limited */
    struct objs capabilities;                     /* volume_capability; one of them is enough */
    struct smap parameters;                       /* of its plugin */
    const char *host_path, *state;                /* VOLUME_... */
    struct objs snapshots;                        /* volume_snapshot. Not in Nomad */
    const char *unfinished; /* VOLUME_CREATE, ...: what its node has still to do. Not in Nomad */
    struct uuid from_node;  /* of VOLUME_MOVE: where the data are. Not in Nomad */
    struct uuids copies;    /* nodes with a copy that is to go. Not in Nomad */
    /* The last thing that went wrong with what is unfinished, and since when nothing goes well.
     * Then of a move that was given up: which node could not have the data. Not in Nomad */
    const char *failure;
    int64_t failing_since; /* ns since 1970; 0: nothing fails */
    struct uuid failed_node;
    /* The next three are for server/volumes/volume_recovery.h, and not in Nomad. */
    bool unconfirmed;     /* This record is from a snapshot, and no node has confirmed it yet. */
    const char *conflict; /* It tells the operator how the nodes' reports differ from the record. */
    int64_t chosen_time;  /* When an operator last chose this copy over others, in ns since 1970. */
    uint64_t create_index, modify_index;
    int64_t create_time, modify_time; /* ns since 1970 */
};
#define VOLUME_PENDING "pending"
#define VOLUME_READY "ready"
#define VOLUME_UNAVAILABLE "unavailable"

#define VOLUME_CREATE "create"
#define VOLUME_REGISTER "register"
#define VOLUME_DELETE "delete"
#define VOLUME_RESTORE "restore " /* and the snapshot's name */
#define VOLUME_MOVE "move"

#define VOLUME_FILESYSTEM "file-system"
#define VOLUME_BLOCK_DEVICE "block-device"
#define VOLUME_READER "single-node-reader-only"
#define VOLUME_WRITER "single-node-writer"
#define VOLUME_SINGLE_WRITER "single-node-single-writer"
#define VOLUME_MULTI_WRITER "single-node-multi-writer"

/* Of a sticky volume: whatever takes the allocation's place, and so its name, goes where it is. */
struct volume_claim {
    struct uuid id;
    const char *ns, *job_id, *task_group;
    const char *alloc_name; /* "job.group[3]". Not in Nomad */
    struct uuid alloc_id, volume_id;
    const char *volume_name;
    uint64_t create_index, modify_index;
};

extern const struct schema volume_capability_schema, volume_snapshot_schema, volume_schema,
    volume_claim_schema;

/* The fields of a struct volume that is at `AT` of S: "", or "member.". */
#define VOLUME_FIELDS(AT)                                                                          \
    F(1, AT id, "ID", "id", FT_UUID, CHG_NONE),                                                    \
        F(2, AT ns, "Namespace", "namespace", FT_STR, CHG_NONE),                                   \
        F(3, AT name, "Name", "name", FT_STR, CHG_NONE),                                           \
        F(4, AT plugin_id, "PluginID", "plugin_id", FT_STR, CHG_NONE),                             \
        F(5, AT node_pool, "NodePool", "node_pool", FT_STR, CHG_NONE),                             \
        F(6, AT node_id, "NodeID", "node_id", FT_UUID, CHG_NONE),                                  \
        F(7, AT constraints, "Constraints", "constraint", FT_OBJS, CHG_NONE,                       \
          .flags = FF_BLOCK | FF_OMIT, .sub = &constraint_schema),                                 \
        F(8, AT capacity_min, "RequestedCapacityMinBytes", "capacity_min", FT_INT, CHG_NONE,       \
          .flags = FF_BYTES),                                                                      \
        F(9, AT capacity_max, "RequestedCapacityMaxBytes", "capacity_max", FT_INT, CHG_NONE,       \
          .flags = FF_BYTES),                                                                      \
        F(10, AT capacity, "CapacityBytes", "capacity", FT_INT, CHG_NONE, .flags = FF_BYTES),      \
        F(11, AT capabilities, "RequestedCapabilities", "capability", FT_OBJS, CHG_NONE,           \
          .flags = FF_BLOCK, .sub = &volume_capability_schema),                                    \
        F(12, AT parameters, "Parameters", "parameters", FT_SMAP, CHG_NONE,                        \
          .flags = FF_BLOCK | FF_OMIT),                                                            \
        F(13, AT host_path, "HostPath", "host_path", FT_STR, CHG_NONE),                            \
        F(14, AT state, "State", NULL, FT_STR, CHG_NONE, .flags = FF_SERVER),                      \
        F(15, AT snapshots, "Snapshots", NULL, FT_OBJS, CHG_NONE, .flags = FF_SERVER | FF_OMIT,    \
          .sub = &volume_snapshot_schema),                                                         \
        F(16, AT create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE, .flags = FF_SERVER),        \
        F(17, AT create_time, "CreateTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER),           \
        F(18, AT modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE, .flags = FF_SERVER),        \
        F(19, AT modify_time, "ModifyTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER),           \
        F(20, AT unfinished, "Unfinished", NULL, FT_STR, CHG_NONE, .flags = FF_SERVER | FF_OMIT),  \
        F(21, AT from_node, "FromNodeID", NULL, FT_UUID, CHG_NONE, .flags = FF_SERVER | FF_OMIT),  \
        F(22, AT copies, "CopyNodeIDs", NULL, FT_UUIDS, CHG_NONE, .flags = FF_SERVER | FF_OMIT),   \
        F(23, AT failure, "Failure", NULL, FT_STR, CHG_NONE, .flags = FF_SERVER | FF_OMIT),        \
        F(24, AT failing_since, "FailingSince", NULL, FT_INT, CHG_NONE,                            \
          .flags = FF_SERVER | FF_OMIT),                                                           \
        F(25, AT failed_node, "FailedNodeID", NULL, FT_UUID, CHG_NONE,                             \
          .flags = FF_SERVER | FF_OMIT),                                                           \
        F(26, AT unconfirmed, "Unconfirmed", NULL, FT_BOOL, CHG_NONE,                              \
          .flags = FF_SERVER | FF_OMIT),                                                           \
        F(27, AT conflict, "Conflict", NULL, FT_STR, CHG_NONE, .flags = FF_SERVER | FF_OMIT),      \
        F(28, AT chosen_time, "ChosenTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER | FF_OMIT)

#define VOLUME_CAPACITY_MAX (INT64_C(8) << 50)
/* A node with this attribute calls HostVolume.CheckMove before it sends the data of a volume. */
#define VOLUME_CHECKS_MOVES_ATTRIBUTE "nomad.checks_volume_moves"
/* A node with this attribute lists all its volumes in node.volume_reports. */
#define VOLUME_REPORTS_ATTRIBUTE "nomad.reports_volumes"

/* Returns whether the node is listed as having a copy that is to be deleted. */
bool volume_has_copy_on(const struct volume *v, const struct uuid *node);

/* Appends the parameters as a plugin receives them. */
void volume_parameters_json(const struct smap *parameters, struct buf *out);

/* How nodes call what the allocation of that name asks for; with `per_alloc` each has its own:
 * "data[3]". Of `a` or borrowed; NULL: memory. */
const char *volume_source(struct arena *a, const struct volume_request *q, const char *alloc_name);
/* Compares volume_source() with `name`, without building it. */
bool volume_source_is(const struct volume_request *q, const char *alloc_name, const char *name);

/* May it be used like that, once it is there? NULL: yes; else why not, for people. */
const char *volume_refusal(const struct volume *v, const struct volume_request *q);
/* Nobody else may write to it while this one does. */
bool volume_is_exclusive(const struct volume_request *q);
/* What a quota counts of it, in bytes: all that it may grow to. */
int64_t volume_quota_bytes(const struct volume *v);
