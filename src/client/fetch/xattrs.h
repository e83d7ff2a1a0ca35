// SPDX-License-Identifier: Apache-2.0
/* Packs and restores the extended attributes of a volume that moves to another node (pack.h): POSIX
 * ACLs and the "user" namespace. Others, such as file capabilities and security labels, are neither
 * sent nor accepted. ACL entries for the user and group that tasks run as (`tasks`) get the IDs
 * that these have on the receiving node.
 *
 * `fd` may have been opened with O_PATH, and must not be a link. The functions block, and return
 * errors as a negative errno. */
#pragma once
#include <stdbool.h>

struct archive_entry;
struct pack_literal;
struct pack_owner;

/* Finds the ACL entries of a received file that name another user or group whose ID happens to
 * equal that of `tasks`. Records them in `literal`, so that xattrs_pack() does not translate them.
 * Returns whether there are any. */
bool xattrs_find_literal(struct archive_entry *e, const struct pack_owner *tasks,
                         struct pack_literal *literal);

/* Adds the file's attributes to the entry, in an order that does not depend on the file system. */
int xattrs_pack(int fd, const struct pack_owner *tasks, const struct pack_literal *literal,
                struct archive_entry *e);
/* Gives the file exactly the entry's attributes, which also removes an ACL that it has inherited.
 */
int xattrs_restore(int fd, const struct pack_owner *tasks, struct archive_entry *e);
