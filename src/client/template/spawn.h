// SPDX-License-Identifier: Apache-2.0
/* Starts the nomad-render process for renderer.c, on the thread pool. This is a separate file so
 * that simulations can link a replacement that renders in-process. */
#pragma once
#include "base/child.h"

enum { RENDERER_RUNS = 1 };

/* Starts the program with an encoded render_request as its input, and returns RENDERER_RUNS or a
 * negative errno. The caller collects the output with child_finish(). A replacement instead appends
 * the encoded render_reply to `reply` and returns 0. */
int renderer_spawn(const char *const *argv, struct str request, struct child *ret,
                   struct buf *reply, struct err *err);
