// SPDX-License-Identifier: Apache-2.0
/* Migrates an ephemeral disk from another node, as a step of a claim (alloc_claim.h). The fetcher
 * (client/fetch/fetch_migrate.c) downloads the data into a staging directory, from which they are
 * moved like a local allocation's. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "client/alloc/alloc_claim.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_slice.h"
#include "client/env/fetch_unit.h"
#include "client/env/migration_request.h"
#include "client/env/user.h"
#include "client/fetch/pack.h"

#define PROGRESS_INTERVAL (3 * NSEC_SEC)

static void report_progress(struct claim *c, int64_t done)
{
    char text[160], size[24];
    snprintf(text, sizeof(text), "Takes over the data of allocation %.8s: %s so far",
             UUID_Z(&c->order.source->id), size_text((uint64_t)done, size));
    if (alloc_watch_event(&c->watch, text))
        c->reported_at = now_mono();
}

static void on_progress(void *user, int64_t done, int64_t total unused_arg)
{
    struct claim *c = user;
    if (c->stalled_since || now_mono() >= c->reported_at + PROGRESS_INTERVAL)
        report_progress(c, done);
    c->stalled_since = 0;
}

static void on_stall(void *user, const char *why)
{
    struct claim *c = user;
    c->ops->stalled(c, why);
}

static void discard_staging(struct claim *c)
{
    if (c->staging.path)
        env_remove_fairly(c->ar->ctx.env, take_ptr(c->staging.path), c->ar->ctx.alloc->ns);
}

static int install_data(struct claim *c, struct err *err)
{
    struct alloc_runner *ar = c->ar;
    struct user_ids nobody;
    struct stat st;
    char path[4600];
    snprintf(path, sizeof(path), "%s/alloc/data", c->staging.path);
    /* The source node has no USER_OF_TASKS. */
    if (lstat(path, &st) == 0 && user_get(ar->ctx.env, "nobody", &nobody, NULL) == 0 &&
        st.st_uid == nobody.uid)
        ar->ctx.user = "nobody";
    return alloc_data_move(&c->staging, &ar->ctx, err);
}

/* A part of the data may be in place after a failed move, so the allocation fails. */
static void on_downloaded(void *user, const struct oneshot_result *result)
{
    struct claim *c = user;
    struct err err = {0};
    c->unit = NULL;
    const int r = result->error ? 0 : install_data(c, &err);
    discard_staging(c);
    if (r < 0)
        c->done_cb(c->ar, r, &err);
    else if (result->error)
        c->ops->fetched(c, strstr(result->text, PACK_GONE) ? -ENOENT : -EIO, result->text);
    else
        c->ops->fetched(c, 0, NULL);
}

/* The digest covers the tasks of the old group, which may have been renamed or removed since. */
static int build_request(struct claim *c, struct fetch_spec *ret, struct err *err)
{
    const struct migration_source source = {
        .address = c->order.address,
        .tls = c->order.has_tls,
        .path = arena_printf(c->arena, "/v1/client/allocation/%s/snapshot",
                             UUID_Z(&c->order.source->id)),
        .token = c->order.token,
        .user = alloc_context_user(&c->ar->ctx)};
    struct strs *roots = arena_new_of(c->arena, struct strs);
    if (isempty(source.token))
        return err_set(err, -EACCES, "the servers have not said that this node may read them");
    if (!source.path || !roots || alloc_data_roots(c->arena, &c->order.source->tasks, roots) < 0)
        return -ENOMEM;
    return migration_request_build(c->ar->ctx.env, c->arena, &source, roots, ret, err);
}

static int start_download(struct claim *c, struct err *err)
{
    static const struct fetch_unit_ops ops = {
        .progress = on_progress, .done = on_downloaded, .stalled = on_stall};
    struct alloc_context *ac = &c->ar->ctx;
    struct fetch_spec *spec = arena_new_of(c->arena, struct fetch_spec);
    int r = spec ? build_request(c, spec, err) : -ENOMEM;
    if (r < 0)
        return r;
    if (!c->failing_since)
        report_progress(c, 0);
    struct uuid name; /* Each attempt has its own directory; earlier ones may not be removed yet. */
    uuid_random(&name);
    if (asprintf(&c->staging.path, "%s/" ALLOC_DIR_MOVE_PREFIX "%s", ac->dir.path, UUID_Z(&name)) <
        0)
        return -ENOMEM;
    r = fetch_unit_make_target(ac->env, c->staging.path, err);
    const struct fetch_unit_spec s = {
        .order = spec, .target = c->staging.path, .alloc = &ac->id, .task = "data"};
    if (r == 0)
        r = fetch_unit_start(ac->env, &s, &ops, c, &c->unit, err);
    if (r < 0)
        discard_staging(c);
    return r;
}

static void on_slice(void *user, int r, const struct err *why)
{
    struct claim *c = user;
    struct err err = r < 0 && why ? *why : (struct err){0};
    if (r >= 0)
        r = start_download(c, &err);
    if (r < 0)
        c->ops->fetched(c, -EIO, *err.text ? err.text : strerror(-r));
}

/* systemd would make the fetcher's slice by itself, but not if it remembers the file of an earlier
 * one with that name. An allocation that a restore has brought back may have had one. */
void claim_fetch(struct claim *c)
{
    struct err err = {0};
    const int r = alloc_slice_ensure(c->ar, false, on_slice, c, &err);
    if (r < 0)
        on_slice(c, r, &err);
}

void claim_cancel_fetch(struct claim *c)
{
    units_cancel(c->ar->ctx.env->units, c);
    if (c->unit)
        c->unit = fetch_unit_discard(c->unit);
    alloc_dir_free(&c->staging);
}

void claim_remove_leftovers(const struct alloc_runner *ar)
{
    cleanup_dir DIR *dir = opendir(ar->ctx.dir.path);
    for (const struct dirent *e; (e = dir_next(dir));) {
        char *path = NULL;
        if (has_prefix(e->d_name, ALLOC_DIR_MOVE_PREFIX) &&
            asprintf(&path, "%s/%s", ar->ctx.dir.path, e->d_name) >= 0)
            env_remove_fairly(ar->ctx.env, path, ar->ctx.alloc->ns);
    }
}
