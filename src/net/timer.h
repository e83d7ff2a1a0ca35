// SPDX-License-Identifier: Apache-2.0
/* One-shot timers on a libuv loop. The simulations link their own, which run in virtual time. */
#pragma once
#include <stdbool.h>
#include <uv.h>

struct loop_timer;
typedef void (*loop_timer_cb)(void *user);

/* Returns NULL when memory is short. */
struct loop_timer *loop_timer_new(uv_loop_t *loop, void *user);
/* Accepts NULL and returns NULL. The loop must run once more to release the memory. */
struct loop_timer *loop_timer_free(struct loop_timer *t);
/* Calls `cb` once from the loop. This replaces the timer's earlier setting. */
void loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms);
void loop_timer_stop(struct loop_timer *t);
bool loop_timer_is_set(const struct loop_timer *t);
