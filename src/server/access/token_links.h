// SPDX-License-Identifier: Apache-2.0
/* Resolves the links from ACL tokens to roles. A role can be deleted while tokens link to it,
 * because that only removes permissions. The stored token keeps the dangling link, which grants
 * nothing, and the API hides it. The functions are pure. */
#pragma once
#include "state/state.h"

/* Returns the token without links to deleted roles, and with the current names of the others. The
 * result borrows from `t` and `snap`. It is `t` itself if that is NULL or memory is short. */
struct acl_token *token_with_current_roles(struct arena *a, const struct snap *snap,
                                           const struct acl_token *t);

/* Removes from `update` the links to deleted roles that the stored token already has. */
void token_drop_deleted_roles(const struct snap *snap, struct acl_token *update,
                              const struct acl_token *stored);
