// SPDX-License-Identifier: Apache-2.0
/* What to run: the whole input of a unit, systemd's words kept out of it where ours are shorter.
 * All pointers and descriptors are borrowed for the duration of the call that takes the spec.
 * Start from UNIT_SPEC_INIT; zero or NULL means "not set" for every other field. */
#pragma once
#include "base/clock.h"
#include "base/err.h"

#define UNIT_LIMIT_NONE UINT64_MAX /* an explicit "no limit", where 0 only means "not set" */

struct unit_limits {
    uint64_t cpu_weight;      /* 1..10000, share under contention */
    uint64_t cpu_quota_usec;  /* CPU time per second; 500000 = half a CPU */
    const char *allowed_cpus; /* "0-3,7" */
    const char *memory_nodes; /* The NUMA nodes for its memory, in the same form. */
    uint64_t memory_low, memory_high, memory_max, memory_swap_max; /* bytes */
    bool no_swap;                                                  /* memory_swap_max is really 0 */
    uint64_t tasks_max;
    bool no_memory_low;  /* It sets memory_low to 0. */
    uint64_t io_weight;  /* 1..10000 */
    const char *io_path; /* a file of the disk that the following are for */
    uint64_t io_read_bytes, io_write_bytes, io_read_ops, io_write_ops; /* per second */
};

struct unit_pair {
    const char *a, *b; /* device and "rwm" */
};

struct unit_sandbox {
    const char *root_directory;
    const struct unit_pair *devices; /* node, "rwm"; non-empty closes all others */
    size_t n_devices;
    const char *const *read_only_paths, *const *read_write_paths, *const *inaccessible_paths;
    bool set_cap_bounding; /* cap_bounding (bits by capability number; 0 = none) is meant */
    uint64_t cap_bounding, cap_ambient;
    bool close_devices; /* only /dev/null and its like; set by `devices` too */
    bool no_new_privileges, private_tmp, private_devices, private_network, private_users;
    bool private_mounts, private_ipc, mount_api_vfs, dynamic_user;
    bool protect_kernel_tunables, protect_kernel_modules, protect_kernel_logs;
    bool protect_control_groups, protect_clock, protect_hostname, restrict_suid_sgid;
    const char *protect_system; /* "full", "strict" */
    const char *protect_home;   /* "yes", "read-only", "tmpfs" */
    const char *protect_proc;   /* "invisible", ... */
    const char *network_namespace_path, *ipc_namespace_path;
    const char *const *syscall_filter; /* allow list, "@system-service"; costs 20 ms CPU a start */
};

struct unit_rlimit {
    const char *name; /* "NOFILE" */
    uint64_t value;   /* hard, and soft if it has no other; UINT64_MAX: none */
    uint64_t soft;
    bool has_soft;
};

struct unit_spec {
    const char *name;              /* ends in .service or .slice: unit_name.h */
    const char *slice;             /* services: the allocation's slice */
    const char *description;       /* "job group[0] task" */
    const char *node_id;           /* lands in LogExtraFields; ours() and clean-up read it */
    const char *const *log_fields; /* further "KEY=value" journal fields */
    const char *exec;              /* absolute path of the launcher, argv[0] "nomad-task" */
    const char *const *argv;       /* instead of that argv[0]: only constants without '$' and ';' */
    const char *const *stop_post;  /* likewise: runs once more when the unit has ended, however */
    const char *const *after;      /* units that stop only after it when the host goes down */
    const char *const *outlives;   /* These units are started with it, and stop before it. */
    const char *type; /* NULL: "exec"; "notify": it has started when it says so, in its own time */
    /* The start ends when the launcher says so. It has the usual limits, unlike with "notify". */
    bool awaits_launcher;
    const char *user, *group;
    const char *const *supplementary_groups;
    const char *working_directory;
    int stdin_fd, stdout_fd, stderr_fd; /* -1: /dev/null */
    int kill_signal;                    /* 0: SIGTERM */
    nsec_t kill_timeout;                /* then SIGKILL; 0: systemd's default (90 s) */
    bool main_first; /* the signal is for the main process; once that is gone the rest is killed */
    nsec_t runtime_max;
    const char *notify;     /* who may tell systemd of the unit: "main", "all"; NULL: nobody */
    const char *oom_policy; /* "kill" (default here), "stop", "continue" */
    int oom_score_adjust;   /* when set_oom_score_adjust */
    int nice;
    bool set_oom_score_adjust;
    bool delegate;
    bool vanishes_on_success; /* Nobody needs to read an exit status of 0, or to reap the unit. */
    bool logs_all_levels; /* Otherwise the journal takes only warnings and errors for the unit. */
    bool limits_best_effort; /* a limit that was not applied is a warning, not a failed start */
    const struct unit_rlimit *rlimits;
    size_t n_rlimits;
    struct unit_limits limits;
    struct unit_sandbox sandbox;
};

#define UNIT_SPEC_INIT                                                                             \
    (struct unit_spec)                                                                             \
    {                                                                                              \
        .stdin_fd = -1, .stdout_fd = -1, .stderr_fd = -1                                           \
    }

/* Ranges, absolute paths, name and suffix, at most 16 descriptors, no NUL or newline where systemd
 * would refuse it. -EINVAL with a text that names the field. */
int unit_spec_check(const struct unit_spec *s, struct err *err);
