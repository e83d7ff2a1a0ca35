// SPDX-License-Identifier: Apache-2.0
/* Packs directories into a reproducible tar archive, to migrate an ephemeral disk or a volume to
 * another node. Entries are sorted by name. The archive is followed by its SHA-256 in hexadecimal,
 * which tar readers ignore. The receiver packs its unpacked copy and compares the digests, which
 * verifies content, modes, times and owners.
 *
 * The sender calls pack_new(), then pack_read() on the thread pool until it returns 0. */
#pragma once
#include <sys/stat.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/hash.h"
#include "base/strs.h"
#include "base/buf.h"

enum { PACK_DIGEST_LEN = 64 };
/* The body of a response with status 500 begins with this if the sender could not pack its data. */
#define PACK_FAILURE "the node cannot pack the data"
/* The body of a response with status 404 begins with this if the sender has deleted the data. */
#define PACK_GONE PACK_FAILURE ": unknown allocation"
#define PACK_NO_BYTES INT64_MAX /* A value for `skip` that outputs only the digest. */

/* The user that tasks run as has different IDs on each node. In the archive it has this name and
 * the IDs of `nobody`. */
#define PACK_TASK_USER "nomad-task"
#define PACK_NOBODY 65534

/* The IDs of the tasks' user on this node, which packing translates to PACK_TASK_USER. */
struct pack_owner {
    uid_t uid;
    gid_t gid;
    /* Maps paths to their pack_literal, or is NULL. It lists the received files that belonged to
     * another user on the sending node, whose ID happens to equal `uid` or `gid` here. */
    const struct map *literal;
};
/* Marks the IDs of one file that must not be translated. */
struct pack_literal {
    bool uid, gid;
    uint16_t acl_offsets[2][2]; /* The ACL entry's offset by [is default ACL][is group], or 0. */
};

/* Returns whether `roots` describes a volume, which is packed as a whole and with its extended
 * attributes (xattrs.h). */
static inline bool pack_is_volume(const struct strs *roots)
{
    return roots->n == 1 && streq(roots->items[0], ".");
}

struct pack;
/* Prepares to pack `roots`, which are directories below `dir` and not links. Missing roots,
 * sockets, devices and other file systems are left out. Links are packed, never followed. The first
 * `skip` bytes are omitted from the output, to resume a transfer. The arguments are copied, except
 * for `tasks->literal`. Returns NULL if memory is short. */
struct pack *pack_new(int dir, const struct strs *roots, const struct pack_owner *tasks,
                      int64_t skip);
struct pack *pack_free(struct pack *p);
/* Packs about another megabyte and appends it to `out`, unless it is skipped. Returns 1 if there is
 * more, 0 at the end, or a negative errno. It blocks on disk I/O. */
int pack_read(struct pack *p, struct buf *out, struct err *err);
/* Returns the number of bytes packed so far, including skipped ones. */
int64_t pack_position(const struct pack *p);
/* Estimates how many bytes of the archive a directory entry takes. */
int64_t pack_entry_size(const struct stat *st);
/* Computes the archive's digest without outputting the archive. */
int pack_digest(int dir, const struct strs *roots, const struct pack_owner *tasks,
                char ret[PACK_DIGEST_LEN + 1], struct err *err);
