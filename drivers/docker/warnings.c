// SPDX-License-Identifier: Apache-2.0
/* Settings of a container that are accepted, but do not have the expected effect. */
#include "drivers/docker/warnings.h"

#include <errno.h>

#include "base/hash.h"
#include "drivers/command.h"
#include "drivers/docker/config.h"

/* An absolute source is a path of the host. */
static int add_source(struct arena *a, struct map *sources, const char *source, size_t length)
{
    if (*source == '/')
        return 0;
    const char *text = arena_strndup(a, source, length);
    char *path = text ? path_of_destination(a, text) : NULL;
    return path ? map_put(sources, str_of(path), path, NULL) : -ENOMEM;
}

static int index_sources(const struct docker_config *c, struct arena *a, struct map *ret)
{
    const struct objs *const mounts[] = {&c->mount, &c->mounts};
    int r = 0;
    for (size_t i = 0; r >= 0 && isempty(c->volume_driver) && i < c->volumes.n; i++)
        r = add_source(a, ret, c->volumes.items[i], strcspn(c->volumes.items[i], ":"));
    for (size_t i = 0; i < ARRAY_LEN(mounts); i++)
        OBJS_FOR (const struct docker_mount, m, *mounts[i])
            if (r >= 0 && streq(m->type, "bind") && m->source)
                r = add_source(a, ret, m->source, strlen(m->source));
    return r;
}

/* A new rendering replaces the file, and a mount of the file keeps the old one. */
static int warn_mounted_templates(const struct task *t, const void *config, struct arena *a,
                                  struct strs *ret)
{
    cleanup_map struct map sources = {0};
    if (index_sources(config, a, &sources) < 0)
        return -ENOMEM;
    OBJS_FOR (const struct template, x, t->templates) {
        if (!streq(x->change_mode, "signal") && !streq(x->change_mode, "script"))
            continue;
        const char *path = path_of_destination(a, x->dest);
        if (!path)
            return -ENOMEM;
        if (!map_get(&sources, str_of(path)))
            continue;
        const char *text = arena_printf(a,
                                        "the container does not see changes of the template "
                                        "\"%.200s\" until it restarts: mount the file's directory "
                                        "instead of the file",
                                        x->dest);
        return text ? strs_add(a, ret, text) : -ENOMEM;
    }
    return 0;
}

/* Returns whether a mount has the options block of `type` although it has another type. */
static bool has_misplaced_options(const struct docker_config *c, const char *type)
{
    const struct objs *const mounts[] = {&c->mount, &c->mounts};
    for (size_t i = 0; i < ARRAY_LEN(mounts); i++)
        OBJS_FOR (const struct docker_mount, m, *mounts[i]) {
            const bool has_block = (m->bind_options && streq(type, "bind")) ||
                                   (m->tmpfs_options && streq(type, "tmpfs")) ||
                                   (m->volume_options && streq(type, "volume"));
            if (has_block && !streq(m->type, type) && !strstr(nonull(m->type), "${"))
                return true;
        }
    return false;
}

int docker_warn(const struct task *t, const void *config, struct arena *a, struct strs *ret)
{
    const struct docker_config *c = config;
    const struct resources res = t->resources ? *t->resources : (struct resources){0};
    const struct docker_logging log = c->logging ? *c->logging : (struct docker_logging){0};
    const struct {
        bool applies;
        const char *text;
    } rules[] = {
        {has_misplaced_options(c, "bind"),
         "bind_options has no effect on a mount without type = \"bind\""},
        {has_misplaced_options(c, "tmpfs"),
         "tmpfs_options has no effect on a mount without type = \"tmpfs\""},
        {has_misplaced_options(c, "volume"),
         "volume_options has no effect on a mount without type = \"volume\""},
        {c->memory_hard_limit > 0 && res.memory_max_mb == -1,
         "memory_hard_limit has no effect with memory_max = -1: the task has no memory limit"},
        {c->memory_hard_limit > 0 && c->memory_hard_limit < MAX(res.memory_mb, res.memory_max_mb),
         "memory_hard_limit has no effect below the task's memory or memory_max"},
        {val_get(t->config, str_of("cpu_cfs_period")) && !c->cpu_hard_limit,
         "cpu_cfs_period has no effect without cpu_hard_limit"},
        {!isempty(log.type) && !isempty(log.driver) && !streq(log.type, log.driver),
         "logging.driver has no effect if logging.type is set"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rules); i++)
        if (rules[i].applies && strs_add(a, ret, rules[i].text) < 0)
            return -ENOMEM;
    return warn_mounted_templates(t, config, a, ret);
}
