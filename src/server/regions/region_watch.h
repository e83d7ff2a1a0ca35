// SPDX-License-Identifier: Apache-2.0
/* While a deployment of several regions is under way, the leader asks each second how the others
 * stand, and makes the move that follows (model/multiregion.h). It keeps nothing. Loop only. */
#pragma once

struct server;
struct region_watch;

struct region_watch *region_watch_start(struct server *s); /* NULL: memory */
struct region_watch *region_watch_stop(struct region_watch *w);
