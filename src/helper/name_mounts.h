// SPDX-License-Identifier: Apache-2.0
/* When the host's /etc/hosts or /etc/resolv.conf is replaced, the kernel removes the mounts on the
 * old file from all namespaces. Tasks that share the host's /etc then get their own mounted again.
 */
#pragma once
#include <stdbool.h>

/* Lets an inotify descriptor watch the host's files. Call it again when links may have changed. */
void name_mounts_watch(int inotify);
/* Reads its events, and returns whether one of the files may have been replaced. */
bool name_mounts_are_affected(int inotify);
/* Serves the tasks below HELPER_NAME_FILES of `run_dir`. */
void name_mounts_restore(const char *run_dir);
