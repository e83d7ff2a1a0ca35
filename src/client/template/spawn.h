// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* Runs the program with `in` as its standard input and takes all that it writes. Both are in
 * memory, so that nobody waits for anybody. Blocking. -EIO with its last words, or why it ended. */
int spawn_and_ask(const char *program, struct str in, struct buf *out, struct err *err);
