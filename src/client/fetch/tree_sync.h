// SPDX-License-Identifier: Apache-2.0
/* Updates an existing directory tree to match an archive, like `rsync --inplace --delete`.
 * Unchanged data is not rewritten, so a moved volume still shares it with its snapshots. The
 * fetcher process uses this on its working directory: it calls tree_sync_entry() and
 * tree_sync_set_attributes() for each entry, then tree_sync_finish(). */
#pragma once
#include "base/err.h"

struct archive;
struct archive_entry;
struct pack_owner;
struct tree_sync;

struct tree_sync *tree_sync_new(void);                 /* Returns NULL if memory is short. */
struct tree_sync *tree_sync_free(struct tree_sync *r); /* Accepts NULL and returns NULL. */
/* Call this before unpacking an entry. Returns 1 if an existing file has been updated in place, 0
 * if the caller must unpack the entry, or a negative errno. */
int tree_sync_entry(struct tree_sync *r, struct archive *in, struct archive_entry *e,
                    struct err *err);
/* Removes the files that were not in the archive. */
int tree_sync_finish(struct tree_sync *r, struct err *err);
/* Gives the file that was just unpacked the entry's extended attributes (xattrs.h). */
int tree_sync_set_attributes(struct archive_entry *e, const struct pack_owner *tasks,
                             struct err *err);
