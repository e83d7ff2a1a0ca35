// SPDX-License-Identifier: Apache-2.0
/* Collects the server's metrics. HTTP threads read them with server_metrics() (server.h), so the
 * values that only the event loop may access are copied for them a few times a second. */
#pragma once
#include "server/server_internal.h"

/* Updates the copy that other threads read. Call it on the event loop. */
void server_publish_metrics(struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct metrics_copy *metrics_copy_new(struct arena *a);
