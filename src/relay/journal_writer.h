// SPDX-License-Identifier: Apache-2.0
/* Sends entries about tasks to journald: their output in the relay, and their events in the agent.
 * Callers add lines to a queue (journal_queue.h), and a separate thread sends them, so that only
 * this thread waits for journald. It starts with the first source. All functions are thread-safe.
 */
#pragma once
#include "relay/journal_queue.h"

/* Returns NULL if memory, threads or descriptors are short. */
struct journal_source *journal_writer_open(const struct journal_options *o);
void journal_writer_add(struct journal_source *s, struct str output);
/* Accepts NULL. */
void journal_writer_close(struct journal_source *s);
/* Gives journald a second to take the remaining entries, and ends the thread. Call it after closing
 * all sources. */
void journal_writer_stop(void);
