// SPDX-License-Identifier: Apache-2.0
/* Opens paths in which a task may have put symbolic links. The kernel follows up to 40 links of
 * 2,000 components each, which takes milliseconds for one path. These functions limit that work, so
 * they can be used on the event loop. */
#pragma once
#include <linux/openat2.h>
#include <sys/stat.h>

/* The most components in a path that has symbolic links or "..", including those of the links'
 * targets. */
#define PATH_NAMES_MAX 100

/* Works like openat2(). Returns a descriptor or a negative errno, which is -ELOOP beyond the limit.
 * A magic link in /proc is resolved by its text, like an ordinary link. */
int path_open(int dir, const char *path, struct open_how how);
/* Works like stat(). Returns 0 or a negative errno. */
int path_stat(const char *path, struct stat *ret);
