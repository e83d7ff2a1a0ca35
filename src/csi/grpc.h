// SPDX-License-Identifier: Apache-2.0
/* Makes unary gRPC calls to a plugin, over cleartext HTTP/2 on a Unix socket. Everything runs on
 * the event loop, and nothing blocks.
 *
 * A channel connects when a call needs it. Calls beyond the peer's limit of streams wait in order,
 * and no call is sent twice. After a GOAWAY frame or a timeout, the running calls finish on their
 * connection and later calls use a new one. */
#pragma once
#include <uv.h>

#include "csi/grpc_response.h"

struct grpc_channel;

/* The result is valid until the callback returns. The callback may make further calls or free the
 * channel. */
typedef void (*grpc_result_cb)(void *ctx, const struct grpc_result *result);

/* The path is copied. A symbolic link in its last component is not followed. Returns NULL if memory
 * is short. */
struct grpc_channel *grpc_channel_new(uv_loop_t *loop, const char *socket_path);
/* Abandons all calls without their callbacks. The event loop must run once more to release the
 * memory. Accepts NULL and returns NULL. */
struct grpc_channel *grpc_channel_free(struct grpc_channel *c);

/* Copies the method's path and the message, and returns 0 or -ENOMEM. After 0, `cb` runs once, and
 * never before this returns. The timeout includes the wait for a stream. */
int grpc_channel_call(struct grpc_channel *c, const char *path, struct str message, nsec_t timeout,
                      grpc_result_cb cb, void *ctx);
