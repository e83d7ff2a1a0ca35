// SPDX-License-Identifier: Apache-2.0
/* Keeps allocations running when the servers have lost their state and no longer list them. These
 * orphans stop when an operator releases them, or after client.orphan_timeout. It runs on the event
 * loop. */
#pragma once
#include "client/node/client_internal.h"
#include "rpc/messages_node.h"

/* Creates c->orphans. Returns false if memory is short. */
bool client_orphans_new(struct client *c);

/* Returns whether the local allocations are kept although `list` lacks them.
 * `is_blank` is the result of listing_is_blank_state(). */
bool client_keep_orphans(struct client *c, const struct client_allocs_reply *list, bool is_blank);
/* Returns the time until client.orphan_timeout has passed, or INT64_MAX. */
nsec_t client_orphans_time_left(const struct client *c);
/* Ends the orphan state. Call it after a list of allocations has been applied. */
void client_end_orphans(struct client *c);
/* Makes the client apply the next list, whatever it lacks. Returns how many allocations that will
 * stop. */
size_t client_release_orphans(struct client *c);
bool client_orphans_are_released(const struct client *c);
