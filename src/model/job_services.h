// SPDX-License-Identifier: Apache-2.0
/* Whether a group has services, or checks of them: its own and its tasks'. */
#pragma once
#include "model/job.h"

bool services_have_checks(const struct objs *services);
bool group_has_services(const struct task_group *g);
bool group_has_checks(const struct task_group *g);

/* A node has this attribute in place of "consul.version" if its Consul refuses to describe itself.
 */
#define CONSUL_DETECTED "consul.detected"
