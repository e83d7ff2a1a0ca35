// SPDX-License-Identifier: Apache-2.0
/* The client agent: registers its node, asks the servers what should run here, makes it so as
 * systemd units, and reports what happened. One object on the loop; loop thread only. */
#pragma once
#include <uv.h>

#include "base/metric.h"
#include "client/settings.h"
#include "consul/consul.h"
#include "drivers/driver.h"
#include "helper/message.h"
#include "model/node.h"
#include "rpc/wire.h"

struct client;

/* What artifacts may take. Zero: no limit, and no cache. */
struct artifact_limits {
    nsec_t http_read_timeout, git_timeout, s3_timeout;
    int64_t http_max_size, decompression_size_limit, decompression_file_count_limit;
    const char *variables; /* of the agent, that downloads get too: "A,B" */
    int64_t cache_size;    /* bytes of checked downloads that are kept for the next allocation */
    struct strs allowed_paths; /* The directories whose files jobs may name. Borrowed. */
    struct strs extra_paths;   /* Downloads see these: "path" or "d:r:path". Borrowed. */
    bool host_network;         /* Downloads use it even if their allocation has its own network. */
};
/* 30 minutes, 100 GB, 4096 files, 10 GB. */
extern const struct artifact_limits artifact_limits_default;

/* What tasks' metrics have besides their names. */
struct metric_labels_config {
    bool meta;
    struct strs keys; /* of it; none: all. Borrowed */
};

/* When ended allocations make room. */
struct gc_limits {
    nsec_t interval;
    int64_t max_allocs;                                  /* kept on the node, running ones too */
    int64_t disk_usage_threshold, inode_usage_threshold; /* percent of the allocations' disk */
    int64_t parallel_destroys;
};
/* Nomad's: 1 minute, 50, 80, 70, 2. */
extern const struct gc_limits gc_limits_default;

/* The client's settings, and the values that the agent derives for it. Everything that this struct
 * points to must outlive the client. NULL or 0 selects the default in brackets. */
struct client_config {
    const struct client_settings *settings;
    const char *data_dir;
    const char *state_dir;           /* holds allocs, client-id, secret-id [<data_dir>/client] */
    const char *alloc_dir;           /* [<data_dir>/alloc] */
    const char *region, *datacenter; /* [global, dc1] */
    const char *node_name;           /* [host name] */
    const char *node_pool, *http_addr;
    const char *intro_token;       /* what introduces the node to servers of Nomad that want that */
    const char *version, *release; /* agent/version.h */
    struct reserved_resources *reserved;
    struct omap volumes;             /* The client keeps settings->host_volume here, as reloaded. */
    const char *volumes_dir;         /* of volumes that are made here [none are] */
    const char *volume_plugin_dir;   /* programs that make some */
    struct artifact_limits artifact; /* no defaults here, nor in: */
    struct consul_config consul;     /* address NULL or "": this machine has none */
    const char *consul_auth_method;  /* of Consul's, where tasks log in */
    struct objs vaults;              /* vault_config (vault/vault.h) */
    struct gc_limits gc;
    struct metric_labels_config metric_labels;
    const char *launcher;          /* absolute path of nomad-launcher */
    const char *renderer;          /* ... of nomad-render, which templates need */
    struct helper_bridge bridge;   /* of allocations with a network of their own [no such ones] */
    const char *common_plugin_dir; /* programs of the operator's [<data_dir>/common_plugins] */
    const char *helper;            /* absolute path of nomad-helper, likewise: */
    const char *device_detector;   /* The absolute path of nomad-devices, or NULL. */
    const char *dns_responder;     /* The absolute path of nomad-dns, or NULL. */
    const char *relay;   /* absolute path of nomad-relay, for hosts without the unit file */
    const char *self;    /* absolute path of nomad: artifacts are fetched by it */
    const char *run_dir; /* [/run/nomad] */
    /* Of this agent, as other nodes know it: their data is read over HTTPS with it. NULL: HTTP. */
    const char *https_ca, *https_cert, *https_key; /* files */
    struct driver_host host;
    struct rpc_wire *wire;       /* the way to the servers; NULL: one is in this process */
    struct strs servers;         /* with a wire: those known at first, "host:port" */
    bool remembers_servers;      /* The servers that the last agent knew are added to `servers`. */
    struct drain_strategy drain; /* before the agent leaves; all zero: none */
    /* Takes over a connection of a task to the HTTP API, on the loop; NULL: tasks have none.
     * `task` is the same for all connections of one task. */
    void (*serve)(void *ctx, int fd, uint32_t task);
    void *serve_ctx;
    struct {
        int64_t http, rpc, serf;
    } agent_ports; /* on which this agent listens; 0: it does not */
    bool dev;      /* clear left-overs at start, stop all and remove directories at the end */
};

/* Reads or makes the node's identity and fingerprints the host; nothing runs yet. */
int client_create(uv_loop_t *loop, struct rpc_table *rpc, const struct client_config *config,
                  struct client **ret, struct err *err);
/* Restores recorded allocations, then registers and follows the servers. */
int client_start(struct client *c, struct err *err);
/* Drains the node as the configuration says, then calls back; or when that takes too long. Called
 * again, only the last callback counts. */
void client_leave(struct client *c, void (*left_cb)(void *user), void *user);
/* -dev: stops every task, removes directories, then calls back; else calls back soon and leaves
 * all tasks running. */
void client_stop(struct client *c, void (*done_cb)(void *user), void *user);
/* Tasks go on running. Then run the loop until its handles are closed. */
struct client *client_free(struct client *c);

/* Borrowed until the next fingerprint change. */
const struct node *client_node(const struct client *c);
/* Looks at the host at once instead of within the next minute; the servers are told when something
 * has changed. */
void client_look(struct client *c);
/* The same, for programs that the machine's owner may have added, and with these volumes
 * configured. Tasks that run keep what they have mounted. -ENOMEM: the volumes are those of before.
 */
int client_reload(struct client *c, const struct omap *volumes);
/* Replaces https_ca, https_cert and https_key. The paths are borrowed until the next call. */
void client_set_tls_files(struct client *c, const char *ca, const char *cert, const char *key);
/* Figures of this machine, its allocations and its tasks; some are recorded as well. */
struct client_metrics_options {
    bool host, tasks; /* what the machine, and what each task uses */
    bool label_all;   /* the node's labels also on what is told of it without `host` */
    metric_cb cb;
    void *ctx;
};
void client_metrics(struct client *c, const struct client_metrics_options *o);
/* FileSystem.*, Allocations.*, ClientStats.* into the table: once, before client_start(). */
void client_register_methods(struct client *c);
/* Returns the allocation if it is on this node, or NULL. It is valid until control returns to the
 * event loop. */
const struct allocation *client_alloc(const struct client *c, const struct uuid *alloc_id);
/* For agents without a client: the same methods, answered elsewhere. */
void client_declare_methods(struct rpc_table *rpc);
/* The servers it may ask; none when one is in this process. In `a`; -ENOMEM. */
int client_servers(const struct client *c, struct arena *a, struct strs *ret);
/* From now on it asks these, "host" or "host:port". -ENOMEM. */
int client_set_servers(struct client *c, const struct strs *addresses);
/* Allocations known here. */
size_t client_n_allocs(const struct client *c);
/* Returns the warning about allocations that emptied servers do not know, or NULL. */
const char *client_orphans_warning(const struct client *c);
/* For how long the last heartbeat lets the servers count on this node, and when that was
 * (monotonic). 0: none was answered since the agent has started. */
nsec_t client_heartbeat(const struct client *c, nsec_t *ret_last);
/* Returns whether the node is registered and its last heartbeat has succeeded. */
bool client_has_servers(const struct client *c);
/* Returns how often the node has registered. It does so again after a snapshot restore. */
unsigned client_registration_count(const struct client *c);
/* Why the servers do not take its heartbeats, NULL if they do; and when they were heard last, or
 * the client began (monotonic). */
const char *client_trouble(const struct client *c, nsec_t *ret_heard);
