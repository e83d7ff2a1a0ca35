// SPDX-License-Identifier: Apache-2.0
#include "client/vault/node_token.h"

#include <errno.h>

#include "base/log.h"
#include "client/env/lease.h"
#include "client/vault/task_vault.h"
#include "vault/vault.h"

/* Vault rounds TTLs to seconds, and its responses take time. */
#define END_TOLERANCE (5 * NSEC_SEC)

/* The token already exists, so acquiring it means looking up its term. */
struct node_token {
    struct lease lease;
    struct vault *vault;
    struct remote_call *call;
    struct err problem; /* The text that was last logged, or "". */
    nsec_t final_end;   /* The end of the last term that could not be renewed. */
};

static void response_cb(void *user, int status, struct str body)
{
    struct node_token *t = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_response response = {0};
    struct err err = {"out of memory"};
    t->call = NULL;
    const int r = a ? vault_response_parse(a, status, body, &response, &err) : -ENOMEM;
    if (r < 0 || t->lease.action != LEASE_ACQUIRE) {
        vault_confirm_lease(&t->lease, r, &response, &err);
        return;
    }
    const nsec_t life = MIN(vault_token_ttl(&response), INT64_MAX / 2);
    struct lease_term term = lease_term_ending(life ? t->lease.requested_at + life : 0, life);
    term.is_renewable = life && val_eq(val_at(response.data, "renewable"), val_bool(true));
    term.is_verifiable = true;
    lease_acquired(&t->lease, &term);
}

static int send_request(struct lease *l, enum lease_action action, struct err *err unused_arg)
{
    struct node_token *t = container_of(l, struct node_token, lease);
    return vault_send(
        t->vault, action == LEASE_RENEW ? &vault_request_renew_token : &vault_request_lookup_token,
        vault_config_of(t->vault)->token, NULL, response_cb, t, &t->call);
}

static void cancel_request(struct lease *l)
{
    struct node_token *t = container_of(l, struct node_token, lease);
    t->call = remote_cancel(t->call);
}

static void log_problem(struct lease *l, int r unused_arg, const char *error)
{
    static const char *const ending = "it is not renewable or is near its maximum TTL, and the "
                                      "tokens of tasks may expire with it";
    struct node_token *t = container_of(l, struct node_token, lease);
    const char *cluster = vault_config_of(t->vault)->name;
    /* The lookup that follows a revocation has Vault's reason. Only a later end shows that a token
     * is no longer near its maximum TTL: a lookup does not, nor does a renewal of a short rest. */
    const bool is_still_ending =
        streq(t->problem.text, ending) && l->term.until < t->final_end + END_TOLERANCE;
    if (!error && (!l->has_credential || is_still_ending))
        return;
    if (!error && l->term.until && !l->term.is_renewable) {
        error = ending;
        t->final_end = l->term.until;
    }
    if (streq(error, t->problem.text))
        return;
    if (error)
        log_warn("vault", "vault.token of Vault \"%s\" cannot be renewed: %s", cluster, error);
    else
        log_info("vault", "vault.token of Vault \"%s\" is valid", cluster);
    err_set(&t->problem, 0, "%s", nonull(error));
}

int node_token_start(const struct client_env *env, struct vault *vault, struct node_token **ret)
{
    static const struct lease_ops ops = {send_request, cancel_request, log_problem};
    if (isempty(vault_config_of(vault)->token)) {
        *ret = NULL;
        return 0;
    }
    struct node_token *t = calloc(1, sizeof(*t));
    if (!t || lease_init(&t->lease, env, &ops) < 0) {
        free(t);
        return -ENOMEM;
    }
    t->vault = vault;
    lease_start(&t->lease, NULL);
    *ret = t;
    return 0;
}

struct node_token *node_token_free(struct node_token *t)
{
    if (t)
        lease_clear(&t->lease);
    free(t);
    return NULL;
}
