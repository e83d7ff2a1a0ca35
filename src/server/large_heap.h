// SPDX-License-Identifier: Apache-2.0
/* The agent tunes malloc for a small footprint (agent/command.c). Beside a large state, that saves
 * next to nothing and costs many page faults and TLB misses. */
#pragma once

/* Records where the heap ends before any state is loaded. */
void large_heap_init(void);
/* Once the heap is large, lets it grow in large steps and on huge pages. The event loop calls this
 * several times a second. */
void large_heap_tune(void);
