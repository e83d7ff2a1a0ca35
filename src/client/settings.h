// SPDX-License-Identifier: Apache-2.0
/* The `client` block of the agent's configuration. The members have the names of the settings,
 * which docs/configuration.md describes. The agent parses the files straight into this struct
 * (agent/settings.c), and the client reads it through client_config.settings. It does not change
 * while the agent runs. Values that are derived or can be reloaded are in struct client_config. */
#pragma once
#include "devices/settings.h"
#include "model/cluster.h"

struct client_settings {
    bool enabled;
    const char *alloc_dir, *node_class, *node_pool, *network_interface, *intro_token;
    const char *preferred_address_family, *reservable_cores;
    int64_t network_speed, cpu_total_compute, memory_total_mb, disk_total_mb;
    int64_t min_dynamic_port, max_dynamic_port;
    struct strs servers;
    struct join_settings server_join;
    const char *state_dir;
    int64_t disk_free_mb, node_max_allocs, pressure_threshold;
    const char *names_domain, *names_address;
    bool default_ineligible;
    struct smap meta, options, chroot_env;
    const char *bridge_network_name, *bridge_network_subnet, *bridge_network_subnet_ipv6;
    const char *bridge_network_source_ports;
    const char *host_volumes_dir, *host_volume_plugin_dir, *host_volume_thin_pool;
    bool gc_volumes_on_node_gc;
    nsec_t orphan_timeout;
    const char *cni_path, *cni_config_dir, *common_plugin_dir;
    struct omap host_network; /* struct host_network by name */
    struct omap host_volume;  /* struct volume_config by name */
    struct device_settings devices;
    bool disable_remote_exec;
    const char *override_host_ports;
    bool unrestricted_checks;
    nsec_t max_kill_timeout, max_stop_time;
    struct {
        nsec_t deadline;
        bool force, ignore_system_jobs;
    } drain_on_shutdown;
    struct {
        int64_t cpu, memory, disk;
        const char *reserved_ports, *cores;
    } reserved;
    nsec_t gc_interval;
    int64_t gc_max_allocs, gc_disk_usage_threshold, gc_inode_usage_threshold, gc_parallel_destroys;
    struct {
        nsec_t http_read_timeout, git_timeout, s3_timeout;
        const char *http_max_size, *decompression_size_limit, *cache_size; /* Sizes with a unit. */
        const char *set_environment_variables;
        int64_t decompression_file_count_limit;
        struct strs allowed_paths, filesystem_isolation_extra_paths;
        bool use_host_network;
    } artifact;
    struct {
        bool enabled;
        int64_t rate_limit_burst;
        nsec_t rate_limit_interval;
    } journal;
    struct {
        const char *privileged_ports;
    } socket_activation;
    struct task_users_config {
        bool per_namespace, allow_shared_user;
        int64_t dynamic_user_min, dynamic_user_max;
    } users;
    struct template_config {
        struct strs function_denylist;
        bool disable_file_sandbox, use_client_consul_token;
        int64_t max_consul_watches;
        struct {
            nsec_t min, max;
        } wait, wait_bounds;
    } template;
};
