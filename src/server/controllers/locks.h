// SPDX-License-Identifier: Apache-2.0
/* Locks of variables, on the leader: who holds one says so again within its TTL. Who does not has
 * lost it, and after the lock's delay it is free for others: by then the old holder has noticed.
 * A new leader gives everybody a whole TTL. Loop only. */
#pragma once
#include "server/controllers/env.h"

struct locks;

/* The lock of that variable is to be released; false: ask again soon. */
typedef bool (*lock_over_cb)(void *ctx, const struct variable *v);

struct locks *locks_new(struct server_env *env, struct state *st, lock_over_cb cb, void *ctx);
struct locks *locks_free(struct locks *l); /* stopped before; accepts NULL; returns NULL */
void locks_start(struct locks *l, const struct snap *snap);
void locks_stop(struct locks *l);
/* False: nobody holds that one, or it is lost. */
bool locks_renew(struct locks *l, const struct variable *v);
