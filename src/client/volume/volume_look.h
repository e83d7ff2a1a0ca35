// SPDX-License-Identifier: Apache-2.0
/* Are the directories of configured volumes there? Each is made where the configuration says so and
 * it has never been there. A file server may not answer for ever, so one thread looks. */
#pragma once
#include "client/env/env.h"

/* Sets `missing` of config.volumes. Nothing while the last look is under way. `news`: one is
 * missing that was not, or back. */
void volumes_look(struct client_env *env, void (*news)(struct client *c));
