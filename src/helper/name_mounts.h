// SPDX-License-Identifier: Apache-2.0
/* Restores the tasks' private /etc/hosts and /etc/resolv.conf. When the host replaces one of these
 * files, the kernel removes the mounts on the old file from all namespaces. nomad-helper then
 * mounts each task's own file again, for the tasks that share the host's /etc. A sandbox in which
 * the path has become a dangling symbolic link gets the host's file. */
#pragma once

/* Restores the mounts from HELPER_NAME_FILES in `run_dir` if the host's files have changed since
 * the last call, and adds watches for them to `inotify`. Call this when `inotify` is readable, and
 * also periodically, because a file whose directory is missing cannot be watched. */
void name_mounts_update(const char *run_dir, int inotify);
