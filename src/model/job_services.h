// SPDX-License-Identifier: Apache-2.0
/* Provides pure helpers for the `service` blocks of a job: finding out whether there are any, and
 * expanding their names. */
#pragma once
#include "model/job.h"

bool services_have_checks(const struct objs *services);
/* These two consider both the group's own services and those of its tasks. */
bool group_has_services(const struct task_group *g);
bool group_has_checks(const struct task_group *g);

/* A node has this attribute in place of "consul.version" if its Consul refuses to describe itself.
 */
#define CONSUL_DETECTED "consul.detected"
static inline bool attributes_have_consul(const struct smap *attributes)
{
    return smap_get(attributes, "consul.version") || smap_get(attributes, CONSUL_DETECTED);
}

/* Replaces ${JOB}, ${TASKGROUP}, ${TASK} and ${BASE} in the name of a service, and in the default
 * names of its checks. `t` is NULL for a service of the group. A name that would grow by more than
 * 1 KiB is left as it is. Returns 0 or -ENOMEM. */
int service_expand_name(struct arena *a, const struct job *j, const struct task_group *g,
                        const struct task *t, struct service *s);
/* Returns the name of a check that the job does not name, or NULL if memory is short. */
const char *service_default_check_name(struct arena *a, const char *service);
/* Returns the first Consul service of the group or its tasks, or NULL. */
const struct service *group_consul_service(const struct task_group *g);
