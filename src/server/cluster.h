// SPDX-License-Identifier: Apache-2.0
/* This server among the others: what it says of itself, the beginning of a new cluster, and, on the
 * leader, who belongs to it. */
#pragma once
#include "raft/raft.h"
#include "server/membership/autopilot.h"
#include "server/membership/founding.h"
#include "server/membership/peers.h"

struct server;
struct snap;

enum { CLUSTER_SEEN_MAX = 64 };

/* What the leader has seen of a server. */
struct cluster_track {
    struct uuid id;
    nsec_t alive, healthy_since; /* monotonic; healthy_since 0: it is not */
};
struct cluster {
    struct peers *peers; /* NULL: this server is alone for good */
    struct founding founding;
    struct uuid named;
    struct cluster_track tracks[RAFT_SERVERS_MAX];
    size_t n_tracks;
    nsec_t leads_since;
    bool changing; /* a change of servers is under way */
    bool leaving;
    struct uuid strangers[CLUSTER_SEEN_MAX]; /* These servers of other clusters were logged. */
    size_t n_strangers;
    char warning[512]; /* It is empty while no server of another cluster answers. */
};

int cluster_start(struct server *s, struct err *err);
void cluster_stop(struct server *s);
/* Leadership began or ended: what was seen before says nothing. */
void cluster_reset(struct server *s);

/* Leader: when the server became healthy, monotonic; 0: it is not. */
nsec_t cluster_healthy_since(const struct cluster *c, const struct uuid *id);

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
