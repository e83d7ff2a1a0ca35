// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_ref.h"

#include <ctype.h>
#include <errno.h>

static bool is_name(const char *z)
{
    if (!isalnum((unsigned char)*z))
        return false;
    for (; *z; z++)
        if (!isalnum((unsigned char)*z) && !strchr("._-/:@+", *z))
            return false;
    return true;
}

/* This chooses the agent's credentials, so it must agree with dockerd about where they go. The
 * first part is a host unless it could be a user of Docker Hub. Newer daemons count upper case as a
 * host. */
static const char *registry_of(struct arena *a, const char *name)
{
    size_t n = strcspn(name, "/");
    const char *first = arena_strndup(a, name, n);
    bool host = name[n] && first &&
                (first[strspn(first, "abcdefghijklmnopqrstuvwxyz0123456789_-")] ||
                 streq(first, "localhost"));
    return host && !streq(first, "index.docker.io") ? first : "docker.io";
}

int image_ref_parse(struct arena *a, const char *text, struct image_ref *ret, struct err *err)
{
    const char *name = has_prefix(text, "https://") ? text + 8 : nonull(text);
    if (!is_name(name) || strstr(name, "..") || strstr(name, "//"))
        return err_set(err, -EINVAL, "\"%s\" is not the name of an image", nonull(text));
    const char *last = strrchr(name, '/'), *tag = strrchr(last ? last : name, ':');
    bool bare = !tag && !strchr(name, '@');
    ret->latest = bare || (streq(tag, ":latest") && !strchr(name, '@'));
    ret->name = arena_printf(a, "%s%s", name, bare ? ":latest" : "");
    ret->local_name = NULL;
    ret->registry = registry_of(a, name);
    return ret->name && ret->registry ? 0 : -ENOMEM;
}

int image_ref_qualify(struct arena *a, struct image_ref *image)
{
    const char *name = image->name;
    if (!streq(image->registry, "docker.io") || has_prefix(name, "docker.io/") ||
        has_prefix(name, "index.docker.io/") || has_prefix(name, "sha256:"))
        return 0;
    image->name = arena_printf(a, "docker.io/%s%s", strchr(name, '/') ? "" : "library/", name);
    image->local_name = arena_printf(a, "localhost/%s", name);
    return image->name && image->local_name ? 0 : -ENOMEM;
}
