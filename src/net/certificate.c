// SPDX-License-Identifier: Apache-2.0
#include "net/certificate.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "net/certificate_internal.h"
#include "net/tls_impl.h"

static int failed(struct err *err, const char *what)
{
    int r = err_set(err, -EINVAL, "%s: %s", what, tls_error_text());
    ERR_clear_error();
    return r;
}

/* ---- parts of a certificate; all return 1 as OpenSSL does ---- */

static int set_serial(X509 *x, char **ret_text)
{
    uint8_t b[16];
    if (RAND_bytes(b, sizeof(b)) != 1)
        return 0;
    b[0] &= 0x7f;
    BIGNUM *n = BN_bin2bn(b, sizeof(b), NULL);
    int ok = n && BN_to_ASN1_INTEGER(n, X509_get_serialNumber(x)) && (*ret_text = BN_bn2dec(n));
    BN_free(n);
    return ok;
}

static int set_times(X509 *x, const struct certificate_request *q)
{
    if (q->not_after)
        return ASN1_TIME_set(X509_getm_notBefore(x), q->not_before / NSEC_SEC) &&
               ASN1_TIME_set(X509_getm_notAfter(x), q->not_after / NSEC_SEC);
    return X509_gmtime_adj(X509_getm_notBefore(x), 0) &&
           X509_time_adj_ex(X509_getm_notAfter(x), (int)q->days, 0, NULL);
}

static int set_subject(X509 *x, const struct certificate_request *q, const char *common_name)
{
    const struct {
        int nid;
        const char *text;
    } parts[] = {
        {NID_countryName, q->country},
        {NID_postalCode, q->postal_code},
        {NID_stateOrProvinceName, q->province},
        {NID_localityName, q->locality},
        {NID_streetAddress, q->street},
        {NID_organizationName, q->organization},
        {NID_organizationalUnitName, q->organizational_unit},
        {NID_commonName, common_name},
    };
    int ok = 1;
    for (size_t i = 0; ok && i < ARRAY_LEN(parts); i++)
        if (!isempty(parts[i].text))
            ok = X509_NAME_add_entry_by_NID(X509_get_subject_name(x), parts[i].nid, MBSTRING_UTF8,
                                            (const unsigned char *)parts[i].text, -1, -1, 0);
    return ok;
}

static int add_extension(X509 *x, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX ctx;
    X509V3_set_ctx(&ctx, issuer, x, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
    int ok = e && X509_add_ext(x, e, -1);
    X509_EXTENSION_free(e);
    return ok;
}

struct extension {
    int nid;
    const char *value;
};

static int add_extensions(X509 *x, X509 *issuer, const struct extension *list)
{
    int ok = 1;
    for (; ok && list->value; list++)
        ok = add_extension(x, issuer, list->nid, list->value);
    return ok;
}

/* Names go into OpenSSL's own little language: what could mean something there is refused. */
static int check_names(const struct certificate_request *q, struct err *err)
{
    uint8_t ip[16];
    for (const char *const *n = q->dns_names; n && *n; n++)
        if (!**n ||
            strspn(*n, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._*") !=
                strlen(*n))
            return err_set(err, -EINVAL, "\"%s\" is no DNS name", *n);
    for (const char *const *n = q->ip_addresses; n && *n; n++)
        if (inet_pton(AF_INET, *n, ip) != 1 && inet_pton(AF_INET6, *n, ip) != 1)
            return err_set(err, -EINVAL, "\"%s\" is no IP address", *n);
    return 0;
}

static void join(struct buf *b, const char *prefix, const char *const *names)
{
    for (; names && *names; names++)
        buf_printf(b, "%s%s%s", b->n ? "," : "", prefix, *names);
}

/* ---- PEM ---- */

static int write_pem(X509 *x, EVP_PKEY *key, struct buf *cert, struct buf *ret_key)
{
    BIO *a = BIO_new(BIO_s_mem()), *b = BIO_new(BIO_s_mem());
    int ok =
        a && b && PEM_write_bio_X509(a, x) && bio_append_to(a, cert) &&
        (!ret_key || (PEM_write_bio_PrivateKey_traditional(b, key, NULL, NULL, 0, NULL, NULL) &&
                      bio_append_to(b, ret_key)));
    BIO_free(a);
    BIO_free(b);
    return ok;
}

/* ---- the two kinds ---- */

/* ca NULL: signs itself. */
static int build(const struct certificate_request *q, X509 *ca, EVP_PKEY *ca_key, struct buf *cert,
                 struct buf *ret_key)
{
    cleanup_buf struct buf names = {0}, allowed = {0}, common = {0};
    X509 *x = X509_new();
    EVP_PKEY *key = q->csr ? pem_read_csr_key(str_of(q->csr)) : EVP_EC_gen("P-256");
    char *serial = NULL;
    join(&names, "DNS:", q->dns_names);
    join(&names, "IP:", q->ip_addresses);
    join(&allowed, "permitted;DNS:", q->dns_names);
    int ok = x && key && X509_set_version(x, X509_VERSION_3) && set_serial(x, &serial) &&
             set_times(x, q) && X509_set_pubkey(x, key);
    buf_printf(&common, ca ? "%s" : "%s %s", q->common_name, serial);
    const struct extension of_ca[] = {
        {NID_basic_constraints, "critical,CA:TRUE"},
        {NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign"},
        {NID_subject_key_identifier, "hash"},
        {NID_name_constraints, allowed.n ? allowed.p : NULL},
        {0},
    };
    const struct extension of_agent[] = {
        {NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature,keyEncipherment"},
        {NID_ext_key_usage, "serverAuth,clientAuth"},
        {NID_subject_key_identifier, "hash"},
        {NID_authority_key_identifier, "keyid"},
        {NID_subject_alt_name, names.n ? names.p : NULL},
        {0},
    };
    ok = ok && !common.failed && !names.failed && !allowed.failed && set_subject(x, q, common.p) &&
         X509_set_issuer_name(x, X509_get_subject_name(ca ? ca : x)) &&
         add_extensions(x, ca ? ca : x, ca ? of_agent : of_ca) &&
         X509_sign(x, ca ? ca_key : key, EVP_sha256()) && write_pem(x, key, cert, ret_key);
    OPENSSL_free(serial);
    EVP_PKEY_free(key);
    X509_free(x);
    return ok;
}

int certificate_new_ca(const struct certificate_request *q, struct buf *ret_cert,
                       struct buf *ret_key, struct err *err)
{
    int r = check_names(q, err);
    if (r < 0)
        return r;
    return build(q, NULL, NULL, ret_cert, ret_key) ? 0 : failed(err, "cannot make a CA");
}

int certificate_new(const struct certificate_request *q, struct str ca, struct str ca_key,
                    struct buf *ret_cert, struct buf *ret_key, struct err *err)
{
    int r = check_names(q, err);
    if (r < 0)
        return r;
    X509 *x = pem_read_certificate(ca);
    EVP_PKEY *k = pem_read_key(ca_key);
    if (!x || !k)
        r = failed(err, x ? "cannot read the CA's key" : "cannot read the CA's certificate");
    else if (X509_check_private_key(x, k) != 1)
        r = failed(err, "the key is not that of the CA");
    else if (!build(q, x, k, ret_cert, ret_key))
        r = failed(err, "cannot make a certificate");
    X509_free(x);
    EVP_PKEY_free(k);
    return r;
}

/* ---- reading ---- */

static void print_names(X509 *x, BIO *b, const char *title, int type)
{
    GENERAL_NAMES *all = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
    const char *sep = "";
    BIO_printf(b, "%s|[", title);
    for (int i = 0; all && i < sk_GENERAL_NAME_num(all); i++) {
        const GENERAL_NAME *n = sk_GENERAL_NAME_value(all, i);
        char ip[INET6_ADDRSTRLEN] = "";
        if (n->type != type)
            continue;
        const ASN1_OCTET_STRING *s = n->d.ip;
        if (type == GEN_IPADD)
            inet_ntop(s->length == 4 ? AF_INET : AF_INET6, s->data, ip, sizeof(ip));
        BIO_printf(b, "%s%.*s", sep, type == GEN_IPADD ? (int)strlen(ip) : s->length,
                   type == GEN_IPADD ? ip : (const char *)s->data);
        sep = " ";
    }
    BIO_printf(b, "]\n");
    GENERAL_NAMES_free(all);
}

static void print_permitted(X509 *x, BIO *b)
{
    NAME_CONSTRAINTS *c = X509_get_ext_d2i(x, NID_name_constraints, NULL, NULL);
    const char *sep = "";
    BIO_printf(b, "Permitted DNS Domains|[");
    for (int i = 0; c && i < sk_GENERAL_SUBTREE_num(c->permittedSubtrees); i++) {
        const GENERAL_NAME *n = sk_GENERAL_SUBTREE_value(c->permittedSubtrees, i)->base;
        if (n->type == GEN_DNS)
            BIO_printf(b, "%s%.*s", sep, n->d.dNSName->length, n->d.dNSName->data);
        sep = " ";
    }
    BIO_printf(b, "]\n");
    NAME_CONSTRAINTS_free(c);
}

static void print_common(X509 *x, BIO *b)
{
    char cn[256] = "";
    BIGNUM *n = ASN1_INTEGER_to_BN(X509_get0_serialNumber(x), NULL);
    char *serial = n ? BN_bn2dec(n) : NULL;
    X509_NAME_get_text_by_NID(X509_get_issuer_name(x), NID_commonName, cn, sizeof(cn));
    BIO_printf(b, "Serial Number|%s\nIssuer CN|%s\nCommon Name|", serial ? serial : "", cn);
    X509_NAME_print_ex(b, X509_get_subject_name(x), 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
    BIO_printf(b, "\nExpiry Date|");
    ASN1_TIME_print(b, X509_get0_notAfter(x));
    BIO_printf(b, "\n");
    OPENSSL_free(serial);
    BN_free(n);
}

int certificate_describe(struct str cert, struct buf *out, struct err *err)
{
    X509 *x = pem_read_certificate(cert);
    BIO *b = BIO_new(BIO_s_mem());
    if (!x || !b) {
        X509_free(x);
        BIO_free(b);
        return failed(err, "no certificate in PEM format");
    }
    print_common(x, b);
    if (X509_check_ca(x)) {
        print_permitted(x, b);
    } else {
        print_names(x, b, "DNS Names", GEN_DNS);
        print_names(x, b, "IP Addresses", GEN_IPADD);
    }
    bio_append_to(b, out);
    BIO_free(b);
    X509_free(x);
    return out->failed ? -ENOMEM : 0;
}
