// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_choice.h"

#include <errno.h>

#include "drivers/docker/container.h"
#include "drivers/docker/image_access.h"
#include "drivers/docker/image_names.h"
#include "drivers/docker/image_policy.h"
#include "drivers/docker/tidy.h"
#include "drivers/podman/images.h"
#include "drivers/podman/image_files.h"
#include "model/json.h"

static int apply_policy(struct engine *e, const struct docker_order *o, struct arena *a,
                        const struct found_image *image, struct image_choice *choice,
                        struct err *err)
{
    struct image_facts facts = {.config = val_at(image->details, "Config"),
                                .is_podman = engine_is_podman(e),
                                .protects_journal = o->protects_journal};
    int r = val_from_json(a, str_of(o->create), &facts.request, err);
    if (r == 0 && facts.is_podman)
        r = podman_get_inherited_annotations(e, image->id, a, &facts.annotations, err);
    if (r == 0)
        r = image_policy_check(&facts, a, &choice->blanked, err);
    if (r == 0 && facts.is_podman)
        r = podman_examine_image(e, o, image, val_at(facts.request, "Labels"), a,
                                 &choice->has_linked_user_files, err);
    return r == -EPERM ? err_wrap(err, r, "the image is not allowed on this node") : r;
}

static struct image_ref wanted_image(const struct docker_order *o)
{
    return (struct image_ref){.name = o->image,
                              .local_name = isempty(o->local_image) ? NULL : o->local_image,
                              .is_short = o->has_short_name};
}

/* Only the agent writes the link, so the ID needs no check of its owner. */
static int find_loaded(struct engine *e, struct arena *a, const char *link, struct found_image *ret,
                       struct err *err)
{
    char id[128] = "";
    if (readlink(link, id, sizeof(id) - 1) < 0)
        return 0;
    const struct image_ref image = {.name = arena_strdup(a, id)};
    const int r =
        image.name ? image_names_find(&(struct image_names){e, a}, &image, ret, err) : -ENOMEM;
    return r == 0 ? err_set(err, -EIO, "%s no longer has the loaded image", engine_name(e)) : r;
}

int image_choose(struct engine *e, const struct docker_order *o, struct arena *a,
                 struct image_choice *ret, struct err *err)
{
    const struct image_names names = {e, a, o->is_shared_node, o->owner};
    const struct image_ref wanted = wanted_image(o);
    struct found_image image;
    char link[PATH_MAX];
    docker_link_path(o->run_dir, DOCKER_LOADED, o->name, link);
    int r = find_loaded(e, a, link, &image, err);
    if (!engine_is_away(r))
        (void)unlink(link);
    if (r == 1)
        image.is_own = o->is_shared_node;
    if (r == 0)
        r = image_names_find(&names, &wanted, &image, err);
    if (r == 0) /* The next attempt pulls it again. */
        return err_set(err, -EIO, "%s no longer has the image \"%s\"", engine_name(e), o->image);
    if (r < 0)
        return r;
    struct image_choice choice = {image_names_display(&names, &image), image.id, image.reference,
                                  image.is_own};
    if (!engine_is_podman(e) && streq(choice.reference, o->image))
        choice.reference = NULL;
    r = o->is_trusted ? 0 : apply_policy(e, o, a, &image, &choice, err);
    if (r == 0)
        *ret = choice;
    return r;
}

/* A second manifest with the same configuration replaces the annotations under the same ID. */
static int check_annotations(struct engine *e, struct val config, struct err *err)
{
    const char *found = image_policy_find_runtime_annotation(val_at(config, "Annotations"), true);
    const int r = found ? podman_copies_annotations(e, err) : 0;
    return r == 1 ? err_set(err, -EIO,
                            "the container has the annotation \"%.100s\", which is not allowed on "
                            "this node",
                            found)
                  : r;
}

static int confirm_with_podman(struct engine *e, const struct docker_order *o,
                               struct image_choice *image, struct arena *a, const char *container,
                               struct err *err)
{
    struct val details;
    const char *work_dir;
    int r = engine_get_json(e, arena_printf(a, "/libpod/containers/%s/json", container), a,
                            &details, err);
    if (r < 0)
        return r;
    const struct val config = val_at(details, "Config");
    r = check_annotations(e, config, err);
    if (r < 0 || isempty(o->image))
        return r;
    r = podman_resolve_work_dir(e, container, val_text_at(config, "WorkingDir"), a, &work_dir, err);
    if (r != 0)
        return MIN(r, 0);
    if (image->work_dir)
        return err_set(err, -EPERM, "the working directory %.200s cannot be resolved in the image",
                       image->work_dir);
    image->work_dir = work_dir;
    return 1;
}

int image_confirm(struct engine *e, const struct docker_order *o, struct image_choice *image,
                  struct arena *a, const char *container, struct err *err)
{
    struct container *c = NULL;
    const bool has_private_images = !image->is_own && !isempty(o->access_dir) &&
                                    (access(o->access_dir, F_OK) == 0 || errno != ENOENT);
    if (o->is_trusted && !has_private_images)
        return 0;
    int r = container_get(e, a, container, &c, err);
    if (r == 0 && !o->is_trusted && !streq(c->image, image->id))
        return err_set(err, -EIO, "the image \"%s\" was replaced while the task started", o->image);
    if (r == 0 && !o->is_trusted && engine_is_podman(e))
        r = confirm_with_podman(e, o, image, a, container, err);
    if (r != 0 || !has_private_images)
        return r;
    r = image_access_check(e, o->access_dir, nonull(c->image), nonull(o->owner), err);
    return r != 0 ? MIN(r, 0)
                  : err_set(err, -EIO,
                            "the image \"%s\" belongs to another namespace and has to be pulled "
                            "again",
                            o->image);
}

void image_record_use(const struct docker_order *o, const struct image_choice *image)
{
    cleanup_arena struct arena *a = o->is_shared_node ? arena_new(0) : NULL;
    image_used(o->image_dir, o->image);
    if (a) {
        const struct image_ref wanted = wanted_image(o);
        const struct image_names names = {.a = a, .owner = o->owner};
        image_used(o->image_dir, nonull(image_names_binding(&names, &wanted)));
    }
    if (image && image->stored_name)
        image_used(o->image_dir, image->stored_name);
}
