// SPDX-License-Identifier: Apache-2.0
/* Keeps the limits of the allocations' slices up to date. In particular, it keeps other allocations
 * off the CPU cores that one has reserved. Slices are updated in batches. It runs on the event
 * loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->cores. Returns false if memory is short. */
bool client_cores_new(struct client *c);

/* These three serve `slice_limits`, `rebalance` and `release` of allocs_ops. */
void client_slice_limits(struct alloc_runner *ar, struct unit_limits *ret);
void client_share_cores(struct alloc_runner *ar);
void client_forget_cores(struct alloc_runner *ar);
/* Reads and corrects the limits of all slices, which may have changed unnoticed. */
void client_recheck_limits(struct client *c);
/* Updates the limits of the next batch of queued slices. */
void client_confine_some(struct client *c);
void client_confine_all(struct client *c); /* Queues all slices for that update. */
