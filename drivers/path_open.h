// SPDX-License-Identifier: Apache-2.0
/* Opens paths in which a task may have put symbolic links. The kernel follows up to 40 links with
 * 2,000 names each, which takes milliseconds for one path. These functions limit that work, so they
 * can be used on the event loop. */
#pragma once
#include <linux/openat2.h>
#include <sys/stat.h>

/* This limits the names of a path that has links or "..", together with those in its links. */
#define PATH_NAMES_MAX 100

/* Works like openat2(). Returns a descriptor or a negative errno, which is -ELOOP beyond the limit.
 * A link of /proc is followed by its text. */
int path_open(int dir, const char *path, struct open_how how);
/* Works like stat(). Returns 0 or a negative errno. */
int path_stat(const char *path, struct stat *ret);
