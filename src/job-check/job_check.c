// SPDX-License-Identifier: Apache-2.0
#include "job-check/job_check.h"

#include <errno.h>

#include "base/hash.h"
#include "client/fetch/fetch.h"
#include "drivers/command.h"
#include "drivers/traits.h"
#include "model/resize.h"
#include "model/task_systemd.h"

static int add_message(struct arena *a, struct strs *to, const struct task_group *g,
                       const struct task *t, const char *text)
{
    const char *whole = arena_printf(a, "Task group %s: Task %s: %s", nonull(g->name),
                                     nonull(t->name), nonull(text));
    return whole ? strs_add(a, to, whole) : -ENOMEM;
}

/* A node with Nomad's own agent may have any driver. */
static const char *unknown_driver(struct arena *a, const char *name)
{
    size_t n;
    const struct driver *const *all = driver_all(&n);
    const char **known = arena_array(a, const char *, n);
    for (size_t i = 0; known && i < n; i++)
        known[i] = all[i]->name;
    const char *near = known ? nearest_name(str_of(name), known, n) : NULL;
    if (near)
        return arena_printf(a, "driver \"%s\" is not known; did you mean \"%s\"?", name, near);
    return arena_printf(a,
                        "driver \"%s\" is not supported yet: only a node with Nomad's own agent "
                        "can have it",
                        name);
}

/* Returns the part of the task's `systemd` block that the driver lacks, or NULL. */
static const char *find_unsupported_service(const struct driver *d, const struct task *t)
{
    const struct task_systemd *s = task_systemd(t);
    if (s->sockets.n && !(d->services & DRIVER_SOCKETS))
        return "socket";
    if (d->services & DRIVER_RUNTIME_DIR)
        return NULL;
    return s->notify ? "notify" : s->credentials.n ? "credential" : NULL;
}

static int check_driver(struct arena *a, const struct task_group *g, const struct task *t,
                        struct strs *errors, struct strs *warnings)
{
    const struct driver *d = driver_find(t->driver);
    struct err err = {{0}};
    if (isempty(t->driver)) /* Job validation has already reported this. */
        return 0;
    if (!d)
        return add_message(a, warnings, g, t, unknown_driver(a, t->driver));
    const char *unsupported = find_unsupported_service(d, t);
    int r = unsupported
                ? err_set(&err, -EOPNOTSUPP, "systemd: %s is not supported with driver \"%s\"",
                          unsupported, d->name)
                : driver_config_check(d, a, t->config, &err);
    if (r < 0)
        return r == -ENOMEM ? r : add_message(a, errors, g, t, err.text);
    struct strs texts = {0};
    r = driver_config_warnings(d, a, t, &texts);
    if (r == 0 && !d->resize && t->resources && streq(t->resources->resize, RESIZE_IN_PLACE))
        r = strs_add(a, &texts,
                     "resize has no effect, because the driver cannot resize a running task");
    for (size_t i = 0; r == 0 && i < texts.n; i++)
        r = add_message(a, warnings, g, t, texts.items[i]);
    return r;
}

/* Returns the top-level directory of a path relative to the task directory. The result is empty if
 * there is none, the path leaves the task directory, or the node interpolates it (${…}). */
static struct str top_directory(const char *path)
{
    struct str top = {0};
    size_t depth = 0;
    for (const char *p = nonull(path); *p;) {
        struct str part = str_n(p, strcspn(p, "/"));
        p += part.n + (p[part.n] == '/');
        if (!part.n || str_eqz(part, "."))
            continue;
        if (str_has_prefix(part, "${") || (str_eqz(part, "..") && !depth))
            return (struct str){0};
        if (str_eqz(part, ".."))
            depth--;
        else if (depth++ == 0)
            top = part;
    }
    return depth ? top : (struct str){0};
}

static int warn_unseen(struct arena *a, const struct task_group *g, const struct task *t,
                       const struct artifact *x, struct strs *warnings)
{
    const struct str top = top_directory(x->destination);
    const char *remark = top.n ? driver_hides_directory(driver_find(t->driver), top) : NULL;
    if (!remark)
        return 0;
    return add_message(
        a, warnings, g, t,
        arena_printf(a, "it does not see artifacts in \"%s\"%s", x->destination, remark));
}

static int warn_unknown_owner(struct arena *a, const struct task_group *g, const struct task *t,
                              const struct artifact *x, struct strs *warnings)
{
    uid_t uid = 0;
    gid_t gid = 0;
    if (!x->chown || driver_find_owner(NULL, t, &uid, &gid))
        return 0;
    return add_message(
        a, warnings, g, t,
        "chown of an artifact has no effect, because only the image knows the user's ID: "
        "set the task's user to a number");
}

static int warn_own_network(struct arena *a, const struct task_group *g, const struct task *t,
                            struct strs *warnings)
{
    struct strs options = {0};
    int r = driver_list_overridden_options(a, g, t, &options);
    for (size_t i = 0; r == 0 && i < options.n; i++)
        r = add_message(
            a, warnings, g, t,
            arena_printf(a, "%s has no effect in the group's network", options.items[i]));
    return r;
}

static int warn_unused_by_s3(struct arena *a, const struct task_group *g, const struct task *t,
                             const struct artifact *x, const struct fetch_spec *spec,
                             struct strs *warnings)
{
    const char *region = smap_get(&x->options, "region");
    int r = 0;
    if (x->headers.n && isempty(spec->digest_url))
        r = add_message(a, warnings, g, t, "artifact \"headers\" have no effect on an S3 source");
    if (r == 0 && !isempty(region) && !streq(region, spec->s3.region))
        r = add_message(
            a, warnings, g, t,
            "artifact option \"region\" has no effect, because the host name has a region");
    return r;
}

static int check_artifacts(struct arena *a, const struct task_group *g, const struct task *t,
                           struct strs *errors, struct strs *warnings)
{
    OBJS_FOR (const struct artifact, x, t->artifacts) {
        struct fetch_spec spec;
        struct err err = {{0}};
        if (warn_unseen(a, g, t, x, warnings) < 0 || warn_unknown_owner(a, g, t, x, warnings) < 0)
            return -ENOMEM;
        /* Job validation reports a missing or malformed source. */
        if (isempty(x->source) || strstr(x->source, "${") || text_awaits_value(x->source))
            continue;
        int r = fetch_spec_of(a, x, &spec, &err);
        if (r == -EOPNOTSUPP && add_message(a, errors, g, t, err.text) < 0)
            return -ENOMEM;
        if (r == 0 && spec.mode == FETCH_FILE && smap_get(&x->options, "filename") &&
            add_message(a, warnings, g, t,
                        "artifact option \"filename\" has no effect in mode \"file\"") < 0)
            return -ENOMEM;
        if (r == 0 && fetch_is_s3(&spec) && warn_unused_by_s3(a, g, t, x, &spec, warnings) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Maps the path of each volume_mount in the task's directory to that block. */
static int index_mounts(struct arena *a, const struct task *t, struct map *ret)
{
    const struct driver *d = driver_find(t->driver);
    OBJS_FOR (struct volume_mount, m, t->volume_mounts) {
        if (!d || (!d->own_root && has_prefix(m->destination, "/")))
            continue;
        const char *path = path_of_destination(a, m->destination);
        if (!path || map_put(ret, str_of(path), m, NULL) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Returns the warning if the destination is at or below one of the mounts, else NULL. */
static const char *find_hidden(struct arena *a, const struct map *mounts, const char *kind,
                               const char *destination)
{
    enum { DEPTH_MAX = 16 };
    const char *path = path_of_destination(a, destination), *end = path;
    for (int depth = 0; path && *end && depth < DEPTH_MAX; depth++) {
        end = strchrnul(end + 1, '/');
        const struct volume_mount *m = map_get(mounts, str_n(path, (size_t)(end - path)));
        if (m)
            return arena_printf(a, "the volume_mount on \"%.200s\" hides the %s \"%.200s\"",
                                nonull(m->destination), kind, nonull(destination));
    }
    return NULL;
}

/* Templates and artifacts are written to the task's directory, and volumes are mounted over it. */
static int warn_hidden(struct arena *a, const struct task_group *g, const struct task *t,
                       struct strs *warnings)
{
    cleanup_map struct map mounts = {0};
    const char *text = NULL;
    int r = index_mounts(a, t, &mounts);
    if (r < 0 || !mounts.n)
        return r;
    OBJS_FOR (const struct template, x, t->templates)
        if (!text && !x->envvars)
            text = find_hidden(a, &mounts, "template", x->dest);
    OBJS_FOR (const struct artifact, x, t->artifacts)
        if (!text)
            text = find_hidden(a, &mounts, "artifact", x->destination);
    return text ? add_message(a, warnings, g, t, text) : 0;
}

int job_check_tasks(struct arena *a, const struct job *j, struct strs *errors,
                    struct strs *warnings)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            if (check_driver(a, g, t, errors, warnings) < 0 ||
                check_artifacts(a, g, t, errors, warnings) < 0 ||
                warn_own_network(a, g, t, warnings) < 0 || warn_hidden(a, g, t, warnings) < 0)
                return -ENOMEM;
    return 0;
}
