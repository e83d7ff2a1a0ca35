// SPDX-License-Identifier: Apache-2.0
/* What may be in the log, for who need not know what it says. */
#pragma once
#include <stddef.h>

/* 0, or what command_decode() would say. An entry that no server can read must not get into the
 * log, where it would stop all of them for good. */
int command_check(const void *p, size_t n);
