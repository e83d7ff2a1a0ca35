// SPDX-License-Identifier: Apache-2.0
/* One-shot timers on a libuv event loop. Code uses these instead of uv_timer_t so that simulations
 * can link an implementation that runs in virtual time. */
#pragma once
#include <stdbool.h>
#include <uv.h>

struct loop_timer;
typedef void (*loop_timer_cb)(void *user);

/* Creates a stopped timer whose callbacks receive `user`. Returns NULL if memory runs out. */
struct loop_timer *loop_timer_new(uv_loop_t *loop, void *user);
/* Accepts NULL and returns NULL. The event loop must run once more to release the memory. */
struct loop_timer *loop_timer_free(struct loop_timer *t);
/* Calls `cb` once after `ms` milliseconds. This replaces the timer's earlier setting. */
void loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms);
void loop_timer_stop(struct loop_timer *t);
bool loop_timer_is_set(const struct loop_timer *t);
