// SPDX-License-Identifier: Apache-2.0
/* Without ACLs a task reads any variable, and with them only those of its own job. Before `nomad
 * setup` enables ACLs, it therefore derives a policy for each job that reads other variables. This
 * is pure. */
#pragma once
#include "model/access.h"
#include "model/job.h"

/* Returns a policy in `a` that lets the job read the variables which its templates and `secret`
 * blocks name, or NULL if it needs none. If a path is computed, or a template comes from a file,
 * the policy covers the job's whole namespace. */
struct acl_policy *setup_policy_for_job(struct arena *a, const struct job *j);
