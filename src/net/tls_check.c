// SPDX-License-Identifier: Apache-2.0
/* Verifies the agent's own TLS certificate as its peers will, and reports when it expires. */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <time.h>

#include "net/certificate_internal.h"
#include "net/tls_impl.h"

static const char *format_date(nsec_t t, char ret[32])
{
    time_t s = t / NSEC_SEC;
    struct tm tm;
    strftime(ret, 32, "%Y-%m-%d %H:%M UTC", gmtime_r(&s, &tm));
    return ret;
}

static const char *common_name(X509_NAME *n, char ret[128])
{
    if (X509_NAME_get_text_by_NID(n, NID_commonName, ret, 128) < 0)
        X509_NAME_oneline(n, ret, 128);
    return ret;
}

/* `x` is the agent's certificate or a CA certificate in its chain. */
static int check_dates(const X509 *x, const char *whose, nsec_t now, struct err *err)
{
    nsec_t from = asn1_time_value(X509_get0_notBefore(x)),
           to = asn1_time_value(X509_get0_notAfter(x));
    char a[32], b[32];
    if (now < from)
        return err_set(err, -EINVAL, "%sis not valid before %s, and this machine's clock says %s",
                       whose, format_date(from, a), format_date(now, b));
    return now > to ? err_set(err, -EINVAL, "%sexpired on %s", whose, format_date(to, a)) : 0;
}

static int explain_verify_error(X509_STORE_CTX *sc, X509 *own, nsec_t now, struct err *err)
{
    int why = X509_STORE_CTX_get_error(sc);
    X509 *at = X509_STORE_CTX_get_current_cert(sc);
    char cn[128], whose[192] = "";
    if (at && at != own)
        snprintf(whose, sizeof(whose), "was signed by the CA \"%s\", which ",
                 common_name(X509_get_subject_name(at), cn));
    switch (why) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return check_dates(at ? at : own, whose, now, err);
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        return err_set(err, -EINVAL, "was signed by \"%s\", which is not the CA of tls.ca_file",
                       common_name(X509_get_issuer_name(at ? at : own), cn));
    default:
        return err_set(err, -EINVAL, "%s%s", whose, X509_verify_cert_error_string(why));
    }
}

/* Verifies the chain from the agent's certificate to a CA in ca_file. A `purpose` or `now` of 0
 * skips that check. Returns NULL if memory runs out. */
static X509_STORE_CTX *verify_chain(SSL_CTX *ctx, int purpose, nsec_t now, int *ret_ok)
{
    X509_STORE_CTX *sc = X509_STORE_CTX_new();
    STACK_OF(X509) *chain = NULL;
    SSL_CTX_get0_chain_certs(ctx, &chain);
    if (!sc || X509_STORE_CTX_init(sc, SSL_CTX_get_cert_store(ctx), SSL_CTX_get0_certificate(ctx),
                                   chain) != 1) {
        X509_STORE_CTX_free(sc);
        return NULL;
    }
    X509_VERIFY_PARAM *p = X509_STORE_CTX_get0_param(sc);
    if (purpose)
        X509_STORE_CTX_set_purpose(sc, purpose);
    if (now)
        X509_VERIFY_PARAM_set_time(p, now / NSEC_SEC);
    else
        X509_VERIFY_PARAM_set_flags(p, X509_V_FLAG_NO_CHECK_TIME);
    *ret_ok = X509_verify_cert(sc);
    ERR_clear_error();
    return sc;
}

static int check_purpose(SSL_CTX *ctx, int purpose, nsec_t now, struct err *err)
{
    int ok = 0;
    X509_STORE_CTX *sc = verify_chain(ctx, purpose, now, &ok);
    int r = !sc       ? err_set(err, -ENOMEM, "out of memory")
            : ok == 1 ? 0
                      : explain_verify_error(sc, SSL_CTX_get0_certificate(ctx), now, err);
    X509_STORE_CTX_free(sc);
    return r;
}

int tls_config_check(struct tls_config *c, const struct tls_use *u, nsec_t now, struct err *err)
{
    SSL_CTX *ctx = tls_config_context(c);
    X509 *own = SSL_CTX_get0_certificate(ctx);
    int r = own ? check_dates(own, "", now, err) : 0;
    if (own && r == 0 && u->calls)
        r = check_purpose(ctx, X509_PURPOSE_SSL_CLIENT, now, err);
    if (own && r == 0 && u->serves)
        r = check_purpose(ctx, X509_PURPOSE_SSL_SERVER, now, err);
    if (own && r == 0 && u->name &&
        X509_check_host(own, u->name, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL) != 1)
        r = err_set(err, -EINVAL, "lacks the DNS name \"%s\", by which others know a server",
                    u->name);
    SSL_CTX_free(ctx);
    return r;
}

void tls_config_ends(struct tls_config *c, nsec_t *ret_certificate, nsec_t *ret_ca)
{
    SSL_CTX *ctx = tls_config_context(c);
    X509 *own = SSL_CTX_get0_certificate(ctx);
    int ok = 0;
    *ret_certificate = own ? asn1_time_value(X509_get0_notAfter(own)) : 0;
    *ret_ca = 0;
    X509_STORE_CTX *sc = own ? verify_chain(ctx, 0, 0, &ok) : NULL;
    STACK_OF(X509) *chain = sc && ok == 1 ? X509_STORE_CTX_get0_chain(sc) : NULL;
    for (int i = 1; chain && i < sk_X509_num(chain); i++) {
        nsec_t t = asn1_time_value(X509_get0_notAfter(sk_X509_value(chain, i)));
        *ret_ca = *ret_ca ? MIN(*ret_ca, t) : t;
    }
    X509_STORE_CTX_free(sc);
    SSL_CTX_free(ctx);
}
