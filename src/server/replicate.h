// SPDX-License-Identifier: Apache-2.0
/* What all regions share is made in one of them, the authoritative one: namespaces, node pools,
 * policies, roles and global tokens. The leader of every other region copies them from there. */
#pragma once

struct server;
struct replication;

/* On the leader, once its state is complete. NULL: this region copies nothing, or memory is short.
 */
struct replication *replication_start(struct server *s);
struct replication *replication_stop(struct replication *r); /* accepts NULL; returns NULL */
