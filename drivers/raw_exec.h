// SPDX-License-Identifier: Apache-2.0
/* plugin "raw_exec" { config { ... } } */
#pragma once
#include "drivers/settings.h"

struct raw_exec_options {
    struct user_limits users;
    int8_t enabled;             /* TRI_UNSET: as client.options and -dev say */
    struct strs denied_envvars; /* names kept from tasks */
    struct strs allowed_paths;  /* where their programs must be; none: anywhere */
};
