// SPDX-License-Identifier: Apache-2.0
/* Decides whether a caller has an ACL capability. The policies of a token, or the implicit
 * permissions of a task or node, are compiled into one `struct acl`, which acl_may() then queries.
 * The object is immutable and reference-counted, so any thread may use it. */
#pragma once
#include "acl/rules.h"

struct objs;
struct acl;

/* A task's workload identity. Without any policy, a task may read its namespace's services and the
 * variables at nomad/jobs[/JOB[/GROUP[/TASK]]]. */
struct acl_task {
    const char *ns, *job, *group, *task;
};

/* Compiles parsed policies. A deny overrides grants for the same name. An exact name takes
 * precedence over wildcards, and among wildcards the closest match applies. `task` is NULL unless
 * the caller is a task. `known` is false for a caller without a token, who has only the anonymous
 * policy. Returns NULL if memory runs out. */
struct acl *acl_new(const struct acl_rules *const *policies, size_t n, const struct acl_task *task,
                    bool known);
/* Works like acl_new() on stored policies (acl_policy). Unknown keys, which a newer version may
 * have written, are ignored. If a policy cannot be parsed, the result grants nothing. */
struct acl *acl_of_policies(const struct objs *policies, const struct acl_task *task, bool known);
struct acl *acl_ref(struct acl *a); /* Both functions accept NULL. */
struct acl *acl_unref(struct acl *a);
/* The static ACLs of management tokens, of nodes and of callers without any permission. They need
 * no reference counting. */
extern struct acl acl_management, acl_of_nodes, acl_of_nobody;

/* Returns whether the ACL grants the capability. `ns` is the namespace, or "*" for at least one
 * namespace. `name` is the path of a variable, or the name of a node pool or host volume. */
bool acl_may(const struct acl *a, enum capability c, const char *ns, const char *name);
/* Returns whether any rule grants the capability, for whichever object. */
bool acl_may_anywhere(const struct acl *a, enum capability c);
bool acl_is_management(const struct acl *a);
