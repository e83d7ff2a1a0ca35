// SPDX-License-Identifier: Apache-2.0
/* Opens the source directory of a volume so that it can be mounted into a task, without following
 * symbolic links that a task may have planted. */
#pragma once

/* Marks where the task-writable part of a path begins. In "/srv/./db", tasks can write to /srv, so
 * no symbolic link below /srv is followed. */
#define VOLUME_NOFOLLOW_MARK "/./"

/* Returns a close-on-exec O_PATH descriptor, or a negative errno. */
int volume_open(const char *path);
