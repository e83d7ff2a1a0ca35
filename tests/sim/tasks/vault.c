// SPDX-License-Identifier: Apache-2.0
/* Simulates Vault with a JWT auth method, a database engine and a PKI engine. */
#include "tests/sim/tasks/tasks.h"

static int respond_error(struct request *q, int status, const char *text)
{
    return respond(q, status, "{\"errors\":[\"%s\"]}", text);
}

static long long seconds_left(const struct issued *c)
{
    return (c->until - scene_now()) / NSEC_SEC;
}

/* A token that is not renewable is a batch token, and Vault caps its leases at the token's TTL. */
static nsec_t cap_lifetime(const struct issued *token, nsec_t life)
{
    return token && !scene.tokens_are_renewable ? MIN(life, token->until - scene_now()) : life;
}

static struct issued *issue_credential(enum credential_type type, const struct issued *requester,
                                       struct issued *parent)
{
    return ledger_issue(type, &requester->owner, parent, cap_lifetime(parent, scene.life[type]),
                        cap_lifetime(parent, scene.max_life[type]));
}

static struct issued *renew_credential(struct issued *c)
{
    c->until = MIN(scene_now() + scene.life[c->type], c->max_until);
    return c;
}

static int show_token(struct request *q, const struct issued *c)
{
    return respond(q, 200,
                   "{\"auth\":{\"client_token\":\"%s\",\"lease_duration\":%lld,\"renewable\":%s}}",
                   c->id, seconds_left(c), scene.tokens_are_renewable ? "true" : "false");
}

static int show_lease(struct request *q, const struct issued *c)
{
    return respond(q, 200,
                   "{\"lease_id\":\"%s\",\"lease_duration\":%lld,\"renewable\":true,"
                   "\"data\":{\"password\":\"%s\"}}",
                   c->id, seconds_left(c), c->id);
}

static int log_in(struct request *q)
{
    const struct issued *identity = ledger_valid(val_text_at(q->body, "jwt"), IDENTITY);
    if (!identity || scene.vault.mode == PEER_REFUSING)
        return respond_error(q, 400, identity ? "role could not be found" : "token is expired");
    return show_token(q, issue_credential(VAULT_TOKEN, identity, NULL));
}

static int handle_token(struct request *q, struct issued *token)
{
    if (has_suffix(q->path, "/revoke-self")) {
        token->revoked_at = scene_now();
        return 204;
    }
    if (has_suffix(q->path, "/lookup-self"))
        return respond(q, 200, "{\"data\":{}}");
    return scene.tokens_are_renewable ? show_token(q, renew_credential(token))
                                      : respond_error(q, 400, "lease is not renewable");
}

static int handle_lease(struct request *q)
{
    struct issued *lease = ledger_valid(val_text_at(q->body, "lease_id"), DB_LEASE);
    if (!lease)
        return respond_error(q, 400, "invalid lease");
    return has_suffix(q->path, "/renew") ? show_lease(q, renew_credential(lease))
                                         : respond(q, 200, "{\"data\":{}}");
}

static int read_secret(struct request *q, struct issued *token)
{
    if (scene.vault.mode == PEER_REFUSING)
        return respond_error(q, 403, "permission denied");
    if (streq(q->path, "/v1/database/creds/app"))
        return show_lease(q, issue_credential(DB_LEASE, token, token));
    if (!streq(q->path, "/v1/pki/issue/app"))
        return respond_error(q, 404, "no handler for route");
    const struct issued *c = issue_credential(CERTIFICATE, token, NULL);
    return respond(q, 200, "{\"data\":{\"certificate\":\"%s\",\"expiration\":%lld}}", c->id,
                   (long long)(c->until / NSEC_SEC));
}

int vault_handle(struct request *q, bool may_block)
{
    const bool is_sealed = scene.vault.mode == PEER_FAILING;
    if (streq(q->path, "/v1/sys/seal-status"))
        return respond(q, 200, "{\"version\":\"2.0.1\",\"sealed\":%s}",
                       is_sealed ? "true" : "false");
    if (is_sealed)
        return respond_error(q, 503, "Vault is sealed");
    if (has_suffix(q->path, "/login"))
        return log_in(q);
    struct issued *token = ledger_valid(q->token, VAULT_TOKEN);
    if (!token)
        return respond_error(q, 403, "permission denied; invalid token");
    if (has_prefix(q->path, "/v1/auth/token/"))
        return handle_token(q, token);
    return has_prefix(q->path, "/v1/sys/leases/") ? handle_lease(q) : read_secret(q, token);
}
