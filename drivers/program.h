// SPDX-License-Identifier: Apache-2.0
/* What a program of the host says of itself. */
#pragma once
#include "base/arena.h"
#include "drivers/driver.h"

/* Returns all that `path` prints when it has the one argument, or "" if it fails. Returns NULL if
 * it still runs at the host's probe_timeout, or when the host's stop_fd becomes readable. */
const char *program_says(const struct driver_host *h, struct arena *a, const char *path,
                         const char *argument);
/* What stands behind `word` up to one of the bytes in `end`; NULL without it. */
const char *text_behind(struct arena *a, const char *text, const char *word, const char *end);
