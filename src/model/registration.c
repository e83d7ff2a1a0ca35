// SPDX-License-Identifier: Apache-2.0
#include "model/registration.h"

#include "model/table.h"

#define B CHG_NONE

#define S struct service_registration
static const struct field registration_fields[] = {
    F(1, id, "ID", NULL, FT_STR, B),
    F(2, name, "ServiceName", NULL, FT_STR, B),
    F(3, ns, "Namespace", NULL, FT_STR, B, .def = "default"),
    F(4, node_id, "NodeID", NULL, FT_UUID, B),
    F(5, datacenter, "Datacenter", NULL, FT_STR, B),
    F(6, job_id, "JobID", NULL, FT_STR, B),
    F(7, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(8, tags, "Tags", NULL, FT_STRS, B, .flags = FF_THERE),
    F(9, address, "Address", NULL, FT_STR, B),
    F(10, port, "Port", NULL, FT_INT, B),
    F(11, status, "Status", NULL, FT_STR, B, .flags = FF_OMIT),
    F(12, meta, "Meta", NULL, FT_SMAP, B, .flags = FF_OMIT),
    F(13, tagged_addresses, "TaggedAddresses", NULL, FT_SMAP, B, .flags = FF_OMIT),
    F(14, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(15, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(16, phase, "Phase", NULL, FT_STR, B, .flags = FF_OMIT),
};
SCHEMA(service_registration_schema, "ServiceRegistration", registration_fields);
#undef S
