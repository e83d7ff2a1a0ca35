// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_names.h"

#include <errno.h>

#include "base/percent.h"

/* ---- requests to the engine ---- */

static int inspect_image(const struct image_names *n, const char *reference,
                         struct found_image *ret, struct err *err)
{
    struct val details;
    const char *path = reference ? arena_printf(n->a, "/images/%s/json", reference) : NULL;
    int r = engine_get_json(n->e, path, n->a, &details, err);
    /* podman cannot give Docker's format to an image that exposes an SCTP port, for example. */
    const bool is_native = r == -EIO && engine_is_podman(n->e);
    if (is_native)
        r = engine_get_json(n->e, arena_printf(n->a, "/libpod%s", path), n->a, &details, err);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    const char *id = val_text_at(details, "Id");
    if (!*id || strchr(id, '/'))
        return err_set(err, -EBADMSG, "%s's answer about the image has no ID", engine_name(n->e));
    if (is_native && !(id = arena_printf(n->a, "sha256:%s", id)))
        return -ENOMEM;
    *ret = (struct found_image){id, reference, reference, .details = details};
    return 1;
}

int image_tag(struct engine *e, const char *image, const char *name, struct err *err)
{
    cleanup_buf struct buf path = {0};
    const char *colon = strrchr(name, ':');
    assert(colon);
    buf_addz(&path, engine_is_podman(e) ? "/libpod/images/" : "/images/");
    percent_encode(&path, str_of(image));
    buf_addz(&path, "/tag?repo=");
    percent_encode(&path, str_n(name, (size_t)(colon - name)));
    buf_addz(&path, "&tag=");
    percent_encode(&path, str_of(colon + 1));
    const int r =
        path.failed ? -ENOMEM : engine_call(e, "POST", path.p, (struct str){0}, NULL, err);
    return r == 404 ? -ENOENT : r >= 400 ? -EIO : MIN(r, 0);
}

/* ---- lookup ---- */

static const char *text_at(const struct found_image *image, const char *list, size_t i)
{
    const struct val texts = val_at(image->details, list);
    if (texts.type != VAL_LIST || i >= texts.list.n)
        return NULL;
    return texts.list.items[i].type == VAL_STR ? texts.list.items[i].s.p : "";
}

static const char *tag_at(const struct found_image *image, size_t i)
{
    return text_at(image, "RepoTags", i);
}

static const char *digest_at(const struct found_image *image, size_t i)
{
    return text_at(image, "RepoDigests", i);
}

static bool is_private_name(const char *tag)
{
    return has_prefix(tag, IMAGE_PRIVATE_REGISTRY "/");
}

static bool matches_short_name(const char *tag, const char *short_name)
{
    const size_t length = strlen(short_name);
    return has_suffix(tag, short_name) && strlen(tag) > length &&
           tag[strlen(tag) - length - 1] == '/' && !is_private_name(tag);
}

const char *image_names_binding(const struct image_names *n, const struct image_ref *image)
{
    /* A short name need not mean the image of Docker Hub, which is its canonical form. */
    const char *key = image->is_short
                          ? arena_printf(n->a, IMAGE_PRIVATE_REGISTRY "/%s", image->name)
                          : image->name;
    return key ? image_ref_private(n->a, n->owner, key) : NULL;
}

static int find_own(const struct image_names *n, const struct image_ref *image,
                    struct found_image *ret, struct err *err)
{
    const int r = inspect_image(n, image_names_binding(n, image), ret, err);
    if (r != 1)
        return r;
    ret->is_own = true;
    ret->name = image->is_short ? image->name : image_ref_canonical(n->a, image->name);
    return ret->name ? 1 : -ENOMEM;
}

static bool has_repository(const struct image_names *n, const struct found_image *image,
                           const char *list, const char *name, bool as_short)
{
    for (size_t i = 0; text_at(image, list, i); i++)
        if (image_ref_has_repository(n->a, text_at(image, list, i), name, as_short))
            return true;
    return false;
}

static bool has_operators_tag(const struct found_image *image)
{
    for (size_t i = 0; tag_at(image, i); i++)
        if (!is_private_name(tag_at(image, i)))
            return true;
    return false;
}

/* Returns 1 if no job has ever stored contents under the image's ID. A job's pull or load leaves a
 * private name or a name with a digest, and podman remembers names after their removal. Only the
 * registry of `pinned` can have served a pull of that very name. */
static int is_untouched_by_jobs(const struct image_names *n, const char *id, const char *pinned,
                                struct err *err)
{
    struct found_image native = {0};
    const char *path = arena_printf(n->a, "/libpod/images/%s/json", id), *name;
    const int r = engine_get_json(n->e, path, n->a, &native.details, err);
    if (r < 0)
        return r == -ENOENT || r == -EMSGSIZE ? 0 : r;
    for (size_t i = 0; (name = text_at(&native, "NamesHistory", i)); i++)
        if (is_private_name(name) || (!image_ref_is_tag(name) && !streq(name, pinned)))
            return 0;
    return text_at(&native, "NamesHistory", 0) != NULL;
}

/* In podman, neither a digest nor an ID identifies the contents of an image. A job's registry can
 * make it compute any digest, which it then finds in any repository. A job can choose any platform
 * of an index, and pair a configuration with other layers. Only names show whose an image is. */
static int find_digest(const struct image_names *n, const char *name, bool is_short,
                       struct found_image *ret, struct err *err)
{
    const int r = inspect_image(n, name, ret, err);
    if (r != 1)
        return r == -EMSGSIZE ? 0 : r;
    if (!has_operators_tag(ret) || !(has_repository(n, ret, "RepoDigests", name, false) ||
                                     has_repository(n, ret, "RepoTags", name, is_short)))
        return 0;
    return is_untouched_by_jobs(n, ret->id, name, err);
}

static int find_id(const struct image_names *n, const char *id, struct found_image *ret,
                   struct err *err)
{
    const char *own = image_ref_private(n->a, n->owner, "any:1");
    const int r = own ? inspect_image(n, id, ret, err) : -ENOMEM;
    if (r != 1 || has_operators_tag(ret) || (!tag_at(ret, 0) && !engine_is_podman(n->e)))
        return r;
    for (size_t i = 0; tag_at(ret, i); i++)
        if (streq(image_ref_private_suffix(tag_at(ret, i)), image_ref_private_suffix(own)))
            return 1;
    return 0;
}

static int find_full_name(const struct image_names *n, const char *name, struct found_image *ret,
                          struct err *err)
{
    if (!image_names_binds(n, name))
        return n->is_shared && has_prefix(name, "sha256:") ? find_id(n, name, ret, err)
                                                           : inspect_image(n, name, ret, err);
    int r = find_own(n, &(struct image_ref){name}, ret, err);
    if (r != 0)
        return r;
    return image_ref_is_tag(name) ? inspect_image(n, name, ret, err)
                                  : find_digest(n, name, false, ret, err);
}

/* As a last resort, podman matches a short name against the images of all registries. */
static int find_match(const struct image_names *n, const char *name, struct found_image *ret,
                      struct err *err)
{
    struct found_image match;
    int r = inspect_image(n, name, &match, err);
    if (r != 1)
        return r;
    r = 0;
    for (size_t i = 0; r == 0 && tag_at(&match, i); i++)
        if (matches_short_name(tag_at(&match, i), name))
            r = find_full_name(n, tag_at(&match, i), ret, err);
    return r;
}

static int find_short_name(const struct image_names *n, const struct image_ref *image,
                           struct found_image *ret, struct err *err)
{
    const char *local = arena_printf(n->a, "localhost/%s", image->name);
    int r = local ? find_full_name(n, local, ret, err) : -ENOMEM;
    if (r == 0)
        r = find_own(n, image, ret, err);
    if (r == 0)
        r = find_own(n, &(struct image_ref){image->name}, ret, err);
    if (r != 0)
        return r;
    return image_ref_is_tag(image->name) ? find_match(n, image->name, ret, err)
                                         : find_digest(n, image->name, true, ret, err);
}

bool image_names_binds(const struct image_names *n, const char *name)
{
    return n->is_shared &&
           (image_ref_is_tag(name) || (strchr(name, '@') && engine_is_podman(n->e)));
}

int image_names_find(const struct image_names *n, const struct image_ref *image,
                     struct found_image *ret, struct err *err)
{
    if (n->is_shared && image->is_short)
        return find_short_name(n, image, ret, err);
    const int r = find_full_name(n, image->name, ret, err);
    return r == 0 && image->local_name ? find_full_name(n, image->local_name, ret, err) : r;
}

const char *image_names_display(const struct image_names *n, const struct found_image *image)
{
    struct found_image shown;
    if (!image->is_own)
        return image->reference;
    const char *tag = image_ref_is_tag(image->name) ? nonull(strrchr(image->name, ':')) : "";
    for (size_t i = 0; digest_at(image, i); i++) {
        const char *stored = digest_at(image, i), *digest = strchr(stored, '@');
        if (!digest || !image_ref_has_repository(n->a, stored, image->name, true))
            continue;
        const char *name =
            arena_printf(n->a, "%.*s%s%s", (int)(digest - stored), stored, tag, digest);
        if (inspect_image(n, name, &shown, NULL) == 1 && streq(shown.id, image->id))
            return name;
        break;
    }
    return image->reference;
}

bool image_names_has_only_digest(const struct image_names *n, const char *name)
{
    struct found_image image;
    return inspect_image(n, name, &image, NULL) == 1 && !has_operators_tag(&image) &&
           has_repository(n, &image, "RepoDigests", name, true);
}

int image_names_inspect_pinned(const struct image_names *n, const char *name, bool *ret_has_tag)
{
    struct found_image image;
    const int r = inspect_image(n, name, &image, NULL);
    if (r != 1 || (strchr(name, '@') && !has_repository(n, &image, "RepoDigests", name, true)))
        return MIN(r, 0);
    *ret_has_tag = tag_at(&image, 0) != NULL;
    return 1;
}

int image_names_expand_pulled(const struct image_names *n, const char **name)
{
    struct image_ref ref;
    struct found_image image;
    if (!engine_is_podman(n->e) || image_ref_parse(n->a, *name, &ref, NULL) < 0 || !ref.is_short)
        return 1;
    const int r = inspect_image(n, *name, &image, NULL);
    const char *pulled = NULL;
    bool is_shadowed = false;
    for (size_t i = 0; r == 1 && tag_at(&image, i); i++) {
        const char *tag = tag_at(&image, i);
        if (matches_short_name(tag, *name) && has_prefix(tag, "localhost/"))
            is_shadowed = true;
        else if (matches_short_name(tag, *name))
            pulled = tag;
    }
    if (!is_shadowed)
        return r;
    if (pulled)
        *name = pulled;
    return pulled != NULL;
}
