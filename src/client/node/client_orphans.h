// SPDX-License-Identifier: Apache-2.0
/* Keeps allocations running when the servers have lost their state and no longer list them, because
 * a snapshot may still be restored. These "orphans" stop when an operator releases them, when the
 * node is given other work, or after client.orphan_timeout. client_poll.c consults this component
 * for each list of allocations from the servers. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"
#include "rpc/messages_node.h"

/* Creates c->orphans. Returns false if memory is short. */
bool client_orphans_new(struct client *c);
/* Calls `changed` whenever client_orphans_warning() begins or ceases to have a text after a list.
 */
void client_orphans_subscribe(struct client *c, void (*changed)(struct client *c));

/* Returns true if the caller must ignore `list` and keep the local allocations as orphans.
 * `is_blank` is the result of listing_is_blank_state(). */
bool client_keep_orphans(struct client *c, const struct client_allocs_reply *list, bool is_blank);
/* Returns the time left of client.orphan_timeout, or INT64_MAX without orphans or a timeout. */
nsec_t client_orphans_time_left(const struct client *c);
/* Records that there are no orphans any more. Call it after a list has been applied. */
void client_end_orphans(struct client *c);
/* Implements `nomad node stop-orphans`: the next list is applied, whatever it lacks. Returns the
 * number of allocations that this will stop. */
size_t client_release_orphans(struct client *c);
/* Returns true between client_release_orphans() and client_end_orphans(). */
bool client_orphans_are_released(const struct client *c);
