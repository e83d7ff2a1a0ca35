// SPDX-License-Identifier: Apache-2.0
#include "vault/ask.h"

#include <curl/curl.h>
#include <errno.h>

#include "base/name.h"
#include "model/json.h"

const struct vault_ask vault_ask_lookup_token = {.method = "GET",
                                                 .path = "/v1/auth/token/lookup-self"},
                       vault_ask_renew_token = {"POST", "/v1/auth/token/renew-self", {"{}", 2}},
                       vault_ask_revoke_token = {"POST", "/v1/auth/token/revoke-self", {"{}", 2}};

static int finish(struct arena *a, const char *method, const char *path, const struct buf *body,
                  struct vault_ask *ret)
{
    const char *text = arena_strndup(a, nonull(body->p), body->n);
    if (!path || !text || body->failed)
        return -ENOMEM;
    *ret = (struct vault_ask){method, path, {text, body->n}};
    return 0;
}

int vault_ask_login(struct arena *a, const char *method_path, const char *role, const char *jwt,
                    struct vault_ask *ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    jw_key(&w, "jwt");
    jw_str(&w, jwt);
    jw_key(&w, "role");
    jw_str(&w, nonull(role));
    jw_obj_end(&w);
    return finish(a, "POST", arena_printf(a, "/v1/auth/%s/login", method_path), &b, ret);
}

int vault_ask_token(struct arena *a, const char *role, const struct strs *policies,
                    struct vault_ask *ret)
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
    return finish(
        a, "POST",
        arena_printf(a, "/v1/auth/token/create%s%s", isempty(role) ? "" : "/", nonull(role)), &b,
        ret);
}

int vault_ask_lease(struct arena *a, const char *lease_id, bool renews, struct vault_ask *ret)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    jw_key(&w, "lease_id");
    jw_str(&w, lease_id);
    jw_obj_end(&w);
    return finish(a, "POST", renews ? "/v1/sys/leases/renew" : "/v1/sys/leases/lookup", &b, ret);
}

/* ---- paths ---- */

/* What may stand in a path as it is; a '%' may come from who has written it so already. */
static void add_path(struct buf *b, struct str path)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "-._~/!$&'()*+,;=:@%";
    for (size_t i = 0; i < path.n; i++)
        if (memchr(plain, path.p[i], sizeof(plain) - 1))
            buf_addc(b, path.p[i]);
        else
            buf_printf(b, "%%%02X", (unsigned char)path.p[i]);
}

/* Without blanks and slashes around it, and without its query. */
static struct str bare(const char *path, const char **ret_query)
{
    path += strspn(path, " \t\r\n/");
    size_t n = strcspn(path, "?");
    *ret_query = path + n;
    while (n && strchr(" \t\r\n/", path[n - 1]))
        n--;
    return str_n(path, n);
}

/* Appends the path as Vault's router sees it, with a slash before and after each part. */
static void add_decoded(struct buf *b, struct str path)
{
    char *decoded = path.n ? curl_easy_unescape(NULL, path.p, (int)path.n, NULL) : NULL;
    b->failed |= path.n && !decoded;
    buf_printf(b, "/%s", nonull(decoded));
    while (!b->failed && b->n && b->p[b->n - 1] == '/')
        b->n--;
    buf_addz(b, "/");
    curl_free(decoded);
}

/* libcurl, a proxy or Vault would resolve these parts and arrive at another endpoint. */
static bool has_dot_part(struct str path)
{
    cleanup_buf struct buf b = {0};
    add_decoded(&b, path);
    return b.failed || strstr(b.p, "/./") || strstr(b.p, "/../");
}

bool vault_namespace_is_valid(const char *ns)
{
    for (const char *p = nonull(ns); *p; p++)
        if ((unsigned char)*p <= ' ' || strchr("?#%", *p))
            return false;
    return !has_dot_part(str_of(nonull(ns)));
}

bool vault_path_is_login(const char *ns, const char *path)
{
    cleanup_buf struct buf b = {0};
    const char *query;
    add_decoded(&b, str_of(nonull(ns)));
    add_decoded(&b, bare(path, &query));
    return b.failed || (strstr(b.p, "/auth/") && has_suffix(b.p, "/login/"));
}

int vault_ask_mount(struct arena *a, const char *path, struct vault_ask *ret)
{
    cleanup_buf struct buf b = {0}, none = {0};
    const char *query;
    buf_addz(&b, "/v1/sys/internal/ui/mounts/");
    add_path(&b, bare(path, &query));
    return b.failed ? -ENOMEM : finish(a, "GET", arena_strdup(a, b.p), &none, ret);
}

static struct val at(struct val v, const char *key)
{
    const struct val *found = val_get(v, str_of(key));
    return found ? *found : val_null();
}

struct vault_mount vault_mount_of(struct val answer)
{
    struct val data = at(answer, "data"), path = at(data, "path"), type = at(data, "type"),
               version = at(at(data, "options"), "version");
    return (struct vault_mount){
        .path = path.type == VAL_STR ? path.s.p : NULL,
        .versions = type.type == VAL_STR && str_eqz(type.s, "kv") && version.type == VAL_STR &&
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

static void add_secret_path(struct buf *b, struct str path, enum vault_verb verb,
                            const struct vault_mount *m)
{
    static const char *const kinds[] = {"data", "metadata", "subkeys"};
    size_t n = m->versions ? mount_length(path, m->path) : 0;
    struct str rest = str_n(path.p + n, path.n - n);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        size_t k = strlen(kinds[i]);
        bool whole = rest.n == k + 1 && verb == VAULT_LIST;
        if (rest.n > k && memcmp(rest.p + 1, kinds[i], k) == 0 && (whole || rest.p[k + 1] == '/'))
            n = 0; /* the author has written it */
    }
    add_path(b, str_n(path.p, n));
    if (n)
        buf_addz(b, verb == VAULT_LIST ? "/metadata" : "/data");
    add_path(b, str_n(path.p + n, path.n - n));
}

static int write_pairs(struct buf *b, const struct strs *pairs, bool versions, struct err *err)
{
    struct json_writer w = json_writer(b, 0);
    jw_obj_begin(&w);
    if (versions) {
        jw_key(&w, "data");
        jw_obj_begin(&w);
    }
    for (size_t i = 0; i < pairs->n; i++) {
        const char *p = pairs->items[i] + strspn(pairs->items[i], " \t"), *eq = strchr(p, '=');
        char key[256];
        if (!*p)
            continue;
        size_t n = eq ? (size_t)(eq - p) : 0;
        while (n && strchr(" \t", p[n - 1]))
            n--;
        if (!n || n >= sizeof(key)) /* not the text itself: it may be a secret */
            return err_set(err, -EINVAL, "word %zu is not written as key=value", i + 1);
        memcpy(key, p, n);
        key[n] = '\0';
        eq += 1 + strspn(eq + 1, " \t");
        n = strlen(eq);
        while (n && strchr(" \t", eq[n - 1]))
            n--;
        jw_key(&w, key);
        jw_strn(&w, str_n(eq, n));
    }
    if (versions)
        jw_obj_end(&w);
    jw_obj_end(&w);
    return 0;
}

int vault_ask_secret(struct arena *a, enum vault_verb verb, const char *path,
                     const struct vault_mount *m, const struct strs *pairs, struct vault_ask *ret,
                     struct err *err)
{
    static const char *const methods[] = {
        [VAULT_READ] = "GET", [VAULT_LIST] = "LIST", [VAULT_WRITE] = "POST"};
    cleanup_buf struct buf b = {0}, body = {0};
    const char *query;
    struct str name = bare(path, &query);
    if (!name.n)
        return err_set(err, -EINVAL, "the path of a secret is empty");
    if (has_dot_part(name))
        return err_set(err, -EINVAL,
                       "the path of a secret may not have the parts \".\" and \"..\"");
    buf_addz(&b, "/v1/");
    add_secret_path(&b, name, verb, m);
    if (verb == VAULT_READ && *query) {
        buf_addc(&b, '?');
        add_path(&b, str_of(query + 1));
    }
    int r = verb == VAULT_WRITE ? write_pairs(&body, pairs, m->versions, err) : 0;
    if (r < 0)
        return r;
    return b.failed ? -ENOMEM : finish(a, methods[verb], arena_strdup(a, b.p), &body, ret);
}
