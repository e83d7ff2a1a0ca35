// SPDX-License-Identifier: Apache-2.0
/* Replicates the objects that all regions share, such as namespaces, node pools, ACL policies,
 * roles and global tokens. They are written in the authoritative region, and the leader of every
 * other region copies them with blocking queries. Replication runs on the event loop. */
#pragma once

#include "base/clock.h"
#include "model/kinds.h"

struct server;
struct replicator;

/* Starts copying. Call this on the leader once it has applied the whole log. It does nothing in the
 * authoritative region, if it is already running, or if memory is short. */
void replication_start(struct server *s);
void replication_stop(struct server *s);

struct replication_stats {
    const char *kind;    /* The metrics label, or NULL if the kind is not replicated. */
    bool is_healthy;     /* The last attempt to read and compare the objects has succeeded. */
    size_t postponed;    /* The number of changes that this region cannot apply yet. */
    nsec_t last_success; /* Wall-clock time, or 0. */
};
/* Fills in the statistics of each kind of object. Leaves `ret` unchanged while replication is
 * stopped. */
void replication_stats(const struct replicator *replicator,
                       struct replication_stats ret[OBJECT_KINDS_MAX]);

/* Notes that the copied tokens, roles and policies may be old, as after a start or a restore. They
 * count as outdated until the next replication_start() has compared them, or a few seconds later.
 */
void replication_mark_outdated(struct server *s);
/* Returns whether the replicated ACL objects may be outdated. Any thread may call this, but the
 * result is meaningful only on the leader. */
bool replication_is_outdated(const struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct replicator *replicator_new(struct arena *a);
