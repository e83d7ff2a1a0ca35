// SPDX-License-Identifier: Apache-2.0
/* An image has its own user database, so the host knows the IDs behind a container's "USER[:GROUP]"
 * only if they are numbers or have conventional values. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

/* Each returns whether the ID is known. */
bool container_uid(const char *user, uid_t *ret);
bool container_gid(const char *user, gid_t *ret);
