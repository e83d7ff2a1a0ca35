// SPDX-License-Identifier: Apache-2.0
/* The health checks of this node's allocations. Which there are follows from what the jobs say and
 * what runs: a service has its checks for as long as it is registered. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "client/check/check_rules.h"
#include "client/service/alloc_services.h"

struct checks;
struct consul_keeper;

/* NULL: memory. The loop gets nothing to do before there is a check. */
struct checks *checks_new(struct client_env *env);
/* Sets the borrowed keeper of the services with the provider "consul". Their checks are passed over
 * unless the node has a Consul. */
void checks_use_consul(struct checks *cs, struct consul_keeper *k, bool is_present);
/* The keeper's poll has ended. */
void checks_consul_polled(struct checks *cs);
/* Consul has accepted the service, and is sent the results of the checks that this agent runs. */
void checks_consul_registered(const struct alloc_runner *ar, const char *id);
/* After the last allocation has gone. Accepts NULL; returns NULL. */
struct checks *checks_free(struct checks *cs);

/* Something about the allocation may have changed. */
void checks_look(struct checks *cs, struct alloc_runner *ar);
/* Its tasks are about to be freed. */
void checks_drop(struct alloc_runner *ar);

/* Returns the time of the wall clock since which its services let a deployment continue, or 1 if it
 * has no checks. Returns 0 if a check does not pass. Returns CHECKS_UNKNOWN if none is known to
 * fail, but a result or a registration is missing. */
#define CHECKS_UNKNOWN ((nsec_t)-1)
nsec_t checks_passing_since(const struct alloc_runner *ar);
/* Returns what the checks of a service amount to. */
struct service_health checks_of_service(const struct alloc_runner *ar,
                                        const struct service_instance *is);
/* A service as Consul is to be told of it, with its checks (consul/service.h). -ENOMEM. */
int checks_consul_body(const struct alloc_runner *ar, const struct service_instance *is,
                       struct buf *out);
/* The last results as Nomad's API has them: id -> check_result of rpc/messages.h. -ENOMEM. */
int checks_results(const struct alloc_runner *ar, struct arena *a, struct omap *ret);
