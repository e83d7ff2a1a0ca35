// SPDX-License-Identifier: Apache-2.0
/* A directory becomes what an archive has, where it was something like it before: what is the same
 * is not written again, so that snapshots taken in between share it, and what the archive does not
 * have goes. For the working directory. */
#pragma once
#include "base/err.h"

struct archive;
struct archive_entry;
struct pack_owner;
struct renewal;

struct renewal *renewal_new(void);               /* NULL: memory is short */
struct renewal *renewal_free(struct renewal *r); /* accepts NULL, returns it */
/* Of each entry, before it is unpacked. 1: it is done; 0: it is still to be; or -errno. */
int renewal_entry(struct renewal *r, struct archive *in, struct archive_entry *e, struct err *err);
/* Removes what no entry has named. */
int renewal_finish(struct renewal *r, struct err *err);
/* Gives the file that was just unpacked the entry's extended attributes (xattrs.h). */
int renewal_set_attributes(struct archive_entry *e, const struct pack_owner *tasks,
                           struct err *err);
