// SPDX-License-Identifier: Apache-2.0
/* What `lvs` says of the machine's logical volumes, and how ours are named. Pure. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "base/strs.h"
#include "base/uuid.h"

/* Whose output it is. */
extern const char *const lvm_list_command[];
/* Its tag says that there may be no file system yet. */
#define LVM_UNFINISHED "nomad-unfinished"

struct lvm_volume {
    const char *group, *name;
    const char *pool;     /* that it is in; "": none */
    const char *path;     /* "group/name" */
    int64_t size, extent; /* bytes; sizes are whole extents */
    double full;          /* percent of a pool's data or metadata, whichever has less room */
    bool is_pool, active, unfinished;
};
struct lvm_list {
    const struct lvm_volume *items;
    size_t n;
};
/* -EBADMSG: that is no such list. */
int lvm_list_read(struct arena *a, struct str out, struct lvm_list *ret, struct err *err);
/* NULL: there is none. */
const struct lvm_volume *lvm_find(const struct lvm_list *l, const char *name);
const struct lvm_volume *lvm_find_path(const struct lvm_list *l, const char *path);

/* Of the volume itself: "nomad-<id>", with which the names of all that belongs to it begin. */
const char *lvm_name(struct arena *a, const struct uuid *id);
/* Of its snapshot, whose own name may have characters and words that LVM refuses. NULL: too long,
 * or memory. */
const char *lvm_snapshot_name(struct arena *a, const struct uuid *id, const char *snapshot);
/* The snapshot's own name again; NULL: that is no snapshot of this volume. */
const char *lvm_snapshot_of(struct arena *a, const struct uuid *id, const char *name);
/* Of what is to take its place. */
const char *lvm_restored_name(struct arena *a, const struct uuid *id);
