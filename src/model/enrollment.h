// SPDX-License-Identifier: Apache-2.0
/* Defines the objects with which a cluster from `nomad setup` enrolls machines: its certificate
 * authority (CA), join tokens, and the records of the clients' certificates. They are plain data
 * with schemas (model/schema.h). server/keys/authority.h signs the certificates. */
#pragma once
#include "model/schema.h"

#define CERTIFICATE_TTL_DEFAULT (NSEC_HOUR * 24 * 90)
#define JOIN_TOKEN_TTL_DEFAULT NSEC_HOUR
#define JOIN_TOKEN_TTL_MAX (NSEC_HOUR * 24 * 7)
/* The name of a server's own management token is this text and the server's name. */
#define ROOT_TOKEN_PREFIX "setup: root on "
#define JOB_POLICY_PREFIX "setup-job-" /* See cli/setup/grants.h. */
enum { JOIN_TOKEN_USES_MAX = 1000, JOIN_SECRET_DIGITS = 32 };

struct cluster_ca {
    const char *certificate; /* PEM text. */
    struct uuid kek_id;      /* The key-encryption key that encrypted `sealed`. */
    struct str sealed;       /* The encrypted private key. */
    nsec_t certificate_ttl;  /* The lifetime of the agents' certificates. */
    uint64_t create_index, modify_index;
};

struct join_token {
    struct uuid id; /* A digest of the token's secret, which is not stored. */
    bool server;    /* The token admits servers. Otherwise it admits clients. */
    const char *node_pool;
    nsec_t expires_at;
    int64_t max_uses;
    struct uuids used_by; /* The key IDs (net/key_pair.h) of the machines that have joined. */
    uint64_t create_index, modify_index;
};

/* Servers have no such record, because they sign their own certificates. */
struct client_certificate {
    struct uuid key_id;
    const char *name, *address; /* The agent's name and IP address when it joined. */
    nsec_t expires_at;
    bool revoked;
    uint64_t create_index, modify_index;
};

extern const struct schema cluster_ca_schema, join_token_schema, client_certificate_schema;

bool join_token_was_used_by(const struct join_token *t, const struct uuid *key_id);
/* Returns whether the token can admit this key. A machine may repeat its own request. */
bool join_token_has_use_for(const struct join_token *t, const struct uuid *key_id);

static inline const char *join_role_text(bool server)
{
    return server ? "server" : "client";
}

/* Returns how long before its signing a certificate becomes valid, because clocks differ. */
static inline nsec_t certificate_backdating(nsec_t ttl)
{
    return MIN(ttl / 10, NSEC_HOUR);
}

#define CERTIFICATE_TTL_RANGE "between 10s and 17520h"
static inline bool certificate_ttl_is_valid(nsec_t ttl)
{
    return ttl >= 10 * NSEC_SEC && ttl <= 17520 * NSEC_HOUR;
}
