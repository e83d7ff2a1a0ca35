// SPDX-License-Identifier: Apache-2.0
#include "server/access/login.h"

#include <errno.h>
#include <jansson.h>

#include "login/oidc.h"
#include "net/remote.h"
#include "rpc/messages_login.h"
#include "server/access/access.h"
#include "server/access/grant.h"
#include "server/access/login_secrets.h"
#include "server/access/pending_logins.h"
#include "server/access/provider_cache.h"
#include "server/server_internal.h"

enum { RUNNING_MAX = 64, PENDING_MAX = 1000 };

struct logins {
    struct remote *web;
    struct provider_cache cache;
    struct pending_logins pending;
    struct list running;
    size_t n_running;
};
struct login;
typedef void (*login_next)(struct login *l, int r, struct str body, const struct err *err);
struct login {
    struct list link;
    struct server *s;
    struct rpc_call *call; /* Its arena holds this struct. */
    /* A copy, whose secrets are decrypted only when the provider needs them. */
    struct auth_method *method;
    struct oidc_provider provider;
    struct oidc_request request; /* Has a nonce only for an OIDC login in a browser. */
    const char *token, *access;
    json_t *claims;
    struct remote_call *web;
    const char *requested; /* The URL of that request. */
    login_next next;
    /* The cache key of the requested document. `url` is NULL if it is not cached. */
    const char *url, *ca;
};

/* --- finishing a login --- */

static void release_login(struct login *l)
{
    l->web = remote_cancel(l->web);
    json_decref(l->claims);
    l->claims = NULL;
    list_del(&l->link);
    l->s->logins->n_running--;
    l->call->cancel = NULL;
}

static void fail_login(struct login *l, int code, const char *what, const char *why)
{
    struct rpc_call *call = l->call;
    log_info("login", "method \"%s\": %s: %s", l->method->name, what, why);
    release_login(l);
    rpc_fail(call, code, "%s: %s", what, why);
}

static void cancel_login(struct rpc_call *call)
{
    release_login(call->waiter);
    rpc_fail(call, 503, "agent is shutting down");
}

void login_shutdown(struct server *s)
{
    struct logins *all = s->logins;
    if (!all)
        return;
    while (!list_empty(&all->running))
        cancel_login(list_item(all->running.next, struct login, link)->call);
    pending_logins_free(&all->pending);
    provider_cache_free(&all->cache);
    remote_free(all->web);
    free(all);
    s->logins = NULL;
}

/* The token was verified with a copy of the method, but the current binding rules apply. */
static bool method_is_current(const struct login *l)
{
    cleanup_snap struct snap *snap = state_pin(l->s->state);
    const struct auth_method *m = state_get_auth_method(snap, l->method->name);
    return m && m->modify_index == l->method->modify_index;
}

static void issue_token(struct login *l)
{
    if (!method_is_current(l)) {
        fail_login(l, 409, "the auth method was changed or deleted during the login", "try again");
        return;
    }
    struct server *s = l->s;
    struct rpc_call *call = l->call;
    const struct auth_method *m = l->method;
    json_t *claims = take_ptr(l->claims);
    release_login(l);
    grant_token(s, call, m, claims);
    json_decref(claims);
}

/* --- requests to the provider --- */

static void on_response(void *ctx, int status, struct str body)
{
    struct login *l = ctx;
    struct err err = {{0}};
    int r = 0;
    l->web = NULL; /* The request frees itself. */
    if (status == 0)
        r = err_set(&err, -EIO, "%s: " STR_FMT, l->requested, STR_ARG(body));
    else if (status != 200)
        r = err_set(&err, -EPROTO, "%s: HTTP status %d", l->requested, status);
    if (r == 0 && l->url)
        provider_cache_put(&l->s->logins->cache, l->url, l->ca, body, l->s->env->mono(l->s->env));
    l->next(l, r, status ? body : str_of(""), &err);
}

static void send_request(struct login *l, const struct remote_request *q, login_next next)
{
    l->next = next;
    l->requested = q->path;
    if (!q->path || remote_send(l->s->logins->web, q, on_response, l, &l->web) < 0)
        fail_login(l, 503, "cannot query the provider", "out of memory");
}

static void send_uncached(struct login *l, const struct remote_request *q, login_next next)
{
    l->url = NULL;
    send_request(l, q, next);
}

/* Fetches a document that is the same for all logins, using the cache. */
static void fetch_document(struct login *l, const char *url, const char *ca, login_next next)
{
    struct server *s = l->s;
    const struct str *known =
        url ? provider_cache_find(&s->logins->cache, url, ca, s->env->mono(s->env)) : NULL;
    l->url = url;
    l->ca = ca;
    if (known)
        next(l, 0, *known, &(struct err){{0}});
    else
        send_request(l, &(struct remote_request){.method = "GET", .path = url, .ca = ca}, next);
}

static const char *provider_ca(const struct login *l)
{
    const struct strs *cas = &l->method->config->discovery_cas;
    const char *all = "";
    for (size_t i = 0; i < cas->n; i++)
        all = nonull(arena_printf(l->call->arena, "%s%s\n", all, cas->items[i]));
    return all;
}

static void on_user_info(struct login *l, int r, struct str body, const struct err *err)
{
    struct err own = *err;
    if (r < 0 || oidc_merge_userinfo(l->claims, body, &own) < 0)
        fail_login(l, 500, "failed to retrieve the user info claims", own.text);
    else
        issue_token(l);
}

static void on_keys(struct login *l, int r, struct str body, const struct err *err);

static void verify_token(struct login *l, const struct jwt_keys *keys)
{
    const struct auth_config *c = l->method->config;
    bool browser = l->request.nonce;
    struct err err;
    int r = oidc_verify(keys, l->token, c, l->provider.issuer ? &l->provider : NULL,
                        browser ? &l->request : NULL, now_wall(), &l->claims, &err);
    if (r == -ENOKEY && l->url &&
        provider_cache_evict(&l->s->logins->cache, l->url, l->ca, l->s->env->mono(l->s->env))) {
        fetch_document(l, l->url, l->ca, on_keys); /* The provider may have a new key. */
        return;
    }
    if (r < 0) {
        fail_login(l, r == -ENOMEM ? 503 : 401, "unable to validate provided token", err.text);
        return;
    }
    if (!browser || c->no_user_info || isempty(l->provider.user_info) || isempty(l->access)) {
        issue_token(l);
        return;
    }
    struct remote_request q = {
        .method = "GET",
        .path = l->provider.user_info,
        .ca = provider_ca(l),
        .headers = {{"Authorization", arena_printf(l->call->arena, "Bearer %s", l->access)}}};
    send_uncached(l, &q, on_user_info);
}

static void on_keys(struct login *l, int r, struct str body, const struct err *err)
{
    cleanup_jwt_keys struct jwt_keys keys = {0};
    struct err own = *err;
    if (r < 0 || jwt_keys_read(body, &keys, &own) < 0)
        fail_login(l, 500, "unable to get validation keys", own.text);
    else
        verify_token(l, &keys);
}

static void fetch_keys(struct login *l)
{
    fetch_document(l, l->provider.keys, provider_ca(l), on_keys);
}

static void exchange_code(struct login *l);

/* The body of an error response has the provider's reason. */
static void on_tokens(struct login *l, int r, struct str body, const struct err *err)
{
    struct err own = *err;
    struct oidc_tokens tokens;
    bool has_body = r == 0 || (r == -EPROTO && body.n && body.p[0] == '{');
    if (has_body)
        r = oidc_read_tokens(l->call->arena, body, &tokens, &own);
    if (r == -EACCES && !l->provider.secret_in_body && !l->method->config->assertion) {
        l->provider.secret_in_body = true;
        exchange_code(l);
        return;
    }
    if (r < 0) {
        fail_login(l, 500, "failed to exchange token with provider", own.text);
        return;
    }
    l->token = tokens.id;
    l->access = tokens.access;
    fetch_keys(l);
}

/* Signs with the region's key if the method's key source is "nomad". */
static int sign_assertion(struct login *l, const char **ret, struct err *err)
{
    const struct auth_config *c = l->method->config;
    cleanup_snap struct snap *snap = state_pin(l->s->state);
    cleanup_ring_key struct ring_key *ring = NULL;
    struct jwt_key *own = NULL;
    unsigned char *der = NULL;
    struct uuid id;
    int r = 0;
    uuid_random(&id);
    if (streq(c->assertion->source, "nomad")) {
        if ((r = keyring_active(l->s->keys, snap, &ring, err)) < 0)
            return r;
        int n = ring->rsa ? i2d_PrivateKey(ring->rsa, &der) : 0;
        r = n > 0 ? jwt_key_read(str_n((const char *)der, (size_t)n), "RS256", UUID_Z(&ring->id),
                                 &own, err)
                  : err_set(err, -ENOENT, "the region has no RSA key");
        OPENSSL_clear_free(der, (size_t)MAX(n, 0));
    }
    if (r == 0)
        r = oidc_assertion(l->call->arena, c, own, UUID_Z(&id), now_wall(), ret, err);
    jwt_key_unref(own);
    return r;
}

static int decrypt_secrets(struct login *l, struct err *err)
{
    cleanup_snap struct snap *snap = state_pin(l->s->state);
    return login_decrypt(l->s->keys, snap, l->call->arena, l->method, err);
}

static void exchange_code(struct login *l)
{
    const struct login_args *args = l->call->args;
    const struct auth_config *c = l->method->config;
    struct arena *a = l->call->arena;
    if (l->provider.sends_issuer && !streq(args->iss, l->provider.issuer)) {
        fail_login(l, 400, "invalid OIDC callback",
                   "invalid or missing issuer parameter in callback");
        return;
    }
    const char *assertion = NULL;
    struct err err;
    if (decrypt_secrets(l, &err) < 0) {
        fail_login(l, 500, "cannot query the provider", err.text);
        return;
    }
    if (c->assertion && sign_assertion(l, &assertion, &err) < 0) {
        fail_login(l, 500, "failed to build client_assertion jwt", err.text);
        return;
    }
    const char *form = oidc_code_form(a, &l->provider, c, &l->request, args->code, assertion);
    struct remote_request q = {.method = "POST",
                               .path = l->provider.token,
                               .ca = provider_ca(l),
                               .body = str_of(nonull(form)),
                               .headers = {{"Authorization", oidc_basic_auth(a, &l->provider, c)}}};
    send_uncached(l, &q, on_tokens);
}

static void reply_with_url(struct login *l)
{
    struct rpc_call *call = l->call;
    const char *url = oidc_auth_url(call->arena, &l->provider, l->method->config, &l->request);
    struct auth_url_reply *reply = rpc_reply(call);
    release_login(l);
    if (!url || !reply) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->url = url;
    rpc_finish(call);
}

static void on_discovery(struct login *l, int r, struct str body, const struct err *err)
{
    const struct login_args *args = l->call->args;
    const char *url = l->method->config->discovery_url;
    struct err own = *err;
    if (r < 0 || oidc_read_provider(l->call->arena, url, body, &l->provider, &own) < 0)
        fail_login(l, 500, "failed to generate OIDC provider", own.text);
    else if (!l->request.nonce)
        fetch_keys(l);
    else if (isempty(args->code))
        reply_with_url(l);
    else
        exchange_code(l);
}

static void discover_provider(struct login *l)
{
    const char *url = oidc_discovery_url(l->call->arena, l->method->config->discovery_url);
    fetch_document(l, url, provider_ca(l), on_discovery);
}

/* --- starting a login --- */

static struct logins *logins_of(struct server *s)
{
    static const struct remote_config providers = {
        .timeout = 10 * NSEC_SEC, .max_response = 1 << 20, .redirects = REDIRECT_PUBLIC};
    struct logins *all = s->logins ? s->logins : calloc(1, sizeof(*all));
    if (s->logins || !all)
        return all;
    list_init(&all->running);
    pending_logins_init(&all->pending);
    provider_cache_init(&all->cache);
    if (!(all->web = remote_new(s->loop, &providers))) {
        free(all);
        return NULL;
    }
    return s->logins = all;
}

static struct auth_method *copy_auth_method(struct server *s, struct rpc_call *call,
                                            const char *type)
{
    const struct login_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct auth_method *m = state_get_auth_method(snap, nonull(args->method));
    struct auth_method *copy = NULL;
    if (!m)
        rpc_fail(call, 400, "auth-method \"%s\" not found", nonull(args->method));
    else if (!streq(m->type, type))
        rpc_fail(call, 400, "unsupported auth-method type: %s", m->type);
    else if (!m->config) /* Copies from another region are not validated. */
        rpc_fail(call, 500, "auth-method \"%s\" has no configuration", m->name);
    else if (!(copy = model_copy(&auth_method_schema, call->arena, m)))
        rpc_fail(call, 503, "out of memory");
    return copy;
}

/* On error, fails the call and returns NULL. */
static struct login *start_login(struct server *s, struct rpc_call *call, const char *type)
{
    struct auth_method *m = require_acls(s, call) ? copy_auth_method(s, call, type) : NULL;
    if (!m)
        return NULL;
    struct logins *all = s->closing ? NULL : logins_of(s);
    struct login *l = all ? arena_new_of(call->arena, struct login) : NULL;
    if (!l) {
        rpc_fail(call, 503, s->closing ? "agent is shutting down" : "out of memory");
        return NULL;
    }
    if (all->n_running >= RUNNING_MAX) {
        rpc_fail(call, 429, "%d others are signing in; try again", RUNNING_MAX);
        return NULL;
    }
    *l = (struct login){.s = s, .call = call, .method = m};
    list_add_tail(&all->running, &l->link);
    all->n_running++;
    call->waiter = l;
    call->cancel = cancel_login;
    return l;
}

static bool require_args(struct rpc_call *call, const char *what, const char *const (*args)[2],
                         size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (isempty(args[i][0])) {
            rpc_fail(call, 400, "invalid %s request: missing %s", what, args[i][1]);
            return false;
        }
    return true;
}

static void verify_with_static_keys(struct login *l)
{
    const struct strs *texts = &l->method->config->public_keys;
    cleanup_jwt_keys struct jwt_keys keys = {0};
    struct err err = {{0}};
    int r = 0;
    for (size_t i = 0; r == 0 && i < texts->n; i++) {
        struct jwt_key *k;
        r = jwt_key_read(str_of(texts->items[i]), NULL, NULL, &k, &err);
        if (r == 0 && (r = vec_push(&keys, k)) < 0)
            jwt_key_unref(k);
    }
    if (r < 0)
        fail_login(l, 500, "unable to parse public key for JWT auth", err.text);
    else
        verify_token(l, &keys);
}

void login_with_token(void *server, struct rpc_call *call)
{
    const struct login_args *args = call->args;
    const char *const need[][2] = {{args->method, "auth method name"},
                                   {args->token, "login token"}};
    if (!require_args(call, "login", need, ARRAY_LEN(need)))
        return;
    if (strlen(args->token) > JWT_MAX) {
        rpc_fail(call, 400, "the login token is too long (the limit is %d KiB)", JWT_MAX >> 10);
        return;
    }
    if (!jwt_is_token(str_of(args->token))) { /* Reject it without contacting the provider. */
        rpc_fail(call, 401, "unable to validate provided token: it is not a JSON Web Token");
        return;
    }
    struct login *l = start_login(server, call, "JWT");
    if (!l)
        return;
    const struct auth_config *c = l->method->config;
    l->token = args->token;
    if (c->public_keys.n)
        verify_with_static_keys(l);
    else if (!isempty(c->jwks_url))
        fetch_document(l, c->jwks_url, c->jwks_ca, on_keys);
    else
        discover_provider(l);
}

/* --- OIDC logins in a browser --- */

static bool copy_request(struct login *l, const struct oidc_request *r)
{
    struct arena *a = l->call->arena;
    l->request = (struct oidc_request){arena_strdup(a, r->nonce), arena_strdup(a, r->state),
                                       arena_strdup(a, r->redirect), arena_strdup(a, r->verifier)};
    return l->request.nonce && l->request.state && l->request.redirect &&
           (l->request.verifier || !r->verifier);
}

void login_begin(void *server, struct rpc_call *call)
{
    struct server *s = server;
    const struct login_args *args = call->args;
    const char *const need[][2] = {{args->method, "auth method name"},
                                   {args->nonce, "client nonce"},
                                   {args->redirect, "redirect URI"}};
    /* Anybody may begin a login, and both texts are kept until it ends. */
    if (MAX(strlen(nonull(args->nonce)), strlen(nonull(args->redirect))) > 2048) {
        rpc_fail(call, 400,
                 "invalid OIDC auth-url request: the client nonce or the redirect URI is "
                 "too long (the limit is 2048 bytes)");
        return;
    }
    struct login *l = require_args(call, "OIDC auth-url", need, ARRAY_LEN(need))
                          ? start_login(s, call, "OIDC")
                          : NULL;
    if (!l)
        return;
    struct pending_login *o =
        pending_logins_find(&s->logins->pending, args->nonce, s->env->mono(s->env));
    if (!oidc_may_redirect(l->method->config, args->redirect)) {
        fail_login(l, 400, "redirect URI is not one of AllowedRedirectURIs", args->redirect);
        return;
    }
    if (o && (!streq(o->method, args->method) || !streq(o->r.redirect, args->redirect))) {
        fail_login(l, 400, "invalid OIDC auth-url request", "the client nonce was used before");
        return;
    }
    if (!o && s->logins->pending.n >= PENDING_MAX) {
        fail_login(l, 429, "too many auth requests", "try again in a few minutes");
        return;
    }
    if (!o)
        o = pending_logins_add(&s->logins->pending, args->method, args->nonce, args->redirect,
                               l->method->config->pkce, s->env->mono(s->env));
    if (o && copy_request(l, &o->r))
        discover_provider(l);
    else
        fail_login(l, 503, "the login cannot begin", "out of memory");
}

void login_complete(void *server, struct rpc_call *call)
{
    struct server *s = server;
    const struct login_args *args = call->args;
    const char *const need[][2] = {{args->method, "auth method name"},
                                   {args->nonce, "client nonce"},
                                   {args->state, "state"},
                                   {args->code, "code"},
                                   {args->redirect, "redirect URI"}};
    struct login *l = require_args(call, "OIDC complete-auth", need, ARRAY_LEN(need))
                          ? start_login(s, call, "OIDC")
                          : NULL;
    if (!l)
        return;
    struct pending_login *o =
        pending_logins_find(&s->logins->pending, args->nonce, s->env->mono(s->env));
    if (!o || !streq(o->method, args->method)) {
        fail_login(
            l, 400, "no OIDC request found for client nonce",
            "it began more than five minutes ago, or another server leads now; sign in again");
        return;
    }
    bool same = streq(o->r.state, args->state) && streq(o->r.redirect, args->redirect);
    bool copied = copy_request(l, &o->r);
    pending_logins_drop(&s->logins->pending, o); /* A code may be tried only once. */
    if (!same)
        fail_login(l, 400, "invalid OIDC callback",
                   "its state or redirect URI is not that of the login");
    else if (!copied)
        fail_login(l, 503, "the login cannot continue", "out of memory");
    else
        discover_provider(l);
}

bool login_is_global(const struct server *s, const struct rpc_call *call)
{
    const struct field *f = schema_field(call->method->args, str_of("AuthMethodName"));
    cleanup_snap struct snap *snap = f ? state_pin(s->state) : NULL;
    const struct auth_method *m =
        f ? state_get_auth_method(snap, nonull(*(const char *const *)field_ptr(f, call->args)))
          : NULL;
    return m && streq(m->locality, "global");
}
