// SPDX-License-Identifier: Apache-2.0
#include "net/certificate_internal.h"

#include <openssl/core_names.h>
#include <openssl/pem.h>
#include <time.h>

/* OpenSSL would prompt on the terminal for the password of an encrypted PEM block. */
static char no_password[] = "";

X509 *pem_read_certificate(struct str pem)
{
    BIO *text = BIO_new_mem_buf(pem.p, (int)pem.n);
    X509 *certificate = text ? PEM_read_bio_X509(text, NULL, NULL, no_password) : NULL;
    BIO_free(text);
    return certificate;
}

EVP_PKEY *pem_read_key(struct str pem)
{
    BIO *b = BIO_new_mem_buf(pem.p, (int)pem.n);
    EVP_PKEY *k = b ? PEM_read_bio_PrivateKey(b, NULL, NULL, NULL) : NULL;
    BIO_free(b);
    return k;
}

EVP_PKEY *pem_read_csr_key(struct str pem)
{
    char curve[32];
    BIO *text = BIO_new_mem_buf(pem.p, (int)pem.n);
    X509_REQ *request = text ? PEM_read_bio_X509_REQ(text, NULL, NULL, no_password) : NULL;
    EVP_PKEY *key = request ? X509_REQ_get_pubkey(request) : NULL;
    if (key && (EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL) != 1 ||
                !streq(curve, SN_X9_62_prime256v1) || X509_REQ_verify(request, key) != 1))
        EVP_PKEY_free(take_ptr(key));
    X509_REQ_free(request);
    BIO_free(text);
    return key;
}

int bio_append_to(BIO *bio, struct buf *out)
{
    char *p;
    long n = BIO_get_mem_data(bio, &p);
    buf_add(out, p, (size_t)n);
    return !out->failed;
}

/* One point has several encodings, so the digest covers its coordinates. */
struct uuid public_key_id(const EVP_PKEY *key)
{
    enum { COORDINATE = 32 };
    unsigned char point[2 * COORDINATE], digest[EVP_MAX_MD_SIZE];
    BIGNUM *x = NULL, *y = NULL;
    struct uuid id = {{0}};
    if (key && EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_EC_PUB_X, &x) == 1 &&
        EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_EC_PUB_Y, &y) == 1 &&
        BN_bn2binpad(x, point, COORDINATE) > 0 &&
        BN_bn2binpad(y, point + COORDINATE, COORDINATE) > 0 &&
        EVP_Digest(point, sizeof(point), digest, NULL, EVP_sha256(), NULL) == 1)
        memcpy(id.b, digest, sizeof(id.b));
    BN_free(x);
    BN_free(y);
    return id;
}

nsec_t asn1_time_value(const ASN1_TIME *t)
{
    struct tm tm;
    return ASN1_TIME_to_tm(t, &tm) == 1 ? timegm(&tm) * NSEC_SEC : 0;
}
