// SPDX-License-Identifier: Apache-2.0
/* The certificate authority (CA) of a cluster that `nomad setup` has created. Its private key is
 * part of the replicated state, wrapped with the key-encryption key (KEK) like the root keys. Every
 * server can therefore sign, also without a leader. The key is decrypted only for one signature.
 *
 * Any thread may call these functions, and results are allocated in `a`. They return the errors of
 * keyring.h, -ENOENT if there is no CA, or -EINVAL for an invalid request. */
#pragma once
#include "net/key_pair.h"
#include "server/keys/keyring.h"
#include "state/enrollment.h"

#define AUTHORITY_MISSING "this cluster was not created by `nomad setup`, so its servers have no CA"

/* Generates a CA. The caller sets its certificate_ttl and stores it. */
int authority_generate(struct region_keys *keys, const struct snap *snap, struct arena *a,
                       nsec_t now, struct cluster_ca *ret, struct err *err);

struct authority_request {
    const char *csr, *region;
    bool server;
    /* Further DNS names and IP addresses. They are ignored for a client, which could otherwise
     * impersonate a server. */
    struct strs names;
    nsec_t now;
};
/* Signs an agent's certificate, which expires after the CA's certificate_ttl. */
int authority_sign(struct region_keys *keys, const struct snap *snap, struct arena *a,
                   const struct authority_request *request, const char **ret, struct err *err);
/* Returns whether a certificate can have this DNS name or IP address. */
bool authority_accepts_name(const char *name);

/* A restore can change the region's KEK. This returns a copy of the CA that is wrapped with the
 * current one, or NULL if that is unnecessary or impossible on this server. */
struct cluster_ca *authority_rewrap(struct region_keys *keys, const struct snap *snap,
                                    struct arena *a);
