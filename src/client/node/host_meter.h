// SPDX-License-Identifier: Apache-2.0
/* How busy this machine is, for /v1/client/stats. Shares of a processor need two readings: they are
 * of the time since the one before, which is never shorter than a second. */
#pragma once
#include "base/clock.h"
#include "model/host_stats.h"

struct host_meter;

struct host_meter *host_meter_new(void);
struct host_meter *host_meter_free(struct host_meter *m);
/* Takes a reading of the processors, if it is time for one. */
void host_meter_tick(struct host_meter *m, nsec_t now);
/* Takes a reading and adds it to the history (client/task/usage_history.h). `mhz` is the capacity
 * of all CPUs. */
void host_meter_record_history(struct host_meter *m, double mhz);
/* Returns that history as the API shows it. */
struct val host_meter_history(const struct host_meter *m, struct arena *a);
/* alloc_dir: whose disk is AllocDirStats; mhz: of all processors. NULL when memory is short. */
struct host_stats *host_meter_read(struct host_meter *m, struct arena *a, const char *alloc_dir,
                                   double mhz);

/* ---- pure parts ---- */

/* Time a processor spent, in ticks since boot. */
struct cpu_times {
    unsigned id;
    uint64_t user, system, idle;
};
/* The "cpuN" lines of /proc/stat; returns how many, at most `max` are written. */
size_t cpu_times_parse(const char *proc_stat, struct cpu_times *ret, size_t max);
/* Percent of what passed between two readings; before NULL: since boot. */
void cpu_times_rate(const struct cpu_times *before, const struct cpu_times *now,
                    struct host_cpu_stats *ret);
/* File systems with a disk of their own, once each, from /proc/self/mounts: device and mountpoint
 * are filled in. -ENOMEM. */
int host_disks_parse(struct arena *a, const char *mounts, struct objs *ret);
