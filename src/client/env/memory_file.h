// SPDX-License-Identifier: Apache-2.0
/* State of a task that has secrets in it and must outlive the agent, but not the machine. It is
 * kept below the allocation's directory in the node's tmpfs, and only root can read it. */
#pragma once
#include "client/env/alloc_dir.h"
#include "model/schema.h"

/* `name` is relative to that directory. A failure is not reported, because a node may have no such
 * tmpfs, and the next agent must be able to do without the file. */
void memory_file_write(const struct alloc_dir *d, const char *name, const struct schema *s,
                       const void *obj);
/* Returns the object in `a`, or NULL. */
void *memory_file_read(const struct alloc_dir *d, const char *name, const struct schema *s,
                       struct arena *a);
void memory_file_remove(const struct alloc_dir *d, const char *name);
