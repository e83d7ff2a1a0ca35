// SPDX-License-Identifier: Apache-2.0
/* A client agent keeps a connection to one server. The others find out which when they need it. */
#pragma once
#include "base/arena.h"
#include "base/uuid.h"

struct server;

/* 0 and that server's address, valid until the loop goes on; -EAGAIN: they are being asked;
 * -ENOENT: none of them has it. */
int node_path(struct server *s, const struct uuid *node, const char **ret);
void node_paths_free(struct server *s); /* nothing is asked any more */

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct node_paths *node_paths_new(struct arena *a);
