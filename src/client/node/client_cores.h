// SPDX-License-Identifier: Apache-2.0
/* Keeps the resource limits of the allocations' systemd slices up to date. In particular, it keeps
 * an allocation off the CPU cores that other allocations have reserved. There may be thousands of
 * slices, so those with outdated limits are queued and then updated ("confined") in batches.
 * Everything runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->cores. Returns false if memory is short. */
bool client_cores_new(struct client *c);

/* Computes the limits with which the allocation's slice is created (allocs_ops.slice_limits). */
void client_slice_limits(struct alloc_runner *ar, struct unit_limits *ret);
/* Queues the slices that are affected by the allocation's start or end (allocs_ops.rebalance). */
void client_share_cores(struct alloc_runner *ar);
/* Removes the allocation from the queue. Call this before its runner is freed. */
void client_forget_cores(struct alloc_runner *ar);
/* Queues all slices and has their actual limits read again, as they may have changed unnoticed. */
void client_recheck_limits(struct client *c);
/* Updates the limits of the next batch of queued slices. */
void client_confine_some(struct client *c);
void client_confine_all(struct client *c); /* Queues all slices for client_confine_some(). */
