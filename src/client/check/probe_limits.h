// SPDX-License-Identifier: Apache-2.0
/* The peer of a check is a task that nobody trusts. This module limits the
 * work that one connection can cause, because OpenSSL and libcurl do not return while the peer
 * keeps sending TLS records, HTTP/2 frames or chunks without data. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "net/system_ca.h"

/* This leaves room for a certificate chain, the largest headers and the beginning of a body. */
enum { PROBE_READ_MAX_KIB = 128 };

/* Sets the limits of TLS. Servers are verified with `ca`, or not at all if that is NULL. */
void probe_tls_configure(CURL *h, struct system_ca *ca);

/* Makes the calling thread's TLS connections fail once another thread has set the flag. */
void probe_tls_abort_when(const bool *flag);

/* A socket that belongs to libcurl, which may have closed it. A zeroed struct is no socket. */
struct probe_socket {
    int fd;
    uint64_t cookie; /* It tells the socket from a later one with the same descriptor. */
};

struct probe_socket probe_socket_of(int fd);
/* Returns the bytes that have arrived at its descriptor, which may be another socket's by now. */
uint64_t probe_socket_received(const struct probe_socket *s);
/* Returns whether the socket is still open and more than the limit has been read from it. */
bool probe_socket_exceeds_limit(const struct probe_socket *s);
