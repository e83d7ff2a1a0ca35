// SPDX-License-Identifier: Apache-2.0
#include "net/key_pair.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "net/certificate_internal.h"

static int reject(struct err *err, const char *text)
{
    ERR_clear_error();
    return err_set(err, -EINVAL, "%s", text);
}

int key_pair_generate(struct buf *out, struct err *err)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    BIO *pem = BIO_new(BIO_s_secmem());
    const bool ok = key && pem && PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) &&
                    bio_append_to(pem, out);
    BIO_free(pem);
    EVP_PKEY_free(key);
    return ok ? 0 : reject(err, "cannot generate a private key");
}

int key_pair_make_csr(const char *key, struct buf *out, struct err *err)
{
    EVP_PKEY *parsed = pem_read_key(str_of(nonull(key)));
    X509_REQ *request = X509_REQ_new();
    BIO *pem = BIO_new(BIO_s_mem());
    const bool ok = parsed && request && pem && X509_REQ_set_pubkey(request, parsed) &&
                    X509_REQ_sign(request, parsed, EVP_sha256()) > 0 &&
                    PEM_write_bio_X509_REQ(pem, request) && bio_append_to(pem, out);
    BIO_free(pem);
    X509_REQ_free(request);
    EVP_PKEY_free(parsed);
    return ok ? 0 : reject(err, "the private key is missing or damaged");
}

int key_pair_verify_csr(const char *csr, struct uuid *ret_id, struct err *err)
{
    EVP_PKEY *key = pem_read_csr_key(str_of(nonull(csr)));
    const struct uuid id = public_key_id(key);
    EVP_PKEY_free(key);
    if (uuid_is_zero(&id))
        return reject(err, "the certificate signing request is not signed with its own P-256 key");
    *ret_id = id;
    return 0;
}

static int verify_parsed(X509 *certificate, X509 *ca, const struct uuid *key_id, struct err *err)
{
    if (!certificate || !ca)
        return reject(err, ca ? "the certificate is missing or damaged"
                              : "the CA certificate is missing or damaged");
    if (X509_verify(certificate, X509_get0_pubkey(ca)) != 1)
        return reject(err, "the certificate is from another CA");
    const struct uuid certified = public_key_id(X509_get0_pubkey(certificate));
    return uuid_eq(&certified, key_id) ? 0 : reject(err, "the certificate is for another key");
}

int key_pair_verify_certificate(const char *certificate, const char *ca, const char *csr,
                                struct issued_certificate *ret, struct err *err)
{
    struct uuid key_id;
    int r = key_pair_verify_csr(csr, &key_id, err);
    if (r < 0)
        return r;
    X509 *own = pem_read_certificate(str_of(nonull(certificate))),
         *issuer = pem_read_certificate(str_of(nonull(ca)));
    if ((r = verify_parsed(own, issuer, &key_id, err)) == 0)
        *ret = (struct issued_certificate){
            key_id,
            {asn1_time_value(X509_get0_notBefore(own)), asn1_time_value(X509_get0_notAfter(own))}};
    X509_free(own);
    X509_free(issuer);
    return r;
}

bool certificate_has_name(const char *certificate, const char *name)
{
    X509 *x = pem_read_certificate(str_of(nonull(certificate)));
    const bool found = x && (X509_check_ip_asc(x, name, 0) == 1 ||
                             X509_check_host(x, name, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL) == 1);
    X509_free(x);
    ERR_clear_error();
    return found;
}
