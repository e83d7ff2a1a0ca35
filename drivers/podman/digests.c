// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/digests.h"

#include <errno.h>

#include "base/uuid.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/pull_status.h"
#include "drivers/podman/images.h"
#include "model/json.h"

/* ---- the digest of a full name ---- */

#define LIST_PREFIX IMAGE_PRIVATE_REGISTRY "/lookup-"
#define REMOVAL_TIMEOUT (10 * NSEC_SEC)

/* A platform also runs the images of lower variants. If the task names none, the image without a
 * variant is the best, and otherwise the highest for arm and the lowest for the others. */
const char *podman_choose_manifest(struct val manifests, const char *os, const char *arch,
                                   const char *variant)
{
    const char *digest = NULL, *best = NULL;
    arch = podman_architecture_name(arch);
    const bool prefers_newest = *variant || streq(arch, "arm");
    for (size_t i = 0; manifests.type == VAL_LIST && i < manifests.list.n; i++) {
        const struct val entry = manifests.list.items[i], platform = val_at(entry, "platform");
        const char *offered = val_text_at(platform, "variant");
        if (manifests.list.n == 1) /* podman accepts a single image with a warning. */
            return val_text_at(entry, "digest");
        if (!streq(val_text_at(platform, "os"), os) ||
            !streq(val_text_at(platform, "architecture"), arch))
            continue;
        if (streq(offered, variant))
            return val_text_at(entry, "digest");
        if ((!*variant || strcmp(offered, variant) < 0) &&
            (!best || (prefers_newest ? strcmp(offered, best) > 0 : strcmp(offered, best) < 0))) {
            best = offered;
            digest = val_text_at(entry, "digest");
        }
    }
    return digest;
}

/* The request of version 4 omits the text of its errors. */
static int add_to_list(const struct digest_query *q, const char *list, const char *name,
                       struct err *err)
{
    const struct docker_pull *o = q->order;
    const bool chooses_platform = !isempty(o->os) || !isempty(o->arch) || !isempty(o->variant);
    const char *body = arena_printf(q->a, "{\"images\":[\"docker://%s\"],\"all\":%s}", name,
                                    chooses_platform ? "true" : "false");
    const struct engine_request request = {
        .method = "POST",
        .path = arena_printf(q->a, ENGINE_LIBPOD_V3 "/manifests/%s/add%s", list,
                             podman_skips_tls_verify(o, q->image) ? "?tlsVerify=false" : ""),
        .auth = q->auth,
        .body = str_of(body)};
    return body ? engine_request_json(q->e, &request, q->a, &(struct val){0}, err) : -ENOMEM;
}

static int read_list(const struct digest_query *q, const char *path, const char **ret,
                     struct err *err)
{
    const struct docker_pull *o = q->order;
    struct val list;
    const int r = engine_get_json(q->e, arena_printf(q->a, "%s/json", path), q->a, &list, err);
    if (r < 0)
        return r;
    const char *os = isempty(o->os) ? "linux" : o->os;
    const char *arch = isempty(o->arch) ? podman_host_architecture() : o->arch;
    const char *digest =
        podman_choose_manifest(val_at(list, "manifests"), os, arch, nonull(o->variant));
    if (!digest)
        return err_set(err, -EIO, "no matching manifest for %s/%s%s%s", os, arch,
                       isempty(o->variant) ? "" : "/", nonull(o->variant));
    *ret = digest;
    return 0;
}

static int resolve_full_name(const struct digest_query *q, const char *name, const char **ret,
                             struct err *err)
{
    struct uuid id;
    uuid_random(&id);
    const char *list = arena_printf(q->a, LIST_PREFIX "%s:1", UUID_Z(&id));
    const char *path = list ? arena_printf(q->a, "/libpod/manifests/%s", list) : NULL;
    cleanup_fd int lock = path ? image_lock_try(q->order->lock_dir, list, err) : -ENOMEM;
    if (lock < 0)
        return lock;
    const struct engine_request create = {.method = "POST", .path = path};
    int r = engine_request_json(q->e, &create, q->a, &(struct val){0}, err);
    if (r == 0)
        r = add_to_list(q, list, name, err);
    if (r == 0)
        r = read_list(q, path, ret, err);
    struct engine e = *q->e;
    e.timeout = REMOVAL_TIMEOUT;
    (void)engine_call(&e, "DELETE", path, (struct str){0}, NULL, NULL);
    return r == -ENOENT ? -EIO : r;
}

void podman_prune_lists(struct engine *e, const char *lock_dir)
{
    static const char lists[] =
        "/libpod/images/json?filters=%7B%22reference%22%3A%5B%22" IMAGE_PRIVATE_REGISTRY
        "%2Flookup-*%22%5D%7D";
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf response = {0};
    struct val all;
    if (!a || engine_call(e, "GET", lists, (struct str){0}, &response, NULL) != 200 ||
        val_from_json(a, buf_str(&response), &all, NULL) < 0 || all.type != VAL_LIST)
        return;
    for (size_t i = 0; i < all.list.n; i++) {
        const struct val names = val_at(all.list.items[i], "Names");
        if (names.type != VAL_LIST || names.list.n != 1 || names.list.items[0].type != VAL_STR)
            continue;
        const char *name = names.list.items[0].s.p;
        const char *path = arena_printf(a, "/libpod/manifests/%s", name);
        cleanup_fd int lock =
            path && has_prefix(name, LIST_PREFIX) ? image_lock_try(lock_dir, name, NULL) : -1;
        if (lock >= 0)
            (void)engine_call(e, "DELETE", path, (struct str){0}, NULL, NULL);
    }
}

/* ---- short names ---- */

/* Only a pull applies the aliases and the search list of registries.conf. A pull of this digest
 * reports each candidate before it tries it, and cannot succeed. */
#define IMPOSSIBLE_DIGEST "@sha256:0000000000000000000000000000000000000000000000000000000000000000"

struct candidates {
    struct engine_stream stream;
    struct pull_status status;
    struct str unread;
};

/* Returns 1 with the next repository in `status.candidate`, 0 at the end, or a negative errno. */
static int read_candidate(struct engine *e, struct candidates *c, struct err *err)
{
    for (*c->status.candidate = '\0'; !*c->status.candidate;) {
        int r = c->unread.n ? 1 : engine_read(e, &c->stream, &c->unread);
        if (r <= 0)
            return r;
        const char *end = memchr(c->unread.p, '\n', c->unread.n);
        const size_t n = end ? (size_t)(end - c->unread.p) + 1 : c->unread.n;
        r = pull_status_feed(&c->status, str_n(c->unread.p, n), err);
        c->unread = str_n(c->unread.p + n, c->unread.n - n);
        if (r < 0)
            return r;
    }
    return 1;
}

/* The first failure that another attempt could overcome is reported, or else the last. */
static int try_candidates(const struct digest_query *q, struct candidates *c, const char **ret_name,
                          const char **ret_digest, struct err *err)
{
    struct err failure = {0};
    int r;
    while ((r = read_candidate(q->e, c, err)) == 1) {
        struct image_ref image;
        const char *name =
            arena_printf(q->a, "%s%s", c->status.candidate, strrchr(q->image->name, ':'));
        r = name ? image_ref_parse(q->a, name, &image, err) : -ENOMEM;
        if (r == 0)
            r = resolve_full_name(q, name, ret_digest, err);
        if (r == 0)
            *ret_name = name;
        if (r != -EIO)
            return r;
        if (!*failure.text || pull_error_is_final(failure.text))
            failure = *err;
    }
    if (*failure.text && (r == 0 || r == -EIO))
        return err_set(err, -EIO, "%s", failure.text);
    return r < 0 ? r : err_set(err, -EIO, "podman names no registry for the short name");
}

static int resolve_short_name(const struct digest_query *q, const char **ret_name,
                              const char **ret_digest, struct err *err)
{
    const char *repository = image_ref_repository(q->a, q->image->name);
    const char *name = repository ? arena_printf(q->a, "%s" IMPOSSIBLE_DIGEST, repository) : NULL;
    const struct engine_request request = {
        .method = "POST", .path = name ? podman_pull_path(q->order, q->image, name, q->a) : NULL};
    struct candidates *c = arena_alloc(q->a, sizeof(*c));
    if (!request.path || !c)
        return -ENOMEM;
    *c = (struct candidates){0};
    int r = engine_open(q->e, &request, &c->stream, err);
    if (r >= 0)
        r = r >= 400 ? -EIO : try_candidates(q, c, ret_name, ret_digest, err);
    engine_close(&c->stream);
    buf_free(&c->status.line);
    const struct err said = *err;
    const char *digest = r == -EIO ? strstr(said.text, IMPOSSIBLE_DIGEST) : NULL;
    return digest ? err_set(err, r, "%.*s%s%s", (int)(digest - said.text), said.text,
                            strrchr(q->image->name, ':'), digest + strlen(IMPOSSIBLE_DIGEST))
                  : r;
}

int podman_resolve_tag(const struct digest_query *q, const char **ret_name, const char **ret_digest,
                       struct err *err)
{
    if (q->image->is_short)
        return resolve_short_name(q, ret_name, ret_digest, err);
    const int r = resolve_full_name(q, q->image->name, ret_digest, err);
    if (r == 0)
        *ret_name = q->image->name;
    return r;
}
