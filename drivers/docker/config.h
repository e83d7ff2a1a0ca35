// SPDX-License-Identifier: Apache-2.0
/* A docker task's `config` block; names and defaults are Nomad's. */
#pragma once
#include "drivers/docker/registry_auth.h"
#include "drivers/limit_options.h"

struct docker_mount {
    const char *type, *source, *target;
    bool readonly;
    struct docker_bind_options {
        const char *propagation;
    } * bind_options;
    struct docker_tmpfs_options {
        int64_t size, mode; /* bytes; as the job writes it, in decimal */
    } * tmpfs_options;
    struct docker_volume_options {
        bool no_copy;
        struct smap labels;
        struct docker_volume_driver {
            const char *name;
            struct smap options;
        } * driver_config;
    } * volume_options;
};

struct docker_device {
    const char *host_path, *container_path, *cgroup_permissions;
};

struct docker_logging {
    const char *type, *driver; /* two names for the same */
    struct smap config;
};

struct docker_healthchecks {
    bool disable;
};

struct docker_config {
    const char *image, *load;
    struct registry_auth *auth;
    bool auth_soft_fail, force_pull;
    nsec_t image_pull_timeout;

    const char *command, *work_dir, *hostname, *runtime, *isolation;
    struct strs args, entrypoint;
    bool init, interactive, tty, readonly_rootfs, privileged;
    struct smap labels, sysctl, ulimit, storage_opt;
    struct strs cap_add, cap_drop, security_opt, group_add;
    const char *pid_mode, *ipc_mode, *uts_mode, *userns_mode, *cgroupns;

    const char *network_mode, *ipv4_address, *ipv6_address, *mac_address;
    struct strs network_aliases, dns_servers, dns_search_domains, dns_options, extra_hosts, ports;
    struct smap port_map;
    bool advertise_ipv6_address;

    struct strs volumes;
    const char *volume_driver;
    struct objs mount, mounts; /* docker_mount; the second is the older name */
    struct objs devices;       /* docker_device */
    int64_t shm_size;

    bool cpu_hard_limit;
    int64_t cpu_cfs_period, memory_hard_limit, pids_limit, oom_score_adj;
    const char *cpuset_cpus;
    struct docker_logging *logging;
    struct docker_healthchecks *healthchecks;

    /* Only the podman driver sets these; see podman/config.h. */
    struct podman_extras {
        bool is_native; /* The task expects podman's conventions instead of Docker's. */
        bool skips_tls_verify;
        bool has_short_names; /* podman resolves an image without a registry; see
                                 image_ref_qualify(). */
        const char *arch, *os, *variant, *init_path, *rootless_network;
        struct strs tmpfs, static_ips, cdi_devices;
        int64_t reservation, swap; /* In bytes. The latter includes the memory; -1 is unlimited. */
    } podman;
};
extern const struct schema docker_config_schema;
