// SPDX-License-Identifier: Apache-2.0
#include "model/device.h"
#include "model/node.h"
#include <stdio.h>

#include "base/hash.h"
#include "model/csi.h"
#include "model/disk_sync.h"
#include "model/table.h"

#define B CHG_NONE

static const char *const status_texts[] = {
    [NODE_INIT] = "initializing",
    [NODE_READY] = "ready",
    [NODE_DOWN] = "down",
    [NODE_DISCONNECTED] = "disconnected",
};
const struct enum_def node_status_texts = {status_texts, ARRAY_LEN(status_texts)};

#define S struct driver_info
static const struct field driver_info_fields[] = {
    F(1, attributes, "Attributes", NULL, FT_SMAP, B),
    F(2, detected, "Detected", NULL, FT_BOOL, B),
    F(3, healthy, "Healthy", NULL, FT_BOOL, B),
    F(4, health_description, "HealthDescription", NULL, FT_STR, B),
    F(5, update_time, "UpdateTime", NULL, FT_TIME, B),
};
SCHEMA(driver_info_schema, "DriverInfo", driver_info_fields);
#undef S

#define S struct node_cpu
static const struct field node_cpu_fields[] = {
    F(1, shares, "CpuShares", NULL, FT_INT, B),
    F(2, total_cores, "TotalCpuCores", NULL, FT_INT, B),
    F(3, reservable_cores, "ReservableCpuCores", NULL, FT_INTS, B),
};
SCHEMA(node_cpu_schema, "NodeCpuResources", node_cpu_fields);
#undef S

#define S struct node_memory
static const struct field node_memory_fields[] = {
    F(1, mb, "MemoryMB", NULL, FT_INT, B),
};
SCHEMA(node_memory_schema, "NodeMemoryResources", node_memory_fields);
#undef S

#define S struct node_disk
static const struct field node_disk_fields[] = {
    F(1, mb, "DiskMB", NULL, FT_INT, B),
};
SCHEMA(node_disk_schema, "NodeDiskResources", node_disk_fields);
#undef S

#define S struct node_address
static const struct field node_address_fields[] = {
    F(1, family, "Family", NULL, FT_STR, B),
    F(2, alias, "Alias", NULL, FT_STR, B),
    F(3, address, "Address", NULL, FT_STR, B),
    F(4, reserved_ports, "ReservedPorts", NULL, FT_STR, B),
    F(5, gateway, "Gateway", NULL, FT_STR, B),
};
SCHEMA(node_address_schema, "NodeNetworkAddress", node_address_fields);
#undef S

#define S struct node_network
static const struct field node_network_fields[] = {
    F(1, mode, "Mode", NULL, FT_STR, B),
    F(2, device, "Device", NULL, FT_STR, B),
    F(3, mac, "MacAddress", NULL, FT_STR, B),
    F(4, speed, "Speed", NULL, FT_INT, B),
    F(5, addresses, "Addresses", NULL, FT_OBJS, B, .sub = &node_address_schema),
};
SCHEMA(node_network_schema, "NodeNetworkResource", node_network_fields);
#undef S

#define S struct node_resources
static const struct field node_resources_fields[] = {
    F(1, cpu, "Cpu", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &node_cpu_schema),
    F(2, memory, "Memory", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &node_memory_schema),
    F(3, disk, "Disk", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &node_disk_schema),
    F(4, networks, "Networks", NULL, FT_OBJS, B, .sub = &network_resource_schema),
    F(5, node_networks, "NodeNetworks", NULL, FT_OBJS, B, .sub = &node_network_schema),
    F(6, min_dynamic_port, "MinDynamicPort", NULL, FT_INT, B, .def = "20000"),
    F(7, max_dynamic_port, "MaxDynamicPort", NULL, FT_INT, B, .def = "32000"),
    F(8, devices, "Devices", NULL, FT_OBJS, B, .flags = FF_OMIT | FF_IN_API,
      .sub = &device_group_schema),
};
SCHEMA(node_resources_schema, "NodeResources", node_resources_fields);
#undef S

#define S struct reserved_cpu
static const struct field reserved_cpu_fields[] = {
    F(1, shares, "CpuShares", NULL, FT_INT, B),
    F(2, cores, "ReservedCpuCores", NULL, FT_INTS, B),
};
SCHEMA(reserved_cpu_schema, "NodeReservedCpuResources", reserved_cpu_fields);
#undef S

#define S struct reserved_networks
static const struct field reserved_networks_fields[] = {
    F(1, host_ports, "ReservedHostPorts", NULL, FT_STR, B),
};
SCHEMA(reserved_networks_schema, "NodeReservedNetworkResources", reserved_networks_fields);
#undef S

#define S struct reserved_resources
static const struct field reserved_fields[] = {
    F(1, cpu, "Cpu", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &reserved_cpu_schema),
    F(2, memory, "Memory", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &node_memory_schema),
    F(3, disk, "Disk", NULL, FT_OBJ, B, .flags = FF_THERE, .sub = &node_disk_schema),
    F(4, networks, "Networks", NULL, FT_OBJ, B, .flags = FF_THERE,
      .sub = &reserved_networks_schema),
};
SCHEMA(reserved_resources_schema, "NodeReservedResources", reserved_fields);
#undef S

#define S struct drain_strategy
static const struct field drain_fields[] = {
    F(1, deadline, "Deadline", NULL, FT_DUR, B),
    F(2, ignore_system_jobs, "IgnoreSystemJobs", NULL, FT_BOOL, B),
    F(3, force_deadline, "ForceDeadline", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(4, started_at, "StartedAt", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(5, until_start, "UntilStart", NULL, FT_BOOL, B, .flags = FF_OMIT),
    F(6, allows_downtime, "AllowDowntime", NULL, FT_TRI, B, .flags = FF_OMIT),
};
SCHEMA(drain_strategy_schema, "DrainStrategy", drain_fields);
#undef S

static const char *const drain_texts[] = {
    [DRAIN_DRAINING] = "draining",
    [DRAIN_COMPLETE] = "complete",
    [DRAIN_CANCELED] = "canceled",
};
const struct enum_def drain_status_texts = {drain_texts, ARRAY_LEN(drain_texts)};

#define S struct drain_metadata
static const struct field drain_metadata_fields[] = {
    F(1, started_at, "StartedAt", NULL, FT_TIME, B),
    F(2, updated_at, "UpdatedAt", NULL, FT_TIME, B),
    F(3, status, "Status", NULL, FT_ENUM, B, .texts = &drain_status_texts),
    F(4, accessor_id, "AccessorID", NULL, FT_STR, B),
    F(5, meta, "Meta", NULL, FT_SMAP, B),
    F(6, actor, "Actor", NULL, FT_STR, B, .flags = FF_LOCAL),
    F(7, allowed_downtime, "AllowedDowntime", NULL, FT_BOOL, B, .flags = FF_OMIT),
};
SCHEMA(drain_metadata_schema, "DrainMetadata", drain_metadata_fields);
#undef S

#define S struct node_event
static const struct field node_event_fields[] = {
    F(1, message, "Message", NULL, FT_STR, B),
    F(2, subsystem, "Subsystem", NULL, FT_STR, B),
    F(3, details, "Details", NULL, FT_SMAP, B),
    F(4, timestamp, "Timestamp", NULL, FT_TIME, B),
    F(5, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(6, actor, "Actor", NULL, FT_STR, B, .flags = FF_LOCAL),
};
SCHEMA(node_event_schema, "NodeEvent", node_event_fields);
#undef S

#define S struct host_volume
static const struct field host_volume_fields[] = {
    F(1, name, "Name", NULL, FT_STR, B),
    F(2, path, "Path", NULL, FT_STR, B),
    F(3, read_only, "ReadOnly", NULL, FT_BOOL, B),
    F(4, id, "ID", NULL, FT_UUID, B, .flags = FF_OMIT),
};
SCHEMA(host_volume_schema, "ClientHostVolumeConfig", host_volume_fields);
#undef S

#define S struct volume_report
static const struct field volume_report_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, ns, "Namespace", NULL, FT_STR, B),
    F(3, since, "Since", NULL, FT_INT, B),
    F(4, arriving, "Arriving", NULL, FT_BOOL, B),
    F(5, capacity_min, "RequestedCapacityMinBytes", NULL, FT_INT, B),
    F(6, capacity_max, "RequestedCapacityMaxBytes", NULL, FT_INT, B),
    F(7, capacity, "CapacityBytes", NULL, FT_INT, B),
    F(8, failure, "Failure", NULL, FT_STR, B, .flags = FF_OMIT),
};
SCHEMA(volume_report_schema, "HostVolumeReport", volume_report_fields);
#undef S

#define S struct host_network
static const struct field host_network_fields[] = {
    F(1, name, "Name", NULL, FT_STR, B),
    F(2, cidr, "CIDR", "cidr", FT_STR, B),
    F(3, interface, "Interface", "interface", FT_STR, B),
    F(4, reserved_ports, "ReservedPorts", "reserved_ports", FT_STR, B),
};
SCHEMA(host_network_schema, "ClientHostNetworkConfig", host_network_fields);
#undef S

static const char *const eligibility_texts[] = {"eligible", "ineligible"};
const struct enum_def node_eligibility_texts = {eligibility_texts, ARRAY_LEN(eligibility_texts)};

#define S struct node
static const struct field node_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, secret_id, "SecretID", NULL, FT_UUID, B, .flags = FF_SECRET),
    F(3, datacenter, "Datacenter", NULL, FT_STR, B),
    F(4, name, "Name", NULL, FT_STR, B),
    F(5, http_addr, "HTTPAddr", NULL, FT_STR, B),
    F(6, tls_enabled, "TLSEnabled", NULL, FT_BOOL, B),
    F(7, attributes, "Attributes", NULL, FT_SMAP, B, .flags = FF_THERE),
    F(8, resources, "NodeResources", NULL, FT_OBJ, B, .sub = &node_resources_schema),
    F(9, reserved, "ReservedResources", NULL, FT_OBJ, B, .sub = &reserved_resources_schema),
    F(10, links, "Links", NULL, FT_SMAP, B, .flags = FF_THERE),
    F(11, meta, "Meta", NULL, FT_SMAP, B, .flags = FF_THERE),
    F(12, node_class, "NodeClass", NULL, FT_STR, B),
    F(13, node_pool, "NodePool", NULL, FT_STR, B, .def = "default"),
    F(14, computed_class, "ComputedClass", NULL, FT_STR, B, .flags = FF_SERVER),
    F(15, drain, "DrainStrategy", NULL, FT_OBJ, B, .sub = &drain_strategy_schema,
      .flags = FF_SERVER),
    F(16, eligibility, "SchedulingEligibility", NULL, FT_ENUM, B, .texts = &node_eligibility_texts),
    F(17, status, "Status", NULL, FT_ENUM, B, .texts = &node_status_texts),
    F(18, status_description, "StatusDescription", NULL, FT_STR, B),
    F(19, status_updated_at, "StatusUpdatedAt", NULL, FT_INT, B, .flags = FF_SERVER),
    F(20, events, "Events", NULL, FT_OBJS, B, .sub = &node_event_schema, .flags = FF_SERVER),
    F(21, drivers, "Drivers", NULL, FT_OMAP, B, .flags = FF_THERE, .sub = &driver_info_schema),
    F(22, host_volumes, "HostVolumes", NULL, FT_OMAP, B, .flags = FF_THERE,
      .sub = &host_volume_schema),
    F(23, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(24, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(25, host_networks, "HostNetworks", NULL, FT_OMAP, B, .sub = &host_network_schema),
    F(26, legacy_resources, "Resources", NULL, FT_VAL, B, .flags = FF_WIRE | FF_OMIT),
    F(27, legacy_reserved, "Reserved", NULL, FT_VAL, B, .flags = FF_WIRE | FF_OMIT),
    F(29, held, "ReschedulingHeld", NULL, FT_BOOL, B, .flags = FF_SERVER | FF_OMIT),
    F(30, until_start, "IneligibleUntilStart", NULL, FT_BOOL, B, .flags = FF_SERVER | FF_OMIT),
    F(31, max_allocs, "NodeMaxAllocs", NULL, FT_INT, B),
    F(32, gc_volumes, "GCVolumesOnNodeGC", NULL, FT_BOOL, B),
    F(33, volume_reports, "VolumeReports", NULL, FT_OBJS, B, .flags = FF_OMIT,
      .sub = &volume_report_schema),
    F(34, outdated, "Outdated", NULL, FT_BOOL, B, .flags = FF_SERVER | FF_OMIT),
    F(35, is_overdue, "HeartbeatOverdue", NULL, FT_BOOL, B, .flags = FF_SERVER | FF_OMIT),
    F(36, csi_nodes, "CSINodePlugins", NULL, FT_OMAP, B, .flags = FF_THERE,
      .sub = &csi_instance_schema),
    F(37, csi_controllers, "CSIControllerPlugins", NULL, FT_OMAP, B, .flags = FF_THERE,
      .sub = &csi_instance_schema),
    F(38, csi_mounts, "CSIMounts", NULL, FT_OBJS, B, .flags = FF_OMIT, .sub = &csi_claim_schema),
    F(40, owes_instance_reports, "OwesInstanceReports", NULL, FT_BOOL, B,
      .flags = FF_SERVER | FF_LOCAL),
    F(41, unclaimed_disks, "UnclaimedDisks", NULL, FT_OBJS, B, .flags = FF_SERVER | FF_LOCAL,
      .sub = &instance_report_schema),
    F(39, certificate_key, "CertificateKeyID", NULL, FT_UUID, B, .flags = FF_SERVER | FF_LOCAL),
    F(28, last_drain, "LastDrain", NULL, FT_OBJ, B, .sub = &drain_metadata_schema,
      .flags = FF_SERVER),
};
SCHEMA(node_schema, "Node", node_fields);
#undef S

struct capacity node_capacity(const struct node *n)
{
    struct capacity c = {0};
    const struct node_resources *r = n->resources;
    const struct reserved_resources *v = n->reserved;
    if (r && r->cpu)
        c.cpu = r->cpu->shares;
    if (r && r->memory)
        c.memory_mb = r->memory->mb;
    if (r && r->disk)
        c.disk_mb = r->disk->mb;
    if (v && v->cpu)
        c.cpu -= v->cpu->shares;
    if (v && v->memory)
        c.memory_mb -= v->memory->mb;
    if (v && v->disk)
        c.disk_mb -= v->disk->mb;
    return c;
}

int64_t node_core_mhz(const struct node *n)
{
    const struct node_cpu *c = n->resources ? n->resources->cpu : NULL;
    return c && c->total_cores > 0 ? c->shares / c->total_cores : 0;
}

static void describe_text(const char *z, struct buf *out)
{
    buf_add(out, nonull(z), strlen(nonull(z)) + 1);
}

static void describe_smap(const struct smap *m, struct buf *out)
{
    for (size_t i = 0; i < m->n; i++)
        if (!has_prefix(m->items[i].key, "unique.")) {
            describe_text(m->items[i].key, out);
            describe_text(m->items[i].value, out);
        }
    describe_text("\n", out);
}

/* The IDs and the health of the instances are not part of the class. */
static void describe_devices(const struct device_group *g, struct buf *out)
{
    buf_printf(out, "\n%zu %zu ", g->instances.n, g->attributes.n);
    describe_text(g->vendor, out);
    describe_text(g->type, out);
    describe_text(g->model, out);
    for (size_t i = 0; i < g->attributes.n; i++) {
        const struct okv *kv = &g->attributes.items[i];
        struct device_attribute_text scratch;
        describe_text(kv->key, out);
        describe_text(device_attribute_is_text(kv->value) ? "text" : "", out);
        describe_text(device_attribute_format(kv->value, &scratch), out);
    }
}

void node_describe_class(const struct node *n, struct buf *out)
{
    describe_text(n->datacenter, out);
    describe_text(n->node_pool, out);
    describe_text(n->node_class, out);
    describe_smap(&n->attributes, out);
    describe_smap(&n->meta, out);
    for (size_t i = 0; i < n->drivers.n; i++) {
        const struct driver_info *d = n->drivers.items[i].value;
        describe_text(n->drivers.items[i].key, out);
        describe_text(d->detected && d->healthy ? "1" : "0", out);
        describe_smap(&d->attributes, out);
    }
    for (size_t i = 0; i < n->host_volumes.n; i++)
        describe_text(n->host_volumes.items[i].key, out);
    OBJS_FOR (const struct device_group, g, node_devices(n))
        describe_devices(g, out);
}

const char *node_computed_class(struct arena *a, const struct node *n)
{
    cleanup_buf struct buf texts = {0};
    uint64_t h = 1;
    node_describe_class(n, &texts);
    if (texts.failed)
        return NULL;
    for (const char *z = texts.p; z < texts.p + texts.n; z += strlen(z) + 1)
        h = hash_bytes(z, strlen(z) + 1, h);
    return arena_printf(a, "v1:%llu", (unsigned long long)h);
}

bool node_runs_nomad_before(const struct node *n, int major, int minor)
{
    int own_major, own_minor;
    const char *version = nonull(smap_get(&n->attributes, "nomad.version"));
    return !smap_get(&n->attributes, "nomad.release") &&
           sscanf(version, "%9d.%9d", &own_major, &own_minor) == 2 &&
           (own_major < major || (own_major == major && own_minor < minor));
}
