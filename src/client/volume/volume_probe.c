// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/log.h"
#include "client/env/user.h"
#include "client/volume_config.h"

struct volume_probe {
    struct env_work work;
    void (*changed)(struct client *c);
    /* Holds copies of all inputs, because the client may be destroyed meanwhile. */
    struct arena *a;
    const char *marks;   /* A directory with a marker file for each volume that has existed. */
    struct omap volumes; /* Copies of the client's volume_config entries, in the same order. */
    struct err *why;     /* For each volume, why its directory is unusable, or "". */
};

/* ---- on the thread ---- */

static int find_owner(const char *owner, uid_t *uid, gid_t *gid, struct err *err)
{
    struct user_ids ids;
    size_t n = strcspn(owner, ":");
    cleanup_free char *user = strndup(owner, n);
    if (!user)
        return err_errno(err, -ENOMEM, "owner");
    if (user_id_parse(str_of(user), uid) == 0) { /* Perhaps a container's user, unknown here. */
        *gid = *uid;
    } else {
        int r = user_find(user, &ids, err);
        if (r < 0)
            return r;
        *uid = ids.uid;
        *gid = ids.gid;
    }
    if (!owner[n])
        return 0;
    const char *group = owner + n + 1;
    int r = user_id_parse(str_of(group), gid) == 0 ? 0 : group_find(group, gid);
    if (r == -ENOENT)
        return err_set(err, r, "group \"%s\" does not exist on this node", group);
    return r < 0 ? err_errno(err, r, "cannot look up group \"%s\"", group) : 0;
}

static int create_directory(const struct volume_config *v, struct err *err)
{
    unsigned mode = 0755;
    uid_t uid = 0;
    gid_t gid = 0;
    int r = find_owner(isempty(v->owner) ? USER_OF_TASKS : v->owner, &uid, &gid, err);
    if (r < 0 && isempty(v->owner))
        r = find_owner("nobody", &uid, &gid, err);
    if (r == 0 && !isempty(v->mode))
        r = volume_mode_parse(v->mode, &mode);
    if (r < 0)
        return r;
    *err->text = '\0';
    if (mkdir(v->path, 0700) < 0)
        return err_errno(err, -errno, "%s cannot be made", v->path);
    if (chown(v->path, uid, gid) < 0 || chmod(v->path, mode) < 0) {
        r = -errno;
        (void)rmdir(v->path);
        return err_errno(err, r, "%s cannot be given to its owner", v->path);
    }
    return 0;
}

/* A directory that existed once and is missing now is on a lost disk, so it is not replaced with an
 * empty one. */
static int create_once(const struct volume_probe *l, const char *name,
                       const struct volume_config *v, bool there, struct err *err)
{
    char mark[4096], before[4096] = "";
    snprintf(mark, sizeof(mark), "%s/%s", l->marks, name);
    (void)mkdir(l->marks, 0700);
    cleanup_fd int fd = open(mark, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || read(fd, before, sizeof(before) - 1) < 0)
        return err_errno(err, -errno, "%s", mark);
    bool known = streq(before, v->path);
    if (known && !there)
        return err_set(err, -ENOENT,
                       "%s was there and is gone: is its disk mounted? If it is lost, make an "
                       "empty directory in its place",
                       v->path);
    int r = there ? 0 : create_directory(v, err);
    if (r < 0 || known)
        return r;
    bool written =
        ftruncate(fd, 0) == 0 && pwrite(fd, v->path, strlen(v->path), 0) > 0 && fsync(fd) == 0;
    return written ? 0 : err_errno(err, -errno, "%s", mark);
}

static void run_probe(struct env_work *w)
{
    struct volume_probe *l = container_of(w, struct volume_probe, work);
    struct stat st;
    for (size_t i = 0; i < l->volumes.n; i++) {
        const struct volume_config *v = l->volumes.items[i].value;
        int r = stat(v->path, &st) < 0 ? -errno : 0;
        if (v->create && (r == 0 || r == -ENOENT))
            (void)create_once(l, l->volumes.items[i].key, v, r == 0, &l->why[i]);
        else if (r < 0)
            err_errno(&l->why[i], r, "%s", v->path);
    }
}

/* ---- on the event loop ---- */

static void on_probe_done(struct env_work *w, struct client_env *env)
{
    struct volume_probe *l = container_of(w, struct volume_probe, work);
    bool changed = false;
    for (size_t i = 0; env && i < l->volumes.n; i++) {
        const struct volume_config *seen = l->volumes.items[i].value;
        struct volume_config *v = omap_get(&env->config.volumes, l->volumes.items[i].key);
        bool missing = *l->why[i].text;
        if (!v || !streq(v->path, seen->path)) /* The configuration was reloaded meanwhile. */
            continue;
        v->probing = false;
        if (missing == v->missing)
            continue;
        changed = true;
        v->missing = missing;
        if (missing)
            log_warn("client", "host_volume \"%s\" is not offered: %s", l->volumes.items[i].key,
                     l->why[i].text);
        else
            log_info("client", "host_volume \"%s\" is there again", l->volumes.items[i].key);
    }
    void (*notify)(struct client * c) = l->changed;
    arena_free(l->a);
    if (changed)
        notify(env->client);
}

static struct volume_probe *volume_probe_new(const struct client_env *env)
{
    const struct omap *all = &env->config.volumes;
    struct arena *a = arena_new(0);
    struct volume_probe *l = a ? arena_new_of(a, struct volume_probe) : NULL;
    if (!l) {
        arena_free(a);
        return NULL;
    }
    *l = (struct volume_probe){
        .work = {.run = run_probe, .done = on_probe_done, .own_thread = true},
        .a = a,
        .marks = arena_printf(a, "%s/host_volumes_made", env->config.state_dir),
        .why = arena_array(a, struct err, all->n)};
    bool all_there = l->marks && l->why;
    for (size_t i = 0; all_there && i < all->n; i++) {
        const char *key = arena_strdup(a, all->items[i].key);
        void *copy = model_copy(&volume_config_schema, a, all->items[i].value);
        all_there = key && copy && omap_set(a, &l->volumes, key, copy) == 0;
    }
    if (!all_there) {
        arena_free(a);
        return NULL;
    }
    return l;
}

void volumes_probe(struct client_env *env, void (*changed)(struct client *c))
{
    const struct omap *all = &env->config.volumes;
    if (all->n == 0 || ((struct volume_config *)all->items[0].value)->probing)
        return;
    struct volume_probe *l = volume_probe_new(env);
    if (!l)
        return;
    l->changed = changed;
    for (size_t i = 0; i < all->n; i++)
        ((struct volume_config *)all->items[i].value)->probing = true;
    env_work_queue(env, &l->work);
}
