// SPDX-License-Identifier: Apache-2.0
/* Validates an encoded log entry, for callers that do not need the definitions in command.h. */
#pragma once
#include <stddef.h>

/* Returns 0, or the error that command_decode() would return. An entry that cannot be decoded must
 * never reach the log, because it would stop every server permanently. */
int command_check(const void *p, size_t n);
