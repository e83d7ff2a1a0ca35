// SPDX-License-Identifier: Apache-2.0
/* Field tables: ServiceRegistration.* and the services of a job or an allocation. */
#include "rpc/messages_table.h"

#define S struct services_upsert_args
static const struct field upsert_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &service_registration_schema),
};
SCHEMA(services_upsert_args_schema, "ServiceRegistrationUpsertRequest", upsert_fields);
#undef S

#define S struct service_id_args
static const struct field id_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
};
SCHEMA(service_id_args_schema, "ServiceRegistrationDeleteByIDRequest", id_fields);
#undef S

#define S struct services_of_node_args
static const struct field of_node_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
};
SCHEMA(services_of_node_args_schema, "ServiceRegistrationDeleteByNodeIDRequest", of_node_fields);
#undef S

#define S struct service_name_args
static const struct field name_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, name, "ServiceName", NULL, FT_STR, CHG_NONE),
    F(2, choose, "Choose", NULL, FT_STR, CHG_NONE),
};
SCHEMA(service_name_args_schema, "ServiceRegistrationByNameRequest", name_fields);
#undef S

#define S struct services_reply
static const struct field services_fields[] = {
    RPC_META_FIELDS,
    F(1, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &service_registration_schema),
};
SCHEMA(services_reply_schema, "ServiceRegistrationByNameResponse", services_fields);
#undef S

#define S struct service_stub
static const struct field stub_fields[] = {
    F(1, name, "ServiceName", NULL, FT_STR, CHG_NONE),
    F(2, tags, "Tags", NULL, FT_STRS, CHG_NONE, .flags = FF_THERE),
};
SCHEMA(service_stub_schema, "ServiceRegistrationStub", stub_fields);
#undef S

#define S struct namespace_services
static const struct field namespace_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(2, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &service_stub_schema),
};
SCHEMA(namespace_services_schema, "ServiceRegistrationListStub", namespace_fields);
#undef S

#define S struct services_reply
static const struct field list_fields[] = {
    RPC_META_FIELDS,
    F(1, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &namespace_services_schema),
};
SCHEMA(services_list_reply_schema, "ServiceRegistrationListResponse", list_fields);
#undef S
