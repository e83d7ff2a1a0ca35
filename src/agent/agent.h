// SPDX-License-Identifier: Apache-2.0
/* The agent: server and client in one process on one loop, the HTTP front beside it. */
#pragma once
#include <uv.h>

#include "agent/config.h"

#include "agent/version.h"
#include "drivers/driver.h"

struct agent;

/* The configuration that the words behind `nomad agent` ask for. 1: help is wanted. */
int agent_configure(struct arena *a, int argc, char **argv, struct agent_config **ret,
                    struct err *err);
/* Starts all parts. The configuration is borrowed. */
int agent_start(uv_loop_t *loop, const struct agent_config *c, struct agent **ret, struct err *err);
/* Reads the configuration again and takes what can change while running; says the rest in the log.
 * On an error everything stays as it is. */
int agent_reload(struct agent *a, struct err *err);
/* What is to happen while the parts still run: the node is drained, if that is configured. */
void agent_leave(struct agent *a, void (*left_cb)(void *user), void *user);
/* Stops them in order; the loop has nothing left to do afterwards. `leave`: a server ends its
 * membership first. */
void agent_stop(struct agent *a, bool leave);
/* After the loop ended. */
struct agent *agent_free(struct agent *a);

/* Describes this machine and the configuration to the drivers. `all` is NULL if memory is short. */
struct driver_host agent_driver_host(struct arena *a, const struct agent_config *c);
/* Returns the path of nomad-helper, or NULL if it is not installed. */
const char *agent_helper_path(struct arena *a);

/* `nomad agent …`. Returns the exit code. */
int agent_main(int argc, char **argv);
