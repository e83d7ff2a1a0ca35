// SPDX-License-Identifier: Apache-2.0
/* One instance of a service, as the servers keep it and answer with it. It belongs to its
 * allocation and goes with it. */
#pragma once
#include "model/schema.h"

struct service_registration {
    const char *id, *name, *ns;
    struct uuid node_id, alloc_id;
    const char *datacenter, *job_id;
    struct strs tags;
    const char *address;
    int64_t port;       /* 0: none */
    const char *status; /* of its checks, REGISTRATION_...; "": it has none */
    const char *phase;  /* Why a critical instance is expected to pass soon, or "". */
    struct smap meta, tagged_addresses;
    uint64_t create_index, modify_index;
};
/* The most bytes that the servers index: the namespace and the ID, each with its terminator. */
enum { REGISTRATION_KEY_MAX = 480 };
#define REGISTRATION_PASSING "passing"
#define REGISTRATION_CRITICAL "critical"
/* No check of the instance has failed since its task first started. */
#define REGISTRATION_STARTING "starting"
/* The instance was passing, and its task is being restarted on purpose. */
#define REGISTRATION_RESTARTING "restarting"

extern const struct schema service_registration_schema;
