// SPDX-License-Identifier: Apache-2.0
#include "client/env/artifact_cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/log.h"
#include "base/vec.h"
#include "client/env/alloc_dir.h"
#include "client/env/env.h"

#define FILL_PREFIX "fill-"
#define FILE_NAME "content"

struct cache_entry {
    struct artifact_cache *cache;
    struct list node; /* cache.entries, the least recently used first */
    char name[FETCH_KEPT_NAME_MAX];
    char *path;
    int64_t size;
    struct list uses; /* holders, or, while it is being filled, those who wait */
    bool ready, rejected;
    struct fetch_unit *fill;
    char *fill_dir;
};

struct artifact_cache {
    struct client_env *env;
    char *dir;
    int64_t max_bytes, bytes;
    struct list entries;
};

/* ---- entries ---- */

static struct cache_entry *find(const struct artifact_cache *cache, const char *name)
{
    list_for_each (it, &cache->entries) {
        struct cache_entry *e = list_item(it, struct cache_entry, node);
        if (!e->rejected && streq(e->name, name))
            return e;
    }
    return NULL;
}

static struct cache_entry *entry_new(struct artifact_cache *cache, const char *name)
{
    struct cache_entry *e = calloc(1, sizeof(*e));
    if (!e || asprintf(&e->path, "%s/%s", cache->dir, name) < 0) {
        free(e);
        return NULL;
    }
    e->cache = cache;
    snprintf(e->name, sizeof(e->name), "%s", name);
    list_init(&e->uses);
    list_add_tail(&cache->entries, &e->node);
    return e;
}

static char *fresh_path(const struct artifact_cache *cache)
{
    char *path;
    struct uuid nonce;
    uuid_random(&nonce);
    return asprintf(&path, "%s/%s%s", cache->dir, FILL_PREFIX, UUID_Z(&nonce)) < 0 ? NULL : path;
}

static void remove_fill_dir(struct cache_entry *e)
{
    char *dir = take_ptr(e->fill_dir);
    if (e->fill) {
        e->fill = fetch_unit_discard(e->fill);
        free(dir);
    } else {
        env_remove_later(e->cache->env, dir);
    }
}

/* Forgets it; the file stays. */
static void entry_free(struct cache_entry *e)
{
    remove_fill_dir(e);
    list_del(&e->node);
    if (e->ready)
        e->cache->bytes -= e->size;
    free(e->path);
    free(e);
}

/* Under another name at once: the same content may come in again while the file is removed. */
static void remove_file(struct cache_entry *e)
{
    char *trash = fresh_path(e->cache);
    if (trash && rename(e->path, trash) == 0)
        env_remove_later(e->cache->env, trash);
    else
        free(trash);
}

static void entry_remove(struct cache_entry *e)
{
    if (e->ready && !e->rejected)
        remove_file(e);
    entry_free(e);
}

void artifact_cache_shrink(struct artifact_cache *cache, int64_t max_bytes)
{
    list_for_each_safe (it, &cache->entries) {
        struct cache_entry *e = list_item(it, struct cache_entry, node);
        if (cache->bytes <= max_bytes)
            return;
        if (e->ready && list_empty(&e->uses))
            entry_remove(e);
    }
}

/* After a use has ended. */
static void settle(struct cache_entry *e)
{
    struct artifact_cache *cache = e->cache;
    if (list_empty(&e->uses) && (!e->ready || e->rejected))
        entry_remove(e);
    artifact_cache_shrink(cache, cache->max_bytes);
}

int64_t artifact_cache_bytes(const struct artifact_cache *cache)
{
    return cache->bytes;
}

/* ---- one download for all who wait ---- */

static void tell_progress(void *user, int64_t done, int64_t total)
{
    struct cache_entry *e = user;
    list_for_each (it, &e->uses) {
        struct cache_use *u = list_item(it, struct cache_use, node);
        if (u->ops->progress)
            u->ops->progress(u->user, done, total);
    }
}

/* They all asked for the same. A callback may ask again, or end another use. */
static void tell_failure(struct cache_entry *e, const struct oneshot_result *result)
{
    struct list told;
    list_init(&told);
    list_for_each_safe (it, &e->uses) {
        list_item(it, struct cache_use, node)->entry = NULL;
        list_del(it);
        list_add_tail(&told, it);
    }
    entry_free(e);
    while (!list_empty(&told)) {
        struct cache_use *u = list_item(told.next, struct cache_use, node);
        list_del(&u->node);
        u->ops->ready(u->user, NULL, result);
    }
}

/* The bytes are checked, and nobody can write to them any more. */
static int take_in(struct cache_entry *e)
{
    char from[4200];
    struct stat st;
    snprintf(from, sizeof(from), "%s/%s", e->fill_dir, FILE_NAME);
    if (lstat(from, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return -EINVAL;
    if (chown(from, 0, 0) < 0 || chmod(from, 0444) < 0 || rename(from, e->path) < 0)
        return -errno;
    e->size = st.st_size;
    e->ready = true;
    e->cache->bytes += e->size;
    return 0;
}

/* A callback may end any use: the entry must outlive them all. */
static void tell_ready(struct cache_entry *e, const struct oneshot_result *result)
{
    struct list hold, waiting;
    list_init(&waiting);
    while (!list_empty(&e->uses)) {
        struct list *it = e->uses.next;
        list_del(it);
        list_add_tail(&waiting, it);
    }
    list_add_tail(&e->uses, &hold);
    while (!list_empty(&waiting)) {
        struct cache_use *u = list_item(waiting.next, struct cache_use, node);
        list_del(&u->node);
        list_add_tail(&e->uses, &u->node);
        u->ops->ready(u->user, e->path, result);
    }
    list_del(&hold);
    settle(e);
}

static void on_filled(void *user, const struct oneshot_result *result)
{
    struct cache_entry *e = user;
    struct oneshot_result mine = *result;
    e->fill = NULL;
    if (mine.error == 0 && (mine.error = take_in(e)) < 0)
        snprintf(mine.text, sizeof(mine.text), "cannot keep it: %s", strerror(-mine.error));
    remove_fill_dir(e);
    if (mine.error < 0) {
        tell_failure(e, &mine);
        return;
    }
    tell_ready(e, &mine);
}

static int start_fill(struct cache_entry *e, struct err *err)
{
    static const struct fetch_unit_ops ops = {.progress = tell_progress, .done = on_filled};
    struct artifact_cache *cache = e->cache;
    struct cache_use *first = list_item(e->uses.next, struct cache_use, node);
    struct fetch_spec order = *first->order;
    order.archive = "false";
    order.file_name = FILE_NAME;
    order.mode = FETCH_FILE;
    if (order.max_download == 0 || order.max_download > cache->max_bytes)
        order.max_download = cache->max_bytes;
    e->fill_dir = fresh_path(cache);
    int r = e->fill_dir ? fetch_unit_make_target(cache->env, e->fill_dir, err) : -ENOMEM;
    const struct fetch_unit_spec s = {.order = &order,
                                      .target = e->fill_dir,
                                      .task = "cache",
                                      .network = *first->network,
                                      .extra_memory_mb = -1}; /* It unpacks nothing. */
    return r < 0 ? r : fetch_unit_start(cache->env, &s, &ops, e, &e->fill, err);
}

/* ---- uses ---- */

bool artifact_cache_takes(const struct artifact_cache *cache, const struct fetch_spec *order)
{
    return cache->max_bytes > 0 && fetch_is_cacheable(order);
}

int artifact_cache_get(struct artifact_cache *cache, const struct fetch_spec *order,
                       const struct fetch_network *network, const struct cache_use_ops *ops,
                       void *user, struct cache_use *use, const char **ret_path, struct err *err)
{
    char name[FETCH_KEPT_NAME_MAX];
    if (fetch_kept_name(order, name) < 0)
        return -ENOMEM;
    struct cache_entry *e = find(cache, name);
    bool fresh = !e;
    if (fresh && !(e = entry_new(cache, name)))
        return -ENOMEM;
    *use = (struct cache_use){
        .entry = e, .order = order, .network = network, .ops = ops, .user = user};
    list_add_tail(&e->uses, &use->node);
    int r = fresh ? start_fill(e, err) : 0;
    if (r < 0) {
        list_del(&use->node);
        use->entry = NULL;
        entry_free(e);
        return r;
    }
    if (!e->ready)
        return 0;
    (void)utimensat(AT_FDCWD, e->path, NULL, 0); /* for the order after the next start */
    list_del(&e->node);
    list_add_tail(&cache->entries, &e->node);
    *ret_path = e->path;
    return 1;
}

/* The download runs in the network of the first use, which may be removed once that use has ended.
 * If no other download can start, the old one goes on and reports its own result. */
static void restart_fill(struct cache_entry *e)
{
    struct fetch_unit *old = take_ptr(e->fill);
    char *old_dir = take_ptr(e->fill_dir);
    struct err err = {0};
    if (start_fill(e, &err) == 0) {
        fetch_unit_discard(old);
        free(old_dir);
        return;
    }
    remove_fill_dir(e);
    e->fill = old;
    e->fill_dir = old_dir;
}

void artifact_cache_put(struct cache_use *use)
{
    struct cache_entry *e = take_ptr(use->entry);
    const bool lent_network =
        e && e->fill && e->uses.next == &use->node && use->network->namespace_path;
    if (use->node.next)
        list_del(&use->node);
    if (!e)
        return;
    if (lent_network && !list_empty(&e->uses) && !e->cache->env->stopping)
        restart_fill(e);
    settle(e);
}

void artifact_cache_reject(struct cache_use *use)
{
    log_error("client", "the artifact %s is damaged on disk and is downloaded again",
              use->entry->path);
    remove_file(use->entry);
    use->entry->rejected = true;
    artifact_cache_put(use);
}

/* ---- life ---- */

struct found {
    char name[FETCH_KEPT_NAME_MAX];
    struct stat st;
};

static int by_age(const void *x, const void *y)
{
    const struct found *a = x, *b = y;
    return a->st.st_mtim.tv_sec < b->st.st_mtim.tv_sec   ? -1
           : a->st.st_mtim.tv_sec > b->st.st_mtim.tv_sec ? 1
                                                         : 0;
}

static void take_over(struct artifact_cache *cache, struct found *list, size_t n)
{
    if (n > 1)
        qsort(list, n, sizeof(*list), by_age);
    for (size_t i = 0; i < n; i++) {
        struct cache_entry *e = entry_new(cache, list[i].name);
        if (!e)
            return;
        e->ready = true;
        e->size = list[i].st.st_size;
        cache->bytes += e->size;
    }
}

/* What a fetcher of a dead agent was writing, and what does not say where it came from: version 0.1
 * named content by its digest alone. */
static bool is_waste(const char *name)
{
    return has_prefix(name, FILL_PREFIX) || (has_prefix(name, "sha") && !fetch_is_kept_name(name));
}

static int scan(struct artifact_cache *cache, struct err *err)
{
    VEC(struct found) list = {0};
    DIR *dir = opendir(cache->dir);
    struct dirent *d;
    if (!dir)
        return err_errno(err, -errno, "%s", cache->dir);
    while ((d = readdir(dir))) {
        struct found f = {0};
        snprintf(f.name, sizeof(f.name), "%s", d->d_name);
        struct alloc_dir left = {0};
        if (is_waste(d->d_name)) {
            if (asprintf(&left.path, "%s/%s", cache->dir, d->d_name) >= 0)
                (void)alloc_dir_destroy(&left, NULL);
            alloc_dir_free(&left);
        } else if (fetch_is_kept_name(d->d_name) &&
                   fstatat(dirfd(dir), d->d_name, &f.st, AT_SYMLINK_NOFOLLOW) == 0 &&
                   S_ISREG(f.st.st_mode) && vec_push(&list, f) < 0) {
            break;
        }
    }
    closedir(dir);
    take_over(cache, list.items, list.n);
    vec_free(&list);
    return 0;
}

int artifact_cache_create(struct client_env *env, const char *dir, int64_t max_bytes,
                          struct artifact_cache **ret, struct err *err)
{
    struct artifact_cache *cache = calloc(1, sizeof(*cache));
    if (!cache || !(cache->dir = strdup(dir))) {
        free(cache);
        return -ENOMEM;
    }
    cache->env = env;
    cache->max_bytes = max_bytes;
    list_init(&cache->entries);
    int r = mkdir(dir, 0711) < 0 && errno != EEXIST ? err_errno(err, -errno, "cannot make %s", dir)
                                                    : scan(cache, err);
    if (r < 0) {
        artifact_cache_free(cache);
        return r;
    }
    artifact_cache_shrink(cache, max_bytes);
    *ret = cache;
    return 0;
}

struct artifact_cache *artifact_cache_free(struct artifact_cache *cache)
{
    if (!cache)
        return NULL;
    list_for_each_safe (it, &cache->entries)
        entry_free(list_item(it, struct cache_entry, node));
    free(cache->dir);
    free(cache);
    return NULL;
}
