// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <openssl/err.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "net/certificate_internal.h"
#include "net/tls_impl.h"

struct tls_config {
    pthread_mutex_t lock;
    SSL_CTX *ctx;       /* (lock) */
    struct buf revoked; /* The sorted IDs of revoked keys. The lock guards them. */
    _Atomic unsigned references, generation;
};

const char *tls_error_text(void)
{
    unsigned long e = ERR_peek_last_error();
    const char *text = e ? ERR_reason_error_string(e) : NULL;
    return text ? text : "no reason given";
}

static int refuse(struct err *err, const char *what, const char *why)
{
    int r = err_set(err, -EINVAL, "%s: %s", what, why);
    ERR_clear_error();
    return r;
}

static int refuse_file(struct err *err, const char *file)
{
    return refuse(err, file, access(file, R_OK) < 0 ? strerror(errno) : tls_error_text());
}

static const struct {
    const char *name;
    int version;
} versions[] = {{"tls10", TLS1_VERSION},
                {"tls11", TLS1_1_VERSION},
                {"tls12", TLS1_2_VERSION},
                {"tls13", TLS1_3_VERSION}};

static int set_version(SSL_CTX *ctx, const char *name, struct err *err)
{
    for (size_t i = 0; i < ARRAY_LEN(versions); i++)
        if (streq(isempty(name) ? "tls12" : name, versions[i].name))
            return SSL_CTX_set_min_proto_version(ctx, versions[i].version) ? 0 : -EINVAL;
    return err_set(err, -EINVAL, "version \"%s\" is not known (tls10, tls11, tls12, tls13)", name);
}

#define DEFAULT_CIPHERS "ECDHE+AESGCM:ECDHE+CHACHA20"

/* "TLS_A,TLS_B" as Go and the standards write them; OpenSSL has names of its own. */
static int set_ciphers(SSL_CTX *ctx, const char *names, struct err *err)
{
    cleanup_buf struct buf list = {0};
    for (const char *p = names; *p;) {
        char name[128];
        size_t n = strcspn(p, ",");
        snprintf(name, sizeof(name), "%.*s", (int)n, p);
        const char *own = OPENSSL_cipher_name(name);
        if (streq(own, "(NONE)"))
            return err_set(err, -EINVAL, "cipher suite \"%s\" is not known", name);
        buf_printf(&list, "%s%s", list.n ? ":" : "", own);
        p += n + strspn(p + n, ", ");
    }
    return SSL_CTX_set_cipher_list(ctx, nonull(list.p)) == 1 ? 0
                                                             : refuse(err, names, tls_error_text());
}

static int load(SSL_CTX *ctx, const struct tls_options *o, struct err *err)
{
    if (!isempty(o->ca_file) && SSL_CTX_load_verify_file(ctx, o->ca_file) != 1)
        return refuse_file(err, o->ca_file);
    if (!isempty(o->ca_file))
        SSL_CTX_set_client_CA_list(ctx, SSL_load_client_CA_file(o->ca_file));
    if (!isempty(o->cert_file) && SSL_CTX_use_certificate_chain_file(ctx, o->cert_file) != 1)
        return refuse_file(err, o->cert_file);
    if (!isempty(o->key_file) &&
        SSL_CTX_use_PrivateKey_file(ctx, o->key_file, SSL_FILETYPE_PEM) != 1)
        return refuse_file(err, o->key_file);
    if (!isempty(o->key_file) && SSL_CTX_check_private_key(ctx) != 1)
        return err_set(err, -EINVAL, "the key %s does not belong to %s", o->key_file, o->cert_file);
    int r = set_version(ctx, o->min_version, err);
    if (r < 0)
        return r;
    if (!isempty(o->ciphers))
        return set_ciphers(ctx, o->ciphers, err);
    /* Versions before TLS 1.2 have none of the default suites, so OpenSSL's choice stays. */
    if (SSL_CTX_get_min_proto_version(ctx) >= TLS1_2_VERSION &&
        SSL_CTX_set_cipher_list(ctx, DEFAULT_CIPHERS) != 1)
        return refuse(err, DEFAULT_CIPHERS, tls_error_text());
    return 0;
}

static int context_new(const struct tls_options *o, SSL_CTX **ret, struct err *err)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_method());
    if (!ctx)
        return err_set(err, -ENOMEM, "out of memory");
    SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET);
    if (o->prefer_server_ciphers)
        SSL_CTX_set_options(ctx, SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
    /* Nobody resumes a session: one that began where no certificate is asked for would pass where
     * one is, and one whose certificate has ended since would go on. */
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(ctx, 0);
    int r = load(ctx, o, err);
    if (r < 0) {
        SSL_CTX_free(ctx);
        return r;
    }
    *ret = ctx;
    return 0;
}

int tls_config_new(const struct tls_options *o, struct tls_config **ret, struct err *err)
{
    SSL_CTX *ctx;
    int r = context_new(o, &ctx, err);
    if (r < 0)
        return r;
    struct tls_config *c = calloc(1, sizeof(*c));
    if (!c) {
        SSL_CTX_free(ctx);
        return err_set(err, -ENOMEM, "out of memory");
    }
    pthread_mutex_init(&c->lock, NULL);
    c->ctx = ctx;
    c->references = 1;
    *ret = c;
    return 0;
}

int tls_config_reload(struct tls_config *c, const struct tls_options *o, struct err *err)
{
    SSL_CTX *fresh;
    int r = context_new(o, &fresh, err);
    if (r < 0)
        return r;
    pthread_mutex_lock(&c->lock);
    SSL_CTX *old = c->ctx;
    c->ctx = fresh;
    c->generation++;
    pthread_mutex_unlock(&c->lock);
    SSL_CTX_free(old);
    return 0;
}

struct tls_config *tls_config_free(struct tls_config *c)
{
    if (!c || --c->references > 0)
        return NULL;
    SSL_CTX_free(c->ctx);
    buf_free(&c->revoked);
    pthread_mutex_destroy(&c->lock);
    free(c);
    return NULL;
}

SSL_CTX *tls_config_context(struct tls_config *c)
{
    pthread_mutex_lock(&c->lock);
    SSL_CTX *ctx = c->ctx;
    SSL_CTX_up_ref(ctx);
    pthread_mutex_unlock(&c->lock);
    return ctx;
}

SSL *tls_config_session(struct tls_config *c)
{
    SSL_CTX *ctx = tls_config_context(c);
    SSL *ssl = SSL_new(ctx);
    SSL_CTX_free(ctx);
    return ssl;
}

struct tls_config *tls_config_ref(struct tls_config *c)
{
    c->references++;
    return c;
}

unsigned tls_config_generation(const struct tls_config *c)
{
    return c->generation;
}

int tls_config_set_revoked(struct tls_config *c, const struct uuid *key_ids, size_t n)
{
    cleanup_buf struct buf list = {0};
    buf_add(&list, key_ids, n * sizeof(*key_ids));
    if (list.failed)
        return -ENOMEM;
    pthread_mutex_lock(&c->lock);
    const struct buf old = c->revoked;
    c->generation += !str_eq(buf_str(&old), buf_str(&list));
    c->revoked = list;
    list = old;
    pthread_mutex_unlock(&c->lock);
    return 0;
}

static int compare_key_ids(const void *a, const void *b)
{
    return uuid_cmp(a, b);
}

bool tls_config_is_revoked(struct tls_config *c, const X509 *certificate)
{
    bool found = false;
    pthread_mutex_lock(&c->lock);
    if (certificate && c->revoked.n) {
        const struct uuid id = public_key_id(X509_get0_pubkey(certificate));
        found = bsearch(&id, c->revoked.p, c->revoked.n / sizeof(id), sizeof(id), compare_key_ids);
    }
    pthread_mutex_unlock(&c->lock);
    return found;
}

bool tls_config_trusts(struct tls_config *c, const SSL *ssl)
{
    X509 *peer = SSL_get0_peer_certificate(ssl);
    if (!peer)
        return true;
    SSL_CTX *ctx = tls_config_context(c);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    bool trusts = check && X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(ctx), peer,
                                               SSL_get_peer_cert_chain(ssl)) == 1;
    if (trusts) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        trusts = X509_verify_cert(check) == 1;
    }
    X509_STORE_CTX_free(check);
    SSL_CTX_free(ctx);
    ERR_clear_error();
    return trusts && !tls_config_is_revoked(c, peer);
}

struct uuid tls_peer_key_id(const struct net_peer *p)
{
    return p->certificate ? public_key_id(X509_get0_pubkey(p->certificate)) : (struct uuid){{0}};
}
