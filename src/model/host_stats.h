// SPDX-License-Identifier: Apache-2.0
/* How busy a client machine is. */
#pragma once
#include "model/schema.h"

struct host_memory_stats {
    uint64_t total, available, used, free; /* bytes */
};
struct host_cpu_stats {
    const char *cpu;                  /* "cpu0" */
    double user, system, idle, total; /* percent of it since the last reading */
};
struct host_disk_stats {
    const char *device, *mountpoint;
    uint64_t size, used, available; /* bytes */
    double used_percent, inodes_used_percent;
};
struct host_stats {
    struct host_memory_stats *memory;
    struct objs cpu;                   /* host_cpu_stats */
    struct objs disks;                 /* host_disk_stats */
    struct host_disk_stats *alloc_dir; /* the one with the allocations */
    uint64_t uptime;                   /* seconds */
    double cpu_ticks;                  /* MHz in use */
    int64_t timestamp;                 /* nanoseconds since 1970 */
    struct val devices;                /* It is a list of Nomad's DeviceGroupStats. */
    struct val history;                /* It is null unless the request asks for it. */
};

extern const struct schema host_stats_schema, host_memory_stats_schema, host_cpu_stats_schema,
    host_disk_stats_schema;
