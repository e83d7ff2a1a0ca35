// SPDX-License-Identifier: Apache-2.0
#include "client/env/env.h"

const char *env_option(const struct client_env *env, const char *name, const char *old_name)
{
    const char *value = smap_get(&env->config.settings->options, name);
    return isempty(value) ? smap_get(&env->config.settings->options, old_name) : value;
}
