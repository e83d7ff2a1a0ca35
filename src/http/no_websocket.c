// SPDX-License-Identifier: Apache-2.0
/* Replaces websocket.c in a build without wslay. */
#include "http/exchange.h"

enum MHD_Result websocket_answer(struct http_exchange *x)
{
    return exchange_refuse(x, 501,
                           "not supported: WebSockets, because this agent was built without wslay");
}

void websockets_stop(struct http_server *s)
{
}
