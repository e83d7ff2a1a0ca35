// SPDX-License-Identifier: Apache-2.0
/* The health checks of this node's allocations. Which there are follows from what the jobs say and
 * what runs: a task's service is checked while the task runs, the group's while any does. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "client/check/check_rules.h"
#include "client/service/instance.h"

struct checks;
struct consul_keeper;

/* NULL: memory. The loop gets nothing to do before there is a check. */
struct checks *checks_new(struct client_env *env);
/* Who runs the checks of services with the provider "consul"; NULL, as at first: nobody does, and
 * they have none. Borrowed. */
void checks_use_consul(struct checks *cs, struct consul_keeper *k);
/* Consul was asked for the checks of all these allocations. */
void checks_consul_looked(struct checks *cs, struct allocs *all);
/* After the last allocation has gone. Accepts NULL; returns NULL. */
struct checks *checks_free(struct checks *cs);

/* Something about the allocation may have changed. */
void checks_look(struct checks *cs, struct alloc_runner *ar);
/* Its tasks are about to be freed. */
void checks_drop(struct alloc_runner *ar);

/* Since when all its checks let a deployment go on (wall clock); 0: not now; 1: there are none. */
nsec_t checks_passing_since(const struct alloc_runner *ar);
/* How a service stands, by its instance's id: the worst of its checks, CHECK_PASSING without any.
 */
enum check_status checks_of_service(const struct alloc_runner *ar, const char *id);
/* A service as Consul is to be told of it, with its checks (consul/service.h). -ENOMEM. */
int checks_consul_body(const struct alloc_runner *ar, const struct service_instance *is,
                       struct buf *out);
/* The last results as Nomad's API has them: id -> check_result of rpc/messages.h. -ENOMEM. */
int checks_results(const struct alloc_runner *ar, struct arena *a, struct omap *ret);
