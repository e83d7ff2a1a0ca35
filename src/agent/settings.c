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
/* Nomad's settings without a member here. */
#define KNOWN(PATH, USE, TEXT, ...)                                                                \
    {                                                                                              \
        .f = {.hcl = (PATH)}, .use = (USE), .text = (TEXT), __VA_ARGS__                            \
    }
#define FIXED(PATH, VALUE, TEXT, ...) KNOWN(PATH, USE_FIXED, TEXT, .fixed = (VALUE), __VA_ARGS__)
#define FLAG(NAME, ARG) .flag = (NAME), .arg = (ARG)
#define SECONDS(N) ((N)*NSEC_SEC)

static const char same_as_join[] = "The same as `retry_join`";
static const char retry_max[] =
    "The agent gives up and ends if no server has answered after so many times `retry_interval`; 0 "
    "is never";
static const char retry_interval[] =
    "See `retry_max`. Servers are asked more often than that, at least every 15 seconds";
static const char by_size[] = "the size of the log decides when a snapshot is taken";
static const char one_placer[] = "one placer makes all plans, so they never conflict";
static const char no_links[] = "the page has no label and no links to other products yet";
static const char no_service_identities[] =
    "services are registered with the token of `consul.token`";
static const char enterprise[] = "Nomad Enterprise";
static const char monitor_export[] = "`monitor export` reads the top-level `log_file`";
static const char no_such_metrics[] = "there are no such metrics";
static const char asked_forever[] =
    "sources are asked until they answer, at most every half a minute";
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
    SETTING(
        local_operators, "LocalOperators", FT_STR, NULL, USE_START,
        "Group whose members, like root, may change things through this agent when they call from "
        "its own machine. Other users, tasks and containers there may only look. `*` stands for "
        "everybody but tasks, which is the default of -dev; empty: everybody. Counts while there "
        "is no access control; see `access.md`. Nomad has no such setting"),
    SETTING(log_level, "LogLevel", FT_STR, "INFO", USE_LIVE,
            "Lowest severity that is logged: TRACE, DEBUG, INFO, WARN, ERROR or OFF",
            FLAG("log-level", "<level>")),
    SETTING(log_json, "LogJson", FT_BOOL, NULL, USE_START, "Log one JSON object a line",
            FLAG("log-json", NULL)),
    SETTING(log_file, "LogFile", FT_STR, NULL, USE_START,
            "File for the log, in addition to standard error and under systemd the journal. A path "
            "that ends in `/` stands for `nomad.log` there. A reload opens it again"),
    SETTING(log_rotate_bytes, "LogRotateBytes", FT_INT, NULL, USE_START,
            "Size at which that file is put aside, under a name with the time; 0 is no limit"),
    SETTING(log_rotate_duration, "LogRotateDuration", FT_DUR, "24h", USE_START,
            "Age at which it is put aside", .min = SECONDS(1)),
    SETTING(log_rotate_max_files, "LogRotateMaxFiles", FT_INT, NULL, USE_START,
            "Number of files put aside that are kept; 0 keeps all"),
    SETTING(enable_syslog, "EnableSyslog", FT_BOOL, NULL, USE_START, "Log to syslog too"),
    SETTING(syslog_facility, "SyslogFacility", FT_STR, "LOCAL0", USE_START,
            "Facility of those messages"),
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
            "Mode of those sockets, in octal. Whoever may write to one can run programs as root"),
    SETTING(addresses.http_socket_group, "Addresses.HTTPSocketGroup", FT_STR, NULL, USE_START,
            "Group of those sockets; the agent's own group if empty"),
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
            "Use TLS between agents. Each shows a certificate of the same CA"),
    SETTING(tls.ca_file, "TLSConfig.CAFile", FT_STR, NULL, USE_LIVE,
            "Certificate of the CA that signs the certificates of all agents"),
    SETTING(tls.cert_file, "TLSConfig.CertFile", FT_STR, NULL, USE_LIVE,
            "Certificate of this agent. Open connections keep the one they started with"),
    SETTING(tls.key_file, "TLSConfig.KeyFile", FT_STR, NULL, USE_LIVE,
            "Private key of `tls.cert_file`"),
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
            "Percentage of nodes. When more than this share, and at least three nodes, fall silent "
            "within `mass_loss_window`, their work stays on them until they return or are drained. "
            "0 always moves it. Nomad has no such setting",
            .max = 100),
    SETTING(server.mass_loss_window, "Server.MassLossWindow", FT_DUR, "1m", USE_START,
            "See `mass_loss_share`", .min = SECONDS(1), .max = NSEC_HOUR),
    SETTING(server.eval_gc_threshold, "Server.EvalGCThreshold", FT_DUR, "1h", USE_START,
            "How long an evaluation is kept after its end, together with its allocations",
            .min = SECONDS(1)),
    SETTING(server.batch_eval_gc_threshold, "Server.BatchEvalGCThreshold", FT_DUR, "24h", USE_START,
            "The same for evaluations of batch jobs", .min = SECONDS(1)),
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
            "Time between two of those snapshots", .min = SECONDS(1), .max = 8760 * NSEC_HOUR),
    SETTING(server.snapshot.retain, "Server.Snapshot.Retain", FT_INT, "24", USE_START,
            "Number of its own snapshots that a server keeps there", .min = 1),
    SETTING(server.legacy_clients, "Server.LegacyClients", FT_BOOL, NULL, USE_START,
            "Accept client agents that do not prove which node they are (Nomad before 1.6). "
            "Whoever reaches the port can then act for them. Nomad has no such setting"),
    SETTING(server.services_without_consul, "Server.ServicesWithoutConsul", FT_BOOL, NULL,
            USE_START,
            "Keep the services of jobs that mean Consul, which is the default of `provider`, as if "
            "they said `provider = \"nomad\"`. Counts when a job is registered; the same on all "
            "servers. Nomad has no such setting"),
    SETTING(server.server_join.retry_join, "Server.ServerJoin.RetryJoin", FT_STRS, NULL, USE_START,
            "Addresses of other servers, as `host:port`. The default port is 4647. A name stands "
            "for all its addresses. One server that answers is enough: it names the others"),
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
    FIXED("server.rejoin_after_leave", "true", "the log remembers the other servers",
          FLAG("rejoin", NULL)),
    FIXED("server.start_timeout", NULL, "nothing keeps a server from starting"),
    SETTING(server.encrypt, "Server.EncryptKey", FT_STR, NULL, USE_START,
            "Gossip key, the same on all servers (`nomad operator gossip keyring generate`). It "
            "starts a keyring in the data directory; after that only the keyring counts",
            .f.flags = FF_SECRET, FLAG("encrypt", "<key>")),
    SETTING(server.authoritative_region, "Server.AuthoritativeRegion", FT_STR, NULL, USE_START,
            "Region where policies, roles, global tokens and namespaces are made; this one if "
            "empty"),
    KNOWN("server.raft_protocol", USE_MOOT, "servers use a Raft protocol of their own",
          FLAG("raft-protocol", "<n>")),
    KNOWN("server.protocol_version", USE_MOOT, "servers use a Raft protocol of their own"),
    SETTING(server.raft_multiplier, "Server.RaftMultiplier", FT_INT, "1", USE_START,
            "Multiplies the election timeouts. With 1, a leader that falls silent is replaced "
            "after 1 to 2 seconds",
            .min = 1, .max = 10),
    KNOWN("server.raft_boltdb", USE_MOOT, "the Raft log has a format of its own"),
    KNOWN("server.raft_logstore", USE_MOOT, "the Raft log has a format of its own"),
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
            "Scheduler algorithm of a new cluster. The settings of this block are only a new "
            "cluster's; later use `nomad operator scheduler set-config`"),
    SETTING(server.default_scheduler_config.reject_job_registration,
            "Server.DefaultSchedulerConfig.RejectJobRegistration", FT_BOOL, NULL, USE_START,
            "Refuse new jobs and changes of jobs"),
    SETTING(server.default_scheduler_config.pause_eval_broker,
            "Server.DefaultSchedulerConfig.PauseEvalBroker", FT_BOOL, NULL, USE_START,
            "Work on no evaluations"),
    KNOWN("server.default_scheduler_config.preemption_config", USE_LATER, "no preemption yet"),
    FIXED("server.default_scheduler_config.memory_oversubscription_enabled", "true",
          "`memory_max` of tasks always holds"),
    FIXED("server.default_scheduler_config.node_limit_for_feasibility_checks", NULL,
          "all nodes are looked at"),
    KNOWN("server.csi_volume_claim_gc_interval", USE_NEVER, "CSI volumes"),
    KNOWN("server.csi_volume_claim_gc_threshold", USE_NEVER, "CSI volumes"),
    KNOWN("server.csi_plugin_gc_threshold", USE_NEVER, "CSI volumes"),
    SETTING(server.acl_token_gc_threshold, "Server.ACLTokenGCThreshold", FT_DUR, "1h", USE_START,
            "Expired tokens are forgotten after so long"),
    SETTING(server.root_key_rotation_threshold, "Server.RootKeyRotationThreshold", FT_DUR, "720h",
            USE_START,
            "Age at which the key that seals variables and signs identities is replaced; the next "
            "one is published after half of it",
            .min = SECONDS(1)),
    SETTING(server.root_key_gc_threshold, "Server.RootKeyGCThreshold", FT_DUR, "1h", USE_START,
            "How long beyond that a key is kept that nothing needs any more", .min = SECONDS(1)),
    FIXED("server.root_key_gc_interval", NULL, "keys are looked at when they are due"),
    SETTING(server.enable_event_broker, "Server.EnableEventBroker", FT_BOOL, "true", USE_START,
            "Serve the event stream, which also keeps the web interface up to date"),
    SETTING(server.event_buffer_size, "Server.EventBufferSize", FT_INT, "100", USE_START,
            "How many changes of the state a reader of the event stream can go back"),
    KNOWN("server.search", USE_LATER, "the limits of a search are fixed"),
    FIXED("server.deploy_query_rate_limit", NULL, "deployments are looked at when they change"),
    SETTING(server.job_default_priority, "Server.JobDefaultPriority", FT_INT, "50", USE_START,
            "Priority of jobs that come without one. The command line sends 50", .min = 50,
            .max = 32765),
    SETTING(server.job_max_priority, "Server.JobMaxPriority", FT_INT, "100", USE_START,
            "Highest priority that a job may have", .min = 100, .max = 32766),
    SETTING(server.job_tracked_versions, "Server.JobTrackedVersions", FT_INT, "6", USE_START,
            "Number of versions that are kept of a job", .min = 1, .max = 1000),
    SETTING(
        server.oidc_issuer, "Server.OIDCIssuer", FT_STR, NULL, USE_START,
        "URL by which others, such as Vault or a cloud, reach this agent's /.well-known to check "
        "identities of tasks; it is their issuer"),
    SETTING(server.client_introduction.enforcement, "Server.ClientIntroduction.Enforcement", FT_STR,
            "warn", USE_START,
            "What becomes of a node that is new to the servers and shows no introduction token: "
            "`none` and `warn` let it in, `strict` refuses it. Tokens come from `nomad node intro "
            "create`"),
    SETTING(server.client_introduction.default_identity_ttl,
            "Server.ClientIntroduction.DefaultIdentityTTL", FT_DUR, "5m", USE_START,
            "How long an introduction token is good if its maker does not say", .min = SECONDS(1)),
    SETTING(server.client_introduction.max_identity_ttl, "Server.ClientIntroduction.MaxIdentityTTL",
            FT_DUR, "30m", USE_START, "... and at most", .min = SECONDS(1)),
    KNOWN("server.log_file", USE_MOOT, monitor_export),
    KNOWN("server.non_production", USE_MOOT, enterprise),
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
            "Introduces a new node to servers that ask for it, made there by `nomad node intro "
            "create`. The environment variable `NOMAD_CLIENT_INTRO_TOKEN` comes before it, the "
            "file `<data_dir>/client/intro_token.jwt` after it",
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
            "Speed of that interface in Mbit/s; detected if 0", FLAG("network-speed", "<n>")),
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
            "Servers to register with, as `host:port`. The default port is 4647. One server that "
            "answers is enough: it names the others",
            FLAG("servers", "<addr>")),
    SETTING(client.server_join.retry_join, "Client.ServerJoin.RetryJoin", FT_STRS, NULL, USE_START,
            "The same, in Nomad's newer form"),
    SETTING(client.server_join.start_join, "Client.ServerJoin.StartJoin", FT_STRS, NULL, USE_START,
            same_as_join),
    SETTING(client.server_join.retry_max, "Client.ServerJoin.RetryMaxAttempts", FT_INT, NULL,
            USE_START, retry_max),
    SETTING(client.server_join.retry_interval, "Client.ServerJoin.RetryInterval", FT_DUR, "30s",
            USE_START, retry_interval, .min = SECONDS(1)),
    KNOWN("client.stats", USE_MOOT, "Nomad ignores this block, too"),
    SETTING(client.state_dir, "Client.StateDir", FT_STR, NULL, USE_START,
            "Absolute path of the client's own records; `<data_dir>/client` if empty",
            FLAG("state-dir", "<path>")),
    FIXED("client.alloc_mounts_dir", NULL, "allocations are only in `client.alloc_dir`"),
    SETTING(
        client.host_volume, "Client.HostVolumes", FT_OMAP, NULL, USE_LIVE,
        "A directory of this machine that jobs can mount by its name: a block with `path` and "
        "`read_only`. With `create = true` the directory is made if it is missing; `owner` "
        "(`user` or `user:group`) and `mode` (`0750`) are what it gets then. Nomad has only the "
        "first two (docs/volumes.md)",
        .f.sub = &volume_config_schema),
    SETTING(client.host_volumes_dir, "Client.HostVolumesDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory for volumes that `nomad volume create` makes on this "
            "node; `<data_dir>/host_volumes` if empty",
            FLAG("host-volumes-dir", "<path>")),
    SETTING(client.host_volume_plugin_dir, "Client.HostVolumePluginDir", FT_STR, NULL, USE_START,
            "Absolute path of the directory with programs that make volumes; "
            "`<data_dir>/host_volume_plugins` if empty. They run as root. A reload looks there "
            "again",
            FLAG("host-volume-plugin-dir", "<path>")),
    SETTING(
        client.host_volume_thin_pool, "Client.HostVolumeThinPool", FT_STR, NULL, USE_START,
        "Thin pool of LVM, `volume-group/pool`, in which `nomad volume create` may make volumes "
        "with `plugin_id = \"lvm\"`; without one there are none. Nomad has no such setting "
        "(docs/volumes.md)"),
    SETTING(client.common_plugin_dir, "Client.CommonPluginDir", FT_STR, NULL, USE_START,
            "Absolute path of a directory whose `secrets` has programs that are providers of "
            "`secret` blocks; `<data_dir>/common_plugins` if empty"),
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
    KNOWN("client.cpu_disable_dmidecode", USE_MOOT, "the agent does not run dmidecode"),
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
    KNOWN("client.client_min_port", USE_MOOT, "no helper process needs a port"),
    KNOWN("client.client_max_port", USE_MOOT, "no helper process needs a port"),
    SETTING(client.min_dynamic_port, "Client.MinDynamicPort", FT_INT, "20000", USE_START,
            "Lowest port that a job gets for a `port` without `static`", .max = 65535),
    SETTING(client.max_dynamic_port, "Client.MaxDynamicPort", FT_INT, "32000", USE_START,
            "Highest port of that range", .max = 65535),
    SETTING(client.gc_interval, "Client.GCInterval", FT_DUR, "1m", USE_START,
            "How often the client checks whether to remove ended allocations", .min = SECONDS(1)),
    SETTING(client.gc_max_allocs, "Client.GCMaxAllocs", FT_INT, "50", USE_START,
            "Remove ended allocations above this number of allocations on the node, running ones "
            "included"),
    SETTING(client.gc_disk_usage_threshold, "Client.GCDiskUsageThreshold", FT_INT, "80", USE_START,
            "Remove ended allocations when more than this percentage of their disk is in use",
            .max = 100),
    SETTING(client.gc_inode_usage_threshold, "Client.GCInodeUsageThreshold", FT_INT, "70",
            USE_START, "The same for its inodes", .max = 100),
    SETTING(client.gc_parallel_destroys, "Client.GCParallelDestroys", FT_INT, "2", USE_START,
            "Number of allocations that are removed at the same time", .min = 1),
    SETTING(client.gc_volumes_on_node_gc, "Client.GCVolumesOnNodeGC", FT_BOOL, NULL, USE_START,
            "Volumes that were made on this node are forgotten when the servers forget the node"),
    SETTING(client.orphan_timeout, "Client.OrphanTimeout", FT_DUR, NULL, USE_START,
            "How long allocations keep running when the servers have lost their state, such as "
            "`5m`; 0 is until a snapshot is restored or an operator decides (`servers.md`). Nomad "
            "has no such setting",
            .max = 8760 * NSEC_HOUR),
    SETTING(client.node_max_allocs, "Client.NodeMaxAllocs", FT_INT, NULL, USE_START,
            "Number of allocations that the node gets at most; 0: as many as it has room for"),
    SETTING(client.names_domain, "Client.NamesDomain", FT_STR, "nomad", USE_START,
            "Domain of services' names: `api.service.nomad` (docs/services.md)"),
    SETTING(client.names_address, "Client.NamesAddress", FT_STR, "127.0.0.46", USE_START,
            "Address at whose port 53 the node answers DNS for them; empty: none"),
    FIXED("client.no_host_uuid", "true", "a node's ID is always random"),
    SETTING(client.drain_on_shutdown.deadline, "Client.DrainOnShutdown.Deadline", FT_DUR, NULL,
            USE_START,
            "Drain the node, within this time, before its host reboots or powers off and when the "
            "agent leaves (`leave_on_interrupt`, `leave_on_terminate`). The node is eligible again "
            "when the agent is back. Without a deadline or `force` there is no drain",
            .max = 24 * NSEC_HOUR),
    SETTING(client.drain_on_shutdown.force, "Client.DrainOnShutdown.Force", FT_BOOL, NULL,
            USE_START, "Stop all allocations at once instead"),
    SETTING(client.drain_on_shutdown.ignore_system_jobs, "Client.DrainOnShutdown.IgnoreSystemJobs",
            FT_BOOL, NULL, USE_START, "Leave system jobs running during that drain"),
    SETTING(client.disable_remote_exec, "Client.DisableRemoteExec", FT_BOOL, NULL, USE_START,
            "Refuse `nomad alloc exec` on this node"),
    SETTING(client.template.function_denylist, "Client.TemplateConfig.FunctionDenylist", FT_STRS,
            NULL, USE_START,
            "Functions that `template` blocks may not use; `*` stands for any letters"),
    SETTING(client.template.disable_file_sandbox, "Client.TemplateConfig.DisableSandbox", FT_BOOL,
            NULL, USE_START,
            "Let `source` and the function `file` of `template` blocks read all files of the "
            "machine, not only the task's"),
    SETTING(client.template.wait.min, "Client.TemplateConfig.Wait.Min", FT_DUR, NULL, USE_START,
            "How long values must stay as they are before a template that runs is rendered again, "
            "unless the job says it; 0 is 200 ms"),
    SETTING(client.template.wait.max, "Client.TemplateConfig.Wait.Max", FT_DUR, NULL, USE_START,
            "After this time it is rendered all the same; 0 is four times the minimum, or 1 s"),
    SETTING(client.template.wait_bounds.min, "Client.TemplateConfig.WaitBounds.Min", FT_DUR, NULL,
            USE_START, "The least that a job may say for the first; 0 is no limit"),
    SETTING(client.template.wait_bounds.max, "Client.TemplateConfig.WaitBounds.Max", FT_DUR, NULL,
            USE_START, "The most that a job may say for the second; 0 is no limit"),
    KNOWN("client.template.function_blacklist", USE_NEVER, "it is `function_denylist`"),
    KNOWN("client.template.max_stale", USE_LATER, "any server answers, however far behind it is"),
    FIXED("client.template.block_query_wait", NULL, "changes are told when they happen"),
    FIXED("client.template.consul_retry.attempts", "0", asked_forever),
    FIXED("client.template.consul_retry", NULL, asked_forever),
    FIXED("client.template.nomad_retry.attempts", "0", asked_forever),
    FIXED("client.template.nomad_retry", NULL, asked_forever),
    FIXED("client.template.vault_retry.attempts", "0", asked_forever),
    FIXED("client.template.vault_retry", NULL, asked_forever),
    KNOWN("client.template.vault_default_lease_duration", USE_LATER,
          "secrets without a lease are read every five minutes"),
    SETTING(
        client.template.use_client_consul_token, "Client.TemplateConfig.UseClientConsulToken",
        FT_BOOL, NULL, USE_START,
        "Templates of tasks without a token of their own ask Consul with that of `consul.token`"),
    SETTING(client.template.max_consul_watches, "Client.TemplateConfig.MaxConsulWatches", FT_INT,
            "150", USE_START,
            "Maximum number of Consul keys and services that templates follow with a connection "
            "each; the others are read every 15 seconds",
            .max = 1000000),
    SETTING(client.chroot_env, "Client.ChrootEnv", FT_SMAP, NULL, USE_START,
            "Further paths that tasks of `exec` see, read-only: path on the machine to path in the "
            "task's root"),
    SETTING(client.cni_path, "Client.CNIPath", FT_STR, "/opt/cni/bin:/usr/lib/cni", USE_START,
            "Directories with CNI plugins, with `:` in between"),
    SETTING(client.cni_config_dir, "Client.CNIConfigDir", FT_STR, "/opt/cni/config", USE_START,
            "Directory with the CNI networks that groups select by `mode = \"cni/NAME\"`: "
            "`*.conflist`, `*.conf` and `*.json`"),
    SETTING(client.bridge_network_name, "Client.BridgeNetworkName", FT_STR, "nomad", USE_START,
            "Bridge of the allocations whose group has `mode = \"bridge\"`; made if it is missing"),
    SETTING(client.bridge_network_subnet, "Client.BridgeNetworkAllocSubnet", FT_STR,
            "172.26.64.0/20", USE_START, "IPv4 addresses of those allocations"),
    SETTING(client.bridge_network_subnet_ipv6, "Client.BridgeNetworkAllocSubnetIPv6", FT_STR, NULL,
            USE_START,
            "IPv6 addresses of those allocations, such as `fd00:a110:c8::/64`; none if empty"),
    SETTING(client.bridge_network_source_ports, "Client.BridgeNetworkSourcePorts", FT_STR,
            "32768-60999", USE_START,
            "Ports of the node from which those allocations connect to other machines. No service "
            "should listen there. Nomad has no such setting"),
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
    KNOWN("client.artifact.gcs_timeout", USE_MOOT, "artifacts from such sources are refused"),
    KNOWN("client.artifact.hg_timeout", USE_MOOT, "artifacts from such sources are refused"),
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
    KNOWN("client.fingerprint", USE_LATER, "cloud platforms are not detected"),
    KNOWN("client.log_file", USE_MOOT, monitor_export),
    SETTING(client.default_ineligible, "Client.DefaultIneligible", FT_BOOL, NULL, USE_START,
            "A new node gets no work until `nomad node eligibility -enable`"),

    {.text = NULL}, /* here stand those of the drivers */
    KNOWN("plugin_dir", USE_NEVER, "external plugins", FLAG("plugin-dir", "<path>")),

    SETTING(acl.enabled, "ACL.Enabled", FT_BOOL, NULL, USE_START,
            "Who calls needs a token, or does what the policy `anonymous` allows (docs/access.md)",
            FLAG("acl-enabled", NULL)),
    SETTING(acl.token_ttl, "ACL.TokenTTL", FT_DUR, "30s", USE_START,
            "So long an agent that is no server remembers what a token allows", .min = SECONDS(0)),
    SETTING(acl.policy_ttl, "ACL.PolicyTTL", FT_DUR, "30s", USE_START,
            "Likewise; the shorter of the two counts", .min = SECONDS(0)),
    SETTING(acl.role_ttl, "ACL.RoleTTL", FT_DUR, "30s", USE_START, "Likewise", .min = SECONDS(0)),
    SETTING(acl.token_min_expiration_ttl, "ACL.TokenMinExpirationTTL", FT_DUR, "1m", USE_START,
            "Shortest life of a token that expires"),
    SETTING(acl.token_max_expiration_ttl, "ACL.TokenMaxExpirationTTL", FT_DUR, "24h", USE_START,
            "Longest life of such a token"),
    SETTING(acl.replication_token, "ACL.ReplicationToken", FT_STR, NULL, USE_START,
            "Management token of the authoritative region, with which the servers of this one copy "
            "policies, roles and global tokens from there",
            .f.flags = FF_SECRET, FLAG("acl-replication-token", "<token>")),
    FIXED("rpc", NULL, "connections between agents need no tuning"),
    SETTING(telemetry.publish_allocation_metrics, "Telemetry.PublishAllocationMetrics", FT_BOOL,
            NULL, USE_START, "Metrics of the resources that each task uses; always with -dev"),
    SETTING(telemetry.publish_node_metrics, "Telemetry.PublishNodeMetrics", FT_BOOL, NULL,
            USE_START, "Metrics of this machine's CPU, memory and disks; always with -dev"),
    SETTING(telemetry.collection_interval, "Telemetry.CollectionInterval", FT_DUR, "1s", USE_START,
            "How often metrics are sent to the addresses below", .min = SECONDS(1),
            .max = NSEC_HOUR),
    SETTING(telemetry.statsd_address, "Telemetry.StatsdAddr", FT_STR, NULL, USE_START,
            "`host:port` of a statsd server that gets all metrics, over UDP"),
    SETTING(telemetry.statsite_address, "Telemetry.StatsiteAddr", FT_STR, NULL, USE_START,
            "The same for statsite, over TCP"),
    SETTING(telemetry.datadog_address, "Telemetry.DataDogAddr", FT_STR, NULL, USE_START,
            "The same for DogStatsD, over UDP, with labels as tags"),
    SETTING(telemetry.datadog_tags, "Telemetry.DataDogTags", FT_STRS, NULL, USE_START,
            "Tags added to each of those, such as `team:web`"),
    SETTING(telemetry.disable_hostname, "Telemetry.DisableHostname", FT_BOOL, NULL, USE_START,
            "Leave out the label `host`"),
    SETTING(telemetry.use_node_name, "Telemetry.UseNodeName", FT_BOOL, NULL, USE_START,
            "`host` is the name of this agent instead of the machine's"),
    SETTING(telemetry.prefix_filter, "Telemetry.PrefixFilter", FT_STRS, NULL, USE_START,
            "Metrics to leave out (`-nomad.raft`) or to have all the same (`+nomad.raft.apply`), "
            "by the beginning of their name; the longest one counts"),
    SETTING(telemetry.filter_default, "Telemetry.FilterDefault", FT_BOOL, "true", USE_START,
            "Have the metrics that `prefix_filter` does not name"),
    SETTING(telemetry.include_alloc_metadata_in_metrics, "Telemetry.IncludeAllocMetadataInMetrics",
            FT_BOOL, NULL, USE_START, "The `meta` of a task is among the labels of its metrics"),
    SETTING(telemetry.allowed_metadata_keys_in_metrics, "Telemetry.AllowedMetadataKeysInMetrics",
            FT_STRS, NULL, USE_START, "Only these keys of it; all if empty"),
    SETTING(telemetry.disable_dispatched_job_summary_metrics,
            "Telemetry.DisableDispatchedJobSummaryMetrics", FT_BOOL, NULL, USE_START,
            "Leave out the metrics of jobs that another job has started"),
    FIXED("telemetry.prometheus_metrics", "true", "they are always there"),
    FIXED("telemetry.in_memory_collection_interval", "10s", "it is always 10 seconds"),
    FIXED("telemetry.in_memory_retention_period", "10s", "it is always 10 seconds"),
    KNOWN("telemetry.disable_rpc_rate_metrics_labels", USE_MOOT, no_such_metrics),
    KNOWN("telemetry.disable_allocation_hook_metrics", USE_MOOT, no_such_metrics),
    KNOWN("telemetry.disable_quota_utilization_metrics", USE_MOOT, enterprise),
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
          "no key services: the servers share a key, which systemd-creds keeps"),
    SETTING(ui.enabled, "UI.Enabled", FT_BOOL, NOMAD_UI_DEFAULT, USE_START,
            "Serve the web interface at `/ui`"),
    FIXED("ui.content_security_policy", NULL, "the page allows nothing but its own agent"),
    FIXED("ui.show_cli_hints", "false", "commands name the page only with `-ui`"),
    KNOWN("ui.label", USE_LATER, no_links),
    KNOWN("ui.consul", USE_LATER, no_links),
    KNOWN("ui.vault", USE_LATER, no_links),
    FIXED("log_include_location", "false", "each line names its part of the program",
          FLAG("log-include-location", NULL)),
    SETTING(leave_on_interrupt, "LeaveOnInt", FT_BOOL, NULL, USE_START,
            "On SIGINT the agent leaves for good: a server gives up its membership, a client "
            "drains its node (`drain_on_shutdown`). Without this the agent only stops"),
    SETTING(leave_on_terminate, "LeaveOnTerm", FT_BOOL, NULL, USE_START,
            "The same for SIGTERM and for `systemctl stop nomad`, whichever signal that sends"),
    KNOWN("disable_update_check", USE_MOOT, "the agent never checks for updates"),
    KNOWN("disable_anonymous_signature", USE_MOOT, "the agent sends no usage data"),
    SETTING(consul.address, "Consul.Addr", FT_STR, "127.0.0.1:8500", USE_START,
            "Where Consul's agent of this machine answers: `host:port`, a URL or a Unix socket "
            "(`unix:///run/consul.sock`). Empty: there is none. Where no file sets them, this and "
            "the settings below follow the variables of Consul's own programs, such as "
            "`CONSUL_HTTP_ADDR` and `CONSUL_HTTP_TOKEN`",
            FLAG("consul-address", "<address>")),
    SETTING(consul.token, "Consul.Token", FT_STR, NULL, USE_START, "Token for Consul's agent",
            .f.flags = FF_SECRET, FLAG("consul-token", "<token>")),
    SETTING(consul.auth, "Consul.Auth", FT_STR, NULL, USE_START,
            "`user:password` for a proxy before Consul's agent", .f.flags = FF_SECRET,
            FLAG("consul-auth", "<user:password>")),
    SETTING(consul.namespace, "Consul.Namespace", FT_STR, NULL, USE_START,
            "Namespace of Consul Enterprise for all that is registered"),
    SETTING(consul.ssl, "Consul.EnableSSL", FT_BOOL, NULL, USE_START,
            "Talk to Consul's agent over TLS", FLAG("consul-ssl", NULL)),
    SETTING(consul.verify_ssl, "Consul.VerifySSL", FT_BOOL, "true", USE_START,
            "Refuse a Consul agent whose certificate does not fit",
            FLAG("consul-verify-ssl", NULL)),
    SETTING(consul.ca_file, "Consul.CAFile", FT_STR, NULL, USE_START,
            "Certificate of the CA that signs those of Consul's agents; the machine's if empty",
            FLAG("consul-ca-file", "<file>")),
    SETTING(consul.cert_file, "Consul.CertFile", FT_STR, NULL, USE_START,
            "Certificate that is shown to Consul's agent", FLAG("consul-cert-file", "<file>")),
    SETTING(consul.key_file, "Consul.KeyFile", FT_STR, NULL, USE_START,
            "Private key of `consul.cert_file`", FLAG("consul-key-file", "<file>")),
    SETTING(consul.timeout, "Consul.Timeout", FT_DUR, "5s", USE_START,
            "Time limit for an answer of Consul's agent", .min = NSEC_MSEC, .max = NSEC_HOUR),
    SETTING(consul.auto_advertise, "Consul.AutoAdvertise", FT_BOOL, "true", USE_START,
            "Register this agent with Consul, as a service with checks",
            FLAG("consul-auto-advertise", NULL)),
    SETTING(consul.server_auto_join, "Consul.ServerAutoJoin", FT_BOOL, "true", USE_START,
            "A server that knows no other looks for them in Consul",
            FLAG("consul-server-auto-join", NULL)),
    SETTING(consul.client_auto_join, "Consul.ClientAutoJoin", FT_BOOL, "true", USE_START,
            "A client that reaches no server looks for them in Consul",
            FLAG("consul-client-auto-join", NULL)),
    SETTING(consul.checks_use_advertise, "Consul.ChecksUseAdvertise", FT_BOOL, NULL, USE_START,
            "Consul checks this agent at its advertised address, not where it listens",
            FLAG("consul-checks-use-advertise", NULL)),
    SETTING(consul.tags, "Consul.Tags", FT_STRS, NULL, USE_START,
            "More tags of the agent's services"),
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
            NULL, USE_START, "Failures in a row before it is a warning", .max = 1000,
            FLAG("consul-server-failures-before-warning", "<n>")),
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
            NULL, USE_START, "Failures in a row before it is a warning", .max = 1000,
            FLAG("consul-client-failures-before-warning", "<n>")),
    SETTING(consul.follow_keys, "Consul.FollowKeys", FT_STR, NULL, USE_START,
            "Servers copy Consul's keys below this path to variables of the same path in the "
            "namespace `default` when they change, so that jobs can follow them (`deploying.md`)"),
    SETTING(consul.name, "Consul.Name", FT_STR, "default", USE_START,
            "Name of the cluster. Only one is used: `default`, or else the first that is "
            "configured. Blocks for others are ignored with a warning"),
    KNOWN("consul.grpc_address", USE_NEVER, no_connect),
    KNOWN("consul.grpc_ca_file", USE_NEVER, no_connect),
    KNOWN("consul.share_ssl", USE_NEVER, no_connect),
    FIXED("consul.allow_unauthenticated", "true", "jobs bring no tokens of Consul"),
    SETTING(consul.task_auth_method, "Consul.TaskIdentityAuthMethod", FT_STR, "nomad-workloads",
            USE_START,
            "Clients: auth method of Consul's where tasks log in with their identity for Consul"),
    SETTING(consul.task_identity.aud, "Consul.TaskIdentity.Audience", FT_STRS, NULL, USE_START,
            "Servers: who the identity is for that tasks with a `consul` block get to log in to "
            "Consul. Empty: they get none"),
    SETTING(consul.task_identity.ttl, "Consul.TaskIdentity.TTL", FT_DUR, "1h", USE_START,
            "How long such an identity is valid", .min = NSEC_SEC),
    SETTING(consul.task_identity.env, "Consul.TaskIdentity.Env", FT_BOOL, NULL, USE_START,
            "Tasks see it as `NOMAD_TOKEN_consul_default`"),
    SETTING(consul.task_identity.file, "Consul.TaskIdentity.File", FT_BOOL, NULL, USE_START,
            "Tasks find it in `secrets/nomad_consul_default.jwt`"),
    SETTING(consul.task_identity.filepath, "Consul.TaskIdentity.Filepath", FT_STR, NULL, USE_START,
            "... or there"),
    KNOWN("consul.task_identity.extra_claims", USE_LATER,
          "identities have no extra claims of it yet"),
    KNOWN("consul.service_auth_method", USE_LATER, no_service_identities),
    KNOWN("consul.service_identity", USE_LATER, no_service_identities),
    SETTING(vault.enabled, "Vault.Enabled", FT_BOOL, NULL, USE_START,
            "Jobs may have a `vault` block: servers sign the identities for it, clients get the "
            "tokens. A block with a `name` describes a further cluster, which `cluster` in the "
            "job's block chooses",
            FLAG("vault-enabled", NULL)),
    SETTING(vault.name, "Vault.Name", FT_STR, "default", USE_START, "Name of the cluster"),
    SETTING(vault.address, "Vault.Addr", FT_STR, "https://vault.service.consul:8200", USE_START,
            "URL of Vault or OpenBao, or a Unix socket (`unix:///run/vault.sock`)",
            FLAG("vault-address", "<url>")),
    SETTING(vault.namespace, "Vault.Namespace", FT_STR, NULL, USE_START,
            "Namespace there; the variable `VAULT_NAMESPACE` if no file sets it",
            FLAG("vault-namespace", "<name>")),
    SETTING(vault.jwt_auth_backend_path, "Vault.JWTAuthBackendPath", FT_STR, "jwt-nomad", USE_START,
            "Where its JWT method is mounted, by which tasks sign in with their identity"),
    SETTING(vault.create_from_role, "Vault.Role", FT_STR, NULL, USE_START,
            "Role of tasks whose job names none; that method's own default if empty",
            FLAG("vault-create-from-role", "<role>")),
    SETTING(vault.default_identity.aud, "Vault.DefaultIdentity.Audience", FT_STRS, NULL, USE_START,
            "Audience of the identity that tasks show to Vault, where the job gives them none; "
            "`vault.io` if empty"),
    SETTING(vault.default_identity.ttl, "Vault.DefaultIdentity.TTL", FT_DUR, "1h", USE_START,
            "How long a signed one is valid; 0 is for ever"),
    SETTING(vault.default_identity.env, "Vault.DefaultIdentity.Env", FT_BOOL, NULL, USE_START,
            "The task sees it too, as `NOMAD_TOKEN_vault_default`"),
    SETTING(vault.default_identity.file, "Vault.DefaultIdentity.File", FT_BOOL, NULL, USE_START,
            "The task has it in a file, too: `secrets/nomad_vault_default.jwt`"),
    SETTING(vault.default_identity.filepath, "Vault.DefaultIdentity.Filepath", FT_STR, NULL,
            USE_START, "Another place for that file, from the task's directory on"),
    KNOWN("vault.default_identity.extra_claims", USE_LATER,
          "a namespace's `required_extra_claims` say what identities have"),
    SETTING(vault.token, "Vault.Token", FT_STR, NULL, USE_START,
            "Token by which a client makes those of tasks, with the `policies` of their block, for "
            "a Vault without a JWT method. Identities need none",
            .f.flags = FF_SECRET, FLAG("vault-token", "<token>")),
    SETTING(vault.ca_file, "Vault.TLSCaFile", FT_STR, NULL, USE_START,
            "Certificate of the CA that signs Vault's; the machine's if empty",
            FLAG("vault-ca-file", "<path>")),
    SETTING(vault.ca_path, "Vault.TLSCaPath", FT_STR, NULL, USE_START,
            "Directory with such certificates, in PEM files of any name",
            FLAG("vault-ca-path", "<path>")),
    SETTING(vault.cert_file, "Vault.TLSCertFile", FT_STR, NULL, USE_START,
            "Certificate that is shown to Vault", FLAG("vault-cert-file", "<path>")),
    SETTING(vault.key_file, "Vault.TLSKeyFile", FT_STR, NULL, USE_START,
            "Private key of `vault.cert_file`", FLAG("vault-key-file", "<path>")),
    SETTING(vault.tls_server_name, "Vault.TLSServerName", FT_STR, NULL, USE_START,
            "Name that Vault's certificate is for, if not that of its address",
            FLAG("vault-tls-server-name", "<name>")),
    SETTING(vault.tls_skip_verify, "Vault.TLSSkipVerify", FT_BOOL, NULL, USE_START,
            "Take any certificate of Vault's", FLAG("vault-tls-skip-verify", NULL)),
    SETTING(vault.timeout, "Vault.Timeout", FT_DUR, "60s", USE_START,
            "Time limit for a request to Vault", .min = NSEC_MSEC, .max = NSEC_HOUR),
    FIXED("vault.allow_unauthenticated", "true", "jobs bring no tokens of Vault"),
    FIXED("vault.task_token_ttl", NULL, "the role says how long a token is valid"),
    SETTING(audit.enabled, "Audit.Enabled", FT_BOOL, NULL, USE_START,
            "Keep an audit log of the requests to the HTTP API of this agent (`access.md`)"),
    BLOCKS(audit.sink, "Audit.Sinks", audit_sink_schema,
           "Where it goes: a block with a name. `type` is `file` or `journal`; `path` is "
           "`<data_dir>/audit/audit.log` if empty; `mode` (`0600`); `rotate_bytes`, "
           "`rotate_duration` (`24h`) and `rotate_max_files` as for `log_file`. With "
           "`delivery_guarantee` `enforced` a request that cannot be logged is refused, with "
           "`best-effort` it is not. Without a sink: one file"),
    BLOCKS(audit.filter, "Audit.Filters", audit_filter_schema,
           "What is left out: a block with a name, and lists with patterns in it: `endpoints` "
           "(`/v1/metrics`), `stages` (`OperationReceived`, `OperationComplete`) and `operations` "
           "(`GET`). An empty list stands for all"),
    KNOWN("sentinel", USE_NEVER, enterprise),
    KNOWN("reporting", USE_NEVER, enterprise),
    KNOWN("eventlog", USE_NEVER, "Windows"),
};
const struct setting *settings;
size_t n_settings;

/* In bytes behind the start of struct agent_config. */
static size_t place_of_driver(size_t i)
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
    return driver_all(&n)[i]->settings ? (const char *)c + place_of_driver(i) : NULL;
}

size_t agent_config_size(void)
{
    size_t n;
    driver_all(&n);
    return place_of_driver(n);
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
            to[n_rows].f.offset += (uint32_t)place_of_driver(i);
        }
    }
    return n_rows;
}

/* Before main(), as whoever looks at the table expects it to be there. */
__attribute__((constructor)) static void join_tables(void)
{
    struct setting *all = calloc(ARRAY_LEN(own) + add_drivers(NULL), sizeof(*all));
    if (!all)
        abort();
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (own[i].text)
            all[n_settings++] = own[i];
        else
            n_settings += add_drivers(all + n_settings);
    settings = all;
}
