// SPDX-License-Identifier: Apache-2.0
/* HTTPS: a thread of its own takes connections, ends TLS and hands the bytes on through local
 * sockets, so that no request waits for another's handshake and one configuration serves every
 * port of the agent. */
#pragma once
#include "net/tls.h"

struct http_front;

struct http_front_options {
    const char *address;
    uint16_t port;
    unsigned max_per_ip;
    struct tls_config *tls;
    bool verify_client;
    nsec_t handshake_timeout; /* until the first request begins; 0: 5 s */
    /* A socket with plain HTTP, and whose it is. On the front's thread; owns the descriptor. */
    void (*connected)(void *ctx, int fd, const struct net_peer *from);
    void *ctx;
};

/* NULL with a text in err. */
struct http_front *http_front_start(const struct http_front_options *o, struct err *err);
uint16_t http_front_port(const struct http_front *f);
/* No new connections; those that are open may finish. Idempotent. */
void http_front_close(struct http_front *f);
/* After the local ends were closed: waits until the last bytes are out, some seconds at most.
 * Accepts NULL; returns NULL. */
struct http_front *http_front_free(struct http_front *f);
