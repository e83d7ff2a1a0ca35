// SPDX-License-Identifier: Apache-2.0
/* The `server` block of the agent's configuration. The members have the names of the settings,
 * which docs/configuration.md describes. The agent parses the files straight into this struct
 * (agent/settings.c), and the server reads it through a pointer, from any thread. For intervals,
 * thresholds and job priorities, the server replaces zero by the default. */
#pragma once
#include "model/cluster.h"

struct server_settings {
    bool enabled, legacy_clients, services_without_consul, omit_critical_services,
        drain_allows_downtime, enable_event_broker;
    int64_t event_buffer_size;
    const char *data_dir, *encrypt, *authoritative_region;
    int64_t bootstrap_expect, max_heartbeats_per_second; /* bootstrap_expect is 0 if not set. */
    nsec_t heartbeat_grace, min_heartbeat_ttl, failover_heartbeat_ttl, mass_loss_window;
    int64_t mass_loss_share;
    nsec_t eval_gc_threshold, batch_eval_gc_threshold, job_gc_threshold, job_gc_interval,
        deployment_gc_threshold, node_gc_threshold, acl_token_gc_threshold,
        root_key_rotation_threshold, root_key_gc_threshold;
    int64_t gc_max_ended, job_max_count, raft_multiplier;
    const char *job_max_source_size; /* A size in the syntax of parse_size(). */
    const char *oidc_issuer;
    struct snapshot_options {
        const char *directory;
        nsec_t interval;
        int64_t retain;
    } snapshot;
    struct {
        const char *enforcement;
        nsec_t default_identity_ttl, max_identity_ttl;
    } client_introduction;
    int64_t job_default_priority, job_max_priority, job_tracked_versions;
    struct strs retry_join, start_join;
    int64_t retry_max;
    nsec_t retry_interval;
    struct join_settings server_join;
    struct {
        const char *scheduler_algorithm;
        bool reject_job_registration, pause_eval_broker;
        struct preemption_settings {
            bool system_scheduler_enabled, sysbatch_scheduler_enabled, batch_scheduler_enabled,
                service_scheduler_enabled;
        } preemption_config;
    } default_scheduler_config;
};
