// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "base/child.h"

enum { RENDERER_RUNS = 1 };

/* Starts nomad-render with an encoded render_order and returns RENDERER_RUNS. A simulation links a
 * function of this name that appends the encoded render_reply to `reply` and returns 0. */
int renderer_spawn(const char *program, struct str order, struct child *ret, struct buf *reply,
                   struct err *err);
