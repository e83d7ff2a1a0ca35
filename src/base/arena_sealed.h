// SPDX-License-Identifier: Apache-2.0
/* Turns an arena that never grows again into one plain block of memory. The space of the arena's
 * header goes to the owner, which matters for millions of small objects. */
#pragma once
#include "base/arena.h"

enum { ARENA_HEADER = 64 };

/* Returns an arena that holds `size` bytes, as counted by arena_used(), in one block, or NULL. */
struct arena *arena_new_exact(size_t size);
/* Ends an arena that has not outgrown that size, and returns its memory for free(). The memory
 * begins with ARENA_HEADER unused bytes, which the arena's content follows at its old address. */
void *arena_seal(struct arena *a);
