// SPDX-License-Identifier: Apache-2.0
/* Builds the requests of Vault's HTTP API, and normalizes and escapes their paths. */
#include "vault/api.h"

#include <ctype.h>
#include <errno.h>

#include "base/hex.h"
#include "base/name.h"
#include "base/percent.h"
#include "model/json.h"

const struct vault_request vault_request_lookup_token = {.method = "GET",
                                                         .path = "/v1/auth/token/lookup-self"};
const struct vault_request vault_request_renew_token = {
    .method = "POST", .path = "/v1/auth/token/renew-self", .body = {"{}", 2}};
const struct vault_request vault_request_revoke_token = {
    .method = "POST", .path = "/v1/auth/token/revoke-self", .body = {"{}", 2}};

/* ---- paths ---- */

#define SURROUNDING " \t\r\n/"

/* Appends `text` for a URL. The characters of `plain` stay, as do those that need no escape. */
static void add_escaped(struct buf *b, struct str text, const char *plain)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] && strchr(plain, text.p[i]))
            buf_addc(b, text.p[i]);
        else
            percent_encode(b, str_n(text.p + i, 1));
}

static void add_path(struct buf *b, struct str path)
{
    add_escaped(b, path, "/!$&'()*+,;=:@");
}

static void add_slash(struct buf *b)
{
    if (!str_has_suffix(buf_str(b), "/"))
        buf_addc(b, '/');
}

/* Appends the path as Vault's router sees it, with one slash before and after each part. Vault
 * refuses empty parts. If the path is a URL, its query is left out and its escapes are decoded. */
static void add_clean_path(struct buf *b, const char *path, bool is_url)
{
    path += strspn(path, SURROUNDING);
    size_t n = strcspn(path, is_url ? "?" : "");
    while (n && strchr(SURROUNDING, path[n - 1]))
        n--;
    add_slash(b);
    for (size_t i = 0; i < n; i++) {
        char c = path[i];
        uint32_t byte;
        if (is_url && c == '%' && hex_parse(str_n(path, n), i + 1, 2, &byte)) {
            c = (char)byte;
            i += 2;
        }
        if (c == '/')
            add_slash(b);
        else
            buf_addc(b, c);
    }
    add_slash(b);
}

/* Returns a clean path without its first and last slash. */
static struct str inner_path(const struct buf *clean)
{
    return clean->n > 2 ? str_n(clean->p + 1, clean->n - 2) : str_of("");
}

static bool contains(const struct buf *clean, const char *text)
{
    return clean->failed || memmem(clean->p, clean->n, text, strlen(text));
}

/* libcurl, a proxy or Vault would resolve these parts and arrive at another endpoint. */
static bool has_dot_part(const struct buf *clean)
{
    return contains(clean, "/./") || contains(clean, "/../");
}

bool vault_namespace_is_valid(const char *ns)
{
    cleanup_buf struct buf clean = {0};
    for (const char *p = nonull(ns); *p; p++)
        if ((unsigned char)*p <= ' ' || strchr("?#%", *p))
            return false;
    add_clean_path(&clean, nonull(ns), false);
    return !has_dot_part(&clean);
}

bool vault_path_is_login(const char *ns, const char *path)
{
    for (int is_url = 0; is_url < 2; is_url++) {
        cleanup_buf struct buf clean = {0};
        add_clean_path(&clean, nonull(ns), is_url);
        add_clean_path(&clean, path, is_url);
        if (clean.failed ||
            (contains(&clean, "/auth/") && str_has_suffix(buf_str(&clean), "/login/")))
            return true;
    }
    return false;
}

/* Returns the clean, escaped path between a prefix and a suffix, or NULL if memory is short. */
static const char *enclose_path(struct arena *a, const char *prefix, const char *path, bool is_url,
                                const char *suffix)
{
    cleanup_buf struct buf clean = {0}, b = {0};
    add_clean_path(&clean, path, is_url);
    buf_addz(&b, prefix);
    add_path(&b, inner_path(&clean));
    buf_addz(&b, suffix);
    return clean.failed || b.failed ? NULL : arena_strdup(a, b.p);
}

/* ---- tokens ---- */

static int finish_request(struct arena *a, const char *method, const char *path,
                          const struct buf *body, struct vault_request *ret)
{
    const char *text = arena_strndup(a, nonull(body->p), body->n);
    if (!path || !text || body->failed)
        return -ENOMEM;
    *ret = (struct vault_request){.method = method, .path = path, .body = {text, body->n}};
    return 0;
}

int vault_request_login(struct arena *a, const char *method_path, const char *role, const char *jwt,
                        struct vault_request *ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    jw_key(&w, "jwt");
    jw_str(&w, jwt);
    jw_key(&w, "role");
    jw_str(&w, nonull(role));
    jw_obj_end(&w);
    return finish_request(a, "POST", enclose_path(a, "/v1/auth/", method_path, false, "/login"), &b,
                          ret);
}

int vault_request_token(struct arena *a, const char *role, const struct strs *policies,
                        struct vault_request *ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    if (!isempty(role) && (*role == '.' || !name_is_valid(str_of(role), "._-")))
        return -EINVAL;
    jw_obj_begin(&w);
    if (policies->n) {
        jw_key(&w, "policies");
        jw_arr_begin(&w);
        for (size_t i = 0; i < policies->n; i++)
            jw_str(&w, policies->items[i]);
        jw_arr_end(&w);
    }
    jw_key(&w, "display_name");
    jw_str(&w, "nomad");
    jw_obj_end(&w);
    return finish_request(
        a, "POST",
        arena_printf(a, "/v1/auth/token/create%s%s", isempty(role) ? "" : "/", nonull(role)), &b,
        ret);
}

int vault_request_lease(struct arena *a, const char *lease_id, bool renews,
                        struct vault_request *ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    jw_key(&w, "lease_id");
    jw_str(&w, lease_id);
    jw_obj_end(&w);
    return finish_request(a, "POST", renews ? "/v1/sys/leases/renew" : "/v1/sys/leases/lookup", &b,
                          ret);
}

/* ---- secrets ---- */

int vault_request_mount(struct arena *a, const char *path, struct vault_request *ret)
{
    return finish_request(a, "GET", enclose_path(a, "/v1/sys/internal/ui/mounts/", path, true, ""),
                          &(struct buf){0}, ret);
}

struct vault_mount vault_mount_of(struct val response)
{
    struct val data = val_at(response, "data"), path = val_at(data, "path"),
               type = val_at(data, "type"), version = val_at(val_at(data, "options"), "version");
    return (struct vault_mount){
        .path = path.type == VAL_STR ? path.s.p : NULL,
        .is_kv2 = type.type == VAL_STR && str_eqz(type.s, "kv") && version.type == VAL_STR &&
                  str_eqz(version.s, "2"),
    };
}

/* The length of the mount's path within `path`. The mount's may begin with the namespace, which
 * `path` does not. */
static size_t mount_length(struct str path, const char *mount)
{
    for (const char *m = mount; m; m = strchr(m, '/') ? strchr(m, '/') + 1 : NULL) {
        size_t n = strlen(m);
        n -= n && m[n - 1] == '/';
        if (n && path.n >= n && memcmp(path.p, m, n) == 0 && (path.n == n || path.p[n] == '/'))
            return n;
    }
    return 0;
}

/* Returns whether the path below a KV store of version 2 already names one of its endpoints. */
static bool names_endpoint(struct str rest, enum vault_verb verb)
{
    if (verb == VAULT_LIST)
        return str_eqz(rest, "/metadata") || str_has_prefix(rest, "/metadata/");
    return str_has_prefix(rest, "/data/") || str_has_prefix(rest, "/metadata/") ||
           str_has_prefix(rest, "/subkeys/");
}

static void add_secret_path(struct buf *b, struct str path, enum vault_verb verb,
                            const struct vault_mount *m)
{
    const size_t n = m->is_kv2 ? mount_length(path, m->path) : 0;
    const struct str rest = str_n(path.p + n, path.n - n);
    add_path(b, str_n(path.p, n));
    if (n && !names_endpoint(rest, verb))
        buf_addz(b, verb == VAULT_LIST ? "/metadata" : "/data");
    add_path(b, rest);
}

static int write_pairs(struct arena *a, struct buf *b, const struct strs *pairs, bool versions,
                       struct err *err)
{
    struct json_writer w = json_writer(b, 0);
    jw_obj_begin(&w);
    if (versions) {
        jw_key(&w, "data");
        jw_obj_begin(&w);
    }
    for (size_t i = 0; i < pairs->n; i++) {
        const char *pair = pairs->items[i], *equals = strchr(pair, '=');
        if (!*pair)
            continue;
        if (!equals) /* The message omits the text, which may be a secret. */
            return err_set(err, -EINVAL, "word %zu is not written as key=value", i + 1);
        const char *key = arena_strndup(a, pair, (size_t)(equals - pair));
        if (!key)
            return -ENOMEM;
        jw_key(&w, key);
        jw_str(&w, equals + 1);
    }
    if (versions)
        jw_obj_end(&w);
    jw_obj_end(&w);
    return 0;
}

int vault_request_secret(struct arena *a, enum vault_verb verb, const char *path,
                         const struct vault_mount *m, const struct strs *pairs,
                         struct vault_request *ret, struct err *err)
{
    static const char *const methods[] = {
        [VAULT_READ] = "GET", [VAULT_LIST] = "LIST", [VAULT_WRITE] = "POST"};
    cleanup_buf struct buf clean = {0}, b = {0}, body = {0};
    add_clean_path(&clean, path, verb == VAULT_READ);
    if (clean.failed)
        return -ENOMEM;
    const struct str name = inner_path(&clean);
    if (!name.n)
        return err_set(err, -EINVAL, "the path of a secret is empty");
    if (has_dot_part(&clean))
        return err_set(err, -EINVAL,
                       "the path of a secret may not have the parts \".\" and \"..\"");
    buf_addz(&b, "/v1/");
    add_secret_path(&b, name, verb, m);
    if (verb == VAULT_READ)
        add_escaped(&b, str_of(strchr(path, '?')), "?%/&=+,:");
    int r = verb == VAULT_WRITE ? write_pairs(a, &body, pairs, m->is_kv2, err) : 0;
    if (r == 0)
        r = b.failed ? -ENOMEM : finish_request(a, methods[verb], arena_strdup(a, b.p), &body, ret);
    if (r == 0 && verb == VAULT_WRITE && str_eqz(name, "sys/wrapping/wrap"))
        ret->wrap_ttl =
            "5m"; /* The endpoint requires one. This is the default of Vault's client. */
    return r;
}
