// SPDX-License-Identifier: Apache-2.0
/* Sizes as podman's options write them. Unlike with parse_size(), a unit is a single letter. */
#pragma once
#include <stdint.h>

/* Parses a size such as "100m", whose units are powers of 1024. Returns 0 or -EINVAL. */
int podman_parse_size(const char *text, int64_t *ret);
