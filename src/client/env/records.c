// SPDX-License-Identifier: Apache-2.0
#include "client/env/records.h"

#include <errno.h>

#include "model/table.h"
#include "model/usage.h"

#define N CHG_NONE

#define S struct token_record
static const struct field token_record_fields[] = {
    F(1, name, "Name", NULL, FT_STR, N),
    F(2, jwt, "JWT", NULL, FT_STR, N, .flags = FF_SECRET),
    F(3, since, "Since", NULL, FT_TIME, N),
    F(4, until, "Until", NULL, FT_TIME, N),
    F(5, is_due, "IsDue", NULL, FT_BOOL, N),
    F(6, is_final, "IsFinal", NULL, FT_BOOL, N),
    F(7, is_unannounced, "IsUnannounced", NULL, FT_BOOL, N),
    F(8, granted, "Granted", NULL, FT_INT, N),
};
SCHEMA(token_record_schema, "TokenRecord", token_record_fields);
#undef S

#define S struct user_record
static const struct field user_record_fields[] = {
    F(1, name, "Name", NULL, FT_STR, N),
    F(2, home, "Home", NULL, FT_STR, N),
    F(3, uid, "UID", NULL, FT_INT, N),
    F(4, gid, "GID", NULL, FT_INT, N),
};
SCHEMA(user_record_schema, "UserRecord", user_record_fields);
#undef S

#define S struct task_record
static const struct field task_record_fields[] = {
    F(1, name, "Name", NULL, FT_STR, N),
    F(2, state, "State", NULL, FT_OBJ, N, .sub = &task_state_schema),
    F(3, fsm_state, "FsmState", NULL, FT_INT, N),
    F(4, restart_count, "RestartCount", NULL, FT_INT, N),
    F(5, restart_interval_start, "RestartIntervalStart", NULL, FT_TIME, N),
    F(6, killed, "Killed", NULL, FT_BOOL, N),
    F(7, triggered, "Triggered", NULL, FT_BOOL, N),
    F(8, setup_done, "SetupDone", NULL, FT_BOOL, N),
    F(9, stop_requested, "StopRequested", NULL, FT_BOOL, N),
    F(10, unit, "Unit", NULL, FT_STR, N),
    F(11, invocation_id, "InvocationID", NULL, FT_BYTES, N),
    /* Tag 12 is retired; it held the IDs of log streams. */
    F(13, rerun, "Rerun", NULL, FT_BOOL, N),
    F(14, restart_next, "RestartNext", NULL, FT_TIME, N),
    F(15, restart_due, "RestartDue", NULL, FT_INT, N),
    F(16, tokens, "Tokens", NULL, FT_OBJS, N, .sub = &token_record_schema),
    F(17, templates, "Templates", NULL, FT_INTS, N),
    F(24, user, "User", NULL, FT_OBJ, N, .sub = &user_record_schema),
    F(25, stop_at, "StopAt", NULL, FT_TIME, N),
    F(26, withdraws_group_services, "WithdrawsGroupServices", NULL, FT_BOOL, N),
    F(27, keeps_services, "KeepsServices", NULL, FT_BOOL, N),
    F(28, was_triggered, "WasTriggered", NULL, FT_BOOL, N),
    F(29, leased_templates, "LeasedTemplates", NULL, FT_INT, N),
    F(30, meter, "Meter", NULL, FT_OBJ, N, .sub = &usage_meter_schema),
    F(31, was_told_to_end, "WasToldToEnd", NULL, FT_BOOL, N),
};
SCHEMA(task_record_schema, "TaskRecord", task_record_fields);
#undef S

#define S struct disk_record
static const struct field disk_record_fields[] = {
    F(1, status, "Status", NULL, FT_INT, N),
    F(2, generation, "Generation", NULL, FT_UINT, N),
    F(3, epoch, "Epoch", NULL, FT_UINT, N),
    F(4, source, "Source", NULL, FT_UUID, N),
    F(5, skips_source, "SkipsSource", NULL, FT_BOOL, N),
    F(6, was_passed_over, "WasPassedOver", NULL, FT_BOOL, N),
};
SCHEMA(disk_record_schema, "DiskRecord", disk_record_fields);
#undef S

#define S struct alloc_record
static const struct field alloc_record_fields[] = {
    F(1, alloc, "Alloc", NULL, FT_OBJ, N, .sub = &allocation_schema),
    F(2, job, "Job", NULL, FT_OBJ, N, .sub = &job_schema),
    F(3, tasks, "Tasks", NULL, FT_OBJS, N, .sub = &task_record_schema),
    F(4, health, "Health", NULL, FT_OBJ, N, .sub = &alloc_deployment_status_schema),
    F(5, received_at, "ReceivedAt", NULL, FT_TIME, N),
    F(6, removed, "Removed", NULL, FT_BOOL, N),
    F(7, network, "Network", NULL, FT_OBJ, N, .sub = &alloc_network_status_schema),
    F(9, checks, "Checks", NULL, FT_STR, N),
    F(10, timed_out, "TimedOut", NULL, FT_BOOL, N),
    F(11, namespace_user, "NamespaceUser", NULL, FT_BOOL, N),
    F(12, setup_unfinished, "SetupUnfinished", NULL, FT_BOOL, N),
    F(13, disk_kept_until, "DiskKeptUntil", NULL, FT_TIME, N),
    F(14, dropped_services, "DroppedServices", NULL, FT_STRS, N),
    F(15, is_recovering, "IsRecovering", NULL, FT_BOOL, N),
    F(16, disk, "Disk", NULL, FT_OBJ, N, .sub = &disk_record_schema),
};
SCHEMA(alloc_record_schema, "AllocRecord", alloc_record_fields);
#undef S

static const struct record_kind kind = {.magic = "NMDALLOC",
                                        .what = "allocation record",
                                        .version = RECORD_VERSION,
                                        .schema = &alloc_record_schema};

void records_encode(const struct alloc_record *r, struct buf *out)
{
    record_serialize(&kind, r, out);
}

int records_decode(struct arena *a, struct str bytes, struct alloc_record **ret, struct err *err)
{
    void *obj = NULL;
    int e = record_deserialize(&kind, a, bytes, &obj, err);
    struct alloc_record *rec = obj;
    if (e < 0)
        return e;
    if (!rec->alloc || !rec->job || uuid_is_zero(&rec->alloc->id))
        return err_set(err, -EBADMSG, "the record has no allocation or no job");
    OBJS_FOR (struct task_record, t, rec->tasks)
        if (!t->state || t->fsm_state < 0 || t->fsm_state >= TFS_MAX)
            return err_set(err, -EBADMSG, "record of task \"%s\" is incomplete", nonull(t->name));
    rec->alloc->job = rec->job;
    *ret = rec;
    return 0;
}
