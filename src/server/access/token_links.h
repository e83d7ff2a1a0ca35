// SPDX-License-Identifier: Apache-2.0
/* A token never prevents the deletion of a role, because that deletion takes rights away. The
 * stored token keeps its link, which grants nothing, and callers see the links as they resolve
 * today. */
#pragma once
#include "state/state.h"

/* Returns the token without links to deleted roles, and with the current names of the others. The
 * result borrows from `t` and `snap`. It is `t` itself if that is NULL or memory is short. */
struct acl_token *token_with_current_roles(struct arena *a, const struct snap *snap,
                                           const struct acl_token *t);

/* Removes those links from an update that the stored token has to a deleted role. */
void token_drop_deleted_roles(const struct snap *snap, struct acl_token *update,
                              const struct acl_token *stored);
