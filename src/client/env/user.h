// SPDX-License-Identifier: Apache-2.0
/* The user a task runs as. */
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

/* By name or number; NULL or "": root, with empty name and home. -ENOENT: no such user. It may
 * block for any time, so the event loop and the thread pool use client/env/user_cache.h instead. */
int user_find(const char *user, struct user_ids *ret, struct err *err);
/* Looks up a group by name. Returns -ENOENT if there is none. It blocks like user_find(). */
int group_find(const char *name, gid_t *ret);
/* Parses a numeric user or group ID. Returns -EINVAL for other text and beyond 32 bits. */
int user_id_parse(struct str text, uint32_t *ret);
/* Adds the user's groups, which the caller frees. It blocks like user_find(). */
int user_find_groups(struct user_ids *u);
/* Explains the error of a lookup, and returns it. */
int user_error(const char *user, int r, struct err *err);
bool user_is_among(const struct user_ids *u, const struct strs *names); /* or numbers */
/* The package creates this user for work that needs no rights. */
#define USER_OF_TASKS "nomad-task"
/* Writes the name of a namespace's user, which is the same on every node. Pure. */
#define USER_NAME_SIZE 32
#define USER_NAMESPACE_PREFIX "nomad-ns-"
void user_of_namespace(const char *ns, char ret[USER_NAME_SIZE]);
/* Returns the ID that a new user of that name gets if it is free. It depends only on the name and
 * the range, so that nodes usually agree on it. Pure. */
uid_t user_preferred_id(const char *name, uid_t min, uid_t max);
/* As a unit is to name them; that of nobody is a number, as systemd warns of the name each time it
 * reads the unit. buf holds it. */
const char *user_for_unit(const struct user_ids *u, char buf[16]);
/* -EPERM: the user, or a group it is in, is among those (ranges_have()). The groups must be known
 * if any are denied. */
int user_check(const struct user_ids *u, const char *denied_users, const char *denied_groups,
               struct err *err);
