// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_service.h"

#include "rpc/messages_table.h"

#define S struct services_upsert_args
MESSAGE(services_upsert_args_schema, "ServiceRegistrationUpsertRequest", RPC_COMMON_FIELDS,
        F(1, services, "Services", NULL, FT_OBJS, CHG_NONE, .max_items = NODE_BATCH_MAX,
          .sub = &service_registration_schema));
#undef S

#define S struct service_id_args
MESSAGE(service_id_args_schema, "ServiceRegistrationDeleteByIDRequest", RPC_COMMON_FIELDS,
        F(1, id, "ID", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct services_of_node_args
MESSAGE(services_of_node_args_schema, "ServiceRegistrationDeleteByNodeIDRequest", RPC_COMMON_FIELDS,
        F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct service_name_args
MESSAGE(service_name_args_schema, "ServiceRegistrationByNameRequest", RPC_COMMON_FIELDS,
        F(1, name, "ServiceName", NULL, FT_STR, CHG_NONE),
        F(2, choose, "Choose", NULL, FT_STR, CHG_NONE),
        F(3, critical, "Critical", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct services_reply
MESSAGE(services_reply_schema, "ServiceRegistrationByNameResponse", RPC_META_FIELDS,
        F(1, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &service_registration_schema));
#undef S

#define S struct service_stub
MESSAGE(service_stub_schema, "ServiceRegistrationStub",
        F(1, name, "ServiceName", NULL, FT_STR, CHG_NONE),
        F(2, tags, "Tags", NULL, FT_STRS, CHG_NONE, .flags = FF_THERE));
#undef S

#define S struct namespace_services
MESSAGE(namespace_services_schema, "ServiceRegistrationListStub",
        F(1, ns, "Namespace", NULL, FT_STR, CHG_NONE),
        F(2, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &service_stub_schema));
#undef S

#define S struct services_reply
MESSAGE(services_list_reply_schema, "ServiceRegistrationListResponse", RPC_META_FIELDS,
        F(1, services, "Services", NULL, FT_OBJS, CHG_NONE, .sub = &namespace_services_schema));
#undef S
