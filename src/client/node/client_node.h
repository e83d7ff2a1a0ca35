// SPDX-License-Identifier: Apache-2.0
/* The node as it is registered: identity, fingerprint, drivers, configuration. */
#pragma once
#include "base/err.h"
#include "model/node.h"

struct client;
struct node;

/* Finds out everything and sets client.node; from then on what may change is looked at every
 * minute, and the servers are told when it did. -EINVAL: a setting cannot be read. */
int client_node_build(struct client *c, struct err *err);
/* Adds what servers of Nomad 1.0 read. -ENOMEM. */
int client_node_legacy(struct arena *a, struct node *n);

/* Is there anything the servers should know? Pure. What moves all the time, free disk space, is
 * news only when it moved by a twentieth of the whole. */
bool node_is_news(const struct node *told, const struct node *now);

/* Creates c->node. Returns false if memory is short. */
bool client_node_new(struct client *c);
void client_node_free(struct client *c);
