// SPDX-License-Identifier: Apache-2.0
/* Calls a CSI plugin over gRPC on its Unix socket. The connection is made for the first call, and
 * again after it has broken. Calls run concurrently, and none is repeated here. Everything runs on
 * the event loop, and nothing blocks. */
#pragma once
#include <uv.h>

#include "model/csi_call.h"

struct csi_connection;

/* The response is valid until the callback returns. A transport failure has the code
 * GRPC_UNAVAILABLE, a timeout GRPC_DEADLINE_EXCEEDED, and a malformed response or one without a
 * required field GRPC_INTERNAL. The callback may make further calls or free the connection. */
typedef void (*csi_response_cb)(void *ctx, const struct csi_response *response);

/* The path is copied, and may be longer than a socket address. The plugin controls its last
 * component, so a symbolic link there is refused. Returns NULL if memory is short. */
struct csi_connection *csi_connection_new(uv_loop_t *loop, const char *socket_path);
/* Abandons all calls, whose callbacks do not run. Accepts NULL and returns NULL. */
struct csi_connection *csi_connection_free(struct csi_connection *c);

/* Encodes the request at once and returns 0 or -ENOMEM. After 0, `cb` runs exactly once, and never
 * before this returns. */
int csi_connection_call(struct csi_connection *c, const struct csi_request *request, nsec_t timeout,
                        csi_response_cb cb, void *ctx);
