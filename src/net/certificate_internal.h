// SPDX-License-Identifier: Apache-2.0
/* OpenSSL helpers that the certificate and TLS code of src/net shares. Any thread may call them. */
#pragma once
#include <openssl/x509.h>

#include "base/clock.h"
#include "base/uuid.h"

/* These parse the first PEM object of their type, and return NULL if there is none. The caller
 * frees the result. */
X509 *pem_read_certificate(struct str pem);
EVP_PKEY *pem_read_key(struct str pem);
/* Returns the P-256 public key of a signing request, or NULL unless that key has signed it. */
EVP_PKEY *pem_read_csr_key(struct str pem);
/* Appends the content of a memory BIO. Returns 1 on success, as OpenSSL does. */
int bio_append_to(BIO *bio, struct buf *out);

/* Returns the ID of a key (see net/key_pair.h), or zero on error. */
struct uuid public_key_id(const EVP_PKEY *key);
/* Returns the wall-clock time, or 0 if it is malformed. */
nsec_t asn1_time_value(const ASN1_TIME *t);
