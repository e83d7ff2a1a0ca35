// SPDX-License-Identifier: Apache-2.0
/* What servers say to each other of variables. */
#pragma once
#include "rpc/messages.h"

/* Of variable_args_schema. */
struct variable_read_args {
    struct rpc_common c;
    const char *path;
    struct uuid key_id; /* to seal the answer with; zero: the caller reads it as it is */
};
