// SPDX-License-Identifier: Apache-2.0
/* What somebody may do: the policies of a token, or the rights of a task or node, compiled into one
 * immutable object that any thread may ask. */
#pragma once
#include "acl/rules.h"

struct objs;
struct acl; /* counted */

/* A task: it reads variables below nomad/jobs/JOB[/GROUP[/TASK]] and its namespace's services. */
struct acl_task {
    const char *ns, *job, *group, *task;
};

/* Denies win; of several names with `*` the closest counts, after the exact one. `task` NULL: the
 * caller is none. `known`: there is a token, and not just nobody's policy. NULL when memory is
 * short. */
struct acl *acl_new(const struct acl_rules *const *policies, size_t n, const struct acl_task *task,
                    bool known);
/* Likewise, of stored policies (acl_policy), which may be of later versions: what this one cannot
 * read says nothing. */
struct acl *acl_of_policies(const struct objs *policies, const struct acl_task *task, bool known);
struct acl *acl_ref(struct acl *a); /* NULL allowed in both */
struct acl *acl_unref(struct acl *a);
/* Always there; references to them are free. */
extern struct acl acl_management, acl_of_nodes, acl_of_nobody;

/* `ns` "*": in any namespace. `name`: path of a variable, name of a node pool or volume. */
bool acl_may(const struct acl *a, enum capability c, const char *ns, const char *name);
/* Returns whether any rule grants the capability, for whichever object. */
bool acl_may_anywhere(const struct acl *a, enum capability c);
bool acl_is_management(const struct acl *a);
