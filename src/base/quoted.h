// SPDX-License-Identifier: Apache-2.0
/* Texts as Go writes them: in double quotes with escapes, or in backquotes as they stand. */
#pragma once
#include "base/arena.h"

/* The one that begins at *at, which moves behind it. -EINVAL: *at is where it goes wrong, and
 * *ret_why says what is wrong. -ENOMEM. NUL-terminated, but may have NULs within. */
int quoted_text(struct arena *a, const char **at, const char *end, struct str *ret,
                const char **ret_why);
