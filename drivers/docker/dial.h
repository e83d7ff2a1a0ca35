// SPDX-License-Identifier: Apache-2.0
/* Where dockerd listens, as one text that also goes to the programs beside its containers: the path
 * of a Unix socket, "tcp://host:port", or for TLS lines with the program that speaks it
 * (tls_main.c) and its arguments. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

#define DIAL_SOCKET "/var/run/docker.sock"
#define DIAL_TLS_PROGRAM "nomad-docker-tls"

/* As the agent's settings have it. */
struct dial_target {
    const char *endpoint; /* "unix:///x.sock", a path, "tcp://host:port"; empty: the default */
    const char *ca, *cert, *key; /* files; all empty: no TLS */
    const char *program;         /* nomad-docker, which has the other one beside it */
};
/* -EINVAL: no such endpoint, or TLS where there is none. */
int dial_address(const struct dial_target *t, struct arena *a, const char **ret, struct err *err);
/* For people. */
const char *dial_name(const char *address, char *buf, size_t n);

/* The parts of "host:port" or "[::1]:port": returns the port, "" if there is none. */
#define DIAL_HOST_MAX 256
const char *dial_split(const char *host_port, char host[DIAL_HOST_MAX]);
int dial_tcp(const char *host_port, int timeout_ms);
/* A connected descriptor that does not block; a negative errno. -ECONNREFUSED: nobody is there,
 * -EPROTO: no TLS with it (its reason is in the journal). Waits `timeout_ms` at most. */
int dial(const char *address, int timeout_ms);
