// SPDX-License-Identifier: Apache-2.0
/* Directories as an archive that is the same each time: what an allocation leaves to the one that
 * replaces it on another node. Entries are in the order of their names. After the archive comes the
 * SHA-256 of it in hexadecimal, which readers of tar do not look at. Whoever has unpacked it packs
 * his copy and compares: so content, modes, times and owners are known to be the same. */
#pragma once
#include <sys/types.h>

#include "base/err.h"
#include "base/hash.h"
#include "base/strs.h"
#include "base/buf.h"

enum { PACK_DIGEST_LEN = 64 };
/* The body of a response with status 500 begins with this if the sender could not pack its data. */
#define PACK_FAILURE "the node cannot pack the data"
/* That of a response with status 404 begins with this if the sender has deleted them. */
#define PACK_GONE PACK_FAILURE ": unknown allocation"
#define PACK_NO_BYTES INT64_MAX /* to skip: all but the digest */

/* The user of tasks has another number on each node; it travels as `nobody`, with this name. */
#define PACK_TASK_USER "nomad-task"
#define PACK_NOBODY 65534

struct pack_owner {
    uid_t uid;
    gid_t gid;
    /* The paths that have one of these IDs by coincidence, each with its pack_literal; or NULL. */
    const struct map *literal;
};
struct pack_literal {
    bool uid, gid;
    uint16_t acl_offsets[2][2]; /* The entry by [is default ACL][is group], or 0 for none. */
};

/* A volume is packed as a whole directory, and with its extended attributes (xattrs.h). */
static inline bool pack_is_volume(const struct strs *roots)
{
    return roots->n == 1 && streq(roots->items[0], ".");
}

struct pack;
/* roots: directories below `dir`, of which none is a link. Links are packed, never followed, and
 * what belongs to no disk (sockets, devices, other file systems) is left out. The first `skip`
 * bytes are not given out. A directory that is not there is left out, too. All is copied. NULL when
 * memory is short. */
struct pack *pack_new(int dir, const struct strs *roots, const struct pack_owner *tasks,
                      int64_t skip);
struct pack *pack_free(struct pack *p);
/* Adds some more of it, about a megabyte, perhaps nothing yet. 1: there is more; 0: that was all; a
 * negative errno. Blocks while the disk does. */
int pack_read(struct pack *p, struct buf *out, struct err *err);
/* What it has gone through, in bytes. */
int64_t pack_position(const struct pack *p);
/* The digest of all, without the bytes. */
int pack_digest(int dir, const struct strs *roots, const struct pack_owner *tasks,
                char ret[PACK_DIGEST_LEN + 1], struct err *err);
