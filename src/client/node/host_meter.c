// SPDX-License-Identifier: Apache-2.0
#include "client/node/host_meter.h"

#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/vec.h"
#include "client/env/proc_read.h"
#include "client/task/usage_history.h"

#define CPUS_MAX 8192

struct host_meter {
    nsec_t at; /* monotonic, of `last`; 0: no reading yet */
    VEC(struct cpu_times) last;
    VEC(struct host_cpu_stats) rates; /* cpu is left out: ids are in `last` */
    struct usage_history history;
};

struct host_meter *host_meter_new(void)
{
    return calloc(1, sizeof(struct host_meter));
}

struct host_meter *host_meter_free(struct host_meter *m)
{
    if (!m)
        return NULL;
    vec_free(&m->last);
    vec_free(&m->rates);
    free(m);
    return NULL;
}

/* ---- processors ---- */

size_t cpu_times_parse(const char *proc_stat, struct cpu_times *ret, size_t max)
{
    size_t found = 0;
    for (const char *p = proc_stat; p && *p; p = strchr(p, '\n'), p = p ? p + 1 : NULL) {
        unsigned id;
        unsigned long long user, nice, sys, idle, iowait, irq, soft, steal = 0;
        if (has_prefix(p, "cpu ")) /* the sum; scanf would skip the blanks */
            continue;
        if (sscanf(p, "cpu%u %llu %llu %llu %llu %llu %llu %llu %llu", &id, &user, &nice, &sys,
                   &idle, &iowait, &irq, &soft, &steal) < 8)
            continue;
        if (found < max)
            ret[found] =
                (struct cpu_times){id, user + nice, sys + irq + soft + steal, idle + iowait};
        found++;
    }
    return found;
}

void cpu_times_rate(const struct cpu_times *before, const struct cpu_times *now,
                    struct host_cpu_stats *ret)
{
    static const struct cpu_times boot;
    const struct cpu_times *b = before ? before : &boot;
    /* iowait may go back. */
    double user = now->user > b->user ? (double)(now->user - b->user) : 0;
    double system = now->system > b->system ? (double)(now->system - b->system) : 0;
    double idle = now->idle > b->idle ? (double)(now->idle - b->idle) : 0;
    double all = user + system + idle;
    ret->user = all > 0 ? 100 * user / all : 0;
    ret->system = all > 0 ? 100 * system / all : 0;
    ret->idle = all > 0 ? 100 * idle / all : 100;
    ret->total = 100 - ret->idle;
}

static const struct cpu_times *same_cpu(const struct host_meter *m, unsigned id)
{
    for (size_t i = 0; i < m->last.n; i++)
        if (m->last.items[i].id == id)
            return &m->last.items[i];
    return NULL;
}

void host_meter_tick(struct host_meter *m, nsec_t now)
{
    cleanup_buf struct buf text = {0};
    if (m->at > 0 && now < m->at + NSEC_SEC)
        return;
    proc_read("/proc/stat", PROC_LIST_MAX, &text);
    size_t n = cpu_times_parse(nonull(text.p), NULL, 0);
    struct cpu_times *times = calloc(n + 1, sizeof(*times));
    if (!times || vec_reserve(&m->rates, n) < 0) {
        free(times);
        return;
    }
    cpu_times_parse(nonull(text.p), times, n);
    for (size_t i = 0; i < n; i++)
        cpu_times_rate(same_cpu(m, times[i].id), &times[i], &m->rates.items[i]);
    vec_free(&m->last);
    m->last.items = times;
    m->last.n = m->last.cap = m->rates.n = n;
    m->at = now;
}

static int add_cpus(const struct host_meter *m, struct arena *a, double mhz, struct host_stats *s)
{
    double busy = 0;
    for (size_t i = 0; i < m->last.n; i++) {
        struct host_cpu_stats *c = model_new(&host_cpu_stats_schema, a);
        if (!c || objs_add(a, &s->cpu, c) < 0)
            return -ENOMEM;
        *c = m->rates.items[i];
        c->cpu = arena_printf(a, "cpu%u", m->last.items[i].id);
        busy += c->total;
    }
    s->cpu_ticks = m->last.n ? busy / 100 * mhz / (double)m->last.n : 0;
    return 0;
}

/* ---- memory and disks ---- */

static uint64_t meminfo(const char *text, const char *key)
{
    const char *p = strstr(text, key);
    return p ? strtoull(p + strlen(key), NULL, 10) * 1024 : 0;
}

static struct host_memory_stats *memory(struct arena *a)
{
    cleanup_buf struct buf text = {0};
    struct host_memory_stats *m = model_new(&host_memory_stats_schema, a);
    if (!m)
        return NULL;
    proc_read("/proc/meminfo", PROC_FILE_MAX, &text);
    m->total = meminfo(nonull(text.p), "MemTotal:");
    m->available = meminfo(nonull(text.p), "MemAvailable:");
    m->free = meminfo(nonull(text.p), "MemFree:");
    m->used = m->total - MIN(m->available, m->total);
    return m;
}

/* "\040" -> " ", as the kernel writes such names. */
static const char *unescape(struct arena *a, const char *p, size_t n)
{
    char *out = arena_strndup(a, p, n), *to = out;
    for (const char *q = out; q && *q; q++) {
        unsigned c;
        if (*q == '\\' && sscanf(q + 1, "%3o", &c) == 1 && strspn(q + 1, "01234567") >= 3) {
            *to++ = (char)c;
            q += 3;
        } else {
            *to++ = *q;
        }
    }
    if (to)
        *to = 0;
    return out;
}

static bool is_known(const struct objs *disks, const char *device)
{
    OBJS_FOR (struct host_disk_stats, d, *disks)
        if (streq(d->device, device))
            return true;
    return false;
}

int host_disks_parse(struct arena *a, const char *mounts, struct objs *ret)
{
    for (const char *p = mounts; *p; p += strcspn(p, "\n"), p += *p == '\n') {
        size_t dev = strcspn(p, " \n");
        const char *mount = p + dev + (p[dev] == ' ');
        if (!has_prefix(p, "/dev/") || has_prefix(p, "/dev/loop"))
            continue;
        struct host_disk_stats *d = model_new(&host_disk_stats_schema, a);
        if (!d)
            return -ENOMEM;
        d->device = unescape(a, p, dev);
        d->mountpoint = unescape(a, mount, strcspn(mount, " \n"));
        if (!is_known(ret, d->device) && objs_add(a, ret, d) < 0)
            return -ENOMEM;
    }
    return 0;
}

static void measure_disk(struct host_disk_stats *d, const char *path)
{
    struct statvfs v;
    if (statvfs(path, &v) < 0)
        return;
    d->size = (uint64_t)v.f_blocks * v.f_frsize;
    d->available = (uint64_t)v.f_bavail * v.f_frsize;
    d->used = (uint64_t)(v.f_blocks - v.f_bfree) * v.f_frsize;
    if (d->used + d->available > 0)
        d->used_percent = 100 * (double)d->used / (double)(d->used + d->available);
    if (v.f_files > 0)
        d->inodes_used_percent = 100 - 100 * (double)v.f_ffree / (double)v.f_files;
}

static int add_disks(struct arena *a, const char *alloc_dir, struct host_stats *s)
{
    cleanup_buf struct buf mounts = {0};
    proc_read("/proc/self/mounts", PROC_LIST_MAX, &mounts);
    s->alloc_dir = model_new(&host_disk_stats_schema, a);
    if (!s->alloc_dir || host_disks_parse(a, nonull(mounts.p), &s->disks) < 0)
        return -ENOMEM;
    OBJS_FOR (struct host_disk_stats, d, s->disks)
        measure_disk(d, d->mountpoint);
    s->alloc_dir->mountpoint = arena_strdup(a, alloc_dir);
    measure_disk(s->alloc_dir, alloc_dir);
    return 0;
}

/* ---- all ---- */

struct host_stats *host_meter_read(struct host_meter *m, struct arena *a, const char *alloc_dir,
                                   double mhz)
{
    cleanup_buf struct buf uptime = {0};
    struct host_stats *s = model_new(&host_stats_schema, a);
    host_meter_tick(m, now_mono());
    if (!s || !(s->memory = memory(a)) || add_cpus(m, a, mhz, s) < 0 ||
        add_disks(a, alloc_dir, s) < 0)
        return NULL;
    proc_read("/proc/uptime", PROC_FILE_MAX, &uptime);
    s->uptime = strtoull(nonull(uptime.p), NULL, 10);
    s->timestamp = now_wall();
    return s;
}

void host_meter_record_history(struct host_meter *m, double mhz)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct host_memory_stats *mem = a ? memory(a) : NULL;
    host_meter_tick(m, now_mono());
    if (!mem || !m->last.n)
        return;
    uint64_t ticks = 0;
    for (size_t i = 0; i < m->last.n; i++)
        ticks += m->last.items[i].user + m->last.items[i].system;
    /* The CPUs may have been read up to a second ago, for a request. */
    const struct usage_reading now = {.at = now_wall() - (now_mono() - m->at),
                                      .cpu_usec =
                                          ticks * (1000000 / (uint64_t)sysconf(_SC_CLK_TCK)),
                                      .memory_bytes = (int64_t)mem->used};
    usage_history_add(&m->history, now, mhz / (double)m->last.n);
}

struct val host_meter_history(const struct host_meter *m, struct arena *a)
{
    return usage_history_to_val(&m->history, a);
}
