// SPDX-License-Identifier: Apache-2.0
/* Checks that the directories of the static host volumes (client/volume_config.h) exist. A
 * directory is created if its volume has `create` and it has never existed before. A file server
 * may hang indefinitely, so the check runs on its own thread. */
#pragma once
#include "client/env/env.h"

/* Starts a check that updates `missing` of each entry in `env->config.volumes`. Does nothing while
 * the previous check is running. `changed` is called on the event loop if a volume has disappeared
 * or returned. */
void volumes_probe(struct client_env *env, void (*changed)(struct client *c));
