// SPDX-License-Identifier: Apache-2.0
/* Compares and cleans paths as they are written, without access to any file. */
#pragma once
#include <stdbool.h>

#include "base/arena.h"

/* Every path is below "/", and none is below "". */
bool path_is_below(const char *path, const char *dir);
/* Also accepts the directory itself. */
bool path_is_within(const char *path, const char *dir);
/* Returns the path from "/", without "//", "." and "..", as if there were no links. Returns NULL if
 * memory is short. */
char *path_clean(struct arena *a, const char *path);
