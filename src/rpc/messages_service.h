// SPDX-License-Identifier: Apache-2.0
/* The RPC messages for service registrations. */
#pragma once
#include "rpc/messages.h"

struct services_upsert_args {
    struct rpc_common c;
    struct objs services; /* service_registration */
};
struct service_id_args {
    struct rpc_common c;
    const char *id;
};
struct services_of_node_args {
    struct rpc_common c;
    struct uuid node_id;
};
struct service_name_args {
    struct rpc_common c;
    const char *name;
    const char *choose; /* "2|key"; "": all */
};
struct service_stub {
    const char *name;
    struct strs tags; /* of all its instances */
};
struct namespace_services {
    const char *ns;
    struct objs services; /* service_stub */
};
struct services_reply {
    struct rpc_meta m;
    struct objs services; /* service_registration; of a list: namespace_services */
};

extern const struct schema services_upsert_args_schema, service_id_args_schema,
    services_of_node_args_schema, service_name_args_schema, services_reply_schema,
    service_stub_schema, namespace_services_schema, services_list_reply_schema;
