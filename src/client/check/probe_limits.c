// SPDX-License-Identifier: Apache-2.0
#include "client/check/probe_limits.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/ioctl.h>

#include "base/macros.h"

enum { READ_BYTES_MAX = PROBE_READ_MAX_KIB << 10 };

static _Thread_local const bool *abort_flag;

void probe_tls_abort_when(const bool *flag)
{
    abort_flag = flag;
}

/* It needs no state of the probe, which libcurl's connection may outlive. */
static long limit_reads_cb(BIO *bio, int operation, const char *data unused_arg,
                           size_t n unused_arg, int argi unused_arg, long argl unused_arg, int r,
                           size_t *processed unused_arg)
{
    const bool aborts = abort_flag && __atomic_load_n(abort_flag, __ATOMIC_RELAXED);
    if (operation != BIO_CB_READ || (!aborts && BIO_number_read(bio) < READ_BYTES_MAX))
        return r;
    BIO_clear_retry_flags(bio);
    ERR_raise(ERR_LIB_SSL, SSL_R_EXCESSIVE_MESSAGE_SIZE);
    return -1;
}

static void handshake_state_cb(const SSL *ssl, int where, int r unused_arg)
{
    if (where & SSL_CB_HANDSHAKE_START)
        BIO_set_callback_ex(SSL_get_rbio(ssl), limit_reads_cb);
}

static CURLcode configure_context_cb(CURL *h, void *ctx, void *ca)
{
    SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_info_callback(ctx, handshake_state_cb);
    return ca ? system_ca_context_cb(h, ctx, ca) : CURLE_OK;
}

void probe_tls_configure(CURL *h, struct system_ca *ca)
{
    if (ca)
        system_ca_use(ca, h);
    curl_easy_setopt(h, CURLOPT_SSL_VERIFYPEER, ca ? 1L : 0L);
    curl_easy_setopt(h, CURLOPT_SSL_VERIFYHOST, ca ? 2L : 0L);
    curl_easy_setopt(h, CURLOPT_SSL_CTX_FUNCTION, configure_context_cb);
    curl_easy_setopt(h, CURLOPT_SSL_CTX_DATA, ca);
    /* With finite-field Diffie-Hellman, the server can choose a prime that costs half a second. */
    curl_easy_setopt(h, CURLOPT_SSL_CIPHER_LIST, "DEFAULT:!kDHE");
    curl_easy_setopt(h, CURLOPT_SSL_EC_CURVES, "X25519:P-256:P-384:P-521:X448");
}

struct probe_socket probe_socket_of(int fd)
{
    struct probe_socket s = {.fd = fd};
    socklen_t size = sizeof(s.cookie);
    (void)getsockopt(fd, SOL_SOCKET, SO_COOKIE, &s.cookie, &size);
    return s;
}

uint64_t probe_socket_received(const struct probe_socket *s)
{
    struct tcp_info info = {0};
    if (s->cookie)
        (void)getsockopt(s->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)});
    return info.tcpi_bytes_received;
}

bool probe_socket_exceeds_limit(const struct probe_socket *s)
{
    const uint64_t received = probe_socket_received(s);
    int unread = 0;
    return received >= READ_BYTES_MAX && ioctl(s->fd, FIONREAD, &unread) == 0 &&
           received >= (uint64_t)unread + READ_BYTES_MAX &&
           probe_socket_of(s->fd).cookie == s->cookie;
}
