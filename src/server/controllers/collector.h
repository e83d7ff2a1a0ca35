// SPDX-License-Identifier: Apache-2.0
/* The leader's garbage collector: every `interval`, sooner when much has ended, and when asked. It
 * looks for garbage on a worker and deletes it through the log, a piece at a time. */
#pragma once
#include "server/controllers/env.h"
#include "server/controllers/garbage.h"

struct collector;

struct collector *collector_new(struct server_env *env, struct state *st,
                                const struct garbage_options *o, nsec_t interval);
void collector_start(struct collector *c);
void collector_stop(struct collector *c);
/* Forgets now all that may go, however young, then calls back. r: 0, or why it ended early:
 * -ENOTCONN without leadership, what the log said, -ENOMEM. */
void collector_run(struct collector *c, void (*done_cb)(void *ctx, int r), void *ctx);
/* After stop, once nothing is in flight: then calls freed_cb. */
void collector_free(struct collector *c, void (*freed_cb)(void *), void *ctx);
