// SPDX-License-Identifier: Apache-2.0
#include "agent/process_metrics.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static void report_gauge(metric_cb cb, void *ctx, const char *name, double value)
{
    cb(ctx, &(struct metric){.name = name, .value = value});
}

static void report_memory(metric_cb cb, void *ctx)
{
    const double page_size = (double)sysconf(_SC_PAGESIZE);
    char line[128], *rest;
    FILE *statm = fopen("/proc/self/statm", "re");
    if (!statm)
        return;
    if (fgets(line, sizeof(line), statm)) {
        report_gauge(cb, ctx, "process_virtual_memory_bytes", strtod(line, &rest) * page_size);
        report_gauge(cb, ctx, "process_resident_memory_bytes", strtod(rest, NULL) * page_size);
    }
    fclose(statm);
}

static void report_descriptors(metric_cb cb, void *ctx)
{
    struct rlimit limit;
    double n = 0;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        report_gauge(cb, ctx, "process_max_fds", (double)limit.rlim_cur);
    DIR *dir = opendir("/proc/self/fd");
    if (!dir)
        return;
    for (const struct dirent *entry; (entry = readdir(dir));)
        n += entry->d_name[0] != '.';
    closedir(dir);
    report_gauge(cb, ctx, "process_open_fds", n);
}

void process_metrics(nsec_t started, metric_cb cb, void *ctx)
{
    const nsec_t start_seconds = (now_wall() - (now_mono() - started)) / NSEC_SEC;
    struct timespec used;
    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0)
        cb(ctx,
           &(struct metric){.name = "process_cpu_seconds_total",
                            .kind = METRIC_COUNTER,
                            .total.sum = (double)used.tv_sec + (double)used.tv_nsec / NSEC_SEC});
    report_gauge(cb, ctx, "process_start_time_seconds", (double)start_seconds);
    report_memory(cb, ctx);
    report_descriptors(cb, ctx);
}
