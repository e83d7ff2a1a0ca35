// SPDX-License-Identifier: Apache-2.0
/* Where logical volumes are mounted: the volume itself, and its snapshots, to be read, in
 * <volumes_dir>/.snapshots/<id>/<name> as those of other makers are. As root. */
#pragma once
#include "client/volume/lvm_list.h"
#include "client/volume/maker.h"

/* Activates it, and makes the directory. What is mounted stays so. */
int lvm_mount(struct arena *a, const struct lvm_volume *v, const char *path, bool read_only,
              struct err *err);
/* And removes the directory. Gone is fine. */
int lvm_unmount(const char *path, struct err *err);

/* `o->snapshot`. */
int lvm_mount_snapshot(const struct maker_order *o, struct arena *a, const struct lvm_volume *v,
                       struct err *err);
int lvm_unmount_snapshot(const struct maker_order *o, struct arena *a, struct err *err);
/* All of the volume's that are in the list; one that cannot be mounted keeps nobody from work. */
void lvm_mount_snapshots(const struct maker_order *o, struct arena *a, const struct lvm_list *all);
int lvm_unmount_snapshots(const struct maker_order *o, struct arena *a, struct err *err);
