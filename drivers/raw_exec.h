// SPDX-License-Identifier: Apache-2.0
/* The settings of the raw_exec driver, which runs tasks without isolation. They come from the block
 * `plugin "raw_exec" { config { ... } }` in the agent's configuration. */
#pragma once
#include "drivers/settings.h"

struct raw_exec_options {
    struct user_limits users;
    int8_t enabled;             /* If TRI_UNSET, client.options and -dev decide. */
    struct strs denied_envvars; /* Environment variables that tasks do not get. */
    struct strs allowed_paths;  /* The paths where tasks' programs must be; empty allows all. */
};
