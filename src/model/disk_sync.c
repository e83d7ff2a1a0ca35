// SPDX-License-Identifier: Apache-2.0
#include "model/disk_sync.h"

#include "model/table.h"

#define B CHG_NONE

#define S struct instance_report
static const struct field instance_report_fields[] = {
    F(1, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(2, ns, "Namespace", NULL, FT_STR, B),
    F(3, job_id, "JobID", NULL, FT_STR, B),
    F(4, task_group, "TaskGroup", NULL, FT_STR, B),
    F(5, name, "Name", NULL, FT_STR, B),
    F(6, ns_index, "NamespaceIndex", NULL, FT_UINT, B),
    F(7, is_canary, "Canary", NULL, FT_BOOL, B),
    F(8, finished_job_index, "FinishedJobIndex", NULL, FT_UINT, B),
    F(9, disk_status, "DiskStatus", NULL, FT_INT, B),
    F(10, tasks, "Tasks", NULL, FT_STRS, B),
    F(11, generation, "Generation", NULL, FT_UINT, B),
    F(12, epoch, "Epoch", NULL, FT_UINT, B),
    F(13, is_in_use, "InUse", NULL, FT_BOOL, B),
    F(14, deletion, "Deletion", NULL, FT_STR, B),
    F(15, was_passed_over, "WasPassedOver", NULL, FT_BOOL, B),
};
SCHEMA(instance_report_schema, "InstanceReport", instance_report_fields);
#undef S

#define S struct disk_claim
static const struct field disk_claim_fields[] = {
    F(1, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(2, is_query, "Query", NULL, FT_BOOL, B),
    F(3, source, "Source", NULL, FT_UUID, B),
    F(4, loss, "Loss", NULL, FT_STR, B),
    F(5, is_source_gone, "SourceGone", NULL, FT_BOOL, B),
    F(6, is_takeover, "Takeover", NULL, FT_BOOL, B),
};
SCHEMA(disk_claim_schema, "DiskClaim", disk_claim_fields);
#undef S

#define S struct disk_order
static const struct field disk_order_fields[] = {
    F(1, action, "Action", NULL, FT_INT, B),
    F(2, source, "Source", NULL, FT_OBJ, B, .sub = &disk_schema),
    F(3, is_required, "Required", NULL, FT_BOOL, B),
    F(4, reason, "Reason", NULL, FT_STR, B),
    F(5, address, "Address", NULL, FT_STR, B),
    F(6, token, "Token", NULL, FT_STR, B),
    F(7, has_tls, "TLS", NULL, FT_BOOL, B),
    F(8, drain_deadline, "DrainDeadline", NULL, FT_INT, B),
    F(9, lost_id, "LostDiskID", NULL, FT_UUID, B),
    F(10, loss, "Loss", NULL, FT_STR, B),
};
SCHEMA(disk_order_schema, "DiskOrder", disk_order_fields);
#undef S
