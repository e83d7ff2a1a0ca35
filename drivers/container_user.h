// SPDX-License-Identifier: Apache-2.0
/* Derives numeric IDs from a container's "USER[:GROUP]" setting, so that the agent can give files
 * to that user. An image has its own user database, so the host knows an ID only if it is written
 * as a number or as root, nobody or nogroup. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

/* Each function returns true and sets `*ret` if the ID is known. */
bool container_uid(const char *user, uid_t *ret);
bool container_gid(const char *user, gid_t *ret);
