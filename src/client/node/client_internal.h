// SPDX-License-Identifier: Apache-2.0
/* The private state of the client agent, shared by the files in client/node. They fingerprint and
 * register the node, send heartbeats, fetch its allocations from the servers, report their status,
 * and restore them after an agent restart. client/client.h is the public interface. Everything here
 * is used on the event loop. */
#pragma once
#include "base/pace.h"
#include "base/vec.h"
#include "client/check/checks.h"
#include "drivers/cores.h"
#include "client/node/client_gc.h"
#include "client/node/credentials.h"
#include "client/node/server_list.h"
#include "client/service/registry.h"
#include "client/watch/watch.h"
#include "rpc/messages.h"
#include "rpc/messages_node.h"
#include "rpc/route.h"
#include "systemd/relay_unit.h"

struct client {
    struct client_env env;
    struct allocs allocs;
    struct checks *checks;
    struct client_consul *consul;   /* NULL if no Consul address is configured. */
    struct client_plugins *plugins; /* The secret provider plugins. NULL until started. */
    struct client_peers *peers;
    struct rpc_table *rpc;
    struct arena *arena; /* Owns the configuration. */
    char *record_dir;
    struct arena *base_node_arena, *node_arena;
    struct arena *volumes_arena; /* Owns env.config.volumes. */
    /* The part of the node that is fixed while the agent runs. Each env.node is built from it. */
    struct node *base_node;
    struct arena *drivers_arena;
    struct omap drivers; /* The latest driver_info by driver name, which is copied into env.node. */
    struct arena *meta_arena;
    struct smap meta;        /* The node's effective metadata (client_meta.c). */
    struct val meta_dynamic; /* The metadata set at run time: a string or null for each key. */
    struct uuid secret_id;
    struct credentials credentials;
    unsigned heartbeats_without_identity;
    bool renew_identity; /* The next heartbeat requests a new identity. */
    struct host_meter *meter;
    struct map gone; /* The last index of each garbage-collected allocation, by binary UUID. */
    /* A forced collection covers the allocations that ended before this time. */
    nsec_t gc_all_before;
    struct list calls;
    struct watches *watches;
    struct {
        struct dns_manager *responder; /* NULL if the node serves no DNS names. */
        int link; /* The interface that was last configured in systemd-resolved, or 0. */
        /* The agent has checked whether systemd-resolved runs, and so needs the bridge. */
        bool has_asked_resolved;
        bool binds_port_53; /* The queries could not be redirected. */
        int routing_result; /* The last result of resolved_route(). */
        struct client_timer *removal, *routing;
        bool was_there; /* Another agent has started the responder, and may still be using it. */
        bool has_helper, is_stopping, is_removing_route;
    } dns;
    struct {
        size_t pending;
        bool were_reaped;
    } remains;                    /* The failed units that the agent has found in stopped slices. */
    struct cpuset reserved_cores; /* The cores reserved by all allocations that may still run. */
    struct list unconfined;       /* The allocations whose slice limits may be out of date. */
    /* The number of limit changes in progress. */
    unsigned confining;
    unsigned cpu_shift, io_shift; /* The scale of the slices' weights; see drivers/limits.h. */
    bool uses_io_weight;          /* A task has, or had, its own io_weight. */
    uint64_t memory_low;          /* MemoryLow of nomad.slice, or UINT64_MAX if unknown. */
    struct client_timer *heartbeat, *poll, *update, *fingerprint_timer, *gc, *silence, *leave,
        *drivers_timer, *update_resync_timer, *volumes_timer;
    struct {
        struct client_timer *timer;
        const struct rpc_call *call; /* The heartbeat or registration that awaits its response. */
        char server[128];            /* The server that it was sent to. */
        unsigned count;              /* The number of consecutive calls without a response. */
    } stall;
    struct service_providers providers;
    struct registry *registry;
    struct {
        struct client_timer *timer, *sweep;
        uint64_t sweep_ms, looks;
        size_t clearing;     /* The sweep's removals that are in progress. */
        struct arena *arena; /* Owns `found`. */
        struct uuids found; /* The allocation IDs of the existing networks, which may be orphans. */
        uint64_t state;     /* Identifies the kernel's network state when it was last complete. */
        uint64_t trouble; /* A hash of the last logged problem with the CNI configuration files. */
        bool were_in_use; /* The bridge had allocations when the agent started. */
        bool possible;    /* This host supports bridge networks. */
        void (*bridge_cb)(struct client *c); /* Called when the bridge may be new or changed. */
        void (*helper_cb)(struct client *c, bool is_there); /* nomad-helper's socket was started. */
        bool asking, looking, asked, ending;
    } networks;
    bool drivers_known; /* The drivers have been fingerprinted. No task resumes or starts before. */
    nsec_t drivers_probed_at; /* The time of the last full driver fingerprint. */
    bool drivers_tidied;      /* The drivers have run their cleanup at least once. */
    bool started, records_loaded, listing, restored, registered, ready, relay_starting,
        relay_requested, relay_stopping, update_in_flight, heartbeat_in_flight;
    bool node_changed;   /* env.node has yet to be sent to the servers. */
    bool update_awaited; /* The next report contains a changed allocation status. */
    struct pace update_pace;
    unsigned update_failures;
    struct uuid update_resumes_at; /* The first allocation that did not fit into the last report. */
    struct server_list servers;    /* Used if the agent is not a server itself. */
    struct rpc_router router;
    unsigned failures;           /* Consecutive failed calls to the servers. */
    unsigned heartbeat_failures; /* Counted separately, so that failed reads delay no heartbeat. */
    struct rpc_call *polling;    /* The allocation query in flight, or NULL. */
    uint64_t allocs_index;       /* The index of the last allocation list that was applied. */
    struct {
        VEC(struct uuid) ids; /* The allocations that are still to be fetched. */
        size_t batch;         /* How many of them the next request asks for. */
        uint64_t min_index, list_index;
        bool allow_stale, all_taken;
    } pull;
    bool poll_at_once;          /* The next query for the list does not block. */
    bool needs_consistent_list; /* The leader has to confirm the next list of allocations. */
    bool refused;   /* A server has refused the current identity, so queries go to the leader. */
    uint64_t epoch; /* The epoch of the last allocation list. */
    struct {
        nsec_t since;   /* Monotonic time, or 0 if there are no orphans (client_orphans.c). */
        uint64_t epoch; /* The epoch of the servers that have lost their state. */
        bool released;  /* An operator has asked to stop them. */
        char warning[320];
    } orphans;
    nsec_t last_heartbeat; /* 0 before the first one. */
    nsec_t heartbeat_ttl;  /* As last set by the servers. 0 until they have accepted this agent. */
    nsec_t last_contact;   /* The last contact with the servers, or when this agent began to try. */
    char last_error[256];  /* The error of the last heartbeat, or "". */
    bool leaving;
    nsec_t leave_until;
    uint64_t leave_index;
    void (*left_cb)(void *user);
    void *left_user;
    void (*stopped_cb)(void *user);
    void *stopped_user;
};

static inline struct client *client_of(const struct alloc_runner *ar)
{
    return container_of(ar->allocs, struct client, allocs);
}
static inline struct alloc_runner *client_find(const struct client *c, const struct uuid *id)
{
    return allocs_find(&c->allocs, id);
}
/* Schedules the deferred pass, like allocs_schedule(). */
static inline void client_schedule(struct client *c, struct alloc_runner *ar)
{
    allocs_schedule(&c->allocs, ar);
}

/* Asks systemd to start the log relay's socket, without which no task starts. It may be called
 * repeatedly (client.c). */
void client_start_relay(struct client *c);

/* Starts nomad-helper's socket, and probes whether the host supports bridge networks
 * (client_networks.c). */
void client_start_helper(struct client *c);
/* Undoes the changes to the host's network when a -dev agent exits. Returns true while that is in
 * progress. */
bool client_end_networks(struct client *c);
/* Starts the periodic repair of bridge networks, which restores what other programs have removed.
 * Call it when an allocation may have got a network. */
void client_maintain_networks(struct client *c);

/* The hook tables (hooks.c). */
extern const struct hook *const client_alloc_hooks[], *const client_task_hooks[];

/* The next functions fingerprint the "peers", Consul and Vault (client_peers.c). `changed` is
 * called when their attributes change. Those that return an int return 0 or -ENOMEM. */
int client_peers_create(struct client *c, const struct objs *vaults,
                        void (*changed)(struct client *c));
void client_peers_start(struct client *c);
void client_peers_free(struct client *c);
int client_peers_add(const struct client *c, struct arena *a, struct smap *attributes);
void client_peers_metrics(const struct client *c, metric_cb cb, void *ctx);
/* Creates the Consul service provider (client_consul.c). It calls `reprobe` when Consul has stopped
 * or begun to respond. */
int client_consul_create(struct client *c, void (*reprobe)(struct client *c));
void client_consul_free(struct client *c);
/* Sets whether the node has Consul. If not, the checks of Consul services are skipped. */
void client_consul_set_present(struct client *c, bool is_present);
/* Call this after each deferred pass. */
void client_consul_pass_done(struct client *c);
/* These three fingerprint the secret provider plugins (client_plugins.c). `changed` is called when
 * their attributes change. client_plugins_add() returns 0 or -ENOMEM. */
void client_plugins_start(struct client *c, void (*changed)(struct client *c));
void client_plugins_end(struct client *c);
int client_plugins_add(const struct client *c, struct arena *a, struct smap *attributes);

/* Creates the volume manager (client_volumes.c). */
int client_volumes_create(struct client *c, struct err *err);
/* Returns -EBUSY if an allocation on this node uses the volume. After a restore or a loss of their
 * state, the servers may not know that allocation. */
int client_volume_check_unused(struct client *c, const struct uuid *id, struct err *err);
/* Wakes the tasks that wait for the volumes of an allocation that may just have ended. */
void client_volumes_alloc_ended(struct alloc_runner *ar);

/* Garbage-collects ended allocations if necessary (client_gc.c). Call it whenever an allocation has
 * been added or removed. */
void client_gc(struct client *c);
void client_on_gc_timer(void *user);
void client_gc_all(struct client *c);
/* Returns -ENOENT unless the allocation may be collected. */
int client_gc_one(struct client *c, const struct uuid *alloc);

/* These three remember the allocations that have been removed here, so that they are not fetched
 * again up to `index` (client_gone.c). client_gone_index() returns 0 for any other.
 * client_gone_keep() retains only those in `listed`, or none if it is NULL. */
void client_gone_add(struct client *c, const struct uuid *id, uint64_t index);
uint64_t client_gone_index(const struct client *c, const struct uuid *id);
void client_gone_keep(struct client *c, const struct imap *listed);

/* Creates an RPC call to the servers (client_calls.c). */
struct rpc_call *client_call_new(struct client *c, const char *method);
/* Sends a call. `cb` runs on the event loop, never before this returns. Returns false if memory is
 * short, in which case `cb` is not called. */
bool client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user);
void client_calls_drop(struct client *c);
void client_call_drop(struct rpc_call *call); /* Abandons a call that has been sent. */

/* Fingerprints the drivers now, and from then on every few seconds (client_drivers.c). */
void client_fingerprint_drivers(struct client *c);

/* Registers the node and starts the heartbeats (client_servers.c). */
void client_servers_start(struct client *c);
/* Returns the delay before a failed call is retried. It grows and has jitter, so that clients do
 * not overload a server that comes back. */
uint64_t client_retry_ms(struct client *c);
/* Sends the changed node to the servers at once. */
void client_register_again(struct client *c);
void client_on_heartbeat_timer(void *user);

/* Restarts the polling for allocations (client_poll.c). Call it after each registration, because
 * the servers may have lost their earlier state. */
void client_restart_poll(struct client *c);
void client_on_poll_timer(void *user);

/* Returns whether the local allocations are kept although `list` lacks them (client_orphans.c).
 * `is_blank` is the result of listing_is_blank_state(). */
bool client_keep_orphans(struct client *c, const struct client_allocs_reply *list, bool is_blank);
/* Returns the time until client.orphan_timeout has passed, or INT64_MAX. */
nsec_t client_orphans_time_left(const struct client *c);
/* Ends the orphan state. Call it after a list of allocations has been applied. */
void client_end_orphans(struct client *c);
/* Makes the client apply the next list, whatever it lacks. Returns how many allocations that will
 * stop. */
size_t client_release_orphans(struct client *c);

/* Sets the timer for stop_on_client_after (client_silence.c). Call it after each contact with the
 * servers, and when an allocation has arrived. */
void client_watch_silence(struct client *c);

/* Sets up the forwarding of RPC calls for an agent that is not a server (client_route.c). */
int client_route(struct client *c, struct err *err);
/* Call these two before and after every call to the servers. If a heartbeat gets no response, the
 * client closes its connections to that server, and all calls move to the next one. */
void client_route_sent(struct client *c, const struct rpc_call *call);
void client_route_responded(struct client *c, const struct rpc_call *call);
void client_learn_servers(struct client *c, const struct node_update_reply *reply);

/* Schedules a report of the allocation's changes to the servers (client_update.c). */
void client_update_alloc(struct alloc_runner *ar);
void client_on_update_timer(void *user);
/* Reports all allocations again, after the servers have considered this node down. */
void client_update_all(struct client *c);
/* Reports the end of a lost allocation that no longer exists on this node. It is not retried. */
void client_update_absent(struct client *c, const struct allocation *lost);

/* Reconciles the stored records with the existing units, then calls client_servers_start()
 * (client_restore.c). */
int client_restore(struct client *c, struct err *err);
/* Resumes the allocations in PHASE_HELD, once the servers have responded or everything is to
 * stop. */
void client_resume_held(struct client *c);

/* These three serve `slice_limits`, `rebalance` and `release` of allocs_ops (client_cores.c). */
void client_slice_limits(struct alloc_runner *ar, struct unit_limits *ret);
void client_share_cores(struct alloc_runner *ar);
void client_forget_cores(struct alloc_runner *ar);
/* Reads and corrects the limits of all slices, which may have changed unnoticed. */
void client_recheck_limits(struct client *c);
/* Updates the limits of the next batch of queued slices. */
void client_confine_some(struct client *c);
void client_confine_all(struct client *c); /* Queues all slices for that update. */

/* Recomputes the weight scales and the protected memory after an allocation has started or ended
 * (client_shares.c). */
void client_update_shares(struct client *c);
/* Sets the weights and memory settings for the allocation's slice in `ret`. */
void client_share_of(const struct alloc_runner *ar, struct unit_limits *ret);
/* Returns whether the limits are in force for the slice, as far as this host supports them. */
bool client_slice_has_limits(const char *slice, const struct unit_limits *l);

/* Keeps the bridge's subnet from an earlier configuration while allocations use it
 * (client_subnet.c). It must run before anything reads that setting, and sets
 * networks.were_in_use. */
void client_adopt_subnet(struct client *c);

/* Starts serving DNS names for services (client_dns.c). */
void client_dns_start(struct client *c);
/* Returns true while the stopping agent has to wait. A development agent stops the responder. */
bool client_dns_stop(struct client *c, bool has_servers);
void client_dns_end(struct client *c);
/* Creates the bridge even without an allocation, then calls networks.bridge_cb
 * (client_networks.c). */
void client_make_bridge(struct client *c);

/* Loads the node's dynamic metadata (client_meta.c). */
int client_meta_load(struct client *c, struct err *err);
/* Applies the `dynamic` metadata over the configured `fixed`. It is pure. */
int client_meta_merge(struct arena *a, const struct smap *fixed, struct val dynamic,
                      struct smap *ret);

/* Loads or creates the node's ID, secret and credentials (client_identity.c). */
int client_load_identity(struct client *c, struct err *err);
/* Atomically replaces the file `path` in `dir`, and syncs it to disk. */
int client_write_text(const char *dir, const char *path, const char *text, struct err *err);
/* Stores the signed identity for the next agent. Call it when that has changed. */
void client_save_identity(struct client *c);
