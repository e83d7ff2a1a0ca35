// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volumes.h"

#include <errno.h>

#include "client/volume_config.h"
#include "drivers/command.h"
#include "systemd/volume_open.h"

const struct host_volume *client_volume_find(const struct client_env *env, const char *name)
{
    return omap_get(&env->node->host_volumes, name);
}

int volumes_configure(struct client_env *env, struct arena **arena, const struct omap *from)
{
    struct omap all = {0};
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; a && i < from->n; i++) {
        const char *name = arena_strdup(a, from->items[i].key);
        struct volume_config *v = model_copy(&volume_config_schema, a, from->items[i].value);
        if (!name || !v || omap_set(a, &all, name, v) < 0)
            return -ENOMEM;
        const struct volume_config *old = omap_get(&env->config.volumes, name);
        v->missing = old && old->missing && streq(old->path, v->path);
    }
    if (!a)
        return -ENOMEM;
    env->config.volumes = all;
    arena_free(*arena);
    *arena = take_ptr(a);
    return 0;
}

const struct host_volume *client_volume_of_id(const struct client_env *env, const struct uuid *id)
{
    const struct omap *all = &env->node->host_volumes;
    for (size_t i = 0; i < all->n && !uuid_is_zero(id); i++) {
        const struct host_volume *v = all->items[i].value;
        if (uuid_eq(&v->id, id))
            return v;
    }
    return NULL;
}

int volumes_add_configured(const struct client_env *env, struct arena *a, struct node *n)
{
    const struct omap *all = &env->config.volumes;
    for (size_t i = 0; i < all->n; i++) {
        const struct volume_config *v = all->items[i].value;
        if (v->missing)
            continue;
        struct host_volume *h = model_new(&host_volume_schema, a);
        const char *name = arena_strdup(a, all->items[i].key);
        if (!h || !name || !(h->path = path_clean(a, v->path)) ||
            omap_set(a, &n->host_volumes, name, h) < 0)
            return -ENOMEM;
        h->name = name;
        h->read_only = v->read_only;
    }
    return 0;
}

/* If `path` is inside a writable volume, returns the part of it below the outermost such volume,
 * which tasks may have tampered with. Otherwise returns NULL. */
static const char *untrusted_suffix(const struct client_env *env, const char *path)
{
    const struct omap *all = &env->node->host_volumes;
    const char *least = NULL;
    for (size_t i = 0; i < all->n; i++) {
        const struct host_volume *v = all->items[i].value;
        const char *end = path + (streq(v->path, "/") ? 0 : strlen(v->path));
        if (!v->read_only && path_is_below(path, v->path) && (!least || end < least))
            least = end;
    }
    return least;
}

const char *client_volume_source(const struct client_env *env, struct arena *a,
                                 const struct host_volume *v)
{
    const char *trap = untrusted_suffix(env, v->path);
    return trap ? arena_printf(a, "%.*s" VOLUME_NOFOLLOW_MARK "%s", (int)(trap - v->path), v->path,
                               trap + 1)
                : arena_strdup(a, v->path);
}
