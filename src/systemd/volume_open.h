// SPDX-License-Identifier: Apache-2.0
/* The directory of a volume, for whoever mounts it into a task. */
#pragma once

/* In a path like "/srv/./db" tasks can write to /srv: from there on, no link is followed. */
#define VOLUME_TRAP "/./"

/* O_PATH, close-on-exec; or a negative errno. */
int volume_open(const char *path);
