// SPDX-License-Identifier: Apache-2.0
/* Ended allocations stay until their room is needed; then the one that ended first goes first. */
#include "client/node/client_gc.h"

#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "base/log.h"
#include "client/env/artifact_cache.h"
#include "client/node/client_gone.h"
#include "model/migration.h"
#include "client/node/client_instances.h"
#include "client/alloc/alloc_disk.h"

struct client_gc {
    struct client_timer *timer;
    nsec_t all_before; /* A forced collection covers the allocations that ended before this time. */
};

bool client_gc_new(struct client *c)
{
    struct client_gc *self = c->gc = arena_new_of(c->arena, struct client_gc);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

const struct gc_limits gc_limits_default = {
    .interval = NSEC_MIN,
    .max_allocs = 50,
    .disk_usage_threshold = 80,
    .inode_usage_threshold = 70,
    .parallel_destroys = 2,
};

const char *gc_reason(const struct gc_limits *l, const struct gc_usage *u, char text[128])
{
    if (u->disk_percent > (double)l->disk_usage_threshold)
        snprintf(text, 128, "disk usage of %.0f is over gc threshold of %lld", u->disk_percent,
                 (long long)l->disk_usage_threshold);
    else if (u->inode_percent > (double)l->inode_usage_threshold)
        snprintf(text, 128, "inode usage of %.0f is over gc threshold of %lld", u->inode_percent,
                 (long long)l->inode_usage_threshold);
    else if ((int64_t)u->n_allocs > l->max_allocs)
        snprintf(text, 128, "number of allocations (%zu) is over the limit (%lld)", u->n_allocs,
                 (long long)l->max_allocs);
    else
        return NULL;
    return text;
}

/* ---- what goes ---- */

static bool has_ended(const struct alloc_runner *ar)
{
    /* The servers must know how it ended: nobody could tell them afterwards. */
    return alloc_runner_is_done(ar) && !alloc_runner_is_removed(ar) &&
           ar->sent_version >= ar->version;
}

/* What the removal of a directory costs. The cheapest goes first. */
enum loss { LOSS_NONE, LOSS_OF_COPY, LOSS_OF_DISK, LOSS_FORBIDDEN };

static bool requires_disk(const struct alloc_runner *ar)
{
    return ar->ctx.group && disk_is_required(ar->ctx.group->ephemeral_disk);
}

/* A migration that is under way has an hour. */
static enum loss loss_of(const struct alloc_runner *ar)
{
    if (!has_ended(ar) && !(alloc_runner_is_done(ar) && alloc_disk_outlasts_runner(ar)))
        return LOSS_FORBIDDEN;
    if (!alloc_disk_is_held(ar))
        return LOSS_NONE;
    if (ar->disk.status == DISK_KEPT || (ar->disk.status == DISK_UNKNOWN && !requires_disk(ar)))
        return LOSS_OF_COPY;
    const bool may_migrate = (alloc_wants_data(ar->ctx.alloc) || ar->ctx.alloc->has_adopted_disk) &&
                             now_wall() < alloc_runner_ended_at(ar) + NSEC_HOUR;
    return ar->disk.status == DISK_CURRENT && !may_migrate && !requires_disk(ar) ? LOSS_OF_DISK
                                                                                 : LOSS_FORBIDDEN;
}

/* The first to end after that time. */
static struct alloc_runner *next_ended(const struct client *c, nsec_t after, enum loss loss)
{
    struct alloc_runner *found = NULL;
    nsec_t first = 0;
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        nsec_t ended = alloc_runner_ended_at(ar);
        if (loss_of(ar) == loss && ended > after && (!found || ended < first)) {
            found = ar;
            first = ended;
        }
    }
    return found;
}

static struct alloc_runner *oldest(const struct client *c, enum loss loss)
{
    struct alloc_runner *ar = next_ended(c, -1, loss);
    while (ar && alloc_runner_is_needed(ar))
        ar = next_ended(c, alloc_runner_ended_at(ar), loss);
    return ar;
}

static size_t count_removed(const struct client *c)
{
    size_t n = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        n += alloc_runner_is_removed(ar) && !alloc_disk_outlasts_runner(ar);
    }
    return n;
}

/* Disks that are kept for an unlimited time must not push out the logs of all others. */
static size_t count_spared(const struct client *c)
{
    size_t n = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        n += alloc_disk_is_held(ar) && (has_ended(ar) || alloc_disk_outlasts_runner(ar));
    }
    return n;
}

static struct gc_usage usage_of(const struct client *c, size_t removed)
{
    struct statvfs v;
    struct gc_usage u = {.n_allocs = c->allocs.by_id.n - removed - count_spared(c)};
    if (statvfs(c->env.config.alloc_dir, &v) < 0 && statvfs(c->env.config.data_dir, &v) < 0)
        return u;
    if (v.f_blocks > 0)
        u.disk_percent = 100 - 100 * (double)v.f_bavail / (double)v.f_blocks;
    if (v.f_files > 0)
        u.inode_percent = 100 - 100 * (double)v.f_ffree / (double)v.f_files;
    return u;
}

static void collect(struct alloc_runner *ar, const char *reason)
{
    log_info("client", "garbage collecting allocation: alloc_id=%s reason=\"%s\"",
             UUID_Z(&ar->ctx.id), reason);
    if (alloc_disk_is_held(ar))
        client_instances_delete_disk(ar, reason);
    client_gone_add(client_of(ar), &ar->ctx.id, ar->ctx.alloc->alloc_modify_index);
    alloc_runner_remove(ar);
}

/* What can be downloaded again goes before what cannot. */
static bool shrink_cache(struct client *c)
{
    int64_t before = artifact_cache_bytes(c->env.cache);
    artifact_cache_shrink(c->env.cache, 0);
    return artifact_cache_bytes(c->env.cache) < before;
}

static bool lacks_space(const struct gc_limits *l, struct gc_usage u)
{
    char text[128];
    u.n_allocs = 0;
    return gc_reason(l, &u, text);
}

/* One step, or none. True: there may be more to do at once. */
static bool gc_step(struct client *c)
{
    const struct gc_limits *l = &c->env.config.gc;
    char text[128];
    size_t removed = count_removed(c);
    const struct gc_usage u = usage_of(c, removed);
    const char *reason = gc_reason(l, &u, text);
    if (!reason && c->gc->all_before == 0)
        return false;
    if (removed >= (size_t)MAX(l->parallel_destroys, (int64_t)1))
        return false; /* asked again when one is gone */
    if (reason && (int64_t)u.n_allocs <= l->max_allocs && shrink_cache(c))
        return false;
    struct alloc_runner *ar = oldest(c, LOSS_NONE);
    /* A removal that is under way may free enough space, and so may the servers' answer. */
    const bool awaits_releases = client_instances_are_syncing(c);
    if (!ar && !removed && !awaits_releases && lacks_space(l, u) && !shrink_cache(c))
        ar = oldest(c, LOSS_OF_COPY) ?: oldest(c, LOSS_OF_DISK);
    if (!reason && (!ar || alloc_runner_ended_at(ar) > c->gc->all_before)) {
        if (!awaits_releases)
            c->gc->all_before = 0;
        return false;
    }
    if (ar)
        collect(ar, reason ? reason : "forced full node collection");
    return ar != NULL;
}

void client_gc(struct client *c)
{
    while (!c->env.stopping && c->facts.restored && gc_step(c))
        ;
}

/* Releases the expired copies that no job has claimed. A required one never expires. */
static void release_unknown_disks(struct client *c, bool is_forced)
{
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (ar->disk.status == DISK_UNKNOWN &&
            (is_forced || (ar->disk_kept_until <= now_wall() && !requires_disk(ar))))
            client_instances_delete_disk(ar, is_forced ? "forced full node collection"
                                                       : "no job has claimed it");
    }
}

void client_on_gc_timer(void *user)
{
    struct client *c = user;
    env_timer_start(c->gc->timer, client_on_gc_timer,
                    (uint64_t)(MAX(c->env.config.gc.interval, NSEC_SEC) / NSEC_MSEC));
    release_unknown_disks(c, false);
    if (c->facts.restored)
        client_instances_sync(c);
    client_gc(c);
}

/* ---- on request ---- */

void client_gc_all(struct client *c)
{
    c->gc->all_before = now_wall();
    release_unknown_disks(c, true);
    client_instances_sync(c);
    client_gc(c);
}

int client_gc_one(struct client *c, const struct uuid *alloc)
{
    struct alloc_runner *ar = client_find(c, alloc);
    if (!ar || loss_of(ar) != LOSS_NONE || alloc_runner_is_needed(ar))
        return -ENOENT;
    collect(ar, "forced collection");
    return 0;
}
