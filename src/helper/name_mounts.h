// SPDX-License-Identifier: Apache-2.0
/* When the host's /etc/hosts or /etc/resolv.conf is replaced, the kernel removes the mounts on the
 * old file from all namespaces. Tasks that share the host's /etc then get their own mounted again.
 * A sandbox in which one of them is now a link that leads nowhere gets the host's file. */
#pragma once

/* Restores the mounts, from HELPER_NAME_FILES of `run_dir`, if the host's files have changed since
 * the last call. It lets the inotify descriptor watch them, but that misses a file whose directory
 * is missing, so call this periodically too. */
void name_mounts_update(const char *run_dir, int inotify);
