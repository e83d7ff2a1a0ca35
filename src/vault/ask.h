// SPDX-License-Identifier: Apache-2.0
/* Vault's HTTP API, which OpenBao has too: what to ask, and what an answer means. Written from the
 * public documentation of both. Pure. */
#pragma once
#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "model/schema.h"

struct vault_ask {
    const char *method, *path; /* path: "/v1/secret/data/x" */
    struct str body;           /* JSON, or {0} */
    const char *wrap_ttl;      /* The value of the header X-Vault-Wrap-TTL, or NULL. */
};

/* ---- tokens ---- */

/* By a signed identity; role "": the method's default one. All: -ENOMEM. */
int vault_ask_login(struct arena *a, const char *method_path, const char *role, const char *jwt,
                    struct vault_ask *ret);
/* One below the asker's own token; role "" and no policies: as that. The role becomes part of the
 * path, so one that is not a name is refused with -EINVAL. */
int vault_ask_token(struct arena *a, const char *role, const struct strs *policies,
                    struct vault_ask *ret);
extern const struct vault_ask vault_ask_lookup_token, vault_ask_renew_token,
    vault_ask_revoke_token; /* the asker's own */

/* Returns whether the text can be sent as a namespace, which Vault puts in front of the path. NULL
 * and "" are valid. */
bool vault_namespace_is_valid(const char *ns);

/* ---- secrets ---- */

struct vault_mount {
    const char *path; /* "kv/"; NULL: not known */
    bool versions;    /* a KV store of version 2 */
};
enum vault_verb { VAULT_READ, VAULT_LIST, VAULT_WRITE };

/* Which engine a path belongs to; its answer is for vault_mount_of(). */
int vault_ask_mount(struct arena *a, const char *path, struct vault_ask *ret);
struct vault_mount vault_mount_of(struct val answer);
/* The path is that of a template. For VAULT_READ it is a URL, with escapes and a query
 * (`kv/x?version=2`); otherwise it is literal. `data/` and `metadata/` of a KV store with versions
 * are added where they are missing. `pairs` are the "key=value" to write; empty ones are skipped.
 * Returns -EINVAL with text if one is not a pair, or if the path has a part "." or "..". */
int vault_ask_secret(struct arena *a, enum vault_verb verb, const char *path,
                     const struct vault_mount *m, const struct strs *pairs, struct vault_ask *ret,
                     struct err *err);
/* Returns whether a write to this path of a template logs in at an auth method. `ns` may be NULL.
 */
bool vault_path_is_login(const char *ns, const char *path);
/* Renews the lease, or only looks it up. */
int vault_ask_lease(struct arena *a, const char *lease_id, bool renews, struct vault_ask *ret);

/* ---- answers ---- */

struct vault_answer {
    struct val all;       /* the object as it came */
    struct val data;      /* null: none */
    const char *lease_id; /* "": it has none */
    nsec_t lease;         /* 0: none */
    bool renewable;
    const char *token; /* of a login; "": none */
};
/* status: HTTP's; 0: nobody answered, and `body` says why. Everything is in `a`. -EAGAIN: may go
 * well later; -ENOENT: there is nothing; -EACCES; -EINVAL: it would be refused again; -ENOMEM. The
 * texts are Vault's own. */
int vault_read(struct arena *a, int status, struct str body, struct vault_answer *ret,
               struct err *err);
/* Returns whether that failure of vault_read() says that the token or lease no longer exists. */
bool vault_says_revoked(int r, const struct err *err);

/* ---- time ---- */

/* Returns the time that a looked-up token has left, or 0 if it does not expire. */
nsec_t vault_token_life(const struct vault_answer *lookup);
/* How long it is good from `now` on (wall clock); 0: it says of no end. */
nsec_t vault_secret_life(const struct vault_answer *s, nsec_t now);
/* Returns after which time a secret is renewed or read again: two thirds of its life, or its next
 * rotation. A secret that can change at any time is read again after `otherwise` at the latest. */
nsec_t vault_secret_next(const struct vault_answer *s, nsec_t now, nsec_t otherwise);
/* Its KV store says that this version was deleted. */
bool vault_is_deleted(const struct vault_answer *s, nsec_t now);
/* Returns whether the secret belongs to a static role, whose password Vault changes by itself. */
bool vault_secret_is_rotated(const struct vault_answer *s);

/* ---- what templates see ---- */

/* As JSON, under the names that consul-template gives the parts. The request's own ID is left out:
 * it would make each answer another one. A response without a body gives "{}". Failure is
 * out->failed. */
void vault_show_secret(const struct vault_answer *s, struct buf *out);
/* Adds RequestID to the output of vault_show_secret(). */
void vault_show_request_id(const struct vault_answer *s, struct buf *shown);
/* Returns the output of a vault_show_*() function without the part that differs between two
 * requests for the same secret. The result is for comparing, and is not valid JSON. */
struct str vault_shown_without_request_id(struct str shown);
/* The names that VAULT_LIST has found, in order. */
void vault_show_names(const struct vault_answer *s, struct buf *out);
/* Cert, Key, CA, CAChain: in PEM, each with a line's end. */
void vault_show_certificate(const struct vault_answer *s, struct buf *out);
