// SPDX-License-Identifier: Apache-2.0
/* What this host is: attributes and resources of the node, names and formats as Nomad's, ours
 * beside them. Each fingerprinter reads files below `root`, so fake /proc and /sys trees test it,
 * and adds what it finds; what cannot be found out is left out, it never stops the others. */
#pragma once
#include "base/err.h"
#include "model/node.h"

struct fingerprint_input {
    const char *root;        /* "" or NULL: the real / */
    const char *alloc_dir;   /* whose file system counts as storage */
    const char *interface;   /* NULL: that of the default route */
    const char *own_bridge;  /* It never stands in for that, because it comes and goes with jobs. */
    int64_t network_speed;   /* Mbit/s, 0: detect */
    int64_t cpu_total;       /* MHz in all, 0: detect */
    int64_t memory_total_mb; /* 0: detect */
    int64_t disk_total_mb;   /* 0: detect */
    int64_t disk_free_mb;    /* what allocations may take of it; 0: all */
    const char *preferred_address_family; /* "ipv4" [default] or "ipv6": whose address is first */
    /* Lists of processors, "0-3,8": what tasks may use, else what they may not. */
    const char *reservable_cores, *reserved_cores;
    struct omap host_networks; /* host_network by name */
    const char *only, *except; /* names of fingerprinters, "cpu, dmi"; only "": all */
    const char *version;       /* of Nomad, that programs compare */
    const char *release;       /* ours; NULL: not told */
    const char *http_addr;
    int64_t pressure_threshold;    /* It is a percentage. 0 turns the report off. */
    const char *reported_pressure; /* It is the current NODE_PRESSURE_ATTRIBUTE, or NULL. */
};

struct fingerprinter {
    const char *name;
    int (*run)(const struct fingerprint_input *in, struct arena *a, struct node *n,
               struct err *err);
    bool changes; /* while the agent runs: asked again */
};

/* -EINVAL: a setting that cannot be read, by its name in the configuration. */
int fingerprint_check(const struct fingerprint_input *in, struct err *err);
/* Runs all that find what lasts (`changes` false), or what may change; a failing one is logged at
 * debug. n->resources is made if NULL. -ENOMEM only. */
int fingerprint_run(const struct fingerprint_input *in, bool changes, struct arena *a,
                    struct node *n, struct err *err);

extern const struct fingerprinter fingerprint_arch, fingerprint_cgroup, fingerprint_cpu,
    fingerprint_dmi, fingerprint_host, fingerprint_landlock, fingerprint_pressure,
    fingerprint_memory, fingerprint_network, fingerprint_nomad, fingerprint_signal,
    fingerprint_storage, fingerprint_systemd;
