// SPDX-License-Identifier: Apache-2.0
/* Tracks the current directory of a tree walk and its ancestors, at any depth (see tree_walk.h).
 * All functions block.
 *
 * Keeping every ancestor open could exhaust the descriptors, and in a bind mount each lookup of
 * ".." takes time in proportion to the depth. The stack therefore keeps only some ancestors open,
 * two for each doubling of the distance, and reopens the others by name. */
#pragma once
#include <sys/types.h>

#include "base/vec.h"

struct dir_level {
    char *name;
    int fd; /* -1 while the level is closed. */
    dev_t device;
    ino_t inode;
};

/* The caller sets `root`, which is borrowed, and pushes "." first. */
struct dir_stack {
    int root;
    VEC(struct dir_level) levels;
};

/* Enters a subdirectory without following links. Returns -EBUSY for a mount point. After an error
 * the stack is unchanged. */
int dir_stack_push(struct dir_stack *s, const char *name);
/* Returns to the parent directory. Fails with -ESTALE if that has been moved, after which the stack
 * can only be freed. */
int dir_stack_pop(struct dir_stack *s);
/* Returns a borrowed descriptor of the current directory. */
int dir_stack_top(const struct dir_stack *s);
void dir_stack_free(struct dir_stack *s);
