// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_instance.h"

#include "rpc/list_limits.h"
#include "rpc/messages_table.h"

#define B CHG_NONE

#define S struct instance_sync_args
MESSAGE(instance_sync_args_schema, "InstanceSyncRequest", RPC_COMMON_FIELDS,
        F(1, sync.node_id, "NodeID", NULL, FT_UUID, B),
        F(2, sync.reports, "Reports", NULL, FT_OBJS, B, .max_items = NESTED_OBJECTS_MAX,
          .sub = &instance_report_schema),
        F(3, sync.is_complete, "Complete", NULL, FT_BOOL, B),
        F(4, sync.claim, "Claim", NULL, FT_OBJ, B, .sub = &disk_claim_schema));
#undef S

#define S struct instance_sync_reply
MESSAGE(instance_sync_reply_schema, "InstanceSyncResponse", RPC_META_FIELDS,
        F(1, epoch, "Epoch", NULL, FT_UINT, B), F(2, statuses, "Statuses", NULL, FT_INTS, B),
        F(3, order, "Order", NULL, FT_OBJ, B, .sub = &disk_order_schema));
#undef S

#define S struct instances_reply
MESSAGE(instances_reply_schema, "JobInstancesResponse", RPC_META_FIELDS,
        F(1, instances, "Instances", NULL, FT_OBJS, B, .sub = &instance_schema));
#undef S

#define S struct disk_args
MESSAGE(disk_args_schema, "JobDiskRequest", RPC_COMMON_FIELDS,
        F(1, job_id, "JobID", NULL, FT_STR, B), F(2, disk_id, "DiskID", NULL, FT_UUID, B),
        F(3, deletes, "Delete", NULL, FT_BOOL, B));
#undef S
