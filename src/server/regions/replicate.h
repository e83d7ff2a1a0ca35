// SPDX-License-Identifier: Apache-2.0
/* What all regions share is made in one of them, the authoritative one: namespaces, node pools,
 * policies, roles and global tokens. The leader of every other region copies them from there. */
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
    const char *kind; /* This is the label of the metrics. It is NULL if the kind is not copied. */
    bool is_healthy;  /* The last attempt to read and compare the objects has succeeded. */
    size_t postponed; /* This counts the changes that this region cannot apply yet. */
    nsec_t last_success; /* This is wall-clock time, or 0. */
};
/* Fills in nothing while replication is stopped. */
void replication_stats(const struct replicator *replicator,
                       struct replication_stats ret[OBJECT_KINDS_MAX]);

/* Notes that the copied tokens, roles and policies may be old, as after a start or a restore. They
 * count as outdated until the next replication_start() has compared them, or a few seconds later.
 */
void replication_mark_outdated(struct server *s);
/* Any thread may call this. It is meaningful only on the leader. */
bool replication_is_outdated(const struct server *s);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct replicator *replicator_new(struct arena *a);
