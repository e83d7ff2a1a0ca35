// SPDX-License-Identifier: Apache-2.0
/* Replaces src/base/clock_random.c in the seeded simulations of one server, so that no code reads
 * the real clock or the kernel's random numbers. */
#include "tests/sim/server/world.h"

nsec_t now_wall(void)
{
    struct server_env *env = world_server()->env;
    return env ? env->now(env) : 0;
}

nsec_t now_mono(void)
{
    struct server_env *env = world_server()->env;
    return env ? env->mono(env) : 0;
}

void uuid_random(struct uuid *ret)
{
    env_uuid(world_server()->env, ret);
}
