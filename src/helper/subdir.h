// SPDX-License-Identifier: Apache-2.0
/* Lets nomad-helper safely open directories in which tasks may have planted symbolic links. */
#pragma once

/* Opens the directory `path` below `base` without following any symbolic link in `path`. `mode` is
 * O_PATH or O_RDONLY. Returns the descriptor or a negative errno. */
int subdir_open(const char *base, const char *path, int mode);
