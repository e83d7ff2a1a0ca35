// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the methods that a client agent handles: files and logs
 * (FileSystem.*), control of running allocations (Allocations.*) and host statistics
 * (ClientStats.*). Servers forward these calls to the node. */
#pragma once
#include "rpc/messages.h"

/* The request of FileSystem.List, FileSystem.Stat and FileSystem.Stream. */
struct fs_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *path, *origin; /* `offset` counts from the origin, "start" or "end". */
    int64_t offset, limit;
    bool plain_text, follow;
};
/* The request of FileSystem.Logs. */
struct fs_logs_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *log_type, *origin; /* The log type is "stdout" or "stderr". */
    int64_t offset;
    /* If positive, selects that many final lines instead of origin and offset. Not in Nomad. */
    int64_t lines;
    /* An offset from the start counts from the log file with this number. Not in Nomad. */
    int64_t file;
    bool plain_text, follow;
    bool until_end; /* Frames end with the task, as plain text does. Not in Nomad. */
};
struct file_info {
    const char *name, *file_mode, *content_type;
    bool is_dir;
    int64_t size;
    nsec_t mod_time;
};
/* The response of FileSystem.List. */
struct fs_list_reply {
    struct rpc_meta m;
    struct objs files; /* file_info */
};
/* The response of FileSystem.Stat. */
struct fs_stat_reply {
    struct rpc_meta m;
    struct file_info *info;
};
/* The request of Allocations.Restart. */
struct alloc_restart_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task_name; /* Empty for all running tasks. */
    bool all_tasks;
};
/* The request of Allocations.Signal. */
struct alloc_signal_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *signal;
};
/* The request of ClientStats.Stats. */
struct host_stats_args {
    struct rpc_common c;
    struct uuid node_id, secret_id;
    bool history;
};
/* The response of ClientStats.Stats. */
struct host_stats_reply {
    struct rpc_meta m;
    struct host_stats *stats; /* See model/host_stats.h. */
};
/* The request of Allocations.Stats. */
struct alloc_stats_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task; /* NULL for all tasks. */
    bool history;
};
struct check_result { /* The latest result of a health check. */
    const char *id, *mode, *status, *output, *group, *task, *service, *check;
    int64_t status_code, timestamp; /* The timestamp is in seconds since 1970. */
};
/* The response of Allocations.Checks. */
struct alloc_checks_reply {
    struct rpc_meta m;
    struct omap results; /* id -> check_result */
};
/* The request of Allocations.Exec, which opens a stream of exec_frame messages. */
struct alloc_exec_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task;
    struct strs cmd;
    const char *job_id, *action; /* If set, the task's `action` block supplies the command. */
    bool tty;
};
/* Data or end-of-file for stdin, stdout or stderr. */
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
/* One JSON message of an exec session. The caller sends input and the terminal size, and receives
 * output and the exit code. An empty frame is a heartbeat. */
struct exec_frame {
    struct exec_io *in, *out, *err;
    struct exec_tty_size *tty_size;
    struct exec_result *result; /* Set together with `exited`. */
    bool exited;
    /* Why the session ends, if that does not fit into a WebSocket close frame. */
    const char *reason;
};
/* The response of Allocations.Stats. */
struct alloc_stats_reply {
    struct rpc_meta m;
    struct val stats; /* The resource usage, as the HTTP API returns it. */
};

extern const struct schema fs_args_schema, fs_logs_args_schema, file_info_schema,
    fs_list_reply_schema, fs_stat_reply_schema, alloc_restart_args_schema, alloc_signal_args_schema,
    host_stats_args_schema, host_stats_reply_schema, alloc_stats_args_schema, check_result_schema,
    alloc_checks_reply_schema, alloc_exec_args_schema, exec_frame_schema, alloc_stats_reply_schema;
extern const struct rpc_input exec_input;
