// SPDX-License-Identifier: Apache-2.0
/* Host ports as configurations write them. */
#pragma once
#include <stdint.h>

/* "22,80,8500-8600": cb for each; malformed pieces are skipped. Stops at the first error. */
int port_ranges(const char *text, int (*cb)(void *ctx, int64_t port), void *ctx);
