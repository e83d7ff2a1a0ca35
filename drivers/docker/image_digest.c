// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_digest.h"

#include <errno.h>

#include "drivers/podman/digests.h"

int image_digest_ask_dockerd(const struct digest_query *q, const char *name, const char **ret,
                             struct err *err)
{
    struct val response;
    const struct engine_request request = {.method = "GET",
                                           .path =
                                               arena_printf(q->a, "/distribution/%s/json", name),
                                           .auth = q->auth};
    const int r = engine_request_json(q->e, &request, q->a, &response, err);
    if (r < 0)
        return r == -ENOENT ? -EIO : r;
    *ret = val_text_at(val_at(response, "Descriptor"), "digest");
    return 0;
}

static bool ask_host(const struct digest_query *q, struct str host, const char **ret)
{
    const char *name =
        arena_printf(q->a, "%.*s%s", STR_ARG(host), q->image->name + strlen("docker.io"));
    return name && image_digest_ask_dockerd(q, name, ret, &(struct err){0}) == 0;
}

/* dockerd 20.10 asks only the first mirror of Docker Hub that names its API version, although a
 * pull would try all of them and then Docker Hub itself. */
static int resolve_with_dockerd(const struct digest_query *q, const char **ret, struct err *err)
{
    struct val info = val_null();
    const int r = image_digest_ask_dockerd(q, q->image->name, ret, err);
    if (r != -EIO || !has_prefix(q->image->name, "docker.io/"))
        return r;
    (void)engine_request_json(q->e, &(struct engine_request){.method = "GET", .path = "/info"},
                              q->a, &info, &(struct err){0});
    const struct val mirrors = val_at(val_at(info, "RegistryConfig"), "Mirrors");
    if (mirrors.type != VAL_LIST || mirrors.list.n == 0)
        return r;
    for (size_t i = 0; i < mirrors.list.n; i++) {
        const char *at =
            mirrors.list.items[i].type == VAL_STR ? strstr(mirrors.list.items[i].s.p, "://") : NULL;
        if (at && ask_host(q, str_n(at + 3, strcspn(at + 3, "/")), ret))
            return 0;
    }
    return ask_host(q, str_of("registry-1.docker.io"), ret) ? 0 : r;
}

static bool is_digest(const char *text)
{
    const char *value = strchr(text, ':');
    return value && value != text && value[1] &&
           value == text + strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789") &&
           !value[1 + strspn(value + 1, "0123456789abcdef")];
}

int image_digest_resolve(const struct digest_query *q, const char **ret, struct err *err)
{
    const char *name = q->image->name, *digest;
    const int r = engine_is_podman(q->e) ? podman_resolve_tag(q, &name, &digest, err)
                                         : resolve_with_dockerd(q, &digest, err);
    if (r < 0)
        return r;
    if (!is_digest(digest))
        return err_set(err, -EBADMSG, "the registry gave no valid digest for the tag");
    const char *repository = image_ref_repository(q->a, name);
    const char *pinned = repository ? arena_printf(q->a, "%s@%s", repository, digest) : NULL;
    if (!pinned)
        return -ENOMEM;
    *ret = pinned;
    return 0;
}
