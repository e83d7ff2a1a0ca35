// SPDX-License-Identifier: Apache-2.0
/* Keeps a set of services registered with the local Consul agent. The owner declares each service
 * with consul_register() and calls consul_sync_start() once the initial set is complete. After
 * that, a change is sent at once. Every 30 seconds the module also polls Consul's services and
 * checks, and repairs registrations that Consul has lost or others have changed. Consul may be
 * unreachable for any length of time. Everything runs on the event loop. */
#pragma once
#include "consul/consul.h"

struct consul_sync;

/* The callbacks may be NULL. */
struct consul_sync_options {
    /* Borrowed. Free it before consul_sync_free(), to cancel the pending requests. */
    struct consul *consul;
    /* After consul_sync_start(), other services whose ID has this prefix are deregistered, unless
     * `is_held` returns true for them. */
    const char *prefix;
    bool (*is_held)(void *user, const char *id);
    /* Called after each poll of Consul's checks, successful or not. */
    void (*polled)(void *user);
    /* Called when Consul has accepted the service, or the reason for its refusal has changed.
     * Refusals are logged only if this is NULL, because the IDs and errors of tasks may contain
     * secrets. */
    void (*responded)(void *user, const char *id);
    void *user;
    bool is_quiet; /* Suppresses the log messages about Consul's availability. */
};

/* Returns NULL if memory runs out. */
struct consul_sync *consul_sync_new(uv_loop_t *loop, const struct consul_sync_options *o);
/* The services stay registered. Accepts NULL and returns NULL. */
struct consul_sync *consul_sync_free(struct consul_sync *cs);

/* Registers a service with a body from consul/service.h. An unchanged body causes no request.
 * Returns 0 or -ENOMEM. */
int consul_register(struct consul_sync *cs, const char *id, struct str body);
void consul_deregister(struct consul_sync *cs, const char *id);
/* Call this when Consul has refused a result of one of the service's checks. The service is
 * registered again soon, which either repairs it or reports the reason. */
void consul_reregister(struct consul_sync *cs, const char *id);
/* Deregisters all services. Calls back when that is done, or after a second. */
void consul_deregister_all(struct consul_sync *cs, void (*done)(void *user), void *user);
/* Starts registering. Call this once all services that an earlier run of the agent may have
 * registered have been passed to consul_register(). Those that Consul still has are not registered
 * again. */
void consul_sync_start(struct consul_sync *cs);

/* Returns whether the last poll has succeeded. */
bool consul_is_available(const struct consul_sync *cs);
/* Returns why the last poll has failed, or NULL. */
const char *consul_poll_error(const struct consul_sync *cs);
/* Returns whether Consul is known to have the service as it was passed to consul_register(). */
bool consul_has_service(const struct consul_sync *cs, const char *id);
/* Returns why Consul has not accepted the service, or NULL. */
const char *consul_service_error(const struct consul_sync *cs, const char *id);
/* Returns the check as the last poll has listed it, or null. */
struct val consul_find_check(const struct consul_sync *cs, const char *id);
/* Polls the checks soon, but at most twice a second. */
void consul_poll_checks(struct consul_sync *cs);
/* Call this when a check is missing, since Consul may have lost its state. The next poll then
 * compares the services too, unless that was done within the last five seconds. */
void consul_compare_soon(struct consul_sync *cs);
