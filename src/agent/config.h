// SPDX-License-Identifier: Apache-2.0
/* The agent's configuration: defaults, then files (HCL or JSON), then flags. One table
 * (agent/settings.h) says what there is; members here are called as in the files. */
#pragma once
#include "base/err.h"
#include "client/settings.h"
#include "model/schema.h"
#include "server/settings.h"

/* Of -dev where nothing else is said; removed at the end. */
#define DEV_DATA_DIR "/var/lib/nomad-dev"

struct config_place;

/* A cluster of Vault's or OpenBao's. */
struct vault_settings {
    const char *name, *address, *namespace, *create_from_role, *jwt_auth_backend_path, *token,
        *ca_file, *ca_path, *cert_file, *key_file, *tls_server_name;
    bool enabled, tls_skip_verify;
    nsec_t timeout;
    struct {
        struct strs aud;
        bool env, file;
        const char *filepath;
        nsec_t ttl;
    } default_identity;
};

struct agent_config {
    const char *region, *datacenter, *name, *data_dir, *bind_addr, *log_level;
    const char *local_operators;
    const char *log_file, *syslog_facility;
    bool log_json, enable_syslog;
    int64_t log_rotate_bytes, log_rotate_max_files;
    nsec_t log_rotate_duration;
    bool enable_debug, leave_on_interrupt, leave_on_terminate;
    struct smap http_api_response_headers;
    struct {
        int64_t http, rpc, serf;
    } ports;
    struct {
        const char *http, *rpc, *serf, *http_socket_mode, *http_socket_group;
    } addresses;
    struct {
        const char *http, *rpc, *serf;
    } advertise;
    struct {
        int64_t http_max_conns_per_client, rpc_max_conns_per_client;
        nsec_t rpc_handshake_timeout, https_handshake_timeout;
    } limits;
    struct {
        bool http, rpc, verify_server_hostname, verify_https_client, rpc_upgrade_mode,
            tls_prefer_server_cipher_suites, auto_renew;
        struct strs additional_names;
        const char *ca_file, *cert_file, *key_file, *tls_min_version, *tls_cipher_suites;
    } tls;
    struct server_settings server;
    struct {
        bool enabled;
        nsec_t token_ttl, policy_ttl, role_ttl;
        nsec_t token_min_expiration_ttl, token_max_expiration_ttl;
        const char *replication_token;
    } acl;
    struct {
        bool cleanup_dead_servers;
        nsec_t last_contact_threshold, server_stabilization_time;
        int64_t max_trailing_logs, min_quorum;
    } autopilot;
    struct client_settings client;
    struct {
        const char *address, *token, *auth, *namespace, *ca_file, *cert_file, *key_file;
        bool ssl, verify_ssl, auto_advertise, server_auto_join, client_auto_join,
            checks_use_advertise;
        nsec_t timeout;
        struct strs tags;
        const char *server_service_name, *server_http_check_name, *server_rpc_check_name,
            *server_serf_check_name, *client_service_name, *client_http_check_name;
        int64_t server_failures_before_critical, server_failures_before_warning,
            client_failures_before_critical, client_failures_before_warning;
        const char *task_auth_method, *follow_keys;
        struct {
            struct strs aud;
            bool env, file;
            const char *filepath;
            nsec_t ttl;
        } task_identity;
        const char *name;
    } consul;
    struct vault_settings vault; /* the one without a name, or "default" */
    struct omap other_vaults;    /* vault_settings by name: each from a block of its own */
    struct telemetry {
        nsec_t collection_interval;
        const char *statsd_address, *statsite_address, *datadog_address;
        const char *timestamp_format;
        struct strs datadog_tags, prefix_filter, allowed_metadata_keys_in_metrics;
        bool publish_allocation_metrics, publish_node_metrics, disable_hostname, use_node_name,
            filter_default, include_alloc_metadata_in_metrics,
            disable_dispatched_job_summary_metrics;
    } telemetry;
    struct {
        bool enabled;
    } ui;
    struct {
        bool enabled;
        struct omap sink, filter; /* agent/audit.h, by name */
    } audit;
    /* Not settings. */
    bool dev;
    int argc; /* what it was made from, for a reload */
    char **argv;
    struct strs loaded;          /* the files read, in order */
    struct strs warnings;        /* what was read and has no effect, with its place */
    struct config_place *places; /* where each setting was set */
    /* This reports an unknown USB setting, which is fatal if USB is enabled. */
    const char *usb_error;
    bool has_usb_block;
    /* What drivers say of themselves is behind it: agent_config_of_driver(). */
};

/* All defaults. NULL: memory. */
struct agent_config *agent_config_new(struct arena *a);
/* What a driver's settings are, by its place in driver_all(): the struct that it has for them.
 * NULL: it has none. */
const void *agent_config_of_driver(const struct agent_config *c, size_t driver);
/* Reads one file, or the *.hcl and *.json of a directory in lexical order, over what `c` holds: a
 * setting that a file does not name is left as it is; maps are merged by key. */
int agent_config_read(struct arena *a, struct agent_config *c, const char *path, struct err *err);
/* The words behind `nomad agent`: -config files first, wherever they stand, then all other flags.
 * 1: help is wanted. */
int agent_config_flags(struct arena *a, struct agent_config *c, int argc, char **argv,
                       struct err *err);
/* Fills what is left (host name, dev mode's settings) and refuses what contradicts itself. */
int agent_config_finish(struct arena *a, struct agent_config *c, struct err *err);
/* Would other agents take the certificate at that time (wall clock)? -EINVAL if not. An agent
 * starts all the same: a restart must not take more from a cluster than the certificate's end has.
 */
int agent_config_check_tls(const struct agent_config *c, nsec_t now, struct err *err);

/* What a reload of `new` over the running `old` means: one text a setting that differs, as
 * "log_level: \"INFO\" -> \"DEBUG\"". -ENOMEM. */
int agent_config_changes(struct arena *a, const struct agent_config *old,
                         const struct agent_config *new, struct strs *ret_live,
                         struct strs *ret_restart);
/* Does a file or a flag set something whose path begins so? */
bool agent_config_names(const struct agent_config *c, const char *prefix);
/* With Nomad's field names, for /v1/agent/self. -ENOMEM. */
int agent_config_value(struct arena *a, const struct agent_config *c, struct val *ret);
/* Every setting as "path = value", in the table's order. */
void agent_config_print(const struct agent_config *c, struct buf *out);
