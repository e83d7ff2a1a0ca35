// SPDX-License-Identifier: Apache-2.0
/* Mounts and unmounts logical volumes for the "lvm" backend. Snapshots are mounted read-only at
 * <volumes_dir>/.snapshots/<id>/<name>, where the other backends keep theirs. The functions block
 * and run as root in the backend's unit (backend_unit.h). */
#pragma once
#include "client/volume/lvm_list.h"
#include "client/volume/backend.h"

/* Creates the mount point, activates the volume and mounts it. Does nothing if `path` is mounted
 * already. */
int lvm_mount(struct arena *a, const struct lvm_volume *v, const char *path, bool read_only,
              struct err *err);
/* Unmounts `path` and removes the mount point. A missing one is not an error. */
int lvm_unmount(const char *path, struct err *err);

/* Mounts `v` as the snapshot that the request names. */
int lvm_mount_snapshot(const struct backend_request *req, struct arena *a,
                       const struct lvm_volume *v, struct err *err);
int lvm_unmount_snapshot(const struct backend_request *req, struct arena *a, struct err *err);
/* Mounts all of the volume's snapshots that are in `all`. Failures are only logged. */
void lvm_mount_snapshots(const struct backend_request *req, struct arena *a,
                         const struct lvm_list *all);
int lvm_unmount_snapshots(const struct backend_request *req, struct arena *a, struct err *err);
bool lvm_is_mounted(const char *path);
