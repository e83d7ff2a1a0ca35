// SPDX-License-Identifier: Apache-2.0
/* Making and reading certificates for agents: ECDSA keys on P-256, everything as PEM text. */
#pragma once
#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"

/* Lists end with NULL; a NULL list is empty. */
struct certificate_request {
    const char *common_name;
    const char *organization, *organizational_unit, *country, *province, *locality, *street,
        *postal_code; /* NULL: left out */
    int64_t days;
    nsec_t not_before, not_after; /* If not_after is set, these replace `days`. */
    /* If set, the key of this signing request (net/key_pair.h) is certified instead of a new key,
     * and ret_key must be NULL. The rest of the signing request is ignored. */
    const char *csr;
    const char *const *dns_names; /* of a CA: the only domains it may sign for */
    const char *const *ip_addresses;
};

/* A CA that signs itself; its serial number is added to the common name. */
int certificate_new_ca(const struct certificate_request *q, struct buf *ret_cert,
                       struct buf *ret_key, struct err *err);
/* One that may serve and call. */
int certificate_new(const struct certificate_request *q, struct str ca, struct str ca_key,
                    struct buf *ret_cert, struct buf *ret_key, struct err *err);

/* What people want to know of one: lines "Serial Number|…". */
int certificate_describe(struct str cert, struct buf *out, struct err *err);
