// SPDX-License-Identifier: Apache-2.0
/* Defines struct server, which is private to src/server. It lists the server's components, each of
 * which is described in the header named beside it. Most are opaque. Others, such as struct
 * key_rotation, have public members that several modules use. */
#pragma once
#include "base/log.h"
#include "rpc/messages.h"
#include "server/controllers/env.h"
#include "server/server.h"
#include "state/state.h"

struct server {
    const struct server_options *o;
    const struct server_settings *settings; /* This is o->settings. */
    bool leader, closing;

    /* The code that creates the server supplies these: server.c, or a test or simulation. */
    uv_loop_t *loop;
    struct rpc_table *rpc;
    struct server_env *env;   /* controllers/env.h */
    struct state *state;      /* state/state.h */
    struct region_keys *keys; /* keys/keyring.h */
    struct raft_host *raft;   /* raft-io/raft_host.h */

    /* server_components_new() creates these. */
    struct machine *machine;           /* machine.h */
    struct queries *queries;           /* query.h */
    struct writes *writes;             /* write.h */
    struct routing *routing;           /* route.h */
    struct node_paths *node_paths;     /* node_path.h */
    struct cluster *cluster;           /* cluster.h */
    struct metrics_copy *metrics;      /* metrics.h */
    struct access_cache *access;       /* access/access.h */
    struct identity_queue *identities; /* access/identity_queue.h */
    struct signer *signer;             /* keys/signing.h */
    struct kek_sharing *kek_sharing;   /* keys/kek_sharing.h */
    struct key_rotation *key_rotation; /* keys/rotation.h */
    struct replicator *replicator;     /* regions/replicate.h */
    struct fanouts *fanouts;           /* regions/fanout.h */
    struct volume_works *volume_works; /* volumes/volume_work.h */
    struct alloc_reports *reports;     /* alloc_reports.h */
    struct controllers *controllers;   /* leader.h */

    /* leader.h creates these controllers, which RPC methods also call. */
    struct scheduling *scheduling; /* controllers/scheduling.h */
    struct heartbeat *heartbeat;   /* controllers/heartbeat.h */
    struct collector *collector;   /* controllers/collector.h */
    struct locks *locks;           /* controllers/locks.h */

    /* Each of these is NULL while its feature is not in use. */
    struct raft_net *raft_net;           /* raft-io/raft_net.h */
    struct peers *peers;                 /* membership/peers.h */
    struct regions *regions;             /* regions/regions.h */
    struct event_feed *events;           /* events/event_feed.h */
    struct logins *logins;               /* access/login.h */
    struct snapshot_schedule *snapshots; /* snapshot_schedule.h */
};

/* Sets the options and creates the components in `a`, which must outlive the server. It starts no
 * timer or thread. Returns 0 or -ENOMEM. */
int server_components_new(struct server *s, struct arena *a, const struct server_options *o);
/* Frees the memory that the components hold outside the arena. */
void server_components_free(struct server *s);
