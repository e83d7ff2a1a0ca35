// SPDX-License-Identifier: Apache-2.0
/* Starts the socket unit of one of the project's socket-activated services, such as nomad-helper.
 * If the package's unit files are installed they are used; otherwise the socket and the service are
 * created as transient units with the same settings. Runs on the event loop. */
#pragma once
#include "systemd/units.h"

/* The static description of a socket unit and its service. */
struct socket_unit {
    const char *socket, *service; /* The unit names. */
    const char *description;
    const char *program;     /* argv[0]. The option --dir and the socket's directory follow it. */
    const char *type;        /* The service's Type=, "notify" or "exec". */
    const char *kill_mode;   /* KillMode=, or NULL for systemd's default. */
    unsigned fd_store_max;   /* FileDescriptorStoreMax= */
    unsigned log_burst;      /* Journal entries per second, or 0 for journald's default. */
    bool restart_always;     /* Selects Restart=always instead of Restart=on-abnormal. */
    bool is_stream;          /* Otherwise the socket's type is SOCK_SEQPACKET. */
    const char *file;        /* The socket's file name within its directory. */
    const char *default_dir; /* The socket's directory in the installed unit files. */
    unsigned dir_mode;
};

/* The paths for the transient units. */
struct socket_unit_paths {
    const char *dir; /* The socket's directory, or NULL for `default_dir`. */
    /* The program's absolute path. If it is NULL, only installed units are used. */
    const char *binary;
};

/* Starts the socket unit and reports the result to `cb`. A socket that is already active counts as
 * success. */
int socket_unit_ensure(struct units *u, const struct socket_unit *s,
                       const struct socket_unit_paths *at, units_done_cb cb, void *user,
                       struct err *err);
