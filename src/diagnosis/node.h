// SPDX-License-Identifier: Apache-2.0
/* Declares the parts of a node's diagnosis. */
#pragma once
#include "diagnosis/cause.h"

/* Adds what the node's drain waits for to the diagnosis (drain.c). */
void diagnose_drain(struct diagnoser *d, const struct node *n, struct diagnosis *out);
/* Adds who has begun the node's last drain, when and why. */
void drain_add_origin(struct diagnoser *d, struct cause *c, const struct node *n);
/* Adds the problems of the node's drivers, disk and Consul agent (host.c). */
void diagnose_host(struct diagnoser *d, const struct node *n, struct diagnosis *out);
