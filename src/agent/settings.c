// SPDX-License-Identifier: Apache-2.0
#include "agent/settings.h"

#include "agent/audit.h"
#include "agent/config_parts.h"
#include "agent/release.h"
#include "client/volume_config.h"
#include "drivers/table.h"
#include "model/node.h"

#define MEMBER(m) (((struct agent_config *)0)->m)
/* PATH is the name in the files and the member of struct agent_config alike. */
#define SETTING(PATH, GO, TYPE, DEFAULT, USE, TEXT, ...)                                           \
    {                                                                                              \
        .f = {.hcl = #PATH,                                                                        \
              .name = (GO),                                                                        \
              .type = (TYPE),                                                                      \
              .change = CHG_NONE,                                                                  \
              .def = (DEFAULT),                                                                    \
              .offset = offsetof(struct agent_config, PATH),                                       \
              .size = sizeof(MEMBER(PATH))},                                                       \
        .use = (USE), .text = (TEXT), __VA_ARGS__                                                  \
    }
/* Blocks with a name, each an object of that schema. */
#define BLOCKS(PATH, GO, SCHEMA, TEXT)                                                             \
    SETTING(PATH, GO, FT_OMAP, NULL, USE_START, TEXT, .f.sub = &SCHEMA)
/* A setting of one of Nomad's device plugins, whose member is client.devices.KIND.NAME. */
#define DEVICE_PLUGIN(PLUGIN, KIND, NAME, GO, TYPE, DEFAULT, TEXT, ...)                            \
    SETTING(client.devices.KIND.NAME, "Plugins." PLUGIN "." GO, TYPE, DEFAULT, USE_START, TEXT,    \
            .f.hcl = "plugin." PLUGIN ".config." #NAME, __VA_ARGS__)
#define NVIDIA(...) DEVICE_PLUGIN("nomad-device-nvidia", nvidia, __VA_ARGS__)
#define USB(...) DEVICE_PLUGIN("usb", usb, __VA_ARGS__)
/* Nomad's settings without a member here. */
#define KNOWN(PATH, USE, TEXT, ...)                                                                \
    {                                                                                              \
        .f = {.hcl = (PATH)}, .use = (USE), .text = (TEXT), __VA_ARGS__                            \
    }
#define FIXED(PATH, VALUE, TEXT, ...) KNOWN(PATH, USE_FIXED, TEXT, .fixed = (VALUE), __VA_ARGS__)
#define FLAG(NAME, ARG) .flag = (NAME), .arg = (ARG)
#define SECONDS(N) ((N)*NSEC_SEC)

static const char same_as_join[] = "The same as `retry_join`";
static const char retry_max[] = "Exit if no server has responded within this many times "
                                "`retry_interval`; 0 retries indefinitely";
static const char retry_interval[] =
    "Used only to compute the timeout of `retry_max`. The agent retries at least every 15 seconds";
static const char device_period[] =
    "Time between two checks of the devices; a value above `10s` counts as `10s`";
static const char other_plugin_setting[] = "the built-in detection has no such setting";
static const char by_size[] = "the size of the log decides when a snapshot is taken";
static const char one_placer[] = "a single thread creates all plans, so they never conflict";
static const char no_links[] = "the web UI has no label and no links to other products yet";
static const char no_service_identities[] =
    "services are registered with the token of `consul.token`";
static const char enterprise[] = "Nomad Enterprise";
static const char monitor_export[] = "`monitor export` reads the top-level `log_file`";
static const char no_such_metrics[] = "there are no such metrics";
static const char asked_forever[] =
    "requests are retried indefinitely, with a backoff of up to 30 seconds";
static const char no_connect[] = "Consul Connect";

static const struct setting own[] = {
    SETTING(region, "Region", FT_STR, "global", USE_START, "Region of this agent",
            FLAG("region", "<name>")),
    SETTING(datacenter, "Datacenter", FT_STR, "dc1", USE_START,
            "Datacenter of this agent, which jobs select by `datacenters`", FLAG("dc", "<name>")),
    SETTING(name, "NodeName", FT_STR, NULL, USE_START, "Name of this agent; the host name if empty",
            FLAG("node", "<name>")),
    SETTING(data_dir, "DataDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory for state and allocations; required except with -dev",
            FLAG("data-dir", "<path>")),
    SETTING(bind_addr, "BindAddr", FT_STR, "127.0.0.1", USE_START,
            "IP address to listen on, unless `addresses` names another. Nomad listens on every "
            "address by default; without access control that would be open to everybody",
            FLAG("bind", "<addr>")),
    SETTING(local_operators, "LocalOperators", FT_STR, NULL, USE_START,
            "Group whose members, like root, have write access to the API from the agent's own "
            "machine while ACLs are disabled. Other local users, tasks and containers have "
            "read-only access. `*`, the default with -dev, means everybody except tasks; empty "
            "means everybody (docs/access.md). Nomad has no such setting"),
    SETTING(log_level, "LogLevel", FT_STR, "INFO", USE_LIVE,
            "Lowest severity that is logged: TRACE, DEBUG, INFO, WARN, ERROR or OFF",
            FLAG("log-level", "<level>")),
    SETTING(log_json, "LogJson", FT_BOOL, NULL, USE_START, "Log one JSON object per line",
            FLAG("log-json", NULL)),
    SETTING(log_file, "LogFile", FT_STR, NULL, USE_START,
            "File for the log, in addition to standard error and under systemd the journal. A path "
            "that ends in `/` stands for `nomad.log` there. A reload opens it again"),
    SETTING(log_rotate_bytes, "LogRotateBytes", FT_INT, NULL, USE_START,
            "Size at which `log_file` is rotated to a name with a timestamp; 0 is no limit"),
    SETTING(log_rotate_duration, "LogRotateDuration", FT_DUR, "24h", USE_START,
            "Age at which `log_file` is rotated", .min = SECONDS(1)),
    SETTING(log_rotate_max_files, "LogRotateMaxFiles", FT_INT, NULL, USE_START,
            "Number of rotated log files to keep; 0 keeps all"),
    SETTING(enable_syslog, "EnableSyslog", FT_BOOL, NULL, USE_START, "Log to syslog too"),
    SETTING(syslog_facility, "SyslogFacility", FT_STR, "LOCAL0", USE_START,
            "Facility of syslog messages"),
    SETTING(enable_debug, "EnableDebug", FT_BOOL, NULL, USE_LIVE,
            "Serve `/v1/agent/host`, which shows the agent's network and environment"),
    SETTING(http_api_response_headers, "HTTPAPIResponseHeaders", FT_SMAP, NULL, USE_LIVE,
            "Headers added to every response of the HTTP API, as a map or a block"),

    SETTING(ports.http, "Ports.HTTP", FT_INT, "4646", USE_START, "TCP port of the HTTP API",
            .max = 65535, FLAG("http-port", "<port>")),
    SETTING(ports.rpc, "Ports.RPC", FT_INT, "4647", USE_START, "TCP port for RPC between agents",
            .max = 65535, FLAG("rpc-port", "<port>")),
    SETTING(ports.serf, "Ports.Serf", FT_INT, "4648", USE_START,
            "Port for gossip between servers, UDP and TCP. 0 turns gossip off: servers of a region "
            "still find each other by `retry_join`, but regions do not. Nomad has no such value",
            .max = 65535),

    SETTING(addresses.http, "Addresses.HTTP", FT_STR, NULL, USE_START,
            "Where the HTTP API listens: IP addresses and Unix sockets (`unix:///run/nomad.sock`), "
            "separated by spaces; `bind_addr` if empty"),
    SETTING(addresses.http_socket_mode, "Addresses.HTTPSocketMode", FT_STR, "0660", USE_START,
            "Mode of the HTTP API's Unix sockets, in octal. A user who may write to one can run "
            "programs as root"),
    SETTING(addresses.http_socket_group, "Addresses.HTTPSocketGroup", FT_STR, NULL, USE_START,
            "Group of the HTTP API's Unix sockets; the agent's own group if empty"),
    SETTING(addresses.rpc, "Addresses.RPC", FT_STR, NULL, USE_START,
            "IP address for RPC; `bind_addr` if empty"),
    SETTING(addresses.serf, "Addresses.Serf", FT_STR, NULL, USE_START,
            "IP address for gossip; `bind_addr` if empty"),
    SETTING(advertise.http, "AdvertiseAddrs.HTTP", FT_STR, NULL, USE_START,
            "Address of the HTTP API that is given to others, with or without a port; detected if "
            "empty"),
    SETTING(advertise.rpc, "AdvertiseAddrs.RPC", FT_STR, NULL, USE_START,
            "Address that other agents use for RPC; detected if empty"),
    SETTING(
        advertise.serf, "AdvertiseAddrs.Serf", FT_STR, NULL, USE_START,
        "IP address that other servers use for gossip, with or without a port; detected if empty"),

    SETTING(limits.http_max_conns_per_client, "Limits.HTTPMaxConnsPerClient", FT_INT, "100",
            USE_START,
            "Maximum number of connections to the HTTP API from one address, or through one "
            "task's socket; 0 is no limit",
            .max = 1000000),
    SETTING(limits.https_handshake_timeout, "Limits.HTTPSHandshakeTimeout", FT_DUR, "5s", USE_START,
            "Time limit for the TLS handshake of the HTTP API", .min = SECONDS(1),
            .max = NSEC_HOUR),
    SETTING(limits.rpc_handshake_timeout, "Limits.RPCHandshakeTimeout", FT_DUR, "5s", USE_START,
            "Time limit for another agent to open an RPC connection, TLS handshake included",
            .min = SECONDS(1), .max = NSEC_HOUR),
    SETTING(limits.rpc_max_conns_per_client, "Limits.RPCMaxConnsPerClient", FT_INT, "100",
            USE_START, "Maximum number of RPC connections from one address; 0 is no limit",
            .max = 1000000),

    SETTING(tls.http, "TLSConfig.EnableHTTP", FT_BOOL, NULL, USE_START,
            "Serve the HTTP API over TLS only. Unix sockets do not use TLS"),
    SETTING(tls.rpc, "TLSConfig.EnableRPC", FT_BOOL, NULL, USE_START,
            "Use mutual TLS between agents, with certificates from the same CA"),
    SETTING(tls.ca_file, "TLSConfig.CAFile", FT_STR, NULL, USE_LIVE,
            "Certificate of the CA that signs the certificates of all agents"),
    SETTING(tls.cert_file, "TLSConfig.CertFile", FT_STR, NULL, USE_LIVE,
            "Certificate of this agent. Open connections keep the one they started with"),
    SETTING(tls.key_file, "TLSConfig.KeyFile", FT_STR, NULL, USE_LIVE,
            "Private key of `tls.cert_file`"),
    SETTING(tls.auto_renew, "TLSConfig.AutoRenew", FT_BOOL, NULL, USE_START,
            "Renew `tls.cert_file` automatically, with the CA that `nomad setup` has created"),
    SETTING(tls.additional_names, "TLSConfig.AdditionalNames", FT_STRS, NULL, USE_LIVE,
            "With `tls.auto_renew`: DNS names and IP addresses for a server's certificate, besides "
            "its name and its advertised addresses"),
    SETTING(tls.verify_server_hostname, "TLSConfig.VerifyServerHostname", FT_BOOL, NULL, USE_START,
            "Accept only agents with a certificate for `server.<region>.nomad` as servers. Without "
            "this, any client agent could act as a server"),
    SETTING(tls.verify_https_client, "TLSConfig.VerifyHTTPSClient", FT_BOOL, NULL, USE_START,
            "Require a certificate of the CA from clients of the HTTP API over TLS"),
    SETTING(tls.rpc_upgrade_mode, "TLSConfig.RPCUpgradeMode", FT_BOOL, NULL, USE_START,
            "Accept agents without TLS too, while a cluster changes to TLS"),
    SETTING(tls.tls_min_version, "TLSConfig.TLSMinVersion", FT_STR, "tls12", USE_LIVE,
            "Oldest accepted version of TLS: tls10, tls11, tls12 or tls13"),
    SETTING(tls.tls_cipher_suites, "TLSConfig.TLSCipherSuites", FT_STR, NULL, USE_LIVE,
            "Cipher suites up to TLS 1.2, by their standard names, separated by commas"),
    SETTING(tls.tls_prefer_server_cipher_suites, "TLSConfig.TLSPreferServerCipherSuites", FT_BOOL,
            NULL, USE_LIVE, "The server's order of cipher suites decides, not the client's"),

    SETTING(server.enabled, "Server.Enabled", FT_BOOL, NULL, USE_START,
            "This agent is a server: it keeps the state and decides what runs where",
            FLAG("server", NULL)),
    SETTING(server.bootstrap_expect, "Server.BootstrapExpect", FT_INT, NULL, USE_START,
            "Number of servers that form a new cluster at their first start, the same on all of "
            "them. With 1, or with neither a number nor `retry_join`, a server starts a cluster "
            "alone. With 0, or with `retry_join` and no number, it joins an existing cluster",
            .max = 15, FLAG("bootstrap-expect", "<n>")),
    SETTING(server.data_dir, "Server.DataDir", FT_STR, NULL, USE_START,
            "Absolute path for the server's state; `<data_dir>/server` if empty"),
    SETTING(server.heartbeat_grace, "Server.HeartbeatGrace", FT_DUR, "10s", USE_START,
            "How late a client's heartbeat may be before its node is marked down",
            .max = NSEC_HOUR),
    SETTING(server.min_heartbeat_ttl, "Server.MinHeartbeatTTL", FT_DUR, "10s", USE_START,
            "Shortest interval between two heartbeats of a client", .min = SECONDS(1),
            .max = NSEC_HOUR),
    SETTING(server.max_heartbeats_per_second, "Server.MaxHeartbeatsPerSecond", FT_INT, "50",
            USE_START,
            "Target rate of heartbeats of all clients together. With more nodes, each sends them "
            "less often",
            .min = 1),
    SETTING(server.failover_heartbeat_ttl, "Server.FailoverHeartbeatTTL", FT_DUR, "5m", USE_START,
            "Time that clients have to send a new leader their first heartbeat", .min = SECONDS(1),
            .max = NSEC_HOUR),
    SETTING(server.mass_loss_share, "Server.MassLossShare", FT_INT, "50", USE_START,
            "Percentage of nodes. If more than this share, and at least three nodes, miss their "
            "heartbeats within `mass_loss_window`, their allocations are not replaced until the "
            "nodes return or are drained. 0 always replaces them. Nomad has no such setting",
            .max = 100),
    SETTING(server.mass_loss_window, "Server.MassLossWindow", FT_DUR, "1m", USE_START,
            "Period in which node failures count toward `mass_loss_share`", .min = SECONDS(1),
            .max = NSEC_HOUR),
    SETTING(server.eval_gc_threshold, "Server.EvalGCThreshold", FT_DUR, "1h", USE_START,
            "How long an evaluation is kept after its end, together with its allocations",
            .min = SECONDS(1)),
    SETTING(server.batch_eval_gc_threshold, "Server.BatchEvalGCThreshold", FT_DUR, "24h", USE_START,
            "How long an evaluation of a batch job is kept after its end", .min = SECONDS(1)),
    SETTING(server.job_gc_threshold, "Server.JobGCThreshold", FT_DUR, "4h", USE_START,
            "How long a dead job is kept", .min = SECONDS(1)),
    SETTING(server.job_gc_interval, "Server.JobGCInterval", FT_DUR, "5m", USE_START,
            "Time between two garbage collections", .min = SECONDS(1)),
    SETTING(server.deployment_gc_threshold, "Server.DeploymentGCThreshold", FT_DUR, "1h", USE_START,
            "How long a deployment is kept after its end", .min = SECONDS(1)),
    SETTING(server.node_gc_threshold, "Server.NodeGCThreshold", FT_DUR, "24h", USE_START,
            "How long a node without allocations is kept after it went down", .min = SECONDS(1)),
    SETTING(server.job_max_count, "Server.JobMaxCount", FT_INT, "50000", USE_START,
            "Maximum number of allocations of a job, all groups together; 0 is no limit",
            .max = 1000000000),
    SETTING(server.job_max_source_size, "Server.JobMaxSourceSize", FT_STR, "1M", USE_START,
            "Maximum size of a job file that is kept beside its job; 0 keeps none"),
    SETTING(server.gc_max_ended, "Server.GCMaxEnded", FT_INT, "50000", USE_START,
            "Number of ended jobs, allocations and evaluations to keep. Beyond it, the oldest are "
            "removed before their threshold. Nomad has no such limit",
            .min = 1000),
    SETTING(server.snapshot.directory, "Server.Snapshot.Directory", FT_STR, NULL, USE_START,
            "Absolute path of the directory to which the leader saves snapshots (`servers.md`); "
            "none are saved if it is empty. Nomad has no such setting"),
    SETTING(server.snapshot.interval, "Server.Snapshot.Interval", FT_DUR, "1h", USE_START,
            "Interval between scheduled snapshots", .min = SECONDS(1), .max = 8760 * NSEC_HOUR),
    SETTING(server.snapshot.retain, "Server.Snapshot.Retain", FT_INT, "24", USE_START,
            "Number of scheduled snapshots that each server keeps", .min = 1),
    SETTING(server.legacy_clients, "Server.LegacyClients", FT_BOOL, NULL, USE_START,
            "Accept client agents that do not authenticate (Nomad before 1.6). Anybody who can "
            "reach the RPC port can then impersonate them. Nomad has no such setting"),
    SETTING(server.services_without_consul, "Server.ServicesWithoutConsul", FT_BOOL, NULL,
            USE_START,
            "Register services with the default provider, Consul, as if they had `provider = "
            "\"nomad\"`. Applies when a job is registered; set it on all servers. Nomad has no "
            "such setting"),
    SETTING(server.omit_critical_services, "Server.OmitCriticalServices", FT_BOOL, NULL, USE_START,
            "Leave instances with a failing check out of `/v1/service/NAME`, for programs such as "
            "Traefik (`services.md`). Set it on all servers; `nomad setup` does that in a new "
            "cluster. Nomad has no such setting"),
    SETTING(server.drain_allows_downtime, "Server.DrainAllowsDowntime", FT_BOOL, NULL, USE_START,
            "Let every drain stop the instances of a service without a replacement, as in Nomad "
            "(`drains.md`). Set it on all servers. Nomad has no such setting"),
    SETTING(server.server_join.retry_join, "Server.ServerJoin.RetryJoin", FT_STRS, NULL, USE_START,
            "Addresses of other servers, as `host:port`. The default port is 4647. A host name "
            "expands to all its addresses. One reachable server is enough to discover the others"),
    SETTING(server.retry_join, "Server.RetryJoin", FT_STRS, NULL, USE_START,
            "Addresses of other servers, as `host:port`: the older form of `server_join`",
            FLAG("retry-join", "<addr>")),
    SETTING(server.server_join.start_join, "Server.ServerJoin.StartJoin", FT_STRS, NULL, USE_START,
            same_as_join),
    SETTING(server.server_join.retry_max, "Server.ServerJoin.RetryMaxAttempts", FT_INT, NULL,
            USE_START, retry_max),
    SETTING(server.server_join.retry_interval, "Server.ServerJoin.RetryInterval", FT_DUR, "30s",
            USE_START, retry_interval, .min = SECONDS(1)),
    SETTING(server.start_join, "Server.StartJoin", FT_STRS, NULL, USE_START, same_as_join,
            FLAG("join", "<addr>")),
    SETTING(server.retry_max, "Server.RetryMaxAttempts", FT_INT, NULL, USE_START,
            "The older form of `server_join.retry_max`", FLAG("retry-max", "<n>")),
    SETTING(server.retry_interval, "Server.RetryInterval", FT_DUR, "30s", USE_START,
            "The older form of `server_join.retry_interval`", .min = SECONDS(1),
            FLAG("retry-interval", "<time>")),
    FIXED("server.rejoin_after_leave", "true",
          "the Raft log stores the addresses of the other servers", FLAG("rejoin", NULL)),
    FIXED("server.start_timeout", NULL, "a server's startup does not block"),
    SETTING(server.encrypt, "Server.EncryptKey", FT_STR, NULL, USE_START,
            "Gossip encryption key, the same on all servers (`nomad operator gossip keyring "
            "generate`). It initializes the keyring in the data directory, and is ignored once "
            "that exists",
            .f.flags = FF_SECRET, FLAG("encrypt", "<key>")),
    SETTING(server.authoritative_region, "Server.AuthoritativeRegion", FT_STR, NULL, USE_START,
            "Region from which policies, roles, global tokens and namespaces are replicated; this "
            "region if empty"),
    KNOWN("server.raft_protocol", USE_IGNORED, "servers use a Raft protocol of their own",
          FLAG("raft-protocol", "<n>")),
    KNOWN("server.protocol_version", USE_IGNORED, "servers use a Raft protocol of their own"),
    SETTING(server.raft_multiplier, "Server.RaftMultiplier", FT_INT, "1", USE_START,
            "Multiplies the election timeouts. With 1, a leader that falls silent is replaced "
            "after 1 to 2 seconds",
            .min = 1, .max = 10),
    KNOWN("server.raft_boltdb", USE_IGNORED, "the Raft log has a format of its own"),
    KNOWN("server.raft_logstore", USE_IGNORED, "the Raft log has a format of its own"),
    FIXED("server.raft_snapshot_threshold", NULL, by_size),
    FIXED("server.raft_snapshot_interval", NULL, by_size),
    FIXED("server.raft_trailing_logs", NULL, by_size),
    FIXED("server.num_schedulers", NULL, one_placer),
    FIXED("server.enabled_schedulers", "service,batch,system,sysbatch", one_placer),
    FIXED("server.plan_apply_pipeline", NULL, one_placer),
    FIXED("server.plan_rejection_tracker.enabled", "false", one_placer),
    FIXED("server.plan_rejection_tracker", NULL, one_placer),
    SETTING(server.default_scheduler_config.scheduler_algorithm,
            "Server.DefaultSchedulerConfig.SchedulerAlgorithm", FT_STR, "binpack", USE_START,
            "Scheduler algorithm. This block only initializes a new cluster; later use `nomad "
            "operator scheduler set-config`"),
    SETTING(server.default_scheduler_config.reject_job_registration,
            "Server.DefaultSchedulerConfig.RejectJobRegistration", FT_BOOL, NULL, USE_START,
            "Refuse new jobs and changes of jobs"),
    SETTING(server.default_scheduler_config.pause_eval_broker,
            "Server.DefaultSchedulerConfig.PauseEvalBroker", FT_BOOL, NULL, USE_START,
            "Pause the processing of evaluations"),
    SETTING(server.default_scheduler_config.preemption_config.service_scheduler_enabled,
            "Server.DefaultSchedulerConfig.PreemptionConfig.ServiceSchedulerEnabled", FT_BOOL, NULL,
            USE_START, "Let service jobs preempt allocations of lower priority"),
    SETTING(server.default_scheduler_config.preemption_config.batch_scheduler_enabled,
            "Server.DefaultSchedulerConfig.PreemptionConfig.BatchSchedulerEnabled", FT_BOOL, NULL,
            USE_START, "Let batch jobs preempt allocations of lower priority"),
    SETTING(server.default_scheduler_config.preemption_config.system_scheduler_enabled,
            "Server.DefaultSchedulerConfig.PreemptionConfig.SystemSchedulerEnabled", FT_BOOL, NULL,
            USE_START, "Let system jobs preempt allocations of lower priority"),
    SETTING(server.default_scheduler_config.preemption_config.sysbatch_scheduler_enabled,
            "Server.DefaultSchedulerConfig.PreemptionConfig.SysBatchSchedulerEnabled", FT_BOOL,
            NULL, USE_START, "Let sysbatch jobs preempt allocations of lower priority"),
    FIXED("server.default_scheduler_config.memory_oversubscription_enabled", "true",
          "`memory_max` of tasks always applies"),
    FIXED("server.default_scheduler_config.node_limit_for_feasibility_checks", NULL,
          "all nodes are evaluated"),
    KNOWN("server.csi_volume_claim_gc_interval", USE_IGNORED,
          "CSI claims and plugins are removed at once"),
    KNOWN("server.csi_volume_claim_gc_threshold", USE_IGNORED,
          "CSI claims and plugins are removed at once"),
    KNOWN("server.csi_plugin_gc_threshold", USE_IGNORED,
          "CSI claims and plugins are removed at once"),
    SETTING(server.acl_token_gc_threshold, "Server.ACLTokenGCThreshold", FT_DUR, "1h", USE_START,
            "How long an expired ACL token is kept"),
    SETTING(server.root_key_rotation_threshold, "Server.RootKeyRotationThreshold", FT_DUR, "720h",
            USE_START,
            "Age at which the root key, which encrypts variables and signs identities, is rotated. "
            "The next key is published after half of this time",
            .min = SECONDS(1)),
    SETTING(server.root_key_gc_threshold, "Server.RootKeyGCThreshold", FT_DUR, "1h", USE_START,
            "How long an unused root key is kept beyond `root_key_rotation_threshold`",
            .min = SECONDS(1)),
    FIXED("server.root_key_gc_interval", NULL, "root keys are collected when they are due"),
    SETTING(server.enable_event_broker, "Server.EnableEventBroker", FT_BOOL, "true", USE_START,
            "Serve the event stream, which also keeps the web interface up to date"),
    SETTING(server.event_buffer_size, "Server.EventBufferSize", FT_INT, "100", USE_START,
            "Number of state changes that the event stream keeps for readers that resume"),
    KNOWN("server.search", USE_LATER, "the limits of a search are fixed"),
    FIXED("server.deploy_query_rate_limit", NULL, "deployments are reconciled when they change"),
    SETTING(server.job_default_priority, "Server.JobDefaultPriority", FT_INT, "50", USE_START,
            "Priority of jobs that are submitted without one. The command line sends 50", .min = 50,
            .max = 32765),
    SETTING(server.job_max_priority, "Server.JobMaxPriority", FT_INT, "100", USE_START,
            "Highest priority that a job may have", .min = 100, .max = 32766),
    SETTING(server.job_tracked_versions, "Server.JobTrackedVersions", FT_INT, "6", USE_START,
            "Number of versions to keep for each job", .min = 1, .max = 1000),
    SETTING(server.oidc_issuer, "Server.OIDCIssuer", FT_STR, NULL, USE_START,
            "Issuer of workload identities: the URL at which verifiers, such as Vault or a cloud "
            "provider, reach this agent's /.well-known"),
    SETTING(server.client_introduction.enforcement, "Server.ClientIntroduction.Enforcement", FT_STR,
            "warn", USE_START,
            "Policy for a new node without an introduction token: `none` and `warn` admit it, "
            "`strict` rejects it. `nomad node intro create` creates the tokens"),
    SETTING(server.client_introduction.default_identity_ttl,
            "Server.ClientIntroduction.DefaultIdentityTTL", FT_DUR, "5m", USE_START,
            "Default TTL of an introduction token", .min = SECONDS(1)),
    SETTING(server.client_introduction.max_identity_ttl, "Server.ClientIntroduction.MaxIdentityTTL",
            FT_DUR, "30m", USE_START, "Maximum TTL of an introduction token", .min = SECONDS(1)),
    KNOWN("server.log_file", USE_IGNORED, monitor_export),
    KNOWN("server.non_production", USE_IGNORED, enterprise),
    KNOWN("server.license_path", USE_NEVER, enterprise),
    KNOWN("server.redundancy_zone", USE_NEVER, enterprise),
    KNOWN("server.non_voting_server", USE_NEVER, enterprise),
    KNOWN("server.upgrade_version", USE_NEVER, enterprise),

    SETTING(client.enabled, "Client.Enabled", FT_BOOL, NULL, USE_START,
            "This agent is a client: it runs tasks on its machine", FLAG("client", NULL)),
    SETTING(client.alloc_dir, "Client.AllocDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory for allocations; `<data_dir>/alloc` if empty",
            FLAG("alloc-dir", "<path>")),
    SETTING(client.node_class, "Client.NodeClass", FT_STR, NULL, USE_START,
            "Class of the node, for constraints on `${node.class}`", FLAG("node-class", "<class>")),
    SETTING(client.node_pool, "Client.NodePool", FT_STR, "default", USE_START, "Pool of the node",
            FLAG("node-pool", "<pool>")),
    SETTING(client.intro_token, "Client.IntroToken", FT_STR, NULL, USE_START,
            "Introduction token from `nomad node intro create`, for servers that require one. "
            "`NOMAD_CLIENT_INTRO_TOKEN` overrides it, and the file "
            "`<data_dir>/client/intro_token.jwt` is the fallback",
            .f.flags = FF_SECRET, FLAG("client-intro-token", "<token>")),
    SETTING(client.meta, "Client.Meta", FT_SMAP, NULL, USE_START,
            "Metadata of the node, for constraints on `${meta.<key>}`, as a map or a block",
            FLAG("meta", "<key=value>")),
    SETTING(client.options, "Client.Options", FT_SMAP, NULL, USE_START,
            "Further options by name. `driver.allowlist`, `driver.denylist`: drivers, separated by "
            "commas. `fingerprint.allowlist`, `fingerprint.denylist`: the same for fingerprints. "
            "`user.denylist` (`root`): users that tasks may not run as, with the drivers in "
            "`user.checked_drivers` (`" DRIVERS_WITHOUT_ROOT
            "`). `env.denylist`: variables of the agent that tasks do not get. "
            "`secret.env.allowlist`, `secret.env.denylist`: patterns for the variables that jobs "
            "may give a secret provider (docs/templates.md). `" DRIVERS_OPTION
            "`: allow that driver. The legacy options that are listed with the settings of a "
            "driver apply unless its `plugin` block sets something"),
    SETTING(client.network_interface, "Client.NetworkInterface", FT_STR, NULL, USE_START,
            "Interface whose address tasks get; that of the default route if empty",
            FLAG("network-interface", "<name>")),
    SETTING(client.network_speed, "Client.NetworkSpeed", FT_INT, NULL, USE_START,
            "Speed of `network_interface` in Mbit/s; detected if 0", FLAG("network-speed", "<n>")),
    SETTING(client.cpu_total_compute, "Client.CpuCompute", FT_INT, NULL, USE_START,
            "Total CPU capacity of the machine in MHz; detected if 0"),
    SETTING(client.memory_total_mb, "Client.MemoryMB", FT_INT, NULL, USE_START,
            "Memory of the machine in MB; detected if 0"),
    SETTING(client.reserved.cpu, "Client.Reserved.CPU", FT_INT, NULL, USE_START,
            "CPU in MHz that tasks cannot use"),
    SETTING(client.reserved.memory, "Client.Reserved.MemoryMB", FT_INT, NULL, USE_START,
            "Memory in MB that tasks cannot use"),
    SETTING(client.reserved.disk, "Client.Reserved.DiskMB", FT_INT, NULL, USE_START,
            "Disk space in MB that tasks cannot use"),
    SETTING(client.reserved.reserved_ports, "Client.Reserved.ReservedPorts", FT_STR, NULL,
            USE_START, "Ports that tasks cannot use, such as `22,80,8500-8600`"),
    SETTING(
        client.reserved.cores, "Client.Reserved.Cores", FT_STR, NULL, USE_START,
        "CPU cores that tasks cannot use, such as `0-1,8`; ignored with `client.reservable_cores`"),
    SETTING(
        client.reservable_cores, "Client.ReservableCores", FT_STR, NULL, USE_START,
        "CPU cores that tasks can use, such as `2-7`; all but `client.reserved.cores` if empty"),
    SETTING(client.servers, "Client.Servers", FT_STRS, NULL, USE_START,
            "Servers to register with, as `host:port`. The default port is 4647. One reachable "
            "server is enough to discover the others",
            FLAG("servers", "<addr>")),
    SETTING(client.server_join.retry_join, "Client.ServerJoin.RetryJoin", FT_STRS, NULL, USE_START,
            "The newer form of `client.servers`"),
    SETTING(client.server_join.start_join, "Client.ServerJoin.StartJoin", FT_STRS, NULL, USE_START,
            same_as_join),
    SETTING(client.server_join.retry_max, "Client.ServerJoin.RetryMaxAttempts", FT_INT, NULL,
            USE_START, retry_max),
    SETTING(client.server_join.retry_interval, "Client.ServerJoin.RetryInterval", FT_DUR, "30s",
            USE_START, retry_interval, .min = SECONDS(1)),
    KNOWN("client.stats", USE_IGNORED, "Nomad ignores this block, too"),
    SETTING(client.state_dir, "Client.StateDir", FT_STR, NULL, USE_START,
            "Absolute path for the client's state; `<data_dir>/client` if empty",
            FLAG("state-dir", "<path>")),
    FIXED("client.alloc_mounts_dir", NULL, "allocations are only in `client.alloc_dir`"),
    SETTING(client.host_volume, "Client.HostVolumes", FT_OMAP, NULL, USE_LIVE,
            "A static host volume, with `path` and `read_only`. With `create = true`, a missing "
            "directory is created with `owner` (`user` or `user:group`) and `mode` (such as "
            "`0750`). Nomad has only the first two options (docs/volumes.md)",
            .f.sub = &volume_config_schema),
    SETTING(client.host_volumes_dir, "Client.HostVolumesDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory for dynamic host volumes; `<data_dir>/host_volumes` if "
            "empty",
            FLAG("host-volumes-dir", "<path>")),
    SETTING(client.host_volume_plugin_dir, "Client.HostVolumePluginDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory for host volume plugins, which run as root; "
            "`<data_dir>/host_volume_plugins` if empty. A reload scans it again",
            FLAG("host-volume-plugin-dir", "<path>")),
    SETTING(client.host_volume_thin_pool, "Client.HostVolumeThinPool", FT_STR, NULL, USE_START,
            "LVM thin pool, as `volume-group/pool`, for volumes with `plugin_id = \"lvm\"`; that "
            "plugin is disabled if empty. Nomad has no such setting (docs/volumes.md)"),
    SETTING(client.common_plugin_dir, "Client.CommonPluginDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory whose subdirectory `secrets` holds secret provider "
            "plugins; `<data_dir>/common_plugins` if empty"),
    BLOCKS(client.host_network, "Client.HostNetworks", host_network_schema,
           "A network that ports can select by `host_network`: a block with its name. It has the "
           "addresses in `cidr` (separated by commas) and those of `interface`, without the ports "
           "in `reserved_ports`"),
    KNOWN("client.bind_wildcard_default_host_network", USE_LATER,
          "mapped ports answer on all addresses"),
    SETTING(
        client.preferred_address_family, "Client.PreferredAddressFamily", FT_STR, NULL, USE_START,
        "Preferred address of an interface with both families: `ipv4` or `ipv6`; `ipv4` if empty",
        FLAG("preferred-address-family", "<family>")),
    KNOWN("client.cpu_disable_dmidecode", USE_IGNORED, "the agent does not run dmidecode"),
    SETTING(client.disk_total_mb, "Client.DiskTotalMB", FT_INT, NULL, USE_START,
            "Size in MB of the disk that holds the allocations; detected if 0"),
    SETTING(client.disk_free_mb, "Client.DiskFreeMB", FT_INT, NULL, USE_START,
            "Disk space in MB that tasks can use, less `client.reserved.disk`; the size of the "
            "disk if 0"),
    SETTING(client.max_kill_timeout, "Client.MaxKillTimeout", FT_DUR, "30s", USE_START,
            "Upper limit for the `kill_timeout` of tasks on this node"),
    SETTING(client.max_stop_time, "Client.MaxStopTime", FT_DUR, NULL, USE_START,
            "How long an allocation may take to stop when the servers say so. The rest of "
            "`shutdown_delay` is then skipped, and all tasks get their `kill_signal` or are not "
            "started, `poststop` tasks too; unlimited if 0. Nomad has no such setting"),
    KNOWN("client.client_min_port", USE_IGNORED, "no helper process needs a port"),
    KNOWN("client.client_max_port", USE_IGNORED, "no helper process needs a port"),
    SETTING(client.min_dynamic_port, "Client.MinDynamicPort", FT_INT, "20000", USE_START,
            "Lowest port that a job gets for a `port` without `static`", .max = 65535),
    SETTING(client.max_dynamic_port, "Client.MaxDynamicPort", FT_INT, "32000", USE_START,
            "Highest port that a job gets for a `port` without `static`", .max = 65535),
    SETTING(client.gc_interval, "Client.GCInterval", FT_DUR, "1m", USE_START,
            "How often the client checks whether to remove ended allocations", .min = SECONDS(1)),
    SETTING(client.gc_max_allocs, "Client.GCMaxAllocs", FT_INT, "50", USE_START,
            "Remove ended allocations above this number of allocations on the node, running ones "
            "included"),
    SETTING(client.gc_disk_usage_threshold, "Client.GCDiskUsageThreshold", FT_INT, "80", USE_START,
            "Remove ended allocations when more than this percentage of their disk is in use",
            .max = 100),
    SETTING(
        client.gc_inode_usage_threshold, "Client.GCInodeUsageThreshold", FT_INT, "70", USE_START,
        "Remove ended allocations when more than this percentage of their disk's inodes is in use",
        .max = 100),
    SETTING(client.gc_parallel_destroys, "Client.GCParallelDestroys", FT_INT, "2", USE_START,
            "Number of allocations that are removed at the same time", .min = 1),
    SETTING(client.gc_volumes_on_node_gc, "Client.GCVolumesOnNodeGC", FT_BOOL, NULL, USE_START,
            "Remove the records of this node's dynamic host volumes when the node is garbage "
            "collected"),
    SETTING(client.orphan_timeout, "Client.OrphanTimeout", FT_DUR, NULL, USE_START,
            "How long allocations keep running when the servers have lost their state, such as "
            "`5m`; 0 is until a snapshot is restored or an operator decides (`servers.md`). Nomad "
            "has no such setting",
            .max = 8760 * NSEC_HOUR),
    SETTING(client.pressure_threshold, "Client.PressureThreshold", FT_INT, NULL, USE_START,
            "The scheduler avoids the node while processes wait for CPU, memory or I/O for this "
            "percentage of the time; 0 is off"),
    SETTING(client.node_max_allocs, "Client.NodeMaxAllocs", FT_INT, NULL, USE_START,
            "Maximum number of allocations on the node; 0 is no limit"),
    SETTING(client.names_domain, "Client.NamesDomain", FT_STR, "nomad", USE_START,
            "DNS domain of services, as in `api.service.nomad` (docs/services.md)"),
    SETTING(client.names_address, "Client.NamesAddress", FT_STR, "127.0.0.46", USE_START,
            "Address of the node's DNS responder, on port 53; empty disables it"),
    FIXED("client.no_host_uuid", "true", "a node's ID is always random"),
    SETTING(client.drain_on_shutdown.deadline, "Client.DrainOnShutdown.Deadline", FT_DUR, NULL,
            USE_START,
            "Drain the node, within this time, before its host reboots or powers off and when the "
            "agent leaves (`leave_on_interrupt`, `leave_on_terminate`). The node is eligible again "
            "when the agent is back. Without a deadline or `force` there is no drain",
            .max = 24 * NSEC_HOUR),
    SETTING(client.drain_on_shutdown.force, "Client.DrainOnShutdown.Force", FT_BOOL, NULL,
            USE_START, "Make the shutdown drain stop all allocations immediately"),
    SETTING(client.drain_on_shutdown.ignore_system_jobs, "Client.DrainOnShutdown.IgnoreSystemJobs",
            FT_BOOL, NULL, USE_START, "Leave system jobs running during the shutdown drain"),
    SETTING(client.disable_remote_exec, "Client.DisableRemoteExec", FT_BOOL, NULL, USE_START,
            "Refuse `nomad alloc exec` on this node"),
    SETTING(client.template.function_denylist, "Client.TemplateConfig.FunctionDenylist", FT_STRS,
            NULL, USE_START, "Functions that `template` blocks may not use; `*` matches any text"),
    SETTING(client.template.disable_file_sandbox, "Client.TemplateConfig.DisableSandbox", FT_BOOL,
            NULL, USE_START,
            "Let `source` and the function `file` of `template` blocks read all files of the "
            "machine, not only the task's"),
    SETTING(client.template.wait.min, "Client.TemplateConfig.Wait.Min", FT_DUR, NULL, USE_START,
            "How long values must be stable before a template is rendered again, unless the job "
            "sets `wait`; 0 is 200 ms"),
    SETTING(client.template.wait.max, "Client.TemplateConfig.Wait.Max", FT_DUR, NULL, USE_START,
            "Maximum delay of a rendering while values keep changing; 0 is four times the minimum, "
            "or 1 s"),
    SETTING(client.template.wait_bounds.min, "Client.TemplateConfig.WaitBounds.Min", FT_DUR, NULL,
            USE_START, "Lower bound for `wait.min` in a job's templates; 0 is no limit"),
    SETTING(client.template.wait_bounds.max, "Client.TemplateConfig.WaitBounds.Max", FT_DUR, NULL,
            USE_START, "Upper bound for `wait.max` in a job's templates; 0 is no limit"),
    KNOWN("client.template.function_blacklist", USE_NEVER, "use `function_denylist`"),
    KNOWN("client.template.max_stale", USE_LATER, "stale reads are always allowed"),
    FIXED("client.template.block_query_wait", NULL, "changes are reported immediately"),
    FIXED("client.template.consul_retry.attempts", "0", asked_forever),
    FIXED("client.template.consul_retry", NULL, asked_forever),
    FIXED("client.template.nomad_retry.attempts", "0", asked_forever),
    FIXED("client.template.nomad_retry", NULL, asked_forever),
    FIXED("client.template.vault_retry.attempts", "0", asked_forever),
    FIXED("client.template.vault_retry", NULL, asked_forever),
    KNOWN("client.template.vault_default_lease_duration", USE_LATER,
          "secrets without a lease are read every five minutes"),
    SETTING(client.template.use_client_consul_token, "Client.TemplateConfig.UseClientConsulToken",
            FT_BOOL, NULL, USE_START,
            "Use `consul.token` for the templates of tasks that have no Consul token"),
    SETTING(client.template.max_consul_watches, "Client.TemplateConfig.MaxConsulWatches", FT_INT,
            "150", USE_START,
            "Maximum number of Consul keys and services that templates follow with a connection "
            "each; the others are read every 15 seconds",
            .max = 1000000),
    SETTING(client.chroot_env, "Client.ChrootEnv", FT_SMAP, NULL, USE_START,
            "Further paths that tasks of `exec` see, read-only: path on the machine to path in the "
            "task's root"),
    SETTING(client.cni_path, "Client.CNIPath", FT_STR, "/opt/cni/bin:/usr/lib/cni:/usr/libexec/cni",
            USE_START, "Directories with CNI plugins, separated by `:`"),
    SETTING(client.cni_config_dir, "Client.CNIConfigDir", FT_STR, "/opt/cni/config", USE_START,
            "Directory with the CNI networks that groups select by `mode = \"cni/NAME\"`: "
            "`*.conflist`, `*.conf` and `*.json`"),
    SETTING(client.bridge_network_name, "Client.BridgeNetworkName", FT_STR, "nomad", USE_START,
            "Bridge interface for groups with `mode = \"bridge\"`; created if it is missing"),
    SETTING(client.bridge_network_subnet, "Client.BridgeNetworkAllocSubnet", FT_STR,
            "172.26.64.0/20", USE_START, "IPv4 subnet of the bridge"),
    SETTING(client.bridge_network_subnet_ipv6, "Client.BridgeNetworkAllocSubnetIPv6", FT_STR, NULL,
            USE_START,
            "IPv6 subnet of the bridge, such as `fd00:a110:c8::/64`; IPv6 is disabled if empty"),
    SETTING(client.bridge_network_source_ports, "Client.BridgeNetworkSourcePorts", FT_STR,
            "32768-60999", USE_START,
            "Source ports for masqueraded traffic from the bridge. No service should listen on "
            "them. Nomad has no such setting"),
    SETTING(client.override_host_ports, "Client.OverrideHostPorts", FT_STR, NULL, USE_START,
            "Ports, such as `53,8000-8100`, that may be mapped to an allocation although a program "
            "on the host listens on them. The agent's own ports are never mapped. Nomad has no "
            "such setting"),
    SETTING(client.unrestricted_checks, "Client.UnrestrictedChecks", FT_BOOL, NULL, USE_START,
            "Let health checks and their redirects reach every address that the agent can reach, "
            "even where the task cannot. Nomad has no such setting"),
    FIXED("client.bridge_network_hairpin_mode", "true",
          "an allocation always reaches itself through its mapped ports"),
    KNOWN("client.cgroup_parent", USE_NEVER, "tasks are units below nomad.slice"),
    KNOWN("client.nomad_service_discovery", USE_NEVER, "every node registers services"),
    SETTING(client.artifact.http_read_timeout, "Client.Artifact.HTTPReadTimeout", FT_DUR, "30m",
            USE_START, "Time limit for a download; 0 is no limit"),
    SETTING(client.artifact.http_max_size, "Client.Artifact.HTTPMaxSize", FT_STR, "100GB",
            USE_START, "Maximum size of a download; 0 is no limit"),
    SETTING(client.artifact.git_timeout, "Client.Artifact.GitTimeout", FT_DUR, "30m", USE_START,
            "Time limit for fetching a git repository; 0 is no limit"),
    SETTING(client.artifact.s3_timeout, "Client.Artifact.S3Timeout", FT_DUR, "30m", USE_START,
            "Time limit for all requests of an S3 artifact; 0 is no limit"),
    SETTING(client.artifact.decompression_size_limit, "Client.Artifact.DecompressionSizeLimit",
            FT_STR, "100GB", USE_START, "Maximum size of an unpacked archive; 0 is no limit"),
    SETTING(client.artifact.decompression_file_count_limit,
            "Client.Artifact.DecompressionFileCountLimit", FT_INT, "4096", USE_START,
            "Maximum number of files in an archive; 0 is no limit"),
    SETTING(client.artifact.cache_size, "Client.Artifact.CacheSize", FT_STR, "10GB", USE_START,
            "Space for downloads with a `sha256` or `sha512` checksum, which later allocations on "
            "the node reuse; 0 turns the cache off. Nomad has no such setting"),
    KNOWN("client.artifact.gcs_timeout", USE_IGNORED, "artifacts from such sources are refused"),
    KNOWN("client.artifact.hg_timeout", USE_IGNORED, "artifacts from such sources are refused"),
    KNOWN("client.artifact.disable_filesystem_isolation", USE_NEVER,
          "artifacts are always fetched in isolation"),
    KNOWN("client.artifact.disable_artifact_inspection", USE_NEVER,
          "archive entries that lead out of their directory are always refused"),
    SETTING(client.artifact.allowed_paths, "Client.Artifact.AllowedPaths", FT_STRS, NULL, USE_START,
            "Directories whose files the jobs of every namespace may name in `file://` URLs of "
            "artifacts and checksums; none if empty. Nomad has no such setting"),
    SETTING(
        client.artifact.filesystem_isolation_extra_paths,
        "Client.Artifact.FilesystemIsolationExtraPaths", FT_STRS, NULL, USE_START,
        "Files and directories outside of `/usr` and `/etc` that downloads need, such as "
        "`f:r:/opt/ca.pem` or `/opt/git`. They are always read-only, and jobs cannot name them"),
    SETTING(client.artifact.use_host_network, "Client.Artifact.UseHostNetwork", FT_BOOL, NULL,
            USE_START,
            "Download artifacts in the host's network even if the allocation has its own. Every "
            "job can then read from the host's loopback addresses. Nomad has no such setting"),
    SETTING(client.artifact.set_environment_variables, "Client.Artifact.SetEnvironmentVariables",
            FT_STR, NULL, USE_START,
            "Variables of the agent, separated by commas, that downloads get in addition to those "
            "for proxies"),
    SETTING(client.journal.enabled, "Client.Journal.Enabled", FT_BOOL, NULL, USE_START,
            "Copy the output of tasks to the journal, unless a task sets `logs.journal` "
            "(docs/logs.md). The package sets it on a new installation. Nomad has no such setting"),
    SETTING(client.journal.rate_limit_burst, "Client.Journal.RateLimitBurst", FT_INT, "10000",
            USE_START,
            "Lines that one task may send to the journal in each interval; 0 removes the limit"),
    SETTING(client.journal.rate_limit_interval, "Client.Journal.RateLimitInterval", FT_DUR, "30s",
            USE_START, "Interval of `rate_limit_burst`; 0 removes the limit"),
    SETTING(client.socket_activation.privileged_ports, "Client.SocketActivation.PrivilegedPorts",
            FT_STR, NULL, USE_START,
            "Ports below 1024, such as `80,443`, that the client opens for the `socket` blocks of "
            "tasks (docs/systemd.md). Nomad has no such setting"),
    SETTING(client.users.per_namespace, "Client.Users.PerNamespace", FT_BOOL, NULL, USE_START,
            "Run tasks of `exec`, `java` and `qemu` that name no user as a user of their namespace "
            "(docs/exec.md). The package sets it on a new installation. Nomad has no such setting"),
    SETTING(client.users.dynamic_user_min, "Client.Users.MinDynamicUser", FT_INT, "80000",
            USE_START, "Lowest user and group ID that `per_namespace` gives to a new user",
            .min = -1),
    SETTING(client.users.dynamic_user_max, "Client.Users.MaxDynamicUser", FT_INT, "89999",
            USE_START, "Highest user and group ID that `per_namespace` gives to a new user",
            .min = -1),
    SETTING(client.users.allow_shared_user, "Client.Users.AllowSharedUser", FT_BOOL, NULL,
            USE_START,
            "Let jobs run as `nomad-task` although `per_namespace` is set. Nomad has no such "
            "setting"),
    SETTING(client.devices.listed, "Client.Device", FT_OMAP, NULL, USE_START,
            "Devices that the node offers, by ID, each with a `name` and `paths`. Nomad has no "
            "such setting (docs/devices.md)",
            .f.hcl = "client.device", .f.sub = &listed_device_schema),
    SETTING(client.devices.drm, "Client.Devices.DRM", FT_BOOL, "true", USE_START,
            "Offer AMD and Intel GPUs. Nomad has no such setting"),
    SETTING(client.devices.cdi, "Client.Devices.CDI", FT_BOOL, "true", USE_START,
            "Offer the devices in `/etc/cdi` and `/run/cdi`. Nomad has no such setting"),
    SETTING(client.devices.ignored_ids, "Client.Devices.IgnoredIDs", FT_STRS, NULL, USE_START,
            "IDs of devices that the node does not offer. Nomad has no such setting"),
    KNOWN("client.fingerprint", USE_LATER, "cloud platforms are not detected"),
    KNOWN("client.log_file", USE_IGNORED, monitor_export),
    SETTING(client.default_ineligible, "Client.DefaultIneligible", FT_BOOL, NULL, USE_START,
            "A new node gets no work until `nomad node eligibility -enable`"),

    {.text = NULL}, /* here stand those of the drivers */
    NVIDIA(enabled, "Enabled", FT_BOOL, "true", "Offer NVIDIA GPUs (docs/devices.md)"),
    NVIDIA(ignored_gpu_ids, "IgnoredGPUIDs", FT_STRS, NULL,
           "UUIDs of GPUs that the node does not offer"),
    NVIDIA(fingerprint_period, "FingerprintPeriod", FT_DUR, "10s", device_period,
           .min = SECONDS(1)),
    FIXED("plugin.nomad-device-nvidia.*", NULL, other_plugin_setting),
    USB(enabled, "Enabled", FT_BOOL, NULL,
        "Offer USB devices, which any job can then request (docs/devices.md). It is true by "
        "default if the plugin has a block"),
    USB(included_vendor_ids, "IncludedVendorIDs", FT_STRS, NULL,
        "The only vendors to offer, such as `0x0403`; all if empty"),
    USB(excluded_vendor_ids, "ExcludedVendorIDs", FT_STRS, NULL, "Vendors that are never offered"),
    USB(included_product_ids, "IncludedProductIDs", FT_STRS, NULL,
        "The only products to offer; all if empty"),
    USB(excluded_product_ids, "ExcludedProductIDs", FT_STRS, NULL,
        "Products that are never offered"),
    USB(fingerprint_period, "FingerprintPeriod", FT_DUR, "10s", device_period, .min = SECONDS(1)),
    FIXED("plugin.usb.config.mount_dev_nodes", "true", "a task always gets its device files"),
    FIXED("plugin.usb.*", NULL, other_plugin_setting),
    KNOWN("plugin_dir", USE_NEVER, "external plugins", FLAG("plugin-dir", "<path>")),

    SETTING(acl.enabled, "ACL.Enabled", FT_BOOL, NULL, USE_START,
            "Enable ACLs. Requests without a token use the policy `anonymous` (docs/access.md)",
            FLAG("acl-enabled", NULL)),
    SETTING(acl.token_ttl, "ACL.TokenTTL", FT_DUR, "30s", USE_START,
            "How long a client agent caches the permissions of a token", .min = SECONDS(0)),
    SETTING(acl.policy_ttl, "ACL.PolicyTTL", FT_DUR, "30s", USE_START,
            "Another limit on the cache of `token_ttl`; the shortest applies", .min = SECONDS(0)),
    SETTING(acl.role_ttl, "ACL.RoleTTL", FT_DUR, "30s", USE_START,
            "Another limit on the cache of `token_ttl`; the shortest applies", .min = SECONDS(0)),
    SETTING(acl.token_min_expiration_ttl, "ACL.TokenMinExpirationTTL", FT_DUR, "1m", USE_START,
            "Minimum TTL of a token that expires"),
    SETTING(acl.token_max_expiration_ttl, "ACL.TokenMaxExpirationTTL", FT_DUR, "24h", USE_START,
            "Maximum TTL of a token that expires"),
    SETTING(acl.replication_token, "ACL.ReplicationToken", FT_STR, NULL, USE_START,
            "Management token of the authoritative region, used to replicate policies, roles and "
            "global tokens from it",
            .f.flags = FF_SECRET, FLAG("acl-replication-token", "<token>")),
    FIXED("rpc", NULL, "connections between agents need no tuning"),
    SETTING(telemetry.publish_allocation_metrics, "Telemetry.PublishAllocationMetrics", FT_BOOL,
            NULL, USE_START, "Publish the resource usage of each task; always enabled with -dev"),
    SETTING(telemetry.publish_node_metrics, "Telemetry.PublishNodeMetrics", FT_BOOL, NULL,
            USE_START, "Publish the host's CPU, memory and disk usage; always enabled with -dev"),
    SETTING(telemetry.collection_interval, "Telemetry.CollectionInterval", FT_DUR, "1s", USE_START,
            "Interval at which metrics are sent to statsd, statsite and Datadog", .min = SECONDS(1),
            .max = NSEC_HOUR),
    SETTING(telemetry.statsd_address, "Telemetry.StatsdAddr", FT_STR, NULL, USE_START,
            "`host:port` of a statsd server that gets all metrics, over UDP"),
    SETTING(telemetry.statsite_address, "Telemetry.StatsiteAddr", FT_STR, NULL, USE_START,
            "`host:port` of a statsite server that gets all metrics, over TCP"),
    SETTING(
        telemetry.datadog_address, "Telemetry.DataDogAddr", FT_STR, NULL, USE_START,
        "`host:port` of a DogStatsD server that gets all metrics, over UDP, with labels as tags"),
    SETTING(telemetry.datadog_tags, "Telemetry.DataDogTags", FT_STRS, NULL, USE_START,
            "Tags added to each DogStatsD metric, such as `team:web`"),
    SETTING(telemetry.disable_hostname, "Telemetry.DisableHostname", FT_BOOL, NULL, USE_START,
            "Leave out the label `host`"),
    SETTING(telemetry.use_node_name, "Telemetry.UseNodeName", FT_BOOL, NULL, USE_START,
            "Use the agent's name instead of the host name for the label `host`"),
    SETTING(telemetry.timestamp_format, "Telemetry.TimestampFormat", FT_STR, "both", USE_START,
            "Format of `Timestamp` in `/v1/metrics`: `nomad`, `rfc3339`, or `both`, which adds "
            "Nomad's format as `timestamp`"),
    SETTING(telemetry.prefix_filter, "Telemetry.PrefixFilter", FT_STRS, NULL, USE_START,
            "Name prefixes of metrics to exclude (`-nomad.raft`) or include (`+nomad.raft.apply`); "
            "the longest match applies"),
    SETTING(telemetry.filter_default, "Telemetry.FilterDefault", FT_BOOL, "true", USE_START,
            "Publish the metrics that `prefix_filter` does not match"),
    SETTING(telemetry.include_alloc_metadata_in_metrics, "Telemetry.IncludeAllocMetadataInMetrics",
            FT_BOOL, NULL, USE_START, "Add a task's `meta` to the labels of its metrics"),
    SETTING(telemetry.allowed_metadata_keys_in_metrics, "Telemetry.AllowedMetadataKeysInMetrics",
            FT_STRS, NULL, USE_START, "Keys of `meta` that become labels; all if empty"),
    SETTING(telemetry.disable_dispatched_job_summary_metrics,
            "Telemetry.DisableDispatchedJobSummaryMetrics", FT_BOOL, NULL, USE_START,
            "Omit the summary metrics of child jobs"),
    FIXED("telemetry.prometheus_metrics", "true", "Prometheus metrics are always enabled"),
    FIXED("telemetry.in_memory_collection_interval", "10s", "the interval is always 10 seconds"),
    FIXED("telemetry.in_memory_retention_period", "10s", "the interval is always 10 seconds"),
    KNOWN("telemetry.disable_rpc_rate_metrics_labels", USE_IGNORED, no_such_metrics),
    KNOWN("telemetry.disable_allocation_hook_metrics", USE_IGNORED, no_such_metrics),
    KNOWN("telemetry.disable_quota_utilization_metrics", USE_IGNORED, enterprise),
    KNOWN("telemetry.circonus_*", USE_NEVER, "Circonus"),
    SETTING(autopilot.cleanup_dead_servers, "Autopilot.CleanupDeadServers", FT_BOOL, "true",
            USE_START,
            "Remove dead servers once others have replaced them. The `autopilot` block only sets "
            "up a new cluster; later use `nomad operator autopilot set-config`"),
    SETTING(autopilot.last_contact_threshold, "Autopilot.LastContactThreshold", FT_DUR, "200ms",
            USE_START, "Longest time without contact to the leader for a healthy server",
            .min = NSEC_MSEC, .max = NSEC_HOUR),
    SETTING(autopilot.max_trailing_logs, "Autopilot.MaxTrailingLogs", FT_INT, "250", USE_START,
            "Number of log entries that a healthy server may lag behind"),
    SETTING(autopilot.min_quorum, "Autopilot.MinQuorum", FT_INT, NULL, USE_START,
            "Never remove dead servers when fewer voters than this would be left"),
    SETTING(autopilot.server_stabilization_time, "Autopilot.ServerStabilizationTime", FT_DUR, "10s",
            USE_START, "How long a new server must be healthy before it gets a vote",
            .max = NSEC_HOUR),
    KNOWN("autopilot.enable_redundancy_zones", USE_NEVER, enterprise),
    KNOWN("autopilot.disable_upgrade_migration", USE_NEVER, enterprise),
    KNOWN("autopilot.enable_custom_upgrades", USE_NEVER, enterprise),
    KNOWN("keyring", USE_LATER,
          "no KMS support: the servers share a key that systemd-creds protects"),
    SETTING(ui.enabled, "UI.Enabled", FT_BOOL, NOMAD_UI_DEFAULT, USE_START,
            "Serve the web interface at `/ui`"),
    FIXED("ui.content_security_policy", NULL, "the web UI's policy allows only its own agent"),
    FIXED("ui.show_cli_hints", "false", "commands print the web UI's URL only with `-ui`"),
    KNOWN("ui.label", USE_LATER, no_links),
    KNOWN("ui.consul", USE_LATER, no_links),
    KNOWN("ui.vault", USE_LATER, no_links),
    FIXED("log_include_location", "false", "each log line names its component",
          FLAG("log-include-location", NULL)),
    SETTING(leave_on_interrupt, "LeaveOnInt", FT_BOOL, NULL, USE_START,
            "Leave the cluster on SIGINT: a server gives up its membership, and a client drains "
            "its node (`drain_on_shutdown`). Otherwise the agent only stops"),
    SETTING(
        leave_on_terminate, "LeaveOnTerm", FT_BOOL, NULL, USE_START,
        "Leave the cluster on SIGTERM and on `systemctl stop nomad`, whichever signal that sends"),
    KNOWN("disable_update_check", USE_IGNORED, "the agent never checks for updates"),
    KNOWN("disable_anonymous_signature", USE_IGNORED, "the agent sends no usage data"),
    SETTING(consul.address, "Consul.Addr", FT_STR, "127.0.0.1:8500", USE_START,
            "Address of the local Consul agent: `host:port`, a URL or a Unix socket "
            "(`unix:///run/consul.sock`); empty disables Consul. The `consul` settings default to "
            "Consul's environment variables, such as `CONSUL_HTTP_ADDR` and `CONSUL_HTTP_TOKEN`",
            FLAG("consul-address", "<address>")),
    SETTING(consul.token, "Consul.Token", FT_STR, NULL, USE_START, "Token for Consul's agent",
            .f.flags = FF_SECRET, FLAG("consul-token", "<token>")),
    SETTING(consul.auth, "Consul.Auth", FT_STR, NULL, USE_START,
            "`user:password` for HTTP basic authentication at a proxy in front of Consul",
            .f.flags = FF_SECRET, FLAG("consul-auth", "<user:password>")),
    SETTING(consul.namespace, "Consul.Namespace", FT_STR, NULL, USE_START,
            "Consul Enterprise namespace for all registrations"),
    SETTING(consul.ssl, "Consul.EnableSSL", FT_BOOL, NULL, USE_START,
            "Talk to Consul's agent over TLS", FLAG("consul-ssl", NULL)),
    SETTING(consul.verify_ssl, "Consul.VerifySSL", FT_BOOL, "true", USE_START,
            "Verify the certificate of the Consul agent", FLAG("consul-verify-ssl", NULL)),
    SETTING(consul.ca_file, "Consul.CAFile", FT_STR, NULL, USE_START,
            "CA certificate for verifying Consul; the system's CAs if empty",
            FLAG("consul-ca-file", "<file>")),
    SETTING(consul.cert_file, "Consul.CertFile", FT_STR, NULL, USE_START,
            "Client certificate for Consul", FLAG("consul-cert-file", "<file>")),
    SETTING(consul.key_file, "Consul.KeyFile", FT_STR, NULL, USE_START,
            "Private key of `consul.cert_file`", FLAG("consul-key-file", "<file>")),
    SETTING(consul.timeout, "Consul.Timeout", FT_DUR, "5s", USE_START,
            "Timeout of a request to Consul", .min = NSEC_MSEC, .max = NSEC_HOUR),
    SETTING(consul.auto_advertise, "Consul.AutoAdvertise", FT_BOOL, "true", USE_START,
            "Register this agent with Consul, as a service with checks",
            FLAG("consul-auto-advertise", NULL)),
    SETTING(consul.server_auto_join, "Consul.ServerAutoJoin", FT_BOOL, "true", USE_START,
            "Discover other servers through Consul if none is known",
            FLAG("consul-server-auto-join", NULL)),
    SETTING(consul.client_auto_join, "Consul.ClientAutoJoin", FT_BOOL, "true", USE_START,
            "Discover servers through Consul if the client cannot reach any",
            FLAG("consul-client-auto-join", NULL)),
    SETTING(consul.checks_use_advertise, "Consul.ChecksUseAdvertise", FT_BOOL, NULL, USE_START,
            "Consul checks this agent at its advertised address, not where it listens",
            FLAG("consul-checks-use-advertise", NULL)),
    SETTING(consul.tags, "Consul.Tags", FT_STRS, NULL, USE_START,
            "Additional tags for the agent's services"),
    SETTING(consul.server_service_name, "Consul.ServerServiceName", FT_STR, "nomad", USE_START,
            "Name of the servers' service", FLAG("consul-server-service-name", "<name>")),
    SETTING(consul.server_http_check_name, "Consul.ServerHTTPCheckName", FT_STR,
            "Nomad Server HTTP Check", USE_START, "Name of a server's check of its HTTP API",
            FLAG("consul-server-http-check-name", "<name>")),
    SETTING(consul.server_rpc_check_name, "Consul.ServerRPCCheckName", FT_STR,
            "Nomad Server RPC Check", USE_START, "Name of a server's check of its RPC port",
            FLAG("consul-server-rpc-check-name", "<name>")),
    SETTING(consul.server_serf_check_name, "Consul.ServerSerfCheckName", FT_STR,
            "Nomad Server Serf Check", USE_START, "Name of a server's check of its gossip port",
            FLAG("consul-server-serf-check-name", "<name>")),
    SETTING(consul.server_failures_before_critical, "Consul.ServerFailuresBeforeCritical", FT_INT,
            NULL, USE_START, "Failures in a row before a server's check is critical", .max = 1000,
            FLAG("consul-server-failures-before-critical", "<n>")),
    SETTING(consul.server_failures_before_warning, "Consul.ServerFailuresBeforeWarning", FT_INT,
            NULL, USE_START, "Failures in a row before the check's status is `warning`",
            .max = 1000, FLAG("consul-server-failures-before-warning", "<n>")),
    SETTING(consul.client_service_name, "Consul.ClientServiceName", FT_STR, "nomad-client",
            USE_START, "Name of the clients' service",
            FLAG("consul-client-service-name", "<name>")),
    SETTING(consul.client_http_check_name, "Consul.ClientHTTPCheckName", FT_STR,
            "Nomad Client HTTP Check", USE_START, "Name of a client's check of its HTTP API",
            FLAG("consul-client-http-check-name", "<name>")),
    SETTING(consul.client_failures_before_critical, "Consul.ClientFailuresBeforeCritical", FT_INT,
            NULL, USE_START, "Failures in a row before a client's check is critical", .max = 1000,
            FLAG("consul-client-failures-before-critical", "<n>")),
    SETTING(consul.client_failures_before_warning, "Consul.ClientFailuresBeforeWarning", FT_INT,
            NULL, USE_START, "Failures in a row before the check's status is `warning`",
            .max = 1000, FLAG("consul-client-failures-before-warning", "<n>")),
    SETTING(consul.follow_keys, "Consul.FollowKeys", FT_STR, NULL, USE_START,
            "Servers copy Consul's keys below this path to variables of the same path in the "
            "namespace `default` when they change, so that jobs can follow them (`deploying.md`)"),
    SETTING(consul.name, "Consul.Name", FT_STR, "default", USE_START,
            "Name of the cluster. Only one is used: `default`, or else the first that is "
            "configured. Blocks for others are ignored with a warning"),
    KNOWN("consul.grpc_address", USE_NEVER, no_connect),
    KNOWN("consul.grpc_ca_file", USE_NEVER, no_connect),
    KNOWN("consul.share_ssl", USE_NEVER, no_connect),
    FIXED("consul.allow_unauthenticated", "true", "jobs do not carry Consul tokens"),
    SETTING(consul.task_auth_method, "Consul.TaskIdentityAuthMethod", FT_STR, "nomad-workloads",
            USE_START,
            "Consul auth method at which clients log tasks in with their workload identity"),
    SETTING(consul.task_identity.aud, "Consul.TaskIdentity.Audience", FT_STRS, NULL, USE_START,
            "Audience of the identity that servers give to tasks with a `consul` block; they get "
            "none if empty"),
    SETTING(consul.task_identity.ttl, "Consul.TaskIdentity.TTL", FT_DUR, "1h", USE_START,
            "TTL of a task's Consul identity", .min = NSEC_SEC),
    SETTING(consul.task_identity.env, "Consul.TaskIdentity.Env", FT_BOOL, NULL, USE_START,
            "Expose the Consul identity as `NOMAD_TOKEN_consul_default`"),
    SETTING(consul.task_identity.file, "Consul.TaskIdentity.File", FT_BOOL, NULL, USE_START,
            "Write the Consul identity to `secrets/nomad_consul_default.jwt`"),
    SETTING(consul.task_identity.filepath, "Consul.TaskIdentity.Filepath", FT_STR, NULL, USE_START,
            "Path of the Consul identity's file, relative to the task directory"),
    KNOWN("consul.task_identity.extra_claims", USE_LATER,
          "extra claims cannot be configured here yet"),
    KNOWN("consul.service_auth_method", USE_LATER, no_service_identities),
    KNOWN("consul.service_identity", USE_LATER, no_service_identities),
    SETTING(vault.enabled, "Vault.Enabled", FT_BOOL, NULL, USE_START,
            "Allow `vault` blocks in jobs; set it on servers and clients. A block with a `name` "
            "configures an additional cluster, which jobs select with `cluster`",
            FLAG("vault-enabled", NULL)),
    SETTING(vault.name, "Vault.Name", FT_STR, "default", USE_START, "Name of the cluster"),
    SETTING(vault.address, "Vault.Addr", FT_STR, "https://vault.service.consul:8200", USE_START,
            "URL of Vault or OpenBao, or a Unix socket (`unix:///run/vault.sock`)",
            FLAG("vault-address", "<url>")),
    SETTING(vault.namespace, "Vault.Namespace", FT_STR, NULL, USE_START,
            "Vault namespace; defaults to the variable `VAULT_NAMESPACE`",
            FLAG("vault-namespace", "<name>")),
    SETTING(vault.jwt_auth_backend_path, "Vault.JWTAuthBackendPath", FT_STR, "jwt-nomad", USE_START,
            "Mount path of the JWT auth method at which tasks log in"),
    SETTING(vault.create_from_role, "Vault.Role", FT_STR, NULL, USE_START,
            "Vault role for tasks that name none; the auth method's default if empty",
            FLAG("vault-create-from-role", "<role>")),
    SETTING(vault.default_identity.aud, "Vault.DefaultIdentity.Audience", FT_STRS, NULL, USE_START,
            "Audience of the Vault identity of tasks that define none; `vault.io` if empty"),
    SETTING(vault.default_identity.ttl, "Vault.DefaultIdentity.TTL", FT_DUR, "1h", USE_START,
            "TTL of a task's Vault identity; 0 is no expiry"),
    SETTING(vault.default_identity.env, "Vault.DefaultIdentity.Env", FT_BOOL, NULL, USE_START,
            "Expose the Vault identity as `NOMAD_TOKEN_vault_default`"),
    SETTING(vault.default_identity.file, "Vault.DefaultIdentity.File", FT_BOOL, NULL, USE_START,
            "Write the Vault identity to `secrets/nomad_vault_default.jwt`"),
    SETTING(vault.default_identity.filepath, "Vault.DefaultIdentity.Filepath", FT_STR, NULL,
            USE_START, "Path of the Vault identity's file, relative to the task directory"),
    KNOWN("vault.default_identity.extra_claims", USE_LATER,
          "use a namespace's `required_extra_claims`"),
    SETTING(vault.token, "Vault.Token", FT_STR, NULL, USE_START,
            "Token with which a client creates the tokens of tasks, with their `policies`, if "
            "Vault has no JWT auth method. Not needed with workload identities",
            .f.flags = FF_SECRET, FLAG("vault-token", "<token>")),
    SETTING(vault.ca_file, "Vault.TLSCaFile", FT_STR, NULL, USE_START,
            "CA certificate for verifying Vault; the system's CAs if empty",
            FLAG("vault-ca-file", "<path>")),
    SETTING(vault.ca_path, "Vault.TLSCaPath", FT_STR, NULL, USE_START,
            "Directory with CA certificates for Vault, in PEM files of any name",
            FLAG("vault-ca-path", "<path>")),
    SETTING(vault.cert_file, "Vault.TLSCertFile", FT_STR, NULL, USE_START,
            "Client certificate for Vault", FLAG("vault-cert-file", "<path>")),
    SETTING(vault.key_file, "Vault.TLSKeyFile", FT_STR, NULL, USE_START,
            "Private key of `vault.cert_file`", FLAG("vault-key-file", "<path>")),
    SETTING(vault.tls_server_name, "Vault.TLSServerName", FT_STR, NULL, USE_START,
            "Server name to expect in Vault's certificate; the host of `address` if empty",
            FLAG("vault-tls-server-name", "<name>")),
    SETTING(vault.tls_skip_verify, "Vault.TLSSkipVerify", FT_BOOL, NULL, USE_START,
            "Do not verify Vault's certificate", FLAG("vault-tls-skip-verify", NULL)),
    SETTING(vault.timeout, "Vault.Timeout", FT_DUR, "60s", USE_START,
            "Time limit for a request to Vault", .min = NSEC_MSEC, .max = NSEC_HOUR),
    FIXED("vault.allow_unauthenticated", "true", "jobs do not carry Vault tokens"),
    FIXED("vault.task_token_ttl", NULL, "the Vault role sets the TTL of tokens"),
    SETTING(audit.enabled, "Audit.Enabled", FT_BOOL, NULL, USE_START,
            "Keep an audit log of the requests to the HTTP API of this agent (`access.md`)"),
    BLOCKS(
        audit.sink, "Audit.Sinks", audit_sink_schema,
        "Destination of the audit log; one file by default. `type` is `file` or `journal`. A file "
        "has `path` (`<data_dir>/audit/audit.log`), `mode` (`0600`), and `rotate_bytes`, "
        "`rotate_duration` (`24h`) and `rotate_max_files` as for `log_file`. `delivery_guarantee` "
        "is `enforced`, which rejects requests that cannot be logged, or `best-effort`"),
    BLOCKS(audit.filter, "Audit.Filters", audit_filter_schema,
           "Events to exclude from the audit log, as lists of patterns: `endpoints` "
           "(`/v1/metrics`), `stages` (`OperationReceived`, `OperationComplete`) and `operations` "
           "(`GET`). An empty list matches everything"),
    KNOWN("sentinel", USE_NEVER, enterprise),
    KNOWN("reporting", USE_NEVER, enterprise),
    KNOWN("eventlog", USE_NEVER, "Windows"),
};
const struct setting *settings;
size_t n_settings;

/* In bytes behind the start of struct agent_config. */
size_t agent_config_driver_offset(size_t i)
{
    size_t n, at = sizeof(struct agent_config);
    const struct driver *const *all = driver_all(&n);
    for (size_t k = 0; k < i; k++)
        at += all[k]->settings ? (all[k]->settings->size + 7) & ~(size_t)7 : 0;
    return at;
}

const void *agent_config_of_driver(const struct agent_config *c, size_t i)
{
    size_t n;
    return driver_all(&n)[i]->settings ? (const char *)c + agent_config_driver_offset(i) : NULL;
}

size_t agent_config_size(void)
{
    size_t n;
    driver_all(&n);
    return agent_config_driver_offset(n);
}

/* Their rows, to `to` if that is not NULL. */
static size_t add_drivers(struct setting *to)
{
    size_t n, n_rows = 0;
    const struct driver *const *all = driver_all(&n);
    for (size_t i = 0; i < n; i++) {
        const struct driver_settings *s = all[i]->settings;
        for (size_t k = 0; s && k < s->n; k++, n_rows++) {
            if (!to)
                continue;
            to[n_rows] = s->rows[k];
            to[n_rows].f.offset += (uint32_t)agent_config_driver_offset(i);
        }
    }
    return n_rows;
}

/* Before main(), as whoever looks at the table expects it to be there. */
__attribute__((constructor)) static void join_tables(void)
{
    struct setting *all = reallocarray(NULL, ARRAY_LEN(own) + add_drivers(NULL), sizeof(*all));
    if (!all)
        abort();
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (own[i].text)
            all[n_settings++] = own[i];
        else
            n_settings += add_drivers(all + n_settings);
    settings = all;
}
