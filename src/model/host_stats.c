// SPDX-License-Identifier: Apache-2.0
#include "model/host_stats.h"

#include "model/table.h"

#define B CHG_NONE

#define S struct host_memory_stats
static const struct field memory_fields[] = {
    F(1, total, "Total", NULL, FT_UINT, B),
    F(2, available, "Available", NULL, FT_UINT, B),
    F(3, used, "Used", NULL, FT_UINT, B),
    F(4, free, "Free", NULL, FT_UINT, B),
};
SCHEMA(host_memory_stats_schema, "HostMemoryStats", memory_fields);
#undef S

#define S struct host_cpu_stats
static const struct field cpu_fields[] = {
    F(1, cpu, "CPU", NULL, FT_STR, B),
    F(2, user, "User", NULL, FT_NUM, B),
    F(3, system, "System", NULL, FT_NUM, B),
    F(4, idle, "Idle", NULL, FT_NUM, B),
    F(5, total, "TotalPercent", NULL, FT_NUM, B),
};
SCHEMA(host_cpu_stats_schema, "HostCPUStats", cpu_fields);
#undef S

#define S struct host_disk_stats
static const struct field disk_fields[] = {
    F(1, device, "Device", NULL, FT_STR, B),
    F(2, mountpoint, "Mountpoint", NULL, FT_STR, B),
    F(3, size, "Size", NULL, FT_UINT, B),
    F(4, used, "Used", NULL, FT_UINT, B),
    F(5, available, "Available", NULL, FT_UINT, B),
    F(6, used_percent, "UsedPercent", NULL, FT_NUM, B),
    F(7, inodes_used_percent, "InodesUsedPercent", NULL, FT_NUM, B),
};
SCHEMA(host_disk_stats_schema, "HostDiskStats", disk_fields);
#undef S

#define S struct host_stats
static const struct field stats_fields[] = {
    F(1, memory, "Memory", NULL, FT_OBJ, B, .sub = &host_memory_stats_schema),
    F(2, cpu, "CPU", NULL, FT_OBJS, B, .sub = &host_cpu_stats_schema),
    F(3, disks, "DiskStats", NULL, FT_OBJS, B, .sub = &host_disk_stats_schema),
    F(4, alloc_dir, "AllocDirStats", NULL, FT_OBJ, B, .sub = &host_disk_stats_schema),
    F(5, uptime, "Uptime", NULL, FT_UINT, B),
    F(6, cpu_ticks, "CPUTicksConsumed", NULL, FT_NUM, B),
    F(7, timestamp, "Timestamp", NULL, FT_INT, B),
    F(8, history, "History", NULL, FT_VAL, B, .flags = FF_OMIT),
    F(9, devices, "DeviceStats", NULL, FT_VAL, B),
};
SCHEMA(host_stats_schema, "HostStats", stats_fields);
#undef S
