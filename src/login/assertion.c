// SPDX-License-Identifier: Apache-2.0
/* Builds client assertions (RFC 7523): JWTs with which the cluster authenticates to an OIDC
 * provider. They are signed with a private key or with the client secret. */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdio.h>

#include "base/base64.h"
#include "base/read.h"
#include "login/oidc.h"

enum { FILE_LIMIT = 1 << 16, LIFETIME_SECONDS = 300 };

/* Gets `text`, or the content of the file if that is empty. Returns 0, or a negative errno with a
 * message. */
static int text_or_file(struct arena *a, const char *text, const char *path, struct str *ret,
                        struct err *err)
{
    *ret = str_of(nonull(text));
    if (ret->n)
        return 0;
    cleanup_buf struct buf b = {0};
    cleanup_fd int fd = open(nonull(path), O_RDONLY | O_CLOEXEC);
    int r = fd < 0 ? -errno : read_all(fd, FILE_LIMIT, &b);
    if (r == -EFBIG)
        return err_set(err, r, "%s: larger than %d KiB", path, FILE_LIMIT >> 10);
    if (r < 0)
        return err_errno(err, r, "%s", nonull(path));
    *ret = str_n(arena_str(a, buf_str(&b)), b.n);
    return ret->p ? 0 : -ENOMEM;
}

/* The provider identifies the certificate by its digest. */
static int add_thumbprint(struct arena *a, const struct client_key *k, json_t *header,
                          struct err *err)
{
    const char *name = isempty(k->cert_header) ? "x5t#S256" : k->cert_header;
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned n = 0;
    struct str pem;
    cleanup_buf struct buf b = {0};
    int r = text_or_file(a, k->cert, k->cert_file, &pem, err);
    if (r < 0)
        return r;
    BIO *bio = BIO_new_mem_buf(pem.p, (int)pem.n);
    X509 *cert = bio ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;
    bool ok = cert && X509_digest(cert, streq(name, "x5t") ? EVP_sha1() : EVP_sha256(), digest, &n);
    X509_free(cert);
    BIO_free(bio);
    if (!ok)
        return err_set(err, -EINVAL, "PemCert is no certificate in PEM");
    base64url_encode(&b, str_n((const char *)digest, n));
    return json_object_set_new(header, name, json_string(nonull(b.p))) < 0 ? -ENOMEM : 0;
}

/* A single audience is written as a string, because some providers accept nothing else. */
static json_t *make_audience(const struct auth_config *c)
{
    const struct strs *to = &c->assertion->audience;
    if (to->n < 2)
        return json_string(to->n ? to->items[0] : c->discovery_url);
    json_t *list = json_array();
    for (size_t i = 0; i < to->n; i++)
        json_array_append_new(list, json_string(to->items[i]));
    return list;
}

static json_t *make_claims(const struct auth_config *c, const char *id, nsec_t now)
{
    json_int_t t = now / NSEC_SEC;
    return json_pack("{s:s, s:s, s:o, s:s, s:I, s:I, s:I}", "iss", c->client_id, "sub",
                     c->client_id, "aud", make_audience(c), "jti", id, "iat", t, "nbf", t, "exp",
                     t + LIFETIME_SECONDS);
}

static int sign_with_secret(const struct auth_config *c, json_t *header, const json_t *claims,
                            struct buf *out)
{
    const char *name = isempty(c->assertion->algorithm) ? "HS256" : c->assertion->algorithm;
    const EVP_MD *md = streq(name, "HS512")   ? EVP_sha512()
                       : streq(name, "HS384") ? EVP_sha384()
                                              : EVP_sha256();
    unsigned char mac[EVP_MAX_MD_SIZE];
    unsigned n = 0;
    if (json_object_set_new(header, "alg", json_string(name)) < 0 ||
        json_object_set_new(header, "typ", json_string("JWT")) < 0 ||
        jwt_signing_input(header, claims, out) < 0 ||
        !HMAC(md, c->client_secret, (int)strlen(c->client_secret), (const unsigned char *)out->p,
              out->n, mac, &n))
        return -ENOMEM;
    buf_addc(out, '.');
    base64url_encode(out, str_n((const char *)mac, n));
    return 0;
}

static int sign_with_key(struct arena *a, const struct auth_config *c, json_t *header,
                         const json_t *claims, struct buf *out, struct err *err)
{
    const struct client_key *k = c->assertion->key;
    const char *alg = isempty(c->assertion->algorithm) ? "RS256" : c->assertion->algorithm;
    struct jwt_key *key;
    struct str pem;
    int r = text_or_file(a, k->pem, k->pem_file, &pem, err);
    if (r == 0 && isempty(k->id))
        r = add_thumbprint(a, k, header, err);
    if (r < 0 || (r = jwt_key_read(pem, alg, k->id, &key, err)) < 0)
        return r;
    r = jwt_sign(key, header, claims, out);
    jwt_key_unref(key);
    return r == -EINVAL ? err_set(err, r, "PemKey is no private key") : r;
}

int oidc_assertion(struct arena *a, const struct auth_config *c, const struct jwt_key *own,
                   const char *id, nsec_t now, const char **ret, struct err *err)
{
    const struct smap *more = &c->assertion->headers;
    cleanup_buf struct buf b = {0};
    json_t *header = json_object(), *claims = make_claims(c, id, now);
    int r = header && claims ? 0 : -ENOMEM;
    err_set(err, 0, "out of memory");
    for (size_t i = 0; r == 0 && i < more->n; i++)
        if (json_object_set_new(header, more->items[i].key, json_string(more->items[i].value)) < 0)
            r = -ENOMEM;
    if (r == 0)
        r = streq(c->assertion->source, "client_secret") ? sign_with_secret(c, header, claims, &b)
            : streq(c->assertion->source, "nomad")       ? jwt_sign(own, header, claims, &b)
                                                   : sign_with_key(a, c, header, claims, &b, err);
    json_decref(header);
    json_decref(claims);
    if (r == 0 && !(*ret = b.failed ? NULL : arena_strndup(a, b.p, b.n)))
        r = -ENOMEM;
    return r;
}

const char *oidc_assertion_error(const struct auth_config *c)
{
    const struct client_assertion *s = c->assertion;
    const struct client_key *k = s->key;
    if (streq(s->source, "nomad"))
        return NULL;
    if (streq(s->source, "client_secret"))
        return isempty(c->client_secret) ? "KeySource client_secret wants an OIDCClientSecret"
                                         : NULL;
    if (!streq(s->source, "private_key"))
        return "KeySource is to be private_key, client_secret or nomad";
    if (!k || isempty(k->pem) == isempty(k->pem_file))
        return "PrivateKey is to have PemKey or PemKeyFile";
    if (!isempty(k->id) + !isempty(k->cert) + !isempty(k->cert_file) != 1)
        return "PrivateKey is to have one of KeyID, PemCert and PemCertFile";
    if (!isempty(k->cert_header) && !streq(k->cert_header, isempty(k->id) ? "x5t#S256" : "kid") &&
        !(isempty(k->id) && streq(k->cert_header, "x5t")))
        return "KeyIDHeader is to be kid with a KeyID, else x5t#S256 or x5t";
    return NULL;
}

int oidc_assertion_fill_defaults(struct arena *a, struct auth_config *c)
{
    struct client_assertion *s = c ? c->assertion : NULL;
    if (!s)
        return 0;
    if (isempty(s->algorithm))
        s->algorithm = streq(s->source, "client_secret") ? "HS256" : "RS256";
    if (s->key && isempty(s->key->cert_header))
        s->key->cert_header = isempty(s->key->id) ? "x5t#S256" : "kid";
    return s->audience.n ? 0 : strs_add(a, &s->audience, nonull(c->discovery_url));
}
