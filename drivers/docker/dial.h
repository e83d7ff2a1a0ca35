// SPDX-License-Identifier: Apache-2.0
/* Connects to dockerd. dial_address() turns the driver's settings into one address string, which is
 * also passed to the containers' shims, and dial() connects to it. The string is the path of a Unix
 * socket, "tcp://host:port", or for TLS the command line of a proxy (tls_main.c) with one argument
 * per line. For podman it is DIAL_PODMAN and a path. Connecting may block. */
#pragma once
#include <sys/types.h>

#include "base/arena.h"
#include "base/err.h"

#define DIAL_SOCKET "/var/run/docker.sock"
#define DIAL_PODMAN "podman:"
#define DIAL_TLS_PROGRAM "nomad-docker-tls"

/* The connection settings from the agent's configuration. */
struct dial_target {
    /* "unix:///x.sock", a path or "tcp://host:port"; empty for the default. */
    const char *endpoint;
    const char *ca, *cert, *key; /* File paths. If all are empty, TLS is not used. */
    const char *program;         /* The path of nomad-docker; the TLS proxy is next to it. */
};
/* Builds the address string. Returns -EINVAL if the endpoint is invalid, or if TLS is configured
 * for a Unix socket. */
int dial_address(const struct dial_target *t, struct arena *a, const char **ret, struct err *err);
/* Returns the address in a form for messages, using `buf` if needed. */
const char *dial_name(const char *address, char *buf, size_t n);

#define DIAL_HOST_MAX 256
/* Splits "host:port" or "[::1]:port". Returns the port, or "" if there is none. */
const char *dial_split(const char *host_port, char host[DIAL_HOST_MAX]);
/* Connects to "host:port" without TLS. Returns a descriptor or a negative errno. */
int dial_tcp(const char *host_port, int timeout_ms);
/* Connects within `timeout_ms` and returns a non-blocking descriptor or a negative errno:
 * -ECONNREFUSED if nothing listens, or -EPROTO if TLS fails, with the reason in the journal. */
int dial(const char *address, int timeout_ms);
/* Returns the user whose runtime directory contains the socket, or 0. dial() fails with -EPERM if
 * another user listens there, so that a link cannot turn a rootless podman into root's. */
uid_t dial_expected_user(const char *path);
/* Gives the user that listens on the other side of a Unix socket. Returns a negative errno. */
int dial_peer_user(int fd, uid_t *ret);
