// SPDX-License-Identifier: Apache-2.0
/* A client machine as the servers know it. Attribute names are Nomad's. */
#pragma once
#include "model/job.h"

enum node_status { NODE_INIT, NODE_READY, NODE_DOWN, NODE_DISCONNECTED, NODE_STATUS_MAX };

enum node_eligibility { NODE_ELIGIBLE, NODE_INELIGIBLE };

struct driver_info {
    struct smap attributes;
    bool detected, healthy;
    const char *health_description;
    nsec_t update_time;
};
struct node_cpu {
    int64_t shares; /* MHz in all */
    int64_t total_cores;
    struct ints reservable_cores;
};
struct node_memory {
    int64_t mb;
};
struct node_disk {
    int64_t mb;
};
struct node_resources {
    struct node_cpu *cpu;
    struct node_memory *memory;
    struct node_disk *disk;
    struct objs networks;      /* network_resource */
    struct objs node_networks; /* node_network */
    int64_t min_dynamic_port, max_dynamic_port;
    struct objs devices; /* Each is a device_group (model/device.h). */
};
struct node_address {
    const char *family, *alias, *address, *reserved_ports, *gateway;
};
struct node_network {
    const char *mode, *device, *mac;
    int64_t speed;         /* Mbit/s */
    struct objs addresses; /* node_address */
};
struct reserved_cpu {
    int64_t shares;
    struct ints cores;
};
struct reserved_networks {
    const char *host_ports; /* "22,80,8500-8600" */
};
struct reserved_resources {
    struct reserved_cpu *cpu;
    struct node_memory *memory;
    struct node_disk *disk;
    struct reserved_networks *networks;
};
struct drain_strategy {
    nsec_t deadline; /* < 0: at once; 0: none */
    bool ignore_system_jobs;
    bool until_start; /* by the agent, which is going down: it ends when the agent is back */
    /* The instances of a service stop even without a replacement. If a request leaves this
     * unset, the leader decides. */
    int8_t allows_downtime;
    nsec_t force_deadline, started_at; /* wall clock */
};
enum drain_status { DRAIN_DRAINING, DRAIN_COMPLETE, DRAIN_CANCELED };
/* The last drain, also after its end. */
struct drain_metadata {
    nsec_t started_at, updated_at; /* wall clock */
    int32_t status;                /* enum drain_status */
    const char *accessor_id;
    struct smap meta;  /* "message": why */
    const char *actor; /* It names who has begun the drain, or is NULL. */
    bool allowed_downtime;
};
enum { DRAIN_DOWNTIME_FORMAT = 12 }; /* This format added allows_downtime and allowed_downtime. */
struct node_event {
    const char *message, *subsystem;
    struct smap details;
    nsec_t timestamp;
    uint64_t create_index;
    const char *actor; /* It names who has caused the event, or is NULL. */
};
/* This attribute lists the resources that are under sustained pressure, such as "cpu,io". */
#define NODE_PRESSURE_ATTRIBUTE "unique.pressure"
/* This is the message of an event. */
#define NODE_MARKED_INELIGIBLE "Node marked as ineligible for scheduling"
struct host_volume {
    const char *name, *path;
    bool read_only;
    struct uuid id; /* of a volume that servers know (model/volume.h); zero: configured there */
};
/* A node's record of a volume that servers had it create or register, even if the directory is
 * unavailable. After a restore of their state, the servers learn from these where volumes are. */
struct volume_report {
    struct uuid id;
    const char *ns;
    int64_t since; /* When the leader gave it to this node, in ns since 1970; 0 if unknown. */
    bool arriving; /* The node was the target of a move and has not heard that it succeeded. */
    int64_t capacity_min, capacity_max, capacity;
    const char *failure; /* Why the node does not offer the volume, if it knows a reason. */
};
struct host_network {
    const char *name, *cidr, *interface, *reserved_ports;
};

struct node {
    struct uuid id, secret_id;
    const char *datacenter, *name, *http_addr, *node_class, *node_pool, *computed_class;
    bool tls_enabled;
    struct smap attributes, links, meta;
    struct node_resources *resources;
    struct reserved_resources *reserved;
    struct drain_strategy *drain; /* NULL: not draining */
    struct drain_metadata *last_drain;
    int32_t eligibility; /* enum node_eligibility */
    bool until_start;    /* ineligible since a drain that ends when the agent is back */
    int32_t status;      /* enum node_status */
    bool held;           /* down with too many others: its work stays its own (heartbeat.h) */
    bool is_overdue;     /* A new leader misses its heartbeat, but has not marked it down yet. */
    const char *status_description;
    int64_t status_updated_at;              /* seconds since 1970 */
    struct objs events;                     /* node_event, the last ten */
    struct omap drivers;                    /* driver_info by name */
    struct omap host_volumes;               /* host_volume by name */
    struct omap host_networks;              /* host_network by name */
    int64_t max_allocs;                     /* it may have at a time; 0: any number */
    bool gc_volumes;                        /* those made on it are forgotten with it */
    struct objs volume_reports;             /* volume_report */
    struct omap csi_nodes, csi_controllers; /* These have a csi_instance by plugin ID. */
    /* A registration lists the csi_claim of each volume that may be mounted. It is not stored. */
    struct objs csi_mounts;
    /* The node has not reported its instances since a restore (model/disk_sync.h). */
    bool owes_instance_reports;
    /* Each is the instance_report of a disk that no job wants yet. A job that is registered later
     * gets its disks from here, before anything is placed. */
    struct objs unclaimed_disks;
    bool outdated; /* This record is from a snapshot, and the node has not registered since. */
    struct uuid certificate_key; /* See state_node_is_revoked() in state/enrollment.h. */
    uint64_t create_index, modify_index;
    struct val legacy_resources, legacy_reserved; /* only on the wire, for Nomad 1.0 */
};

extern const struct enum_def node_status_texts, node_eligibility_texts, drain_status_texts;
extern const struct schema node_schema, driver_info_schema, node_resources_schema, node_cpu_schema,
    node_memory_schema, node_disk_schema, node_network_schema, node_address_schema,
    reserved_resources_schema, reserved_cpu_schema, reserved_networks_schema, drain_strategy_schema,
    drain_metadata_schema, node_event_schema, host_volume_schema, host_network_schema,
    volume_report_schema;

static inline bool node_is_ready(const struct node *n)
{
    return n->status == NODE_READY && !n->drain && n->eligibility == NODE_ELIGIBLE;
}
/* Not heard of. */
static inline bool node_is_away(const struct node *n)
{
    return n->status == NODE_DOWN || n->status == NODE_DISCONNECTED;
}
/* The node may be NULL. */
static inline bool node_is_up(const struct node *n)
{
    return n && !node_is_away(n);
}
/* A node that has registered is up at once, but takes no allocation until it is ready. One that
 * has fallen silent is out of service before it is marked as down. */
static inline bool node_is_in_service(const struct node *n)
{
    return n && n->status == NODE_READY && !n->is_overdue;
}
/* What ran there counts no more. NULL: it is gone. */
static inline bool node_is_lost(const struct node *n)
{
    return !n || (node_is_away(n) && !n->held);
}
static inline const char *node_pool_of(const struct node *n)
{
    return isempty(n->node_pool) ? "default" : n->node_pool;
}
/* Every node is in the pool "all". */
static inline bool node_in_pool(const struct node *n, const char *pool)
{
    return streq(pool, "all") || streq(isempty(pool) ? "default" : pool, node_pool_of(n));
}
static inline struct objs node_devices(const struct node *n)
{
    return n && n->resources ? n->resources->devices : (struct objs){0};
}
/* Capacity less reserve: what allocations may use. */
struct capacity {
    int64_t cpu, memory_mb, disk_mb;
};
struct capacity node_capacity(const struct node *n);
static inline void capacity_add(struct capacity *sum, struct capacity more)
{
    sum->cpu += more.cpu;
    sum->memory_mb += more.memory_mb;
    sum->disk_mb += more.disk_mb;
}
static inline bool capacity_fits(struct capacity used, struct capacity all)
{
    return used.cpu <= all.cpu && used.memory_mb <= all.memory_mb && used.disk_mb <= all.disk_mb;
}
/* What one of its processors is worth on average; 0: not known. */
int64_t node_core_mhz(const struct node *n);
/* Appends the datacenter, pool, class, attributes, meta, drivers, volume names and device groups,
 * without the `unique.` keys. Each text ends with a NUL. */
void node_describe_class(const struct node *n, struct buf *out);
/* Returns a hash of that as text. A node can choose it, so it must not decide a placement. */
const char *node_computed_class(struct arena *a, const struct node *n);

/* Returns whether the node's agent is Nomad's, with a known version below this one. */
bool node_runs_nomad_before(const struct node *n, int major, int minor);
