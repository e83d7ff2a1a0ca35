// SPDX-License-Identifier: Apache-2.0
/* Keeps services registered with the local Consul agent. A change is sent at once. Every 30 seconds
 * the keeper lists Consul's services, and repairs what Consul has lost or others have changed.
 * Consul may be unreachable for any time. */
#pragma once
#include "consul/consul.h"

struct consul_keeper;

/* The callbacks may be NULL. */
struct consul_keeper_options {
    struct consul *consul; /* It is borrowed, and must be freed before the keeper. */
    /* After consul_settle(), other services whose ID has this prefix are deregistered, unless
     * `is_held` returns true for them. */
    const char *prefix;
    bool (*is_held)(void *user, const char *id);
    /* A poll of Consul's checks has succeeded or failed. */
    void (*polled)(void *user);
    /* Consul has accepted the service, or the reason for its refusal has changed. Refusals are
     * logged only if this is NULL, because the IDs and errors of tasks may contain secrets. */
    void (*responded)(void *user, const char *id);
    void *user;
    bool is_quiet; /* Somebody else reports when Consul is unavailable. */
};

/* Returns NULL when memory is short. */
struct consul_keeper *consul_keeper_new(uv_loop_t *loop, const struct consul_keeper_options *o);
/* The services stay registered. Accepts NULL and returns NULL. */
struct consul_keeper *consul_keeper_free(struct consul_keeper *k);

/* Registers a service with a body from consul/service.h. An unchanged body causes no request.
 * Returns 0 or -ENOMEM. */
int consul_keep(struct consul_keeper *k, const char *id, struct str body);
void consul_drop(struct consul_keeper *k, const char *id);
/* Consul has refused a result of one of its checks. The service is registered again soon, which
 * repairs it or reports the reason. */
void consul_doubt_service(struct consul_keeper *k, const char *id);
/* Deregisters all services. Calls back when that is done, or after a second. */
void consul_drop_all(struct consul_keeper *k, void (*gone)(void *user), void *user);
/* Declares that the services which an earlier agent may have registered have all been passed to
 * consul_keep(). Those that Consul still has are not registered again. */
void consul_settle(struct consul_keeper *k);

/* Returns whether the last poll has succeeded. */
bool consul_is_there(const struct consul_keeper *k);
/* Returns why the last poll has failed, or NULL. */
const char *consul_poll_error(const struct consul_keeper *k);
/* Returns whether Consul is known to have the service as it was passed to consul_keep(). */
bool consul_has_service(const struct consul_keeper *k, const char *id);
/* Returns why Consul has not accepted the service, or NULL. */
const char *consul_service_error(const struct consul_keeper *k, const char *id);
/* Returns the check as the last poll has listed it, or null. */
struct val consul_find_check(const struct consul_keeper *k, const char *id);
/* Polls the checks soon, but at most twice a second. */
void consul_poll_checks(struct consul_keeper *k);
/* A check is missing, so Consul may have lost its state. The next poll lists the services too,
 * unless that was done within the last five seconds. */
void consul_compare_soon(struct consul_keeper *k);
