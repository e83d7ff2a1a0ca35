// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_ref.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "base/hash.h"

static bool is_name(const char *z)
{
    if (!isalnum((unsigned char)*z))
        return false;
    for (; *z; z++)
        if (!isalnum((unsigned char)*z) && !strchr("._-/:@+", *z))
            return false;
    return true;
}

/* A colon begins a registry's port or a tag. podman would take any other for the end of a
 * transport, and it looks up local images by "containers-storage:". */
static bool has_transport(const char *name)
{
    const char *last = strrchr(name, '/'), *colon = strchr(name, ':');
    const char *end = name + strcspn(name, "@");
    if (colon && last && colon < last) {
        const size_t digits = strspn(colon + 1, "0123456789");
        if (!digits || colon + 1 + digits != strchr(name, '/'))
            return true;
        colon = strchr(colon + 1, ':');
    }
    return has_prefix(name, "containers-storage:") ||
           (colon && colon < end &&
            ((last && colon < last) || memchr(colon + 1, ':', (size_t)(end - colon - 1))));
}

/* This chooses the agent's credentials, so it must agree with dockerd about where they go. The
 * first part is a host unless it could be a user of Docker Hub. Newer daemons count upper case as a
 * host. */
static bool begins_with_host(const char *name)
{
    const size_t n = strcspn(name, "/");
    return name[n] && (strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") < n ||
                       has_prefix(name, "localhost/"));
}

static const char *registry_of(struct arena *a, const char *name)
{
    return begins_with_host(name) && !has_prefix(name, "index.docker.io/")
               ? arena_strndup(a, name, strcspn(name, "/"))
               : "docker.io";
}

static bool lacks_registry(const struct image_ref *image)
{
    return streq(image->registry, "docker.io") && !has_prefix(image->name, "docker.io/") &&
           !has_prefix(image->name, "index.docker.io/") && !has_prefix(image->name, "sha256:");
}

int image_ref_parse(struct arena *a, const char *text, struct image_ref *ret, struct err *err)
{
    const char *name = has_prefix(text, "https://") ? text + 8 : nonull(text);
    if (!is_name(name) || strstr(name, "..") || strstr(name, "//") || has_transport(name))
        return err_set(err, -EINVAL, "\"%s\" is not the name of an image", nonull(text));
    const char *last = strrchr(name, '/'), *tag = strrchr(last ? last : name, ':');
    bool bare = !tag && !strchr(name, '@');
    ret->latest = bare || (streq(tag, ":latest") && !strchr(name, '@'));
    ret->name = arena_printf(a, "%s%s", name, bare ? ":latest" : "");
    ret->local_name = NULL;
    ret->registry = registry_of(a, name);
    if (!ret->name || !ret->registry)
        return -ENOMEM;
    ret->is_short = lacks_registry(ret);
    return 0;
}

int image_ref_qualify(struct arena *a, struct image_ref *image)
{
    const char *name = image->name;
    if (!lacks_registry(image))
        return 0;
    image->is_short = false;
    image->name = image_ref_canonical(a, name);
    image->local_name = arena_printf(a, "localhost/%s", name);
    return image->name && image->local_name ? 0 : -ENOMEM;
}

bool image_ref_is_loopback(const struct image_ref *image)
{
    char host[32];
    struct in_addr ip;
    snprintf(host, sizeof(host), "%.*s", (int)strcspn(image->registry, ":"), image->registry);
    return streq(host, "localhost") ||
           (has_prefix(host, "127.") && inet_pton(AF_INET, host, &ip) == 1);
}

int image_ref_check_unambiguous(const struct image_ref *image, struct err *err)
{
    const char *name = image->name;
    if (strcasecmp(image->registry, IMAGE_PRIVATE_REGISTRY) == 0)
        return err_set(err, -EPERM, "this registry's names are reserved for the agent");
    if (has_prefix(name, "sha256:") && strlen(name) != strlen("sha256:") + 64)
        return err_set(err, -EPERM, "an image ID must be complete on this node");
    /* dockerd would store "docker.io/example.com/app" as "example.com/app". */
    if (streq(image->registry, "docker.io") && begins_with_host(name) &&
        begins_with_host(strchr(name, '/') + 1))
        return err_set(err, -EPERM, "a name of Docker Hub cannot begin with another registry");
    return 0;
}

bool image_ref_is_tag(const char *name)
{
    return !strchr(name, '@') && !has_prefix(name, "sha256:");
}

const char *image_ref_canonical(struct arena *a, const char *name)
{
    const char *registry = registry_of(a, name);
    if (!streq(registry, "docker.io"))
        return registry ? name : NULL;
    if (has_prefix(name, "docker.io/") || has_prefix(name, "index.docker.io/"))
        name = strchr(name, '/') + 1;
    return arena_printf(a, "docker.io/%s%s", strchr(name, '/') ? "" : "library/", name);
}

const char *image_ref_repository(struct arena *a, const char *name)
{
    const char *slash = strrchr(name, '/'), *last = slash ? slash : name;
    return arena_strndup(a, name, (size_t)(last - name) + strcspn(last, ":@"));
}

bool image_ref_has_repository(struct arena *a, const char *name, const char *wanted, bool as_short)
{
    const char *own = image_ref_repository(a, name), *other = image_ref_repository(a, wanted);
    const char *full = own && other ? image_ref_canonical(a, own) : NULL;
    if (!full)
        return false;
    return streq(full, image_ref_canonical(a, other)) ||
           (as_short && !begins_with_host(other) && has_suffix(full, other) &&
            full[strlen(full) - strlen(other) - 1] == '/');
}

const char *image_ref_owner(struct arena *a, const char *ns, uint64_t ns_index)
{
    return ns_index ? arena_printf(a, "%s.%llu", ns, (unsigned long long)ns_index) : ns;
}

struct str image_ref_owner_namespace(const char *owner)
{
    return str_n(owner, strcspn(owner, "."));
}

/* A tag cannot begin with "-", and no namespace has a "_". A namespace may fill a whole tag. */
const char *image_ref_private(struct arena *a, const char *owner, const char *name)
{
    const char *canonical = image_ref_canonical(a, name);
    const struct str ns = image_ref_owner_namespace(owner);
    const bool has_dash = *owner == '-';
    return canonical ? arena_printf(a, IMAGE_PRIVATE_REGISTRY "/image-%016llx%s:%s%.*s",
                                    (unsigned long long)hash_bytes(canonical, strlen(canonical), 0),
                                    owner + ns.n, has_dash ? "_" : "", (int)ns.n - has_dash,
                                    ns.p + has_dash)
                     : NULL;
}

const char *image_ref_private_suffix(const char *private_name)
{
    const char *image = private_name + strlen(IMAGE_PRIVATE_REGISTRY);
    return image + strcspn(image, ".:");
}
