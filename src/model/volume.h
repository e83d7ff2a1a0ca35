// SPDX-License-Identifier: Apache-2.0
/* Defines dynamic host volumes, which are created or registered on a node through the API, and the
 * claims that tie allocations to sticky volumes. The schemas use Nomad's field names; extensions
 * are marked "Not in Nomad". All functions are pure. */
#pragma once
#include "model/job.h"
#include "model/node.h"

struct allocation;

struct volume_capability {
    const char *attachment_mode, *access_mode;
};
/* Not in Nomad. */
struct volume_snapshot {
    const char *name;
    int64_t create_time; /* ns since 1970 */
    int64_t bytes;       /* -1 if unknown. */
};
struct volume {
    struct uuid id;
    const char *ns, *name, *plugin_id, *node_pool;
    struct uuid node_id;
    struct objs constraints; /* constraint; selects the nodes that may create it */
    int64_t capacity_min, capacity_max, capacity; /* In bytes; 0 is unspecified or unlimited. */
    struct objs capabilities;                     /* volume_capability; a request must match one */
    struct smap parameters;                       /* Passed to the plugin. */
    /* The state is VOLUME_PENDING, VOLUME_READY or VOLUME_UNAVAILABLE. */
    const char *host_path, *state;
    struct objs snapshots; /* volume_snapshot. Not in Nomad */
    /* The operation that the node has yet to finish, such as VOLUME_CREATE. Not in Nomad. */
    const char *unfinished;
    struct uuid from_node; /* The source node of a VOLUME_MOVE. Not in Nomad. */
    struct uuids copies;   /* Nodes with a stale copy to delete. Not in Nomad. */
    /* The volume has come from this node, and no task can have written to it since. It can return
     * to the old copy there without a transfer. It is zero otherwise. Not in Nomad. */
    struct uuid unchanged_on;
    /* A move from each of these nodes has failed, so its old copy may be the only good one. Not in
     * Nomad. */
    struct uuids kept_on;
    /* The time at which an old copy on its node became the volume again, or 0. Not in Nomad. */
    int64_t returned_at;
    /* These allocations of services have used it on nodes that it has left since, and were the last
     * of their instances at that time. Not in Nomad. */
    struct uuids former_users;
    uint64_t moved_index; /* It last changed its node at this log index, or 0. Not in Nomad. */
    /* The last error of the unfinished operation, and the time of its first consecutive failure.
     * `failed_node` is the target of a move that was abandoned. Not in Nomad. */
    const char *failure;
    int64_t failing_since; /* ns since 1970, or 0 if nothing is failing */
    struct uuid failed_node;
    /* The next three are for server/volumes/volume_recovery.h, and not in Nomad. */
    bool unconfirmed;     /* This record is from a snapshot, and no node has confirmed it yet. */
    const char *conflict; /* Describes how the nodes' reports differ from this record. */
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
#define VOLUME_RESTORE "restore " /* Followed by the snapshot's name. */
#define VOLUME_MOVE "move"

#define VOLUME_FILESYSTEM "file-system"
#define VOLUME_BLOCK_DEVICE "block-device"
#define VOLUME_READER "single-node-reader-only"
#define VOLUME_WRITER "single-node-writer"
#define VOLUME_SINGLE_WRITER "single-node-single-writer"
#define VOLUME_MULTI_WRITER "single-node-multi-writer"

/* A claim on a sticky volume. Any replacement with the same allocation name is placed on the
 * volume's node. */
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

/* Expands to the schema fields of a struct volume. `AT` is empty if S is the volume itself, or
 * "member." if S embeds it. */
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
        F(28, AT chosen_time, "ChosenTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER | FF_OMIT), \
        F(29, AT unchanged_on, "UnchangedOnNodeID", NULL, FT_UUID, CHG_NONE,                       \
          .flags = FF_SERVER | FF_OMIT),                                                           \
        F(30, AT returned_at, "ReturnTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER | FF_OMIT), \
        F(31, AT former_users, "FormerUserIDs", NULL, FT_UUIDS, CHG_NONE,                          \
          .flags = FF_SERVER | FF_OMIT | FF_LOCAL),                                                \
        F(32, AT kept_on, "KeptOnNodeIDs", NULL, FT_UUIDS, CHG_NONE,                               \
          .flags = FF_SERVER | FF_OMIT),                                                           \
        F(33, AT moved_index, "MovedIndex", NULL, FT_UINT, CHG_NONE,                               \
          .flags = FF_SERVER | FF_OMIT | FF_LOCAL)

#define VOLUME_CAPACITY_MAX (INT64_C(8) << 50)
/* A node with this attribute calls HostVolume.CheckMove before it sends the data of a volume. */
#define VOLUME_CHECKS_MOVES_ATTRIBUTE "nomad.checks_volume_moves"
/* A node with this attribute lists all its volumes in node.volume_reports. */
#define VOLUME_REPORTS_ATTRIBUTE "nomad.reports_volumes"
/* A node with this attribute keeps its old copy of a volume until it has received the new data. */
#define VOLUME_STAGES_ATTRIBUTE "nomad.stages_volumes"

/* Returns whether the node is listed as having a copy that is to be deleted. */
bool volume_has_copy_on(const struct volume *v, const struct uuid *node);

/* Returns what the node, which may be NULL, reports about its copy of that volume, or NULL. */
const struct volume_report *volume_report_of(const struct node *n, const struct uuid *id);

/* Returns whether the node, which may be NULL, offers this very volume to allocations. */
bool node_has_volume(const struct node *n, const struct volume *v);
/* Returns whether the node, which may be NULL, has an old copy that no transfer has begun to fill.
 */
bool node_has_complete_copy(const struct node *n, const struct volume *v);

/* A snapshot's name is that of a directory, and a leading dot marks one that is unfinished. */
static inline bool volume_snapshot_name_is_valid(const char *name)
{
    return !isempty(name) && !strchr(name, '/') && name[0] != '.';
}

/* Appends the parameters as a plugin receives them. */
void volume_parameters_json(const struct smap *parameters, struct buf *out);

/* Returns the name of the volume that the allocation requests. With `per_alloc` it includes the
 * allocation's index, as in "data[3]". The result is borrowed from `q` or allocated in `a`, and is
 * NULL if out of memory. */
const char *volume_source(struct arena *a, const struct volume_request *q, const char *alloc_name);
/* Compares volume_source() with `name`, without building it. */
bool volume_source_equals(const struct volume_request *q, const char *alloc_name, const char *name);
/* Returns whether the request is for the host volume `name`. */
bool volume_source_is(const struct volume_request *q, const char *alloc_name, const char *name);

/* Returns the request for the host volume `name` that the instance of the group makes, or NULL. The
 * group may be NULL. */
const struct volume_request *volume_find_request(const struct task_group *g, const char *alloc_name,
                                                 const char *name);
/* Returns the request that any instance of the group would make for that volume, or NULL. */
static inline const struct volume_request *group_request_for(const struct task_group *g,
                                                             const char *name)
{
    return volume_find_request(g, name, name); /* Both kinds of names end with the same index. */
}
/* Returns the requests of the allocation's group, which may be none. */
const struct omap *alloc_volume_requests(const struct allocation *a);
/* Returns the allocation's request for the host volume of this name, or NULL. */
const struct volume_request *volume_use_of(const struct allocation *x, const char *name);
/* Returns whether the allocation is in that namespace and mounts a volume of that name. */
bool alloc_mounts(const struct allocation *x, const char *ns, const char *name);

/* Returns whether nothing can be placed on the volume, because its node is still working on it or
 * has not confirmed it since a restore. */
static inline bool volume_is_unusable(const struct volume *v)
{
    return !isempty(v->unfinished) || !streq(v->state, VOLUME_READY) || v->unconfirmed;
}

/* Returns whether the volume cannot move now. A confirmed one with a conflict can still be used. */
static inline bool volume_is_busy(const struct volume *v)
{
    return volume_is_unusable(v) || !isempty(v->conflict);
}

/* Returns whether the nodes' reports after a restore may still correct the volume's record. */
static inline bool volume_is_being_located(const struct volume *v)
{
    return v->unconfirmed && isempty(v->conflict);
}

/* Says why such a volume, which may be NULL, is not ready. Returns NULL if memory is short. */
const char *volume_why_busy(struct arena *a, const struct volume *v);
/* Returns why the volume can never leave its node, which has these attributes, or NULL. */
const char *volume_why_fixed(const struct smap *attributes, const struct volume *v);

/* Returns whether the volume's node, which may be NULL, is ready but does not find its data. */
bool volume_is_missing_on(const struct volume *v, const struct node *own);

/* Returns whether the node has an old copy with the current data. A move to that node copies
 * nothing, and so does not need the volume's present node. */
static inline bool volume_is_unchanged_on(const struct volume *v, const struct uuid *node)
{
    return !uuid_is_zero(node) && uuid_eq(&v->unchanged_on, node) && !v->unconfirmed &&
           isempty(v->conflict);
}

/* Returns whether the node's old copy is kept after a failure. Any move may replace it. */
static inline bool volume_is_kept_on(const struct volume *v, const struct uuid *node)
{
    return uuids_has(v->kept_on, node);
}

/* Returns whether the volume is on its way to a node that still has an old copy of it. */
static inline bool volume_is_replacing_copy(const struct volume *v)
{
    return streq(v->unfinished, VOLUME_MOVE) && volume_has_copy_on(v, &v->node_id);
}

/* Returns whether a transfer to the node may begin. A copy with other data has to be deleted first,
 * unless the transfer `may_replace` it. */
static inline bool volume_may_go_to(const struct volume *v, const struct uuid *node,
                                    bool may_replace)
{
    return isempty(v->unfinished) &&
           (may_replace || volume_is_unchanged_on(v, node) || !volume_has_copy_on(v, node));
}

static inline bool volume_is_csi(const struct volume_request *q)
{
    return streq(q->type, "csi");
}
bool group_has_host_volume(const struct task_group *g); /* It accepts NULL. */

/* Returns NULL if the volume can satisfy the request, or else the reason for users. */
const char *volume_refusal(const struct volume *v, const struct volume_request *q);
/* Returns whether the request excludes other writers. */
bool volume_is_exclusive(const struct volume_request *q);
/* Returns the bytes that count against a quota, which is the size that the volume may grow to. */
int64_t volume_quota_bytes(const struct volume *v);
