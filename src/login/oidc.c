// SPDX-License-Identifier: Apache-2.0
#include "login/oidc.h"

#include <errno.h>
#include <jansson.h>
#include <openssl/sha.h>

#include "base/base64.h"
#include "base/json_lookup.h"
#include "base/json_repair.h"
#include "base/percent.h"

/* The lifetime of a token that lacks an expiry or a start time. */
#define DEFAULT_LIFETIME (150 * NSEC_SEC)
#define SKEW (60 * NSEC_SEC)

/* --- forms --- */

static void add_param(struct buf *b, const char *name, const char *value)
{
    if (b->n && b->p[b->n - 1] != '?' && b->p[b->n - 1] != '&')
        buf_addc(b, '&');
    buf_printf(b, "%s=", name);
    percent_encode(b, str_of(nonull(value)));
}

static const char *copy_to_arena(struct arena *a, const struct buf *b)
{
    return b->failed ? NULL : arena_strndup(a, nonull(b->p), b->n);
}

/* --- the provider --- */

const char *oidc_discovery_url(struct arena *a, const char *url)
{
    size_t n = strlen(url);
    while (n && url[n - 1] == '/')
        n--;
    return arena_printf(a, "%.*s/.well-known/openid-configuration", (int)n, url);
}

/* Returns "" if the member is missing or is not a string. */
static const char *text_in(struct arena *a, const json_t *o, const char *name)
{
    const char *z = json_text_at(o, name);
    return arena_strdup(a, nonull(z));
}

static bool array_contains(const json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (streq(json_string_value(json_array_get(list, i)), text))
            return true;
    return false;
}

static json_t *read_object(struct str text, const char *what, struct err *err)
{
    json_error_t e;
    cleanup_buf struct buf scratch = {0};
    text = json_repair(text, 0, &scratch);
    json_t *o =
        scratch.failed ? NULL : json_loadb(nonull(text.p), text.n, JSON_REJECT_DUPLICATES, &e);
    if (json_is_object(o))
        return o;
    json_decref(o);
    err_set(err, -EINVAL, "%s is no JSON object", what);
    return NULL;
}

int oidc_read_provider(struct arena *a, const char *url, struct str text, struct oidc_provider *ret,
                       struct err *err)
{
    json_t *o = read_object(text, "the provider's description", err);
    if (!o)
        return -EINVAL;
    const json_t *methods = json_object_get(o, "token_endpoint_auth_methods_supported");
    struct oidc_provider p = {
        .issuer = text_in(a, o, "issuer"),
        .authorization = text_in(a, o, "authorization_endpoint"),
        .token = text_in(a, o, "token_endpoint"),
        .keys = text_in(a, o, "jwks_uri"),
        .user_info = text_in(a, o, "userinfo_endpoint"),
        .sends_issuer =
            json_is_true(json_object_get(o, "authorization_response_iss_parameter_supported")),
        .secret_in_body = array_contains(methods, "client_secret_post") &&
                          !array_contains(methods, "client_secret_basic"),
    };
    json_decref(o);
    if (!p.issuer || !p.authorization || !p.token || !p.keys || !p.user_info)
        return err_set(err, -ENOMEM, "out of memory");
    if (!streq(p.issuer, url))
        return err_set(err, -EINVAL, "the provider calls itself \"%s\", not \"%s\"", p.issuer, url);
    if (!*p.keys)
        return err_set(err, -EINVAL, "the provider's description has no jwks_uri");
    *ret = p;
    return 0;
}

/* --- the browser --- */

/* Returns the part of a loopback URI after its host and port, or NULL for any other host. */
static const char *skip_loopback_host(const char *uri)
{
    static const char *const hosts[] = {"http://localhost", "http://127.0.0.1", "http://[::1]"};
    for (size_t i = 0; i < ARRAY_LEN(hosts); i++) {
        const char *p = has_prefix(uri, hosts[i]) ? uri + strlen(hosts[i]) : NULL;
        if (!p || !strchr(":/?", *p))
            continue;
        return *p == ':' ? p + 1 + strspn(p + 1, "0123456789") : p;
    }
    return NULL;
}

bool oidc_may_redirect(const struct auth_config *c, const char *uri)
{
    const char *rest = skip_loopback_host(uri);
    for (size_t i = 0; i < c->redirect_uris.n; i++) {
        const char *allowed = c->redirect_uris.items[i], *its_rest = skip_loopback_host(allowed);
        size_t host = its_rest ? strcspn(allowed + strlen("http://"), ":/?") : 0;
        if (streq(allowed, uri) || (rest && its_rest && streq(rest, its_rest) &&
                                    strncmp(allowed, uri, strlen("http://") + host) == 0))
            return true;
    }
    return !c->redirect_uris.n;
}

static void add_scopes(struct arena *a, struct buf *b, const struct strs *scopes)
{
    const char *all = "openid";
    for (size_t i = 0; i < scopes->n; i++)
        if (!streq(scopes->items[i], "openid"))
            all = nonull(arena_printf(a, "%s %s", all, scopes->items[i]));
    add_param(b, "scope", all);
}

const char *oidc_auth_url(struct arena *a, const struct oidc_provider *p,
                          const struct auth_config *c, const struct oidc_request *r)
{
    cleanup_buf struct buf b = {0}, hash = {0};
    buf_addz(&b, p->authorization);
    buf_addc(&b, strchr(p->authorization, '?') ? '&' : '?');
    add_param(&b, "response_type", "code");
    add_param(&b, "client_id", c->client_id);
    add_param(&b, "redirect_uri", r->redirect);
    add_scopes(a, &b, &c->scopes);
    add_param(&b, "state", r->state);
    add_param(&b, "nonce", r->nonce);
    if (r->verifier) {
        uint8_t digest[SHA256_DIGEST_LENGTH];
        SHA256((const uint8_t *)r->verifier, strlen(r->verifier), digest);
        base64url_encode(&hash, str_n((const char *)digest, sizeof(digest)));
        add_param(&b, "code_challenge", hash.p);
        add_param(&b, "code_challenge_method", "S256");
    }
    return copy_to_arena(a, &b);
}

/* --- tokens --- */

const char *oidc_code_form(struct arena *a, const struct oidc_provider *p,
                           const struct auth_config *c, const struct oidc_request *r,
                           const char *code, const char *assertion)
{
    cleanup_buf struct buf b = {0};
    bool secret = !isempty(c->client_secret) && !assertion;
    add_param(&b, "grant_type", "authorization_code");
    add_param(&b, "code", code);
    add_param(&b, "redirect_uri", r->redirect);
    if (r->verifier)
        add_param(&b, "code_verifier", r->verifier);
    if (!secret || p->secret_in_body)
        add_param(&b, "client_id", c->client_id);
    if (secret && p->secret_in_body)
        add_param(&b, "client_secret", c->client_secret);
    if (assertion) {
        add_param(&b, "client_assertion_type",
                  "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
        add_param(&b, "client_assertion", assertion);
    }
    return copy_to_arena(a, &b);
}

const char *oidc_basic_auth(struct arena *a, const struct oidc_provider *p,
                            const struct auth_config *c)
{
    cleanup_buf struct buf plain = {0}, b = {0};
    if (isempty(c->client_secret) || p->secret_in_body || c->assertion)
        return NULL;
    percent_encode(&plain, str_of(nonull(c->client_id)));
    buf_addc(&plain, ':');
    percent_encode(&plain, str_of(c->client_secret));
    buf_addz(&b, "Basic ");
    base64_encode(&b, buf_str(&plain));
    return copy_to_arena(a, &b);
}

static bool is_word(const char *z)
{
    while (*z > ' ' && *z < 0x7f)
        z++;
    return !*z;
}

int oidc_read_tokens(struct arena *a, struct str text, struct oidc_tokens *ret, struct err *err)
{
    json_t *o = read_object(text, "the provider's answer", err);
    if (!o)
        return -EINVAL;
    const char *error = text_in(a, o, "error"), *more = text_in(a, o, "error_description");
    *ret = (struct oidc_tokens){text_in(a, o, "id_token"), text_in(a, o, "access_token")};
    json_decref(o);
    if (!error || !more || !ret->id || !ret->access)
        return err_set(err, -ENOMEM, "out of memory");
    if (*error) {
        bool client = streq(error, "invalid_client") || streq(error, "unauthorized_client");
        return err_set(err, client ? -EACCES : -EINVAL, "the provider says: %.100s%s%.300s", error,
                       *more ? ", " : "", more);
    }
    if (!is_word(ret->access)) /* It will be sent in a header. */
        return err_set(err, -EINVAL, "the provider's access_token has strange characters");
    return *ret->id ? 0 : err_set(err, -EINVAL, "the provider's answer has no id_token");
}

static nsec_t leeway(nsec_t given, nsec_t usual)
{
    return given == 0 ? usual : MAX(given, 0);
}

static int check_issuer(const struct auth_config *c, const json_t *claims, struct err *err)
{
    const char *issuer = json_text_at(claims, "iss");
    if (!c->issuers.n || (issuer && strs_has(&c->issuers, issuer)))
        return 0;
    return issuer ? err_set(err, -EACCES, "invalid JWT issuer: %.200s", issuer)
                  : err_set(err, -EACCES, "the token names no issuer");
}

/* A token that has only "exp" is accepted only shortly before that time. */
static int check_not_before(const struct auth_config *c, const json_t *claims, nsec_t now,
                            struct err *err)
{
    double end = json_number_value(json_object_get(claims, "exp"));
    nsec_t early = leeway(c->not_before_leeway, DEFAULT_LIFETIME) + leeway(c->skew_leeway, SKEW);
    if (json_object_get(claims, "nbf") || json_object_get(claims, "iat") || !end)
        return 0;
    return end - (double)early / 1e9 > (double)now / 1e9
               ? err_set(err, -EACCES, "the token does not say since when it is valid")
               : 0;
}

static int check_id_token(const struct auth_config *c, const json_t *claims,
                          const struct oidc_request *r, struct err *err)
{
    const char *party = json_text_at(claims, "azp");
    if (!streq(json_text_at(claims, "nonce"), r->nonce))
        return err_set(err, -EACCES, "the token is for another login: its nonce differs");
    if (json_array_size(json_object_get(claims, "aud")) > 1 && party && !streq(party, c->client_id))
        return err_set(err, -EACCES, "the token was made for client \"%.100s\"", party);
    return isempty(json_text_at(claims, "sub"))
               ? err_set(err, -EACCES, "the token names nobody (\"sub\")")
               : 0;
}

int oidc_verify(const struct jwt_keys *keys, const char *token, const struct auth_config *c,
                const struct oidc_provider *p, const struct oidc_request *r, nsec_t now,
                json_t **ret_claims, struct err *err)
{
    const char *const self = c->client_id;
    bool any = c->audiences.n == 0;
    struct jwt_rules rules = {
        .now = now,
        .leeway = leeway(c->skew_leeway, SKEW),
        .default_ttl = MAX(leeway(c->expiration_leeway, DEFAULT_LIFETIME), 1),
        .issuer = p ? p->issuer : NULL,
        .audiences = any && r ? &self : c->audiences.items,
        .n_audiences = any && r ? 1 : c->audiences.n,
        .algorithms = c->algorithms.items,
        .n_algorithms = c->algorithms.n,
    };
    json_t *claims;
    int q = jwt_verify(keys, str_of(token), &rules, &claims, err);
    if (q < 0)
        return q;
    if ((q = check_issuer(c, claims, err)) < 0 || (q = check_not_before(c, claims, now, err)) < 0 ||
        (r && (q = check_id_token(c, claims, r, err)) < 0)) {
        json_decref(claims);
        return q;
    }
    *ret_claims = claims;
    return 0;
}

int oidc_merge_userinfo(json_t *claims, struct str text, struct err *err)
{
    json_t *user = read_object(text, "what the provider says of the user", err), *value;
    const char *name;
    int r = 0;
    if (!user)
        return -EINVAL;
    if (!streq(json_text_at(user, "sub"), json_text_at(claims, "sub")))
        r = err_set(err, -EINVAL, "the provider describes another user");
    json_object_foreach(user, name, value) if (r == 0 && !streq(name, "iss") &&
                                               !streq(name, "sub") &&
                                               json_object_set(claims, name, value) < 0) r =
        err_set(err, -ENOMEM, "out of memory");
    json_decref(user);
    return r;
}
