// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_resize.h"

#include "rpc/messages_table.h"

#define S struct job_resize_args
static const struct field job_resize_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, group, "Group", NULL, FT_STR, CHG_NONE),
    F(3, task, "Task", NULL, FT_STR, CHG_NONE),
    F(4, cpu, "CPU", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(5, memory_mb, "MemoryMB", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(6, memory_max_mb, "MemoryMaxMB", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(7, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(job_resize_args_schema, "JobResizeRequest", job_resize_args_fields);
#undef S
