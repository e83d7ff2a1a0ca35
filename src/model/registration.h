// SPDX-License-Identifier: Apache-2.0
/* Defines a service registration: one instance of a service in Nomad's native service discovery.
 * Clients register instances, and servers store and return them. A registration belongs to an
 * allocation and is deleted with it. */
#pragma once
#include "model/schema.h"

struct service_registration {
    const char *id, *name, *ns;
    struct uuid node_id, alloc_id;
    const char *datacenter, *job_id;
    struct strs tags;
    const char *address;
    int64_t port;       /* 0 if the service has no port. */
    const char *status; /* REGISTRATION_PASSING, REGISTRATION_CRITICAL, or "" without checks. */
    /* REGISTRATION_STARTING or REGISTRATION_RESTARTING if a critical instance should pass soon, or
     * "". */
    const char *phase;
    struct smap meta, tagged_addresses;
    uint64_t create_index, modify_index;
};
/* The maximum size of the key: the namespace and the ID, each with its terminator. */
enum { REGISTRATION_KEY_MAX = 480 };
#define REGISTRATION_PASSING "passing"
#define REGISTRATION_CRITICAL "critical"
/* No check of the instance has failed since its task first started. */
#define REGISTRATION_STARTING "starting"
/* The instance was passing, and its task is being restarted on purpose. */
#define REGISTRATION_RESTARTING "restarting"

extern const struct schema service_registration_schema;
