// SPDX-License-Identifier: Apache-2.0
/* Reads of tokens, roles, auth methods and binding rules. */
#pragma once
#include "server/server_parts.h"

#define READ_FLAGS (RPC_ANY_THREAD | RPC_BLOCKING)

/* handle_NAME: answers with the read NAME where access control is on. */
#define ACCESS_READER(NAME)                                                                        \
    static void handle_##NAME(void *impl, struct rpc_call *call)                                   \
    {                                                                                              \
        if (access_is_on(impl, call))                                                              \
            server_read(impl, call, NAME);                                                         \
    }
