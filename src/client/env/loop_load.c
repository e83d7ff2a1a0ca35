// SPDX-License-Identifier: Apache-2.0
/* This file measures how busy the client's event loop is. */
#include "client/env/env.h"

bool env_loop_is_behind(const struct client_env *env)
{
    enum { BUSY_MAX_MS = 20 };
    return uv_hrtime() / NSEC_MSEC > uv_now(env->loop) + BUSY_MAX_MS;
}
