// SPDX-License-Identifier: Apache-2.0
/* nomad-docker-tls is a proxy between the socket on its standard input and a dockerd that requires
 * TLS. It exits once the connection is up, or with an errno as its status on failure. A child
 * process then relays the data until either side closes, so the caller needs no TLS code. */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/macros.h"
#include "drivers/docker/dial.h"

struct flow {
    char bytes[16384];
    size_t at, n;
    bool ended; /* The source has reached end of file. */
};

struct pump {
    SSL *ssl;
    int plain;
    struct flow up, down; /* To dockerd and from dockerd. */
    short tls_events;     /* The poll events that OpenSSL waits for. */
};

static int print_tls_error(const char *what)
{
    char text[256];
    ERR_error_string_n(ERR_get_error(), text, sizeof(text));
    fprintf(stderr, "docker: %s: %s\n", what, text);
    return EPROTO;
}

/* ---- relaying ---- */

/* Returns 1 on success, 0 if the call would block, or -1 if the connection has ended. */
static int classify_ssl_result(struct pump *p, int r)
{
    int e = SSL_get_error(p->ssl, r);
    if (r > 0)
        return 1;
    if (e != SSL_ERROR_WANT_READ && e != SSL_ERROR_WANT_WRITE)
        return -1;
    p->tls_events |= e == SSL_ERROR_WANT_WRITE ? POLLOUT : POLLIN;
    return 0;
}

static bool would_block(ssize_t n)
{
    return n < 0 && (errno == EAGAIN || errno == EINTR);
}

/* Returns false once this direction is closed. */
static bool relay_to_dockerd(struct pump *p, bool *moved)
{
    struct flow *f = &p->up;
    if (f->n == 0 && !f->ended) {
        ssize_t n = recv(p->plain, f->bytes, sizeof(f->bytes), 0);
        if (would_block(n))
            return true;
        *moved = true;
        f->at = 0;
        f->n = (size_t)MAX(n, 0);
        f->ended = n <= 0;
        if (f->ended)
            SSL_shutdown(p->ssl); /* A half-close; the response can still arrive. */
    }
    int r = f->n > 0 ? classify_ssl_result(p, SSL_write(p->ssl, f->bytes + f->at, (int)f->n)) : 0;
    if (r > 0)
        f->n = 0;
    *moved |= r > 0;
    return r >= 0;
}

static bool relay_from_dockerd(struct pump *p, bool *moved)
{
    struct flow *f = &p->down;
    if (f->n == 0) {
        int n = SSL_read(p->ssl, f->bytes, sizeof(f->bytes));
        int r = classify_ssl_result(p, n);
        if (r <= 0)
            return r == 0;
        f->at = 0;
        f->n = (size_t)n;
    }
    ssize_t n = send(p->plain, f->bytes + f->at, f->n, MSG_NOSIGNAL);
    if (n > 0) {
        f->at += (size_t)n;
        f->n -= (size_t)n;
        *moved = true;
    }
    return n > 0 || would_block(n);
}

static void run_relay(struct pump *p)
{
    for (;;) {
        bool moved = false;
        p->tls_events = 0;
        if (!relay_to_dockerd(p, &moved) || !relay_from_dockerd(p, &moved))
            return;
        if (moved)
            continue;
        short plain =
            (short)((p->up.n == 0 && !p->up.ended ? POLLIN : 0) | (p->down.n > 0 ? POLLOUT : 0));
        struct pollfd all[] = {{.fd = p->plain, .events = plain},
                               {.fd = SSL_get_fd(p->ssl), .events = p->tls_events}};
        if (poll(all, 2, -1) < 0 && errno != EINTR)
            return;
        if (all[0].revents & (POLLHUP | POLLERR) && p->up.ended)
            return; /* Nobody reads the response. */
    }
}

/* ---- the connection ---- */

static SSL_CTX *create_tls_context(const char *ca, const char *cert, const char *key)
{
    SSL_CTX *c = SSL_CTX_new(TLS_client_method());
    if (!c)
        return NULL;
    SSL_CTX_set_verify(c, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_mode(c, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    if ((*ca ? SSL_CTX_load_verify_file(c, ca) : SSL_CTX_set_default_verify_paths(c)) != 1 ||
        (*cert && (SSL_CTX_use_certificate_chain_file(c, cert) != 1 ||
                   SSL_CTX_use_PrivateKey_file(c, key, SSL_FILETYPE_PEM) != 1))) {
        SSL_CTX_free(c);
        return NULL;
    }
    return c;
}

/* Sets the IP address or host name that the certificate must match. */
static bool set_expected_host(SSL *s, const char *host_port)
{
    char host[DIAL_HOST_MAX];
    (void)dial_split(host_port, host);
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(s), host) == 1)
        return true;
    return SSL_set1_host(s, host) == 1 && SSL_set_tlsext_host_name(s, host) == 1;
}

static int run_handshake(struct pump *p, int timeout_ms)
{
    for (int r; (r = classify_ssl_result(p, SSL_connect(p->ssl))) != 1;) {
        struct pollfd at = {.fd = SSL_get_fd(p->ssl), .events = p->tls_events};
        if (r < 0)
            return print_tls_error("no TLS connection to dockerd");
        if (poll(&at, 1, timeout_ms) == 0)
            return ETIMEDOUT;
        p->tls_events = 0;
    }
    return 0;
}

int main(int argc, char **argv)
{
    static struct pump p = {.plain = STDIN_FILENO};
    if (argc != 6 || !strrchr(argv[1], ':')) {
        fprintf(stderr, "usage: %s host:port ca cert key timeout, with a socket as descriptor 0\n",
                DIAL_TLS_PROGRAM);
        return EINVAL;
    }
    signal(SIGPIPE, SIG_IGN); /* OpenSSL writes without MSG_NOSIGNAL. */
    int timeout_ms = atoi(argv[5]), fd = dial_tcp(argv[1], timeout_ms);
    SSL_CTX *c = create_tls_context(argv[2], argv[3], argv[4]);
    p.ssl = c ? SSL_new(c) : NULL;
    if (fd < 0)
        return -fd;
    if (!p.ssl || SSL_set_fd(p.ssl, fd) != 1 || !set_expected_host(p.ssl, argv[1]))
        return print_tls_error("the files of docker's tls block cannot be used");
    int r = run_handshake(&p, timeout_ms);
    if (r != 0)
        return r;
    pid_t child = fork();
    if (child == 0)
        run_relay(&p);
    _exit(child < 0 ? errno : 0);
}
