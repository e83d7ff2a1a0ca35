// SPDX-License-Identifier: Apache-2.0
/* The extended attributes that move with a volume: POSIX ACLs and those of the "user" namespace.
 * Others, such as file capabilities and security labels, are neither sent nor accepted. ACL entries
 * for the user and group of tasks get the IDs that these have on the other node.
 *
 * `fd` may have been opened with O_PATH, and must not be a link. Errors are returned as a
 * negative errno. */
#pragma once
#include <stdbool.h>

struct archive_entry;
struct pack_literal;
struct pack_owner;

/* Notes the ACL entries of an arriving file that have an ID of `tasks` by coincidence. Returns
 * whether there are any. */
bool xattrs_find_literal(struct archive_entry *e, const struct pack_owner *tasks,
                         struct pack_literal *literal);

/* Adds the file's attributes to the entry, in an order that does not depend on the file system. */
int xattrs_pack(int fd, const struct pack_owner *tasks, const struct pack_literal *literal,
                struct archive_entry *e);
/* Gives the file exactly the entry's attributes, which also removes an ACL that it has inherited.
 */
int xattrs_restore(int fd, const struct pack_owner *tasks, struct archive_entry *e);
