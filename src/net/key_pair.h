// SPDX-License-Identifier: Apache-2.0
/* Creates an agent's private key and its certificate signing requests (CSRs), and verifies the
 * certificates that the cluster's CA returns for them. Everything is PEM text, and keys are ECDSA
 * keys on P-256. The ID of a key is the first half of the SHA-256 digest of its public point.
 *
 * Any thread may call these functions. They return 0, or -EINVAL with a message. */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "base/strs.h"
#include "base/uuid.h"

/* Appends a new private key to `out`. */
int key_pair_generate(struct buf *out, struct err *err);
/* Appends a CSR to `out`. It proves possession of the key, and requests no names. */
int key_pair_make_csr(const char *key, struct buf *out, struct err *err);
/* Verifies the signature of a CSR, and returns the ID of its key. */
int key_pair_verify_csr(const char *csr, struct uuid *ret_id, struct err *err);

struct validity {
    nsec_t not_before, not_after;
};
static inline bool validity_contains(struct validity v, nsec_t now)
{
    return v.not_before <= now && now < v.not_after;
}

struct issued_certificate {
    struct uuid key_id;
    struct validity validity;
};
/* Verifies that the first certificate in `ca` has signed `certificate`, and that this certifies
 * the key of `csr`. The caller checks the dates. */
int key_pair_verify_certificate(const char *certificate, const char *ca, const char *csr,
                                struct issued_certificate *ret, struct err *err);
/* Returns whether the certificate is valid for the DNS name or IP address. */
bool certificate_has_name(const char *certificate, const char *name);
