// SPDX-License-Identifier: Apache-2.0
/* Adds a Unix user and its group to the host, for the tasks of a Nomad namespace. It runs
 * systemd-sysusers in a one-shot unit, because the agent may not write to /etc. All functions and
 * callbacks run on the event loop. */
#pragma once
#include "client/env/env.h"

struct user_creation;

/* Called once, and not from inside user_creation_start(). The creation is already freed. */
typedef void (*user_created_cb)(void *ctx, int r, const struct err *err);

/* The new user gets an unused ID from the range in env->config.settings->users. Several creations
 * may run at once, also of the same name. `name` is copied. */
int user_creation_start(struct client_env *env, const char *name, user_created_cb cb, void *ctx,
                        struct user_creation **ret, struct err *err);
/* No callback follows. Accepts NULL, returns NULL. */
struct user_creation *user_creation_cancel(struct user_creation *c);
