// SPDX-License-Identifier: Apache-2.0
/* Parses Vault's responses and computes the lifetimes of tokens and secrets. */
#include <errno.h>

#include "model/json.h"
#include "vault/api.h"

/* Reads a duration in seconds. Some secrets engines send numbers as strings. */
static nsec_t seconds_at(struct val v, const char *key)
{
    struct val x = val_at(v, key);
    int64_t n = 0;
    if (x.type == VAL_INT)
        n = x.i;
    else if (x.type == VAL_STR)
        (void)parse_i64(x.s, &n);
    return MIN(MAX(n, 0), INT64_MAX / NSEC_SEC - 1) * NSEC_SEC;
}

/* {"errors": ["1 error occurred:\n\t* permission denied\n\n"]} */
static void add_errors(struct buf *b, struct val response)
{
    struct val errors = val_at(response, "errors");
    for (size_t i = 0; errors.type == VAL_LIST && i < errors.list.n; i++) {
        if (errors.list.items[i].type != VAL_STR)
            continue;
        buf_addz(b, b->n ? "; " : "");
        bool blank = false;
        for (const char *p = errors.list.items[i].s.p; *p; p++) {
            bool space = (unsigned char)*p <= ' ';
            if (!space && blank && b->n && b->p[b->n - 1] != ' ')
                buf_addc(b, ' ');
            if (!space)
                buf_addc(b, *p);
            blank = space;
        }
    }
}

/* Vault refuses a login while it cannot fetch the keys of identities from the servers. */
static bool lacks_keys(const char *text)
{
    return strstr(text, "fetching keys") || strstr(text, "keyset configuration error") ||
           strstr(text, "JWKS cache");
}

static int classify_error(int status, struct val response, struct err *err)
{
    cleanup_buf struct buf b = {0};
    int r = status == 404                                                     ? -ENOENT
            : status == 403 || status == 401                                  ? -EACCES
            : status < 400 || status == 412 || status == 429 || status >= 472 ? -EAGAIN
                                                                              : -EINVAL;
    /* A proxy in front of Vault may respond with any status while Vault is away. */
    if (r != -EAGAIN && val_at(response, "errors").type != VAL_LIST &&
        !*val_text_at(response, "request_id"))
        return err_set(err, -EAGAIN, "HTTP status %d: the answer is not Vault's", status);
    add_errors(&b, response);
    if (lacks_keys(nonull(b.p)))
        r = -EAGAIN;
    return err_set(err, r, "HTTP status %d%s%s", status, b.n ? ": " : "", nonull(b.p));
}

int vault_response_parse(struct arena *a, int status, struct str body, struct vault_response *ret,
                         struct err *err)
{
    struct val all = val_null();
    if (status == 0)
        return err_set(err, -EAGAIN, "%.*s", STR_ARG(body));
    int r = body.n ? val_from_json_exact(a, body, &all, NULL) : 0;
    if (r == -ENOMEM)
        return r;
    if (status < 200 || status > 299)
        return classify_error(status, all, err);
    if (r < 0 || (body.n && all.type != VAL_MAP))
        return err_set(err, -EAGAIN, "the answer is not Vault's");
    struct val auth = val_at(all, "auth"), from = auth.type == VAL_MAP ? auth : all,
               renewable = val_at(from, "renewable");
    *ret = (struct vault_response){
        .all = all,
        .data = val_at(all, "data"),
        .lease_id = val_text_at(all, "lease_id"),
        .lease = seconds_at(from, "lease_duration"),
        .renewable = renewable.type == VAL_BOOL && renewable.b,
        .token = val_text_at(auth, "client_token"),
    };
    return 0;
}

bool vault_error_is_revoked(int r, const struct err *err)
{
    static const char *const texts[] = {"invalid token", "bad token", "invalid lease",
                                        "lease not found", "lease expired"};
    for (size_t i = 0; r != -EAGAIN && i < ARRAY_LEN(texts); i++)
        if (strstr(err->text, texts[i]))
            return true;
    return false;
}

bool vault_secret_is_rotated(const struct vault_response *s)
{
    return isempty(s->lease_id) && !s->lease &&
           (val_at(s->data, "rotation_period").type != VAL_NULL ||
            val_at(s->data, "rotation_schedule").type != VAL_NULL);
}

/* Vault rounds the last moments of a token down to 0. */
nsec_t vault_token_ttl(const struct vault_response *lookup)
{
    return *val_text_at(lookup->data, "expire_time")
               ? MAX(seconds_at(lookup->data, "ttl"), NSEC_SEC)
               : 0;
}

nsec_t vault_secret_ttl(const struct vault_response *s, nsec_t now)
{
    nsec_t end = seconds_at(s->data, "expiration"), id_ttl = seconds_at(s->data, "secret_id_ttl");
    if (!isempty(s->lease_id) || !isempty(s->token))
        return s->lease;
    if (s->lease) /* The secret is from a KV v1 store, whose items may have any name. */
        return 0;
    if (val_at(s->data, "certificate").type == VAL_STR && end > now)
        return end - now;
    if (val_at(s->data, "secret_id").type == VAL_STR && id_ttl > 0)
        return id_ttl;
    return vault_secret_is_rotated(s) ? seconds_at(s->data, "ttl")
                                      : seconds_at(val_at(s->all, "wrap_info"), "ttl");
}

nsec_t vault_refresh_delay(const struct vault_response *s, nsec_t now, nsec_t poll_interval)
{
    nsec_t life = vault_secret_ttl(s, now);
    if (vault_secret_is_rotated(s)) /* It does not change earlier, unless an operator rotates it. */
        return MIN(life + NSEC_SEC, poll_interval);
    if (life > 0)
        return life - life / 3;
    /* A KV store's lease duration is a hint for how long readers may cache the secret. */
    return isempty(s->lease_id) && s->lease > 0 ? MIN(s->lease, poll_interval) : poll_interval;
}

bool vault_is_deleted(const struct vault_response *s, nsec_t now)
{
    nsec_t when;
    const char *text = val_text_at(val_at(s->data, "metadata"), "deletion_time");
    return *text && time_parse_rfc3339(str_of(text), &when) == 0 && when <= now;
}
