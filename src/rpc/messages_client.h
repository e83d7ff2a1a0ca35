// SPDX-License-Identifier: Apache-2.0
/* The RPC messages that a client handles: FileSystem.*, Allocations.* and ClientStats.*. */
#pragma once
#include "rpc/messages.h"

struct fs_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *path, *origin; /* origin "start" or "end" */
    int64_t offset, limit;
    bool plain_text, follow;
};
struct fs_logs_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *log_type, *origin; /* log_type "stdout" or "stderr" */
    int64_t offset;
    int64_t lines; /* above 0: the last so many lines instead of origin and offset; not Nomad's */
    bool plain_text, follow;
};
struct file_info {
    const char *name, *file_mode, *content_type;
    bool is_dir;
    int64_t size;
    nsec_t mod_time;
};
struct fs_list_reply {
    struct rpc_meta m;
    struct objs files; /* file_info */
};
struct fs_stat_reply {
    struct rpc_meta m;
    struct file_info *info;
};
struct alloc_restart_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task_name; /* "": all that run */
    bool all_tasks;
};
struct alloc_signal_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *signal;
};
struct host_stats_reply { /* ClientStats.Stats */
    struct rpc_meta m;
    struct host_stats *stats; /* of model/host_stats.h */
};
struct alloc_stats_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task; /* NULL: all */
};
struct check_result { /* of a health check, the last */
    const char *id, *mode, *status, *output, *group, *task, *service, *check;
    int64_t status_code, timestamp; /* seconds since 1970 */
};
struct alloc_checks_reply {
    struct rpc_meta m;
    struct omap results; /* id -> check_result */
};
struct alloc_exec_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task;
    struct strs cmd;
    const char *job_id, *action; /* the command is that of this action of the task */
    bool tty;
};
/* What goes over an exec session's stream as JSON, one a message, in either direction: input and
 * window size in, output and exit code out. {} only says "still there". */
struct exec_io {
    struct str data;
    bool close;
};
struct exec_tty_size {
    int64_t height, width;
};
struct exec_result {
    int64_t exit_code;
};
struct exec_frame {
    struct exec_io *in, *out, *err;
    struct exec_tty_size *tty_size;
    struct exec_result *result; /* with exited */
    bool exited;
    const char *reason; /* why the session ends, where a close frame has no room for it */
};
struct alloc_stats_reply {
    struct rpc_meta m;
    struct val stats; /* likewise */
};

extern const struct schema fs_args_schema, fs_logs_args_schema, file_info_schema,
    fs_list_reply_schema, fs_stat_reply_schema, alloc_restart_args_schema, alloc_signal_args_schema,
    host_stats_reply_schema, alloc_stats_args_schema, check_result_schema,
    alloc_checks_reply_schema, alloc_exec_args_schema, exec_frame_schema, alloc_stats_reply_schema;
extern const struct rpc_input exec_input;
