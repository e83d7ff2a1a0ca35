// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/registry_auth.h"

#include <errno.h>
#include <fcntl.h>

#include "base/base64.h"
#include "base/child.h"
#include "model/json.h"
#include "model/table.h"

#define HELPER_PREFIX "docker-credential-"
#define FILE_MAX ((size_t)1 << 20)

#define S struct registry_auth
static const struct field fields[] = {
    F(1, username, "username", "username", FT_STR, CHG_DESTROY),
    F(2, password, "password", "password", FT_STR, CHG_DESTROY, .flags = FF_SECRET),
    F(3, email, "email", "email", FT_STR, CHG_DESTROY),
    F(4, server_address, "serveraddress", "server_address", FT_STR, CHG_DESTROY),
    F(5, token, "identitytoken", NULL, FT_STR, CHG_DESTROY, .flags = FF_SECRET),
};
SCHEMA(registry_auth_schema, "auth", fields);
#undef S

/* ---- pure part ---- */

/* "https://index.docker.io/v1/" as "index.docker.io". */
static struct str host_of(const char *key)
{
    const char *p = strstr(key, "://");
    p = p ? p + 3 : key;
    return str_n(p, strcspn(p, "/"));
}

static bool is_registry(const char *key, const char *registry)
{
    struct str host = host_of(key);
    return str_eqz(host, registry) ||
           (streq(registry, "docker.io") && str_eqz(host, "index.docker.io"));
}

static struct val find_registry(struct val map, const char *registry)
{
    for (size_t i = 0; map.type == VAL_MAP && i < map.map.n; i++)
        if (is_registry(map.map.entries[i].key.p, registry))
            return map.map.entries[i].value;
    return val_null();
}

/* containers-auth.json(5) allows keys with a path, of which the longest match counts. */
static struct val find_credentials(struct val map, const char *image, const char *registry)
{
    for (size_t n = strlen(image); n > strlen(registry); n--) {
        const struct val *found = strchr("/:@", image[n]) ? val_get(map, str_n(image, n)) : NULL;
        if (found)
            return *found;
    }
    return find_registry(map, registry);
}

/* base64 of "user:password" */
static int split_auth(struct arena *a, const char *auth, struct registry_auth *ret, struct err *err)
{
    struct str b = {0};
    int r = base64_decode(a, str_of(auth), &b);
    const char *colon = r == 0 && b.n ? memchr(b.p, ':', b.n) : NULL;
    if (!colon)
        return err_set(err, -EBADMSG, "\"auth\" is not the base64 of a name and a password");
    ret->username = arena_strndup(a, b.p, (size_t)(colon - b.p));
    ret->password = arena_strndup(a, colon + 1, b.n - (size_t)(colon + 1 - b.p));
    return 0;
}

int registry_auth_of_file(struct arena *a, struct str json, const char *image,
                          struct registry_auth *ret, const char **ret_helper, struct err *err)
{
    const char *registry = nonull(arena_strndup(a, image, strcspn(image, "/")));
    struct val all;
    int r = val_from_json(a, json, &all, err);
    if (r < 0)
        return -EBADMSG;
    const struct val helper = find_registry(val_at(all, "credHelpers"), registry);
    const struct val found = find_credentials(val_at(all, "auths"), image, registry);
    *ret = (struct registry_auth){.server_address = registry};
    *ret_helper = helper.type == VAL_STR ? helper.s.p : val_text_or_null(all, "credsStore");
    ret->username = val_text_or_null(found, "username");
    ret->password = val_text_or_null(found, "password");
    ret->token = val_text_or_null(found, "identitytoken");
    if (!isempty(val_text_or_null(found, "auth")))
        r = split_auth(a, val_text_or_null(found, "auth"), ret, err);
    return r < 0 ? r : registry_auth_is_set(ret);
}

int registry_auth_of_helper(struct arena *a, struct str json, struct registry_auth *ret,
                            struct err *err)
{
    struct val v;
    if (val_from_json(a, json, &v, err) < 0)
        return -EBADMSG;
    const char *name = val_text_or_null(v, "Username"), *secret = val_text_or_null(v, "Secret");
    if (isempty(name) && isempty(secret))
        return 0;
    if (isempty(name) || isempty(secret))
        return err_set(err, -EBADMSG, "its answer has no Username or Secret");
    *ret = (struct registry_auth){.server_address = val_text_or_null(v, "ServerURL")};
    if (streq(name, "<token>")) {
        ret->token = secret;
    } else {
        ret->username = name;
        ret->password = secret;
    }
    return 1;
}

static void encode_header(const struct buf *json, struct buf *out)
{
    size_t start = out->n;
    base64_encode(out, buf_str(json));
    for (size_t i = start; i < out->n; i++)
        out->p[i] = out->p[i] == '+' ? '-' : out->p[i] == '/' ? '_' : out->p[i];
}

void registry_auth_header(const struct registry_auth *a, struct buf *out)
{
    cleanup_buf struct buf b = {0};
    model_json(&registry_auth_schema, a, &b, JSONF_SECRETS);
    encode_header(&b, out);
}

void registry_auth_header_for(const struct registry_auth *a, const char *registry, struct buf *out)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_SECRETS);
    jw_obj_begin(&w);
    jw_key(&w, registry);
    jw_obj(&w, &registry_auth_schema, a);
    jw_obj_end(&w);
    encode_header(&b, out);
}

/* ---- files and programs ---- */

static int ask_helper(struct arena *a, const char *helper, const char *registry,
                      struct registry_auth *ret, struct err *err)
{
    bool whole = has_prefix(helper, HELPER_PREFIX) || *helper == '/';
    char *program = arena_printf(a, "%s%s", whole ? "" : HELPER_PREFIX, helper);
    const char *server = streq(registry, "docker.io") ? "https://index.docker.io/v1/" : registry;
    cleanup_buf struct buf b = {0};
    const struct child_spec spec = {.argv = (const char *[]){program, "get", NULL},
                                    .input = str_of(server),
                                    .output_max = FILE_MAX,
                                    .stderr_mode = CHILD_STDERR_INHERIT};
    int r = program ? child_run(&spec, &b, NULL, NULL) : -ENOMEM;
    if (r < 0 && r != -EIO)
        return err_errno(err, r, "%s", nonull(program));
    if (r < 0)
        return err_set(err, -EACCES, "%s knows no credentials for %s: %.*s", program, server,
                       (int)MIN(b.n, 300u), nonull(b.p));
    r = registry_auth_of_helper(a, buf_str(&b), ret, err);
    return r < 0 ? err_wrap(err, r, "%s", program) : r;
}

int registry_auth_find(struct arena *a, const char *file, const char *helper, const char *image,
                       struct registry_auth *ret, struct err *err)
{
    const char *registry = nonull(arena_strndup(a, image, strcspn(image, "/")));
    int r = 0;
    if (!isempty(file)) {
        cleanup_buf struct buf b = {0};
        const char *named = NULL;
        cleanup_fd int fd = open(file, O_RDONLY | O_CLOEXEC);
        r = fd < 0 ? -errno : read_whole_fd(fd, FILE_MAX, &b);
        if (r < 0)
            return err_errno(err, r, "%s", file);
        r = registry_auth_of_file(a, buf_str(&b), image, ret, &named, err);
        if (r == 0 && !isempty(named)) /* it has no credentials itself */
            r = ask_helper(a, named, registry, ret, err);
    }
    return r == 0 && !isempty(helper) ? ask_helper(a, helper, registry, ret, err) : r;
}
