// SPDX-License-Identifier: Apache-2.0
/* Runs a request of a privileged volume backend (backend.h) as `nomad volume-make` in a one-shot
 * unit. The unit runs as root in the host's namespaces, so its mounts are visible to everyone and
 * the agent's restrictions do not apply. If the agent dies meanwhile, it stops the unit at its next
 * start (ONESHOT_VOLUME). Start and cancel units on the event loop. */
#pragma once
#include "client/env/env.h"
#include "client/env/slot.h"
#include "client/volume/backend.h"

/* The concurrency limit for these units and those of external plugins together. */
extern const struct slot_limits backend_slots;

struct backend_unit;
/* `error` is 0 or a negative errno, which `text` describes. `bytes` is backend_result.capacity for
 * BACKEND_CREATE, and otherwise backend_result.used. The backend_unit has already been freed. */
typedef void (*backend_unit_cb)(void *user, int error, int64_t bytes, const char *text);

/* Starts the unit with a copy of the request. `cb` is never called before this returns. */
int backend_unit_start(struct client_env *env, const struct backend_request *req,
                       backend_unit_cb cb, void *user, struct backend_unit **ret, struct err *err);
/* Stops the unit. No callback follows. Accepts NULL and returns NULL. */
struct backend_unit *backend_unit_cancel(struct backend_unit *u);

/* Decodes the request inside the unit. Returns -EBADMSG or -EINVAL if it is malformed or
 * incomplete. */
int backend_request_decode(struct arena *a, struct str bytes, struct backend_request **ret,
                           struct err *err);
