// SPDX-License-Identifier: Apache-2.0
/* Limits the work that one connection of a probe (probe.h) can cause. Its peer is an untrusted
 * task, and OpenSSL and libcurl do not return while a peer keeps sending TLS records, HTTP/2 frames
 * or chunks without data. The probe threads use these functions. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "net/system_ca.h"

/* This leaves room for a certificate chain, the largest headers and the beginning of a body. */
enum { PROBE_READ_MAX_KIB = 128 };

/* Applies the TLS limits to a libcurl handle. Servers are verified with `ca`, or not at all if that
 * is NULL. */
void probe_tls_configure(CURL *h, struct system_ca *ca);

/* Makes the calling thread's TLS connections fail once another thread has set the flag. */
void probe_tls_abort_when(const bool *flag);

/* A socket that belongs to libcurl, which may have closed it. A zeroed struct is no socket. */
struct probe_socket {
    int fd;
    /* SO_COOKIE, which distinguishes it from a later socket with the same descriptor. */
    uint64_t cookie;
};

struct probe_socket probe_socket_of(int fd);
/* Returns the bytes that have arrived at its descriptor, which may be another socket's by now. */
uint64_t probe_socket_received(const struct probe_socket *s);
/* Returns whether the socket is still open and more than the limit has been read from it. */
bool probe_socket_exceeds_limit(const struct probe_socket *s);
