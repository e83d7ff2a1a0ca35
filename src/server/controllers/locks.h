// SPDX-License-Identifier: Apache-2.0
/* Expires variable locks on the leader. The holder of a lock must renew it within its TTL.
 * Otherwise the lock is lost, and it is released after the lock delay, which gives the old holder
 * time to notice. A new leader grants every lock a full TTL. All functions run on the event
 * loop. */
#pragma once
#include "server/controllers/env.h"

struct locks;

/* Releases the expired lock of the variable. Returns false to be called again soon. */
typedef bool (*lock_expired_cb)(void *ctx, const struct variable *v);

struct locks *locks_new(struct server_env *env, struct state *st, lock_expired_cb cb, void *ctx);
struct locks *locks_free(struct locks *l); /* Call locks_stop() first. Accepts and returns NULL. */
/* Starts a timer for each lock in `snap`, and tracks changes until locks_stop(). */
void locks_start(struct locks *l, const struct snap *snap);
void locks_stop(struct locks *l);
/* Restarts the lock's TTL. Returns false if that lock is not held or has expired. */
bool locks_renew(struct locks *l, const struct variable *v);
