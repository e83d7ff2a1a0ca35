// SPDX-License-Identifier: Apache-2.0
/* Directories that others may have put links into. */
#pragma once

/* A directory below `base`, without following a link on the way. mode: O_PATH or O_RDONLY. -errno.
 */
int place_open(const char *base, const char *path, int mode);
