// SPDX-License-Identifier: Apache-2.0
/* Runs the health checks of this node's services. A service has its checks for as long as it is
 * registered. The results determine service health, deployment health and check_restart. Consul
 * runs most checks of its own services, and their results are polled from it.
 *
 * The client owns one `struct checks` and calls checks_update() whenever an allocation or one of
 * its tasks has changed (allocs_ops.reconciled). Call all functions on the event loop. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "client/check/check_rules.h"
#include "client/service/alloc_services.h"

struct checks;
struct consul_sync;

/* Returns NULL if memory is short. Nothing runs until there is a check. */
struct checks *checks_new(struct client_env *env);
/* Sets the manager of the Consul services, which is borrowed. Their checks are skipped unless
 * `is_present` says that the node has Consul. */
void checks_use_consul(struct checks *cs, struct consul_sync *k, bool is_present);
/* Applies the results once Consul's checks have been polled. */
void checks_consul_polled(struct checks *cs);
/* Sends Consul the results of the checks that this agent runs for service `id`. Call it when Consul
 * has accepted the service. */
void checks_consul_registered(const struct alloc_runner *ar, const char *id);
/* Call it after the last allocation has been freed. Accepts NULL and returns NULL. */
struct checks *checks_free(struct checks *cs);

/* Starts, updates and stops the allocation's checks to match its current state. */
void checks_update(struct checks *cs, struct alloc_runner *ar);
/* Stops and frees the allocation's checks. Call it before its tasks are freed. */
void checks_drop(struct alloc_runner *ar);

#define CHECKS_UNKNOWN ((nsec_t)-1)
/* Returns the wall-clock time since which the allocation's checks have let a deployment continue,
 * or 1 if it has no checks. Returns 0 if a check does not pass. Returns CHECKS_UNKNOWN if none is
 * known to fail, but a result or a registration is missing. */
nsec_t checks_passing_since(const struct alloc_runner *ar);
/* Returns the combined status of a service's checks. */
struct service_health checks_service_health(const struct alloc_runner *ar,
                                            const struct service_instance *is);
/* Writes the body of the request that registers a service and its checks in Consul
 * (consul/service.h). Returns 0 or -ENOMEM. */
int checks_consul_body(const struct alloc_runner *ar, const struct service_instance *is,
                       struct buf *out);
/* Fills `ret` with the latest check_result of each check by ID, for Nomad's API. Returns 0 or
 * -ENOMEM. */
int checks_results(const struct alloc_runner *ar, struct arena *a, struct omap *ret);
