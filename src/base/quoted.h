// SPDX-License-Identifier: Apache-2.0
/* Parses Go string literals: double-quoted with escapes, or raw in backquotes. */
#pragma once
#include "base/arena.h"

/* Parses the literal that starts at `*at` and advances `*at` past it. The result is allocated in
 * `a` and is NUL-terminated, but may also contain NULs. Returns 0, -ENOMEM or -EINVAL. After
 * -EINVAL, `*at` is the position of the error and `*ret_why` describes it. */
int quoted_parse(struct arena *a, const char **at, const char *end, struct str *ret,
                 const char **ret_why);
