// SPDX-License-Identifier: Apache-2.0
/* The HTTP front: libmicrohttpd's threads read requests and write answers; whatever has to wait
 * suspends its connection and is resumed from the loop. While a connection is suspended the library
 * sees neither disconnects nor timeouts, so the loop watches descriptor and deadline.
 *
 * Start, stop and free on the loop's thread. Requests are answered until stop; those still waiting
 * then get 503. */
#pragma once
#include <uv.h>

#include "base/err.h"
#include "http/audit.h"
#include "http/router.h"
#include "http/tls_front.h"

struct http_config {
    struct strs addresses;    /* numeric IPv4 or IPv6, or "unix:///absolute/path" */
    uint16_t port;            /* 0: any free one */
    mode_t socket_mode;       /* of Unix sockets; 0: 0660 */
    const char *socket_group; /* name; NULL: the process's */
    unsigned threads;         /* 0: 4 */
    unsigned max_per_ip;      /* connections of one address; 0: no limit */
    size_t max_body;          /* bytes; 0: 4 MiB */
    const char *upload_dir;   /* for uploads; NULL: they are kept in memory. Borrowed likewise: */
    nsec_t idle_timeout;      /* a connection without progress; 0: 120 s */
    struct tls_config *tls;   /* IP addresses speak HTTPS only; NULL: HTTP. Borrowed likewise: */
    bool verify_client;       /* ... with who shows a certificate of our CA */
    nsec_t handshake_timeout; /* 0: 5 s */
    bool names_callers;       /* it matters who on this machine calls (rpc/peer_check.h) */
    const struct http_auditor *auditor; /* NULL: nobody keeps account. Borrowed, too: */
    struct http_api api;                /* borrowed until the server is freed */
};

struct http_server;

/* NULL with a text in err. */
struct http_server *http_server_start(uv_loop_t *loop, const struct http_config *config,
                                      struct err *err);
/* A connection that a task has made: each request has to show a token. On the loop's thread; owns
 * the descriptor. Connections with the same `task` count as those of one address. */
void http_server_take(struct http_server *s, int fd, uint32_t task);
uint16_t http_server_port(const struct http_server *s); /* of the first IP address */
/* Headers of every answer from now on; copied. Any thread. -ENOMEM. */
int http_server_set_headers(struct http_server *s, const struct smap *headers);
/* No new connections, ends the old ones; idempotent. Calls still running end on their own later. */
void http_server_stop(struct http_server *s);
/* Stops first. Then run the loop once for its handles to close. Returns NULL. */
struct http_server *http_server_free(struct http_server *s);
