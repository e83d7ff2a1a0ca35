// SPDX-License-Identifier: Apache-2.0
/* The path from the root of a walk to its current directory, at any depth.
 *
 * A descriptor for each level could exhaust them, and in a bind mount each lookup of ".." takes
 * time in proportion to the depth. So the stack keeps fewer descriptors the further up they are,
 * two for each doubling of the distance, and reopens the levels in between by their names. */
#pragma once
#include <sys/types.h>

#include "base/vec.h"

struct dir_level {
    char *name;
    int fd; /* It is -1 while the level is closed. */
    dev_t device;
    ino_t inode;
};

/* The caller sets `root`, which is borrowed, and pushes "." first. */
struct dir_stack {
    int root;
    VEC(struct dir_level) levels;
};

/* Enters a subdirectory, but no link. Returns -EBUSY for a mount. An error changes nothing. */
int dir_stack_push(struct dir_stack *s, const char *name);
/* Returns to the parent. After -ESTALE, which says that it has moved, the stack must be freed. */
int dir_stack_pop(struct dir_stack *s);
/* Returns a borrowed descriptor of the current directory. */
int dir_stack_top(const struct dir_stack *s);
void dir_stack_free(struct dir_stack *s);
