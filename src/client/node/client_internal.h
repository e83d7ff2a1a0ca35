// SPDX-License-Identifier: Apache-2.0
/* The node as a whole, shared by the files of this room: what it is, what the servers say and hear,
 * and what becomes of all its allocations. */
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
#include "rpc/route.h"
#include "systemd/relay_unit.h"

struct client {
    struct client_env env;
    struct allocs allocs;
    struct checks *checks;
    struct client_consul *consul;   /* It is NULL if the configuration has no address for it. */
    struct client_plugins *plugins; /* client_plugins.c; NULL: not begun */
    struct client_peers *peers;
    struct rpc_table *rpc;
    struct arena *arena; /* config */
    char *record_dir;
    struct arena *lasting_arena, *node_arena;
    struct arena *volumes_arena; /* has env.config.volumes */
    struct node *lasting; /* what stays as long as the agent runs; the base of every env.node */
    struct arena *drivers_arena;
    struct omap drivers; /* name -> struct driver_info, as they said last; copied into env.node */
    struct arena *meta_arena;
    struct smap meta;        /* client_meta.c: the node's, */
    struct val meta_dynamic; /* and what of it was set while an agent ran: text or null by key */
    struct uuid secret_id;
    struct credentials credentials;
    unsigned heartbeats_without_identity;
    bool renew_identity; /* with the next heartbeat */
    struct host_meter *meter;
    struct map gone;      /* 16 bytes -> its last index, of what was collected */
    nsec_t gc_all_before; /* what ended until then was asked to go */
    struct list calls;
    struct watches *watches;
    struct {
        struct names *responder; /* It is NULL if the node serves no names. */
        int link;                /* systemd-resolved was last told of this interface, or it is 0. */
        bool has_asked_resolved; /* It has been asked whether it runs, and so needs the bridge. */
        bool binds_port_53;      /* The queries could not be redirected. */
        int routing_result;      /* resolved_route() has last returned this. */
        struct client_timer *removal, *routing;
        bool was_there; /* Another agent has started the responder, and may still be using it. */
        bool has_helper, is_stopping, is_removing_route;
    } names;
    struct {
        size_t pending;
        bool were_reaped;
    } remains; /* These are the failed units that the agent has found in stopped slices. */
    struct cpuset reserved_cores; /* by tasks of all allocations that may still run */
    struct list unconfined;       /* whose slices may have another limit than they should */
    unsigned confining;
    unsigned cpu_shift, io_shift; /* of slices' weights: drivers/limits.h */
    bool io_asked;                /* a task has, or had, an io_weight of its own */
    uint64_t memory_low;          /* of nomad.slice; UINT64_MAX: not known */
    struct client_timer *heartbeat, *poll, *update, *look, *gc, *silence, *leave, *drivers_timer,
        *update_resync_timer, *volumes_timer;
    struct {
        struct client_timer *timer;
        const struct rpc_call *call; /* The heartbeat or registration that awaits its answer. */
        char server[128];            /* It was sent there. */
        unsigned count;              /* So many in a row have got no answer. */
    } stall;
    struct service_providers providers;
    struct registry *registry;
    struct {
        struct client_timer *timer, *sweep;
        uint64_t sweep_ms, looks;
        size_t clearing;     /* Removals of the sweep that have not been answered. */
        struct arena *arena; /* has: */
        struct uuids found;  /* allocations with a network, perhaps of nobody */
        uint64_t state;      /* of the kernel's, when all was there */
        uint64_t trouble;    /* hash of what was said last of files of CNI networks */
        bool were_in_use;    /* The bridge had allocations when the agent started. */
        bool possible;       /* a bridge on this host */
        void (*bridge_cb)(struct client *c); /* it may have one, or another than before */
        void (*helper_cb)(struct client *c, bool is_there); /* nomad-helper's socket was started. */
        bool asking, looking, asked, ending;
    } networks;
    bool drivers_known;   /* nothing goes on or starts before */
    nsec_t drivers_asked; /* the last time fully */
    bool drivers_tidied;  /* at least once */
    bool started, records_loaded, listing, restored, registered, ready, relay_asking, relay_asked,
        relay_stopping, update_in_flight, heartbeat_in_flight;
    bool node_news;      /* env.node has yet to be sent to the servers */
    bool update_awaited; /* the next report has a new status of an allocation */
    struct pace update_pace;
    unsigned update_failures;
    struct uuid update_resumes_at; /* The first allocation that the last report had no room for. */
    struct server_list servers;    /* of an agent without a server */
    struct rpc_router router;
    unsigned failures;           /* calls to the servers since one went well */
    unsigned heartbeat_failures; /* They count apart, so that failed reads delay no heartbeat. */
    struct rpc_call *polling;    /* client_follow.c: the question under way, or NULL */
    uint64_t allocs_index;       /* of the last list it went by */
    struct {
        VEC(struct uuid) ids; /* The allocations that are still to be fetched. */
        size_t batch;         /* How many of them the next request asks for. */
        uint64_t min_index, list_index;
        bool allow_stale, all_taken;
    } pull;
    bool asks_at_once; /* the next one is not waited for */
    bool doubts;       /* The leader has to confirm the next list of allocations. */
    bool refused;      /* a server has, with this identity: the leader is asked */
    uint64_t epoch;    /* of the last list of allocations */
    struct {
        nsec_t since;   /* monotonic; 0 if there are none */
        uint64_t epoch; /* of the emptied servers */
        bool released;  /* An operator has asked to stop them. */
        char warning[320];
    } orphans;
    nsec_t last_heartbeat; /* 0: none yet */
    nsec_t heartbeat_ttl;  /* as the servers said last; 0: they have not taken this agent yet */
    nsec_t heard;          /* the servers, or when this agent began to try */
    char trouble[256];     /* with the heartbeats; "": none */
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
/* The deferred pass will look at it. */
static inline void client_soon(struct client *c, struct alloc_runner *ar)
{
    allocs_soon(&c->allocs, ar);
}

/* client.c: tasks start once the relay's socket is there: asks systemd for it, again if need be. */
void client_ask_relay(struct client *c);

/* client_networks.c: sees that nomad-helper can be asked, and asks it what this host can do */
void client_ask_helper(struct client *c);
/* -dev: the machine is as it was. True while that is under way. */
bool client_end_networks(struct client *c);
/* An allocation may have got a network: what others remove of it comes back from now on. */
void client_keep_networks(struct client *c);

/* steps.c */
extern const struct step *const client_alloc_steps[], *const client_task_steps[];

/* client_peers.c. The functions that return an int return 0 or -ENOMEM. */
int client_peers_create(struct client *c, const struct objs *vaults,
                        void (*changed)(struct client *c));
void client_peers_start(struct client *c);
void client_peers_free(struct client *c);
int client_peers_add(const struct client *c, struct arena *a, struct smap *attributes);
void client_peers_metrics(const struct client *c, metric_cb cb, void *ctx);
/* client_consul.c. It calls `doubt` when Consul has stopped or begun to answer. */
int client_consul_create(struct client *c, void (*doubt)(struct client *c));
void client_consul_free(struct client *c);
/* A node without a Consul passes over the checks that Consul would have. */
void client_consul_set_present(struct client *c, bool is_present);
/* The deferred pass is over. */
void client_consul_passed(struct client *c);
/* client_plugins.c: providers of secrets. news: there are other attributes. -ENOMEM. */
void client_plugins_start(struct client *c, void (*news)(struct client *c));
void client_plugins_end(struct client *c);
int client_plugins_add(const struct client *c, struct arena *a, struct smap *attributes);

/* client_volumes.c */
int client_volumes_create(struct client *c, struct err *err);
/* Returns -EBUSY if an allocation on this node uses the volume. After a restore or a loss of their
 * state, the servers may not know that allocation. */
int client_volume_check_unused(struct client *c, const struct uuid *id, struct err *err);
/* The allocation may just have ended, and other tasks may be waiting for its volumes. */
void client_volumes_note_end(struct alloc_runner *ar);

/* client_gc.c: makes room if need be; again whenever something has gone or come */
void client_gc(struct client *c);
void client_on_gc_timer(void *user);
void client_gc_all(struct client *c);
int client_gc_one(struct client *c, const struct uuid *alloc); /* -ENOENT: not one that may go */

/* client_gone.c: allocations that are not here any more, and need not be read again up to that
 * index (0: not one of them). Keep: only those still listed; NULL: none. */
void client_gone_add(struct client *c, const struct uuid *id, uint64_t index);
uint64_t client_gone_index(const struct client *c, const struct uuid *id);
void client_gone_keep(struct client *c, const struct imap *listed);

/* client_calls.c: calls to the servers. The callback runs on the loop, never from inside send. */
struct rpc_call *client_call_new(struct client *c, const char *method);
/* False: memory, and no callback. */
bool client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user);
void client_calls_drop(struct client *c);
void client_call_drop(struct rpc_call *call); /* sent, and nobody wants the answer any more */

/* client_drivers.c: now, and from then on every few seconds */
void client_look_at_drivers(struct client *c);

/* client_servers.c */
void client_servers_start(struct client *c);
/* Until a call that failed is tried again. Longer each time, and not for all clients the same: a
 * server that comes back is not run down. */
uint64_t client_retry_ms(struct client *c);
/* The node has changed: the servers are told at once. */
void client_register_again(struct client *c);
void client_on_heartbeat_timer(void *user);

/* client_follow.c: the node has registered, perhaps with servers that know nothing of before. Asks
 * for its allocations, and from then on whenever they have changed. */
void client_follow_anew(struct client *c);
void client_on_poll_timer(void *user);

/* client_orphans.c. Returns whether the allocations here are kept although `list` lacks them.
 * `is_blank` is what listing_is_of_a_blank_state() says of it. */
bool client_keep_orphans(struct client *c, const struct client_allocs_reply *list, bool is_blank);
/* Returns the time until client.orphan_timeout has passed, or INT64_MAX. */
nsec_t client_orphans_time_left(const struct client *c);
/* The client has followed a list of allocations. */
void client_end_orphans(struct client *c);
/* The next list is followed, whatever it lacks. Returns how many allocations that will stop. */
size_t client_release_orphans(struct client *c);

/* client_silence.c: after each word from the servers, and when an allocation has come */
void client_watch_silence(struct client *c);

/* client_route.c: where calls go when this agent has no server */
int client_route(struct client *c, struct err *err);
/* These enclose every call to the servers. If a heartbeat stays unanswered, the client closes its
 * connections to that server, and all calls turn to the next one. */
void client_route_sent(struct client *c, const struct rpc_call *call);
void client_route_answered(struct client *c, const struct rpc_call *call);
void client_learn_servers(struct client *c, const struct node_update_reply *reply);

/* client_update.c */
void client_update_news(struct alloc_runner *ar);
void client_on_update_timer(void *user);
/* The servers thought this node was gone: they hear the state of everything again. */
void client_update_all(struct client *c);
/* Reports once that a lost allocation of which this node has nothing has ended. */
void client_update_absent(struct client *c, const struct allocation *lost);

/* client_restore.c: records against units; then client_servers_start() */
int client_restore(struct client *c, struct err *err);
/* What was held goes on: the servers were heard, or nothing is to run any more. */
void client_let_go(struct client *c);

/* client_cores.c: as allocs_ops have them */
void client_take_limits(struct alloc_runner *ar, struct unit_limits *ret);
void client_share_cores(struct alloc_runner *ar);
void client_forget_cores(struct alloc_runner *ar);
/* Slices may have changed unseen. */
void client_look_at_cores(struct client *c);
void client_confine_some(struct client *c); /* a part of what is to be done */
void client_confine_all(struct client *c);  /* all slices are looked at, one after the other */

/* client_shares.c: one has come or gone, and counts for what the others weigh */
void client_share_anew(struct client *c);
/* Sets weights and protected memory of its slice in ret. */
void client_share_of(const struct alloc_runner *ar, struct unit_limits *ret);
/* They are in force, as far as this host has them at all. */
bool client_slice_has(const char *slice, const struct unit_limits *l);

/* client_subnet.c: keeps the bridge's subnet of an earlier configuration while allocations use it.
 * It runs before anything reads that setting, and sets networks.were_in_use. */
void client_adopt_subnet(struct client *c);

/* client_names.c: services by name */
void client_names_start(struct client *c);
/* Returns true while the stopping agent has to wait. A development agent stops the responder. */
bool client_names_stop(struct client *c, bool has_servers);
void client_names_end(struct client *c);
/* client_networks.c: the bridge without any allocation, then networks.bridge_cb */
void client_make_bridge(struct client *c);

/* client_meta.c */
int client_meta_load(struct client *c, struct err *err);
int client_meta_merge(struct arena *a, const struct smap *fixed, struct val dynamic,
                      struct smap *ret); /* pure */

/* client_identity.c */
int client_load_identity(struct client *c, struct err *err);
/* Replaces a file of `dir` as a whole; it is on disk then. */
int client_write_text(const char *dir, const char *path, const char *text, struct err *err);
/* The identity that the servers signed is other than before: the next start has it, too. */
void client_keep_identity(struct client *c);
