// SPDX-License-Identifier: Apache-2.0
/* Looks up Unix users without blocking the event loop, and caches the results. A user database such
 * as LDAP may hang, so each lookup runs on its own thread. Requests for one name share a thread,
 * and a name that hangs does not delay any other. Call user_lookup_start() to refresh an entry and
 * user_get() to read it, both on the event loop. */
#pragma once
#include "client/env/env.h"
#include "client/env/user.h"

struct user_lookup;

/* `r` is 0, -ENOENT if there is no such user, or another negative errno if the database has failed
 * or has not answered in time. The lookup is already freed. */
typedef void (*user_lookup_cb)(void *ctx, int r, const struct err *err);

/* Queries the database, even if the user is cached. `with_groups` also asks for the user's groups,
 * which involves every configured database, even for a local user. `cb` is not called before this
 * returns. */
int user_lookup_start(struct client_env *env, const char *name, bool with_groups, user_lookup_cb cb,
                      void *ctx, struct user_lookup **ret);
/* No callback follows. Accepts NULL and returns NULL. */
struct user_lookup *user_lookup_cancel(struct user_lookup *l);
/* Starts a lookup that only fills the cache. */
void user_cache_prefetch(struct client_env *env, const char *name);
/* Looks the user up synchronously, unless it is cached already. */
void user_cache_load(struct client_env *env, const char *name);
/* Adds a user that an earlier agent has recorded. Returns it, or NULL if memory is short. */
const struct user_ids *user_cache_restore(struct client_env *env, const char *name,
                                          const struct user_ids *ids);

/* Returns the result of the name's last lookup, as user_find() does, or -EAGAIN while the first one
 * is running. A name that has never been looked up yields -ENOENT. */
int user_get(const struct client_env *env, const char *name, struct user_ids *ret, struct err *err);
/* Returns the cached user if its last lookup succeeded, or NULL. The pointer stays valid until the
 * client is destroyed. */
const struct user_ids *user_cache_find(const struct client_env *env, const char *name);
/* Returns the user for unprivileged work: USER_OF_TASKS, or "nobody" if that is missing. */
const char *user_unprivileged(const struct client_env *env);

/* Frees the cache. All lookups must have ended or been cancelled. Threads that still hang are
 * abandoned. */
void user_cache_free(struct client_env *env);
