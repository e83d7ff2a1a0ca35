// SPDX-License-Identifier: Apache-2.0
/* Parses the output of `lvs`, and defines the names of our logical volumes, for the "lvm" backend.
 * All functions are pure, and their results are allocated in `a`. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "base/strs.h"
#include "base/uuid.h"

/* The `lvs` command line whose output lvm_list_read() parses. */
extern const char *const lvm_list_command[];
/* An LVM tag for a volume that may not have a file system yet. */
#define LVM_UNFINISHED "nomad-unfinished"

struct lvm_volume {
    const char *group, *name;
    const char *pool;     /* The thin pool that contains the volume, or "". */
    const char *path;     /* "group/name" */
    int64_t size, extent; /* In bytes. The size is a multiple of the extent size. */
    double full; /* A pool's usage in percent: that of its data or metadata, whichever is higher. */
    bool is_pool, active, unfinished;
};
struct lvm_list {
    const struct lvm_volume *items;
    size_t n;
};
/* Parses the output `out`. Returns -EBADMSG if it is malformed. */
int lvm_list_read(struct arena *a, struct str out, struct lvm_list *ret, struct err *err);
/* These two find a volume by its name or its "group/name", or return NULL. */
const struct lvm_volume *lvm_find(const struct lvm_list *l, const char *name);
const struct lvm_volume *lvm_find_path(const struct lvm_list *l, const char *path);

/* Returns a volume's LVM name, "nomad-<id>". The names of its snapshots and temporary copies begin
 * with it. */
const char *lvm_name(struct arena *a, const struct uuid *id);
/* Returns a snapshot's LVM name, escaping the characters and words that LVM refuses. Returns NULL
 * if the name is too long or memory is short. */
const char *lvm_snapshot_name(struct arena *a, const struct uuid *id, const char *snapshot);
/* Reverses lvm_snapshot_name(). Returns NULL if `name` is not a snapshot of this volume. */
const char *lvm_snapshot_of(struct arena *a, const struct uuid *id, const char *name);
/* Returns the name of the temporary copy that replaces the volume during a restore. */
const char *lvm_restored_name(struct arena *a, const struct uuid *id);
