// SPDX-License-Identifier: Apache-2.0
/* Looks up and checks the Unix users that tasks run as. Lookups go through NSS and may block
 * indefinitely, so the event loop and the thread pool use client/env/user_cache.h instead. The
 * other functions are pure. */
#pragma once
#include <sys/types.h>

#include "base/err.h"
#include "model/schema.h"

struct user_ids {
    uid_t uid;
    gid_t gid;
    char name[64], home[256];
    gid_t *groups; /* NULL unless user_find_groups() has been called. */
    size_t n_groups;
};

/* Looks up a user by name or numeric ID, and blocks. NULL or "" yields root, with an empty name and
 * home. Returns -ENOENT if there is no such user. */
int user_find(const char *user, struct user_ids *ret, struct err *err);
/* Looks up a group by name. Returns -ENOENT if there is none. It blocks like user_find(). */
int group_find(const char *name, gid_t *ret);
/* Parses a numeric user or group ID. Returns -EINVAL for other text and beyond 32 bits. */
int user_id_parse(struct str text, uint32_t *ret);
/* Looks up `u->groups`, which the caller frees. It blocks like user_find(). */
int user_find_groups(struct user_ids *u);
/* Describes the lookup error `r` in `err`, and returns `r`. */
int user_error(const char *user, int r, struct err *err);
/* Returns whether `names` contains the user's name or numeric ID. */
bool user_is_listed(const struct user_ids *u, const struct strs *names);
/* The package creates this user for unprivileged work. */
#define USER_OF_TASKS "nomad-task"
#define USER_NAME_SIZE 32
#define USER_NAMESPACE_PREFIX "nomad-ns-"
/* Writes the name of the Unix user for a Nomad namespace. It is the same on every node. */
void user_of_namespace(const char *ns, char ret[USER_NAME_SIZE]);
/* Returns the ID that a new user of that name gets if it is free. It depends only on the name and
 * the range, so that nodes usually agree on it. */
uid_t user_preferred_id(const char *name, uid_t min, uid_t max);
/* Returns the value for a unit's User= setting. This is the user's name, except for "nobody", about
 * which systemd warns whenever it reads the unit. Its numeric ID is written to `buf` and returned
 * instead. */
const char *user_for_unit(const struct user_ids *u, char buf[16]);
/* Returns -EPERM if the user or one of its groups is in the denied ID ranges (see ranges_have()).
 * If any groups are denied, `u->groups` must have been looked up. */
int user_check(const struct user_ids *u, const char *denied_users, const char *denied_groups,
               struct err *err);
