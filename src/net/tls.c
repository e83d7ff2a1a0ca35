// SPDX-License-Identifier: Apache-2.0
/* The stream: OpenSSL works on memory, the layer below does the sending. */
#include "net/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>

#include "net/tls_impl.h"

enum { RECORD = 16 * 1024 };

struct tls_stream {
    struct net_stream s;
    struct net *net;
    struct net_stream *below;
    SSL *ssl;
    struct tls_config *config; /* It is referenced. */
    unsigned generation;       /* Of the configuration that has last judged the peer. */
    bool is_distrusted;
    BIO *in, *out;        /* records; the session's */
    struct buf early;     /* written before the handshake was done */
    struct net_soon more; /* goes on reading after the owner caught up */
    size_t untaken;       /* plain text heard by the owner and not dealt with */
    size_t held;          /* records below that wait for that */
    bool reading, full, ended;
    bool closed; /* by its owner, while one of its callbacks runs */
};

static struct tls_stream *of(struct net_stream *s)
{
    return container_of(s, struct tls_stream, s);
}

static struct net_peer *peer_of(struct tls_stream *t)
{
    return (struct net_peer *)(uintptr_t)t->s.peer;
}

static void tls_free(struct tls_stream *t)
{
    net_soon_cancel(&t->more);
    SSL_free(t->ssl);
    tls_config_free(t->config);
    buf_free(&t->early);
    free(t);
}

/* After the handshake, this judges the peer's certificate again if there has been a reload. */
static bool check_trust(struct tls_stream *t)
{
    const unsigned generation = tls_config_generation(t->config);
    if (generation != t->generation)
        t->is_distrusted |= !tls_config_trusts(t->config, t->ssl);
    t->generation = generation;
    return !t->is_distrusted;
}

/* ---- out ---- */

static void send_records(struct tls_stream *t)
{
    char *p;
    long n = BIO_get_mem_data(t->out, &p);
    if (n > 0)
        net_write(t->below, p, (size_t)n);
    (void)BIO_reset(t->out);
    t->s.unsent = t->early.n + t->below->unsent;
    t->full |= t->s.unsent >= NET_HIGH;
}

static void encrypt(struct tls_stream *t, const void *p, size_t n)
{
    size_t done;
    if (!check_trust(t))
        net_soon(t->net, &t->more); /* That ends the stream. */
    else if (n && SSL_write_ex(t->ssl, p, n, &done) != 1)
        ERR_clear_error(); /* broken: reading finds out and says so */
    send_records(t);
}

static void tls_write(struct net_stream *s, const void *p, size_t n)
{
    struct tls_stream *t = of(s);
    if (t->ended)
        return;
    if (peer_of(t)->secured) {
        encrypt(t, p, n);
        return;
    }
    buf_add(&t->early, p, n);
    s->unsent = t->early.n + t->below->unsent;
    t->full |= s->unsent >= NET_HIGH;
}

/* ---- in ---- */

static void end(struct tls_stream *t, const struct err *why)
{
    if (t->ended)
        return;
    t->ended = true;
    t->s.user->ended(&t->s, why);
}

/* Their certificate, ours, or something else. */
static void explain(const struct tls_stream *t, char ret[256])
{
    const char *name = SSL_get_servername(t->ssl, TLSEXT_NAMETYPE_host_name);
    const char *text = tls_error_text();
    long verified = SSL_get_verify_result(t->ssl);
    if (verified == X509_V_ERR_HOSTNAME_MISMATCH)
        snprintf(ret, 256, "hostname mismatch: its certificate is not for %s", nonull(name));
    else if (verified == X509_V_ERR_CERT_NOT_YET_VALID)
        snprintf(ret, 256, "its certificate is not yet valid; is the clock right, here and there?");
    else if (verified == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
             verified == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
             verified == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT)
        snprintf(ret, 256, "its certificate is not of our CA (tls.ca_file): %s",
                 X509_verify_cert_error_string(verified));
    else if (verified != X509_V_OK)
        snprintf(ret, 256, "its certificate is refused: %s",
                 X509_verify_cert_error_string(verified));
    else if (strstr(text, " alert "))
        snprintf(ret, 256, "it refuses our certificate, or the lack of one: %s", text);
    else
        snprintf(ret, 256, "%s", text);
}

static void fail(struct tls_stream *t)
{
    struct err why;
    char text[256];
    explain(t, text);
    send_records(t); /* the alert */
    err_set(&why, -EPROTO, "TLS with %s: %s", t->s.peer->text, text);
    ERR_clear_error();
    end(t, &why);
}

/* 1: done, 0: more records are needed, -1: failed. */
static int shake_hands(struct tls_stream *t)
{
    int r = SSL_do_handshake(t->ssl);
    if (r != 1 && SSL_get_error(t->ssl, r) != SSL_ERROR_WANT_READ) {
        fail(t);
        return -1;
    }
    send_records(t);
    if (r != 1)
        return 0;
    peer_of(t)->secured = true;
    peer_of(t)->certificate = SSL_get1_peer_certificate(t->ssl);
    encrypt(t, t->early.p, t->early.n);
    buf_free(&t->early);
    t->s.unsent = t->below->unsent;
    return 1;
}

/* False: no more for now. */
static bool read_some(struct tls_stream *t)
{
    char p[RECORD];
    size_t n;
    int r = SSL_read_ex(t->ssl, p, sizeof(p), &n);
    if (r == 1) {
        t->untaken += n;
        t->s.user->data(&t->s, p, n);
        return true;
    }
    int why = SSL_get_error(t->ssl, r);
    if (why == SSL_ERROR_ZERO_RETURN)
        end(t, NULL);
    else if (why != SSL_ERROR_WANT_READ)
        fail(t);
    return false;
}

static void end_distrusted(struct tls_stream *t)
{
    struct err why;
    const bool is_revoked = tls_config_is_revoked(t->config, SSL_get0_peer_certificate(t->ssl));
    err_set(&why, -ECONNRESET, "TLS with %s: %s", t->s.peer->text,
            is_revoked ? "its certificate has been revoked"
                       : "the connection began under a CA that is no longer in tls.ca_file");
    end(t, &why);
}

static void go_on(struct tls_stream *t)
{
    if (t->reading || t->ended)
        return;
    t->reading = true;
    const bool is_secured = peer_of(t)->secured || shake_hands(t) == 1;
    if (is_secured && !check_trust(t))
        end_distrusted(t);
    else if (is_secured)
        while (!t->closed && !t->ended && t->untaken < NET_HIGH && read_some(t))
            ;
    t->reading = false;
    if (t->closed) {
        tls_free(t);
        return;
    }
    if (t->untaken < NET_HIGH && t->held) {
        size_t n = t->held;
        t->held = 0;
        net_took(t->below, n);
    }
}

static void on_more(struct net_soon *s)
{
    go_on(container_of(s, struct tls_stream, more));
}

static void tls_took(struct net_stream *s, size_t n)
{
    struct tls_stream *t = of(s);
    assert(n <= t->untaken);
    bool was_full = t->untaken >= NET_HIGH;
    t->untaken -= n;
    if (was_full && t->untaken < NET_HIGH)
        net_soon(t->net, &t->more);
}

/* ---- the layer below ---- */

static void on_records(struct net_stream *below, const void *p, size_t n)
{
    struct tls_stream *t = below->ctx;
    t->held += n;
    if (BIO_write(t->in, p, (int)n) != (int)n) {
        struct err why;
        err_set(&why, -ENOMEM, "out of memory");
        end(t, &why);
        return;
    }
    go_on(t);
}

static void on_drained(struct net_stream *below)
{
    struct tls_stream *t = below->ctx;
    t->s.unsent = t->early.n + below->unsent;
    if (!t->full || t->ended)
        return;
    t->full = false;
    if (t->s.user->drained)
        t->s.user->drained(&t->s);
}

static void on_ended(struct net_stream *below, const struct err *why)
{
    struct tls_stream *t = below->ctx;
    struct err early;
    if (!why && !peer_of(t)->secured) {
        err_set(&early, -ECONNRESET, "TLS with %s: the peer hung up; does it speak TLS?",
                t->s.peer->text);
        why = &early;
    }
    end(t, why);
}

static const struct net_user below_user = {on_records, on_drained, on_ended};

static void tls_close(struct net_stream *s, bool now)
{
    struct tls_stream *t = of(s);
    if (!now && peer_of(t)->secured) {
        SSL_shutdown(t->ssl);
        ERR_clear_error();
        send_records(t);
    }
    X509_free(take_ptr(peer_of(t)->certificate));
    if (now)
        net_reset(t->below);
    else
        net_close(t->below);
    t->closed = true;
    if (!t->reading)
        tls_free(t);
}

static const struct net_layer tls_layer = {tls_write, tls_took, tls_close};

static struct tls_stream *stream_new(struct net *n, struct net_stream *below, struct tls_config *c)
{
    struct tls_stream *t = calloc(1, sizeof(*t));
    if (t) {
        t->generation = tls_config_generation(c);
        t->ssl = tls_config_session(c);
    }
    if (!t || !t->ssl || !SSL_set_app_data(t->ssl, c) || !(t->in = BIO_new(BIO_s_mem())) ||
        !(t->out = BIO_new(BIO_s_mem()))) {
        if (t) {
            BIO_free(t->in);
            SSL_free(t->ssl);
        }
        free(t);
        net_reset(below);
        return NULL;
    }
    BIO_set_mem_eof_return(t->in, -1);
    SSL_set_bio(t->ssl, t->in, t->out);
    t->s.layer = &tls_layer;
    t->s.peer = below->peer;
    t->config = tls_config_ref(c);
    t->net = n;
    t->below = below;
    t->more.run = on_more;
    peer_of(t)->tls = true;
    net_hand_over(below, &below_user, t);
    return t;
}

static int reject_revoked_cb(int ok, X509_STORE_CTX *check)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx());
    if (!ok ||
        !tls_config_is_revoked(SSL_get_app_data(ssl), X509_STORE_CTX_get_current_cert(check)))
        return ok;
    X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
    return 0;
}

struct net_stream *tls_accept(struct net *n, struct net_stream *below, struct tls_config *c,
                              bool verify_peer)
{
    struct tls_stream *t = stream_new(n, below, c);
    if (!t)
        return NULL;
    SSL_set_accept_state(t->ssl);
    if (verify_peer)
        SSL_set_verify(t->ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                       reject_revoked_cb);
    return &t->s;
}

struct net_stream *tls_connect(struct net *n, struct net_stream *below, struct tls_config *c,
                               const char *server_name)
{
    struct tls_stream *t = stream_new(n, below, c);
    if (!t)
        return NULL;
    SSL_set_connect_state(t->ssl);
    SSL_set_verify(t->ssl, SSL_VERIFY_PEER, NULL);
    if (server_name) {
        SSL_set_tlsext_host_name(t->ssl, server_name);
        SSL_set1_host(t->ssl, server_name);
    }
    SSL_do_handshake(t->ssl); /* the first message; the answer drives the rest */
    send_records(t);
    return &t->s;
}

bool tls_peer_is(const struct net_peer *p, const char *name)
{
    return p->certificate &&
           X509_check_host(p->certificate, name, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL) == 1;
}

static bool is_server_name(const ASN1_STRING *name)
{
    const struct str text =
        str_n((const char *)ASN1_STRING_get0_data(name), (size_t)ASN1_STRING_length(name));
    return text.n > strlen("server..nomad") && str_has_prefix(text, "server.") &&
           str_has_suffix(text, ".nomad") && !memchr(text.p, '\0', text.n);
}

/* As in tls_peer_is(), the common name counts only in a certificate without DNS names. */
bool tls_peer_is_server(const struct net_peer *p)
{
    if (!p->certificate)
        return false;
    GENERAL_NAMES *names = X509_get_ext_d2i(p->certificate, NID_subject_alt_name, NULL, NULL);
    bool found = false, has_dns_name = false;
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        has_dns_name |= name->type == GEN_DNS;
        found |= name->type == GEN_DNS && is_server_name(name->d.dNSName);
    }
    GENERAL_NAMES_free(names);
    const X509_NAME *subject = X509_get_subject_name(p->certificate);
    int at = has_dns_name ? -1 : X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    return at < 0 ? found
                  : is_server_name(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
}
