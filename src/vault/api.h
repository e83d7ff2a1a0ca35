// SPDX-License-Identifier: Apache-2.0
/* Builds requests for the HTTP API of Vault and OpenBao, and interprets their responses. Build a
 * request with a vault_request_*() function, send it with vault_send() (vault.h), and parse the
 * response with vault_response_parse(). All functions are pure. Those that take an arena allocate
 * their results in it and can fail with -ENOMEM. Written from the public documentation of both
 * products. */
#pragma once
#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "model/schema.h"

struct vault_request {
    const char *method, *path; /* A path looks like "/v1/secret/data/x". */
    struct str body;           /* JSON, or {0} */
    const char *wrap_ttl;      /* The value of the header X-Vault-Wrap-TTL, or NULL. */
};

/* ---- tokens ---- */

/* Builds a login with a workload identity. An empty role selects the auth method's default role. */
int vault_request_login(struct arena *a, const char *method_path, const char *role, const char *jwt,
                        struct vault_request *ret);
/* Builds a request for a child of the sender's token. With an empty role and no policies, the child
 * inherits the parent's policies. The role becomes part of the path, so an invalid name is refused
 * with -EINVAL. */
int vault_request_token(struct arena *a, const char *role, const struct strs *policies,
                        struct vault_request *ret);
extern const struct vault_request vault_request_lookup_token, vault_request_renew_token,
    vault_request_revoke_token; /* These act on the sender's token. */

/* Returns whether the text can be sent as a namespace, which Vault puts in front of the path. NULL
 * and "" are valid. */
bool vault_namespace_is_valid(const char *ns);

/* ---- secrets ---- */

/* The mount point of a secrets engine. */
struct vault_mount {
    const char *path; /* Such as "kv/", or NULL if unknown. */
    bool is_kv2;      /* The engine is a KV store of version 2. */
};
enum vault_verb { VAULT_READ, VAULT_LIST, VAULT_WRITE };

/* Builds a lookup of the secrets engine that serves `path`. Pass the response to
 * vault_mount_of(). */
int vault_request_mount(struct arena *a, const char *path, struct vault_request *ret);
struct vault_mount vault_mount_of(struct val response);
/* Builds a request for a secret, given its path as a template writes it. For VAULT_READ the path is
 * a URL, with escapes and a query (`kv/x?version=2`); otherwise it is literal. For a KV v2 store,
 * `data/` or `metadata/` is inserted if missing. `pairs` are the "key=value" strings to write;
 * empty ones are skipped. Returns -EINVAL with a message if one is not a pair, or if the path has a
 * segment "." or "..". */
int vault_request_secret(struct arena *a, enum vault_verb verb, const char *path,
                         const struct vault_mount *m, const struct strs *pairs,
                         struct vault_request *ret, struct err *err);
/* Returns whether a write to this path of a template logs in at an auth method. `ns` may be NULL.
 */
bool vault_path_is_login(const char *ns, const char *path);
/* Builds a request that renews the lease if `renews` is set, and otherwise looks it up. */
int vault_request_lease(struct arena *a, const char *lease_id, bool renews,
                        struct vault_request *ret);

/* ---- responses ---- */

struct vault_response {
    struct val all;       /* The whole JSON object. */
    struct val data;      /* Its "data" member, or null. */
    const char *lease_id; /* "" without a lease. */
    nsec_t lease;         /* The lease duration, or 0. */
    bool renewable;
    const char *token; /* The token that a login has issued, or "". */
};
/* Parses a response. `status` is the HTTP status, or 0 if there was no response and `body` is the
 * reason. Returns 0, -EAGAIN if a retry may succeed, -ENOENT if the object does not exist, -EACCES
 * if permission is denied, or -EINVAL for any other permanent refusal. `err` gets Vault's own
 * message. */
int vault_response_parse(struct arena *a, int status, struct str body, struct vault_response *ret,
                         struct err *err);
/* Returns whether that failure of vault_response_parse() says that the token or lease no longer
 * exists. */
bool vault_error_is_revoked(int r, const struct err *err);

/* ---- lifetimes ---- */

/* Returns the time that a looked-up token has left, or 0 if it does not expire. */
nsec_t vault_token_ttl(const struct vault_response *lookup);
/* Returns how long the secret stays valid from the wall-clock time `now`, or 0 if it has no known
 * expiry. */
nsec_t vault_secret_ttl(const struct vault_response *s, nsec_t now);
/* Returns the delay until the secret should be renewed or read again: two thirds of its TTL, or the
 * time to its next rotation. A secret that can change at any time is read again after
 * `poll_interval` at the latest. */
nsec_t vault_refresh_delay(const struct vault_response *s, nsec_t now, nsec_t poll_interval);
/* Returns whether the KV store marks this version of the secret as deleted. */
bool vault_is_deleted(const struct vault_response *s, nsec_t now);
/* Returns whether the secret belongs to a static role, whose password Vault changes by itself. */
bool vault_secret_is_rotated(const struct vault_response *s);

/* ---- JSON for templates ---- */

/* Appends the secret as JSON, with consul-template's field names. The request ID is omitted,
 * because it would make every response look like a change. A response without a body gives "{}".
 * Sets out->failed if memory runs out. */
void vault_format_secret(const struct vault_response *s, struct buf *out);
/* Adds RequestID to the output of vault_format_secret(). */
void vault_format_request_id(const struct vault_response *s, struct buf *json);
/* Returns the output of a vault_format_*() function without the request ID. The result is only for
 * comparisons and is not valid JSON. */
struct str vault_strip_request_id(struct str json);
/* Appends the sorted keys of a VAULT_LIST response as a JSON array. */
void vault_format_names(const struct vault_response *s, struct buf *out);
/* Appends a JSON object with the PEM fields Cert, Key, CA and CAChain. Each PEM text ends with a
 * newline. */
void vault_format_certificate(const struct vault_response *s, struct buf *out);
