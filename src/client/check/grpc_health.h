// SPDX-License-Identifier: Apache-2.0
/* Encodes and decodes the messages of the gRPC health protocol (grpc.health.v1.Health/Check),
 * including gRPC's length prefix. probe.c sends them for checks of type "grpc". The functions are
 * pure. */
#pragma once
#include "base/buf.h"

enum grpc_serving { GRPC_HEALTH_UNKNOWN, GRPC_SERVING, GRPC_NOT_SERVING, GRPC_SERVICE_UNKNOWN };

/* Appends a request to `b`. An empty `service` asks about the server as a whole. */
void grpc_health_request(struct buf *b, const char *service);
/* Parses a response body. Returns an enum grpc_serving, or -EBADMSG. */
int grpc_health_parse(struct str body);
