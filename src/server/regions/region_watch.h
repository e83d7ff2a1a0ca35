// SPDX-License-Identifier: Apache-2.0
/* Coordinates multi-region deployments. While one is active, the leader polls its status in the
 * other regions every second, and applies the resulting transition (model/multiregion.h). The watch
 * has no persistent state, and runs on the event loop. */
#pragma once

struct server;
struct region_watch;

struct region_watch *region_watch_start(struct server *s); /* Returns NULL if out of memory. */
/* Stops the watch, which is freed after its last response. Accepts and returns NULL. */
struct region_watch *region_watch_stop(struct region_watch *w);
