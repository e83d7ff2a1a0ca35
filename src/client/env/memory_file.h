// SPDX-License-Identifier: Apache-2.0
/* Stores task state that contains secrets and must survive an agent restart, but not a reboot. Each
 * object is a file, readable only by root, in the allocation's directory on the node's secrets
 * tmpfs (secrets.h). `name` is relative to that directory. The functions are synchronous. */
#pragma once
#include "client/env/alloc_dir.h"
#include "model/schema.h"

/* Encodes `obj` and replaces the file. Failures are not reported, because a node may have no such
 * tmpfs, so a restarted agent must cope without the file anyway. */
void memory_file_write(const struct alloc_dir *d, const char *name, const struct schema *s,
                       const void *obj);
/* Returns the object, allocated in `a`, or NULL if the file is missing or unreadable. */
void *memory_file_read(const struct alloc_dir *d, const char *name, const struct schema *s,
                       struct arena *a);
void memory_file_remove(const struct alloc_dir *d, const char *name);
