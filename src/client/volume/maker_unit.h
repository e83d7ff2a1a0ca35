// SPDX-License-Identifier: Apache-2.0
/* A maker that is `apart`: its work is done by `nomad volume-make` as root in the machine's own
 * namespaces, in a unit of its own, so that what it mounts is there for everybody, and none of the
 * agent's limits is its. An agent that died over it ends it on its next start (ERRAND_VOLUME). */
#pragma once
#include "client/env/env.h"
#include "client/env/slot.h"
#include "client/volume/maker.h"

/* The limit for these units and those of plugins together. */
extern const struct slot_limits maker_slots;

struct maker_unit;
/* `error`: 0 or a negative errno, which `text` tells. `bytes`: what the volume may take, of
 * MAKER_MAKE; else maker_result.used. The run is freed already. */
typedef void (*maker_unit_cb)(void *user, int error, int64_t bytes, const char *text);

/* Not from inside: the callback comes later. Nothing of the order is kept. */
int maker_unit_start(struct client_env *env, const struct maker_order *o, maker_unit_cb cb,
                     void *user, struct maker_unit **ret, struct err *err);
/* Ends it; no callback follows. Accepts NULL, returns NULL. */
struct maker_unit *maker_unit_cancel(struct maker_unit *u);

/* The order in a file in memory. -EBADMSG, -EINVAL: nothing to act on. */
int maker_order_read(struct arena *a, struct str bytes, struct maker_order **ret, struct err *err);
