// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_client.h"

#include "model/host_stats.h"
#include "rpc/messages_table.h"

#define S struct fs_args
static const struct field fs_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, path, "Path", NULL, FT_STR, CHG_NONE),
    F(3, offset, "Offset", NULL, FT_INT, CHG_NONE),
    F(4, origin, "Origin", NULL, FT_STR, CHG_NONE),
    F(5, plain_text, "PlainText", NULL, FT_BOOL, CHG_NONE),
    F(6, limit, "Limit", NULL, FT_INT, CHG_NONE),
    F(7, follow, "Follow", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(fs_args_schema, "FsStreamRequest", fs_args_fields);
#undef S

#define S struct fs_logs_args
static const struct field fs_logs_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, task, "Task", NULL, FT_STR, CHG_NONE),
    F(3, log_type, "LogType", NULL, FT_STR, CHG_NONE),
    F(4, offset, "Offset", NULL, FT_INT, CHG_NONE),
    F(5, origin, "Origin", NULL, FT_STR, CHG_NONE),
    F(6, plain_text, "PlainText", NULL, FT_BOOL, CHG_NONE),
    F(7, follow, "Follow", NULL, FT_BOOL, CHG_NONE),
    F(8, lines, "Lines", NULL, FT_INT, CHG_NONE),
    F(9, file, "File", NULL, FT_INT, CHG_NONE, .flags = FF_OPT | FF_OMIT),
    F(10, until_end, "UntilEnd", NULL, FT_BOOL, CHG_NONE, .flags = FF_OPT | FF_OMIT),
};
SCHEMA(fs_logs_args_schema, "FsLogsRequest", fs_logs_args_fields);
#undef S

#define S struct file_info
static const struct field file_info_fields[] = {
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, is_dir, "IsDir", NULL, FT_BOOL, CHG_NONE),
    F(3, size, "Size", NULL, FT_INT, CHG_NONE),
    F(4, file_mode, "FileMode", NULL, FT_STR, CHG_NONE),
    F(5, mod_time, "ModTime", NULL, FT_TIME, CHG_NONE),
    F(6, content_type, "ContentType", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
};
SCHEMA(file_info_schema, "AllocFileInfo", file_info_fields);
#undef S

#define S struct fs_list_reply
MESSAGE(fs_list_reply_schema, "FsListResponse", RPC_META_FIELDS,
        F(1, files, "Files", NULL, FT_OBJS, CHG_NONE, .sub = &file_info_schema));
#undef S

#define S struct fs_stat_reply
MESSAGE(fs_stat_reply_schema, "FsStatResponse", RPC_META_FIELDS,
        F(1, info, "Info", NULL, FT_OBJ, CHG_NONE, .sub = &file_info_schema));
#undef S

#define S struct alloc_restart_args
static const struct field alloc_restart_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, task_name, "TaskName", NULL, FT_STR, CHG_NONE),
    F(3, all_tasks, "AllTasks", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(alloc_restart_args_schema, "AllocRestartRequest", alloc_restart_args_fields);
#undef S

#define S struct alloc_signal_args
static const struct field alloc_signal_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, task, "Task", NULL, FT_STR, CHG_NONE),
    F(3, signal, "Signal", NULL, FT_STR, CHG_NONE),
};
SCHEMA(alloc_signal_args_schema, "AllocSignalRequest", alloc_signal_args_fields);
#undef S

#define S struct host_stats_args
MESSAGE(host_stats_args_schema, "NodeSpecificRequest", RPC_COMMON_FIELDS,
        F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
        F(2, secret_id, "SecretID", NULL, FT_UUID, CHG_NONE, .flags = FF_SECRET),
        F(3, history, "History", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct host_stats_reply
MESSAGE(host_stats_reply_schema, "ClientStatsResponse", RPC_META_FIELDS,
        F(1, stats, "HostStats", NULL, FT_OBJ, CHG_NONE, .sub = &host_stats_schema));
#undef S

#define S struct alloc_stats_args
MESSAGE(alloc_stats_args_schema, "AllocStatsRequest", RPC_COMMON_FIELDS,
        F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
        F(2, task, "Task", NULL, FT_STR, CHG_NONE),
        F(3, history, "History", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct check_result
static const struct field check_result_fields[] = {
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
    F(2, mode, "Mode", NULL, FT_STR, CHG_NONE),
    F(3, status, "Status", NULL, FT_STR, CHG_NONE),
    F(4, status_code, "StatusCode", NULL, FT_INT, CHG_NONE, .flags = FF_OMIT),
    F(5, output, "Output", NULL, FT_STR, CHG_NONE),
    F(6, timestamp, "Timestamp", NULL, FT_INT, CHG_NONE),
    F(7, group, "Group", NULL, FT_STR, CHG_NONE),
    F(8, task, "Task", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
    F(9, service, "Service", NULL, FT_STR, CHG_NONE),
    F(10, check, "Check", NULL, FT_STR, CHG_NONE),
};
SCHEMA(check_result_schema, "CheckQueryResult", check_result_fields);
#undef S

#define S struct alloc_checks_reply
MESSAGE(alloc_checks_reply_schema, "AllocChecksResponse", RPC_META_FIELDS,
        F(1, results, "Results", NULL, FT_OMAP, CHG_NONE, .sub = &check_result_schema));
#undef S

#define S struct alloc_exec_args
static const struct field alloc_exec_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, task, "Task", NULL, FT_STR, CHG_NONE),
    F(3, tty, "Tty", NULL, FT_BOOL, CHG_NONE),
    F(4, cmd, "Cmd", NULL, FT_STRS, CHG_NONE),
    F(5, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(6, action, "Action", NULL, FT_STR, CHG_NONE),
};
SCHEMA(alloc_exec_args_schema, "AllocExecRequest", alloc_exec_args_fields);
#undef S

#define S struct exec_io
static const struct field exec_io_fields[] = {
    F(1, data, "data", NULL, FT_BYTES, CHG_NONE, .flags = FF_OMIT),
    F(2, close, "close", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
};
static SCHEMA(exec_io_schema, "ExecStreamingIOOperation", exec_io_fields);
#undef S

#define S struct exec_tty_size
static const struct field exec_tty_size_fields[] = {
    F(1, height, "height", NULL, FT_INT, CHG_NONE),
    F(2, width, "width", NULL, FT_INT, CHG_NONE),
};
static SCHEMA(exec_tty_size_schema, "TerminalSize", exec_tty_size_fields);
#undef S

#define S struct exec_result
static const struct field exec_result_fields[] = {
    F(1, exit_code, "exit_code", NULL, FT_INT, CHG_NONE),
};
static SCHEMA(exec_result_schema, "ExecStreamingExitResult", exec_result_fields);
#undef S

#define S struct exec_frame
#define PART(N, MEMBER, NAME, SUB)                                                                 \
    F(N, MEMBER, NAME, NULL, FT_OBJ, CHG_NONE, .flags = FF_OMIT, .sub = &(SUB))
static const struct field exec_frame_fields[] = {
    PART(1, in, "stdin", exec_io_schema),
    PART(2, out, "stdout", exec_io_schema),
    PART(3, err, "stderr", exec_io_schema),
    PART(4, tty_size, "tty_size", exec_tty_size_schema),
    F(5, exited, "exited", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
    F(7, reason, "reason", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
    PART(6, result, "result", exec_result_schema),
};
SCHEMA(exec_frame_schema, "ExecStreamingFrame", exec_frame_fields);
#undef PART
#undef S

/* The input of a session as Nomad's agents send it to each other. */
#define S struct exec_io
static const struct field exec_io_wire_fields[] = {
    F(1, data, "Data", NULL, FT_BYTES, CHG_NONE),
    F(2, close, "Close", NULL, FT_BOOL, CHG_NONE),
};
static SCHEMA(exec_io_wire_schema, "ExecTaskStreamingIOOperation", exec_io_wire_fields);
#undef S

#define S struct exec_tty_size
static const struct field exec_tty_size_wire_fields[] = {
    F(1, height, "Height", NULL, FT_INT, CHG_NONE),
    F(2, width, "Width", NULL, FT_INT, CHG_NONE),
};
static SCHEMA(exec_tty_size_wire_schema, "TerminalSize", exec_tty_size_wire_fields);
#undef S

#define S struct exec_frame
static const struct field exec_input_wire_fields[] = {
    F(1, in, "Stdin", NULL, FT_OBJ, CHG_NONE, .sub = &exec_io_wire_schema),
    F(2, tty_size, "TtySize", NULL, FT_OBJ, CHG_NONE, .sub = &exec_tty_size_wire_schema),
};
static SCHEMA(exec_input_wire_schema, "ExecTaskStreamingRequestMsg", exec_input_wire_fields);
#undef S

#define S struct alloc_stats_reply
MESSAGE(alloc_stats_reply_schema, "AllocStatsResponse", RPC_META_FIELDS,
        F(1, stats, "Stats", NULL, FT_VAL, CHG_NONE));
#undef S

const struct rpc_input exec_input = {&exec_frame_schema, &exec_input_wire_schema};
