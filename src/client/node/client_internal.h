// SPDX-License-Identifier: Apache-2.0
/* Defines struct client, which is private to client/node; client/client.h is the public interface.
 * The struct lists the client's components. Each `struct client_x` is opaque and is described in
 * client_x.h. Everything here is used on the event loop. */
#pragma once
#include "client/check/checks.h"
#include "client/node/credentials.h"
#include "client/service/registry.h"
#include "rpc/messages.h"

/* The values that one component publishes and others read. Each comment begins with the only
 * writer: "meta" stands for client_meta.c, for example. */
struct client_facts {
    bool started;           /* client.c: client_start() was called. */
    const char *record_dir; /* client.c: the directory of the allocations' records. */
    struct uuid secret_id;  /* identity: the node's secret. */
    struct smap meta;       /* meta: the node's effective metadata. */
    struct omap drivers;    /* drivers: the latest driver_info by driver name. */
    bool drivers_known;     /* drivers: the first fingerprint is done, so tasks may start. */
    bool restored;          /* restore: the previous agent's allocations have been adopted. */
    bool registered, ready; /* servers: the node is registered, and its status is "ready". */
    nsec_t last_contact;    /* servers: the last contact, or when this agent began to try. */
    bool supports_bridge;   /* networks: the host supports bridge networks. */
    bool bridge_was_in_use; /* networks: the bridge had allocations when the agent started. */
    bool leaving;           /* leave: the node is being drained for a shutdown. */
};

struct client {
    /* These three are embedded, so that callbacks can find the client with container_of(). */
    struct client_env env;              /* client/env/env.h */
    struct allocs allocs;               /* client/alloc/alloc_runner.h */
    struct service_providers providers; /* client/service/alloc_services.h */
    struct client_facts facts;
    struct rpc_table *rpc;
    struct arena *arena; /* Owns the components. */

    struct client_calls *calls;
    struct client_consul *consul;
    struct client_cores *cores;
    struct client_devices *devices;
    struct client_dns *dns;
    struct client_drivers *drivers;
    struct client_gc *gc;
    struct client_gone *gone;
    struct client_instances *instances;
    struct client_leave *leave;
    struct client_meta *meta;
    struct client_networks *networks;
    struct client_node *node;
    struct client_orphans *orphans;
    struct client_peers *peers;
    struct client_plugins *plugins;
    struct client_poll *poll;
    struct client_restore *restore;
    struct client_route *route;
    struct client_servers *servers;
    struct client_shares *shares;
    struct client_silence *silence;
    struct client_transfers *transfers;
    struct client_update *update;
    struct client_volume_sizes *volume_sizes;
    struct client_volumes *volumes;

    struct client_timers *timers;       /* See client_timer_new(). */
    struct client_lifecycle *lifecycle; /* Private to client.c. */
    struct credentials *credentials;    /* credentials.h */
    struct host_meter *meter;           /* host_meter.h */
    struct checks *checks;              /* client/check/checks.h */
    struct registry *registry;          /* client/service/registry.h */
    struct watches *watches;            /* client/watch/watch.h */
    struct dns_manager *responder; /* client/dns/manager.h; NULL if the node serves no DNS names. */
};

static inline struct client *client_of(const struct alloc_runner *ar)
{
    return container_of(ar->allocs, struct client, allocs);
}
static inline struct alloc_runner *client_find(const struct client *c, const struct uuid *id)
{
    return allocs_find(&c->allocs, id);
}
/* Schedules the deferred pass (client/alloc/alloc_runner.h) for `ar`, which may be NULL. */
static inline void client_schedule(struct client *c, struct alloc_runner *ar)
{
    allocs_schedule(&c->allocs, ar);
}

/* Asks systemd to start the log relay's socket, without which no task starts. It may be called
 * repeatedly (client.c). */
void client_start_relay(struct client *c);

/* The hook tables (hooks.c). */
extern const struct hook *const client_alloc_hooks[], *const client_task_hooks[];

/* Says whether a timer is stopped by client_stop(), or keeps running until client_free(). */
enum timer_lifetime { TIMER_UNTIL_STOP, TIMER_UNTIL_FREE };
/* Returns a timer whose callbacks receive `c`, or NULL without memory. The client frees it. */
struct client_timer *client_timer_new(struct client *c, enum timer_lifetime lifetime);
/* If `ended` is TIMER_UNTIL_STOP, stops the timers with that lifetime. If it is TIMER_UNTIL_FREE,
 * frees all timers. */
void client_timers_end(struct client *c, enum timer_lifetime ended);
