// SPDX-License-Identifier: Apache-2.0
/* The agent's access to the relay's directory and socket (relay/format.h), for both streams and
 * sockets. An empty `dir` selects RELAY_DIR. Nothing here waits. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "relay/format.h"

/* Opens the directory. With `make`, a missing one is created. */
int relay_dir_open(const char *dir, bool make, int *ret);
/* Chooses an ID, and creates <id>.<suffix> atomically. */
int relay_dir_add(int dir_fd, const char *suffix, struct str content,
                  char ret_id[RELAY_ID_LEN + 1]);
/* Sends a message with a descriptor, unless that is -1. From then on systemd keeps the descriptor
 * open. Pass `ret_connection` to read a response, or NULL. Returns -ENOTCONN if the relay's socket
 * is missing or full. */
int relay_send(const char *dir, const char *text, int fd, struct err *err, int *ret_connection);
