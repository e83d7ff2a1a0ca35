// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of native service discovery, with which clients register
 * service instances (model/registration.h) and callers look them up. */
#pragma once
#include "rpc/messages.h"

/* The request of ServiceRegistration.Upsert. */
struct services_upsert_args {
    struct rpc_common c;
    struct objs services; /* service_registration */
};
/* The request of ServiceRegistration.DeleteByID. */
struct service_id_args {
    struct rpc_common c;
    const char *id;
};
/* The request of ServiceRegistration.DeleteByNodeID. */
struct services_of_node_args {
    struct rpc_common c;
    struct uuid node_id;
};
/* The request of ServiceRegistration.GetService. */
struct service_name_args {
    struct rpc_common c;
    const char *name;
    const char *choose; /* "2|key" selects two instances by hashing the key; "" selects all. */
    /* This says what happens to critical instances. They are included if it is empty, because DNS
     * and templates need to see them. */
    const char *critical;
};
#define CRITICAL_INCLUDE "include"
#define CRITICAL_OMIT "omit"
#define CRITICAL_DEFAULT "default" /* server.omit_critical_services decides. */
struct service_stub {
    const char *name;
    struct strs tags; /* The tags of all instances. */
};
struct namespace_services {
    const char *ns;
    struct objs services; /* service_stub */
};
/* The response of ServiceRegistration.List and GetService, Alloc.GetServiceRegistrations and
 * Job.GetServiceRegistrations. */
struct services_reply {
    struct rpc_meta m;
    struct objs services; /* namespace_services for List, otherwise service_registration */
};

extern const struct schema services_upsert_args_schema, service_id_args_schema,
    services_of_node_args_schema, service_name_args_schema, services_reply_schema,
    service_stub_schema, namespace_services_schema, services_list_reply_schema;
