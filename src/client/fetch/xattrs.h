// SPDX-License-Identifier: Apache-2.0
/* The extended attributes that move with a volume: POSIX ACLs and those of the "user" namespace.
 * Others, such as file capabilities and security labels, are neither sent nor accepted. ACL entries
 * for the user and group of tasks get the IDs that these have on the other node.
 *
 * `fd` may have been opened with O_PATH, and must not be a link. Both functions return 0 or a
 * negative errno. */
#pragma once

struct archive_entry;
struct pack_owner;

/* Adds the file's attributes to the entry, in an order that does not depend on the file system. */
int xattrs_pack(int fd, const struct pack_owner *tasks, struct archive_entry *e);
/* Gives the file exactly the entry's attributes, which also removes an ACL that it has inherited.
 */
int xattrs_restore(int fd, const struct pack_owner *tasks, struct archive_entry *e);
