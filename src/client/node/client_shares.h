// SPDX-License-Identifier: Apache-2.0
/* Computes the CPU weight, I/O weight and protected memory of each allocation's slice. These depend
 * on the other allocations of the node; client_cores.h applies them. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->shares. Returns false if memory is short. */
bool client_shares_new(struct client *c);

/* Recomputes the weight scales and the protected memory after an allocation has started or ended.
 */
void client_update_shares(struct client *c);
/* Sets the weights and memory settings for the allocation's slice in `ret`. */
void client_share_of(const struct alloc_runner *ar, struct unit_limits *ret);
/* Returns whether the limits are in force for the slice, as far as this host supports them. */
bool client_slice_has_limits(const char *slice, const struct unit_limits *l);
/* Makes the next client_update_shares() set MemoryLow= of nomad.slice, even to an unchanged
 * value. */
void client_forget_memory_low(struct client *c);
