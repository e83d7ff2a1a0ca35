// SPDX-License-Identifier: Apache-2.0
/* The messages of gRPC's health protocol (grpc.health.v1.Health/Check), framed. Pure. */
#pragma once
#include "base/buf.h"

enum grpc_serving { GRPC_UNKNOWN, GRPC_SERVING, GRPC_NOT_SERVING, GRPC_SERVICE_UNKNOWN };

/* service "": the server as a whole. */
void grpc_health_request(struct buf *b, const char *service);
/* An enum grpc_serving, or -EBADMSG. */
int grpc_health_answer(struct str body);
