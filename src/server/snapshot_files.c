// SPDX-License-Identifier: Apache-2.0
#include "server/snapshot_files.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

#include "base/vec.h"
#include "raft-io/raft_host.h"
#include "state/image.h"

#define TIME_FORMAT "%Y%m%dT%H%M%SZ"
/* This is twice the free space below which a server refuses writes. */
enum { DATA_DIR_RESERVE = 128 << 20 };

/* ---- names ---- */

struct file_name {
    char z[NAME_MAX + 1];
};

static struct file_name format_name(const struct snapshot_dir *d, time_t time, const char *server)
{
    struct file_name name;
    char stamp[32] = "";
    struct tm tm;
    if (gmtime_r(&time, &tm))
        strftime(stamp, sizeof(stamp), TIME_FORMAT, &tm);
    snprintf(name.z, sizeof(name.z), "nomad-%.128s-%s-%.8s.snap", d->region, stamp, server);
    for (char *p = name.z; (p = strchr(p, '/'));)
        *p = '_';
    return name;
}

static struct raft_path own_path(const struct snapshot_dir *d, time_t time)
{
    return raft_path_of(d->path, format_name(d, time, UUID_Z(&d->server_id)).z);
}

static struct raft_path temporary_path(const struct snapshot_dir *d)
{
    char name[32];
    snprintf(name, sizeof(name), ".nomad-%.8s.tmp", UUID_Z(&d->server_id));
    return raft_path_of(d->path, name);
}

/* ---- the directory ---- */

struct listing {
    const struct snapshot_dir *d;
    VEC(time_t) own;
    int error;
};

/* A name counts only if format_name() gives exactly the same for its time and this server. */
static void on_dir_entry(void *arg, const char *name)
{
    struct listing *l = arg;
    const size_t n = strlen(name), tail = strlen("20260131T120000Z-0a1b2c3d.snap");
    struct tm tm = {0};
    const char *rest = n > tail ? strptime(name + n - tail, TIME_FORMAT "-", &tm) : NULL;
    const time_t time = rest ? timegm(&tm) : 0;
    if (!rest || !streq(name, format_name(l->d, time, UUID_Z(&l->d->server_id)).z))
        return;
    if (vec_push(&l->own, time) < 0)
        l->error = -ENOMEM;
}

static int list_own_files(struct listing *l, struct err *err)
{
    const struct snapshot_dir *d = l->d;
    int r = d->fs->list(d->fs->ctx, d->path, on_dir_entry, l);
    r = r < 0 ? r : l->error;
    return r < 0 ? err_errno(err, r, "cannot list %s", d->path) : 0;
}

static int make_directories(const struct snapshot_dir *d, struct err *err)
{
    cleanup_free char *path = strdup(d->path);
    int r = path ? d->fs->mkdir(d->fs->ctx, path) : -ENOMEM;
    if (r == -ENOENT) {
        for (char *p = path; (p = strchr(p + 1, '/')); *p = '/') {
            *p = '\0';
            (void)d->fs->mkdir(d->fs->ctx, path); /* The last one reports what is wrong. */
        }
        r = d->fs->mkdir(d->fs->ctx, path);
    }
    return r < 0 ? err_errno(err, r, "cannot create %s", d->path) : 0;
}

int snapshot_dir_scan(const struct snapshot_dir *d, nsec_t now, nsec_t *ret_newest, struct err *err)
{
    struct listing l = {.d = d};
    time_t newest = 0;
    int r = make_directories(d, err);
    if (r == 0) {
        (void)d->fs->unlink(d->fs->ctx, temporary_path(d).z);
        r = list_own_files(&l, err);
    }
    for (size_t i = 0; i < l.own.n; i++)
        if (l.own.items[i] <= now / NSEC_SEC)
            newest = MAX(newest, l.own.items[i]);
    vec_free(&l.own);
    if (r == 0)
        *ret_newest = newest * NSEC_SEC;
    return r;
}

static int compare_times(const void *a, const void *b)
{
    const time_t x = *(const time_t *)a, y = *(const time_t *)b;
    return (x > y) - (x < y);
}

int snapshot_dir_prune(const struct snapshot_dir *d, nsec_t now, struct err *err)
{
    struct listing l = {.d = d};
    int r = list_own_files(&l, err);
    if (l.own.n)
        qsort(l.own.items, l.own.n, sizeof(time_t), compare_times);
    for (size_t i = 0, left = l.own.n; r == 0 && i < l.own.n && left > d->retain; i++) {
        if (l.own.items[i] == now / NSEC_SEC) /* The clock has gone back. */
            continue;
        const struct raft_path path = own_path(d, l.own.items[i]);
        if ((r = d->fs->unlink(d->fs->ctx, path.z)) < 0)
            err_errno(err, r, "cannot delete %s", path.z);
        left--;
    }
    vec_free(&l.own);
    return r;
}

/* ---- writing ---- */

struct output {
    const struct snapshot_dir *d;
    struct raft_sink *sink;
    uint64_t space; /* The bytes that may still be written. */
    bool is_out_of_space;
};

static uint64_t writable_bytes(const struct snapshot_dir *d)
{
    struct stat here, data;
    uint64_t bytes;
    if (!d->data_dir || stat(d->path, &here) < 0 || stat(d->data_dir, &data) < 0 ||
        here.st_dev != data.st_dev || d->fs->free_space(d->fs->ctx, d->path, &bytes) < 0)
        return UINT64_MAX;
    return bytes - MIN(bytes, (uint64_t)DATA_DIR_RESERVE);
}

static int write_chunk(void *arg, const void *p, size_t n)
{
    struct output *o = arg;
    o->is_out_of_space |= n > o->space;
    if (o->is_out_of_space)
        return -ENOSPC;
    o->space -= n;
    return raft_sink_write(o->sink, p, n);
}

static int write_file(const struct snapshot_dir *d, const struct raft_path *path,
                      const struct snap *snap, const struct raft_snapshot_info *info,
                      struct err *err)
{
    struct output o = {.d = d, .space = writable_bytes(d)};
    uint64_t bytes;
    int r = raft_sink_open_path(d->fs, path, info, &o.sink, err);
    if (r < 0)
        return r;
    r = state_write(snap, write_chunk, &o);
    if (o.is_out_of_space)
        r = err_set(err, -ENOSPC, "it would leave less than %d MiB free for %s",
                    DATA_DIR_RESERVE >> 20, d->data_dir);
    else if (r < 0)
        err_errno(err, r, "cannot write to %s", d->path);
    else
        r = raft_sink_finish(o.sink, &bytes, err);
    raft_sink_free(o.sink);
    return r;
}

int snapshot_dir_save(const struct snapshot_dir *d, const struct snap *snap,
                      const struct raft_snapshot_info *info, nsec_t now, struct err *err)
{
    const struct raft_path temporary = temporary_path(d), path = own_path(d, now / NSEC_SEC);
    int r = write_file(d, &temporary, snap, info, err);
    if (r == 0 && (r = d->fs->rename(d->fs->ctx, temporary.z, path.z)) < 0)
        err_errno(err, r, "cannot create %s", path.z);
    if (r < 0) {
        (void)d->fs->unlink(d->fs->ctx, temporary.z);
        return r;
    }
    if ((r = d->fs->sync_dir(d->fs->ctx, d->path)) < 0) {
        (void)d->fs->unlink(d->fs->ctx, path.z);
        return err_errno(err, r, "cannot sync %s", d->path);
    }
    return 0;
}
