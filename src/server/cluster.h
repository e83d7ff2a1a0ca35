// SPDX-License-Identifier: Apache-2.0
/* This server among the others: what it says of itself, the beginning of a new cluster, and, on the
 * leader, who belongs to it. */
#pragma once
#include "raft-io/raft_host.h"
#include "server/membership/autopilot.h"
#include "server/membership/founding.h"
#include "server/membership/peers.h"

struct cluster;
struct server;
struct snap;

enum { CLUSTER_SEEN_MAX = 64 };

int cluster_start(struct server *s, struct err *err);
void cluster_stop(struct server *s);
/* Leadership began or ended: what was seen before says nothing. */
void cluster_reset(struct server *s);

/* Leader: when the server became healthy, monotonic; 0: it is not. */
nsec_t cluster_healthy_since(const struct cluster *c, const struct uuid *id);

struct cluster_health {
    bool is_healthy;           /* All servers are healthy. */
    int64_t failure_tolerance; /* So many more voters may fail without a loss of the quorum. */
};
/* Only the leader may call this. */
struct cluster_health cluster_health(struct server *s);

/* The newest version of commands that all of these servers read, this one up to `own`. One that was
 * not heard yet is taken to read `written`, the newest version in the log, which it has to apply.
 */
int64_t cluster_command_version(const struct raft_config *c, const struct uuid *self, int64_t own,
                                int64_t written, const struct peer *seen, size_t n);

/* Returns whether the state has no jobs, variables or volumes. */
static inline bool cluster_is_unused(const struct snap *snap)
{
    return !snap_count(snap, TABLE_JOBS) && !snap_count(snap, TABLE_VARIABLES) &&
           !snap_count(snap, TABLE_VOLUMES);
}
/* Updates the warning about servers of other clusters among `seen`, and logs each of them once.
 * `c` is this server's configuration of the log. */
void cluster_warn_of_strangers(struct server *s, const struct raft_config *c,
                               const struct peer *seen, size_t n);

/* What it says of itself now, in `a`. NULL: memory. */
struct server_intro *cluster_introduce(const struct server *s, struct arena *a);
/* "host:port" of the leader; NULL: nobody leads, as far as is known. Until the loop goes on. */
const char *cluster_leader(const struct server *s);
/* While this server is in no cluster: "host:port" of some server that is, another one each time.
 * NULL: it is in one, or knows none. Until the loop goes on. */
const char *cluster_member(const struct server *s);
/* Where the server of that name ("web-1", "web-1.global") or ID is, or "leader". NULL: not known.
 */
const char *cluster_find(const struct server *s, const char *name);
/* Where another server of the log's configuration is; NULL: this one. */
const char *cluster_address(const struct server *s, const struct raft_server *r);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct cluster *cluster_new(struct arena *a);

/* Transfers leadership with raft_host_transfer(). Calls wait for the new leader meanwhile. */
int server_transfer(struct server *s, const struct uuid *to, raft_done_cb done_cb, void *ctx);
bool cluster_is_transferring(const struct cluster *c); /* Any thread may call this. */
/* A server that is leaving permanently reports that to its peers, and joins no others. */
void cluster_set_leaving(struct cluster *c, bool leaving);
bool cluster_is_leaving(const struct cluster *c);
nsec_t cluster_leading_since(const struct cluster *c); /* The time is monotonic. */
/* Returns the interval of the leader's Raft heartbeats. */
nsec_t server_heartbeat(const struct server *s);
void server_take_leave(void *impl, struct rpc_call *call); /* Handles Server.Leave, in leave.c. */
