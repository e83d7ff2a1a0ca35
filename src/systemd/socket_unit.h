// SPDX-License-Identifier: Apache-2.0
/* A program of ours that systemd starts when somebody speaks to its socket. Hosts with the package
 * have unit files for it; elsewhere the same settings become transient units. */
#pragma once
#include "systemd/units.h"

struct socket_unit {
    const char *socket, *service; /* unit names */
    const char *description;
    const char *program;   /* argv[0]; an option --dir follows if `dir` is set */
    const char *type;      /* "notify", "exec" */
    const char *kill_mode; /* NULL means the default of systemd. */
    unsigned stored_max;   /* descriptors that systemd keeps for it */
    bool always;           /* it is started again whenever it ends */
    bool is_stream;        /* Otherwise the socket's type is SOCK_SEQPACKET. */
    const char *file;      /* name of the socket, in `dir` */
    const char *usual_dir; /* that the unit files have */
    unsigned dir_mode;
};

struct socket_unit_at {
    const char *dir;    /* NULL: the usual one */
    const char *binary; /* absolute path, for a host without the unit files; NULL: none */
};

/* Starts the socket. Running already is success. */
int socket_unit_ensure(struct units *u, const struct socket_unit *s,
                       const struct socket_unit_at *at, units_done_cb cb, void *user,
                       struct err *err);
