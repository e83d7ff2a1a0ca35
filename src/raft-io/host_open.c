// SPDX-License-Identifier: Apache-2.0
/* From what the disk holds to a running host. */
#include <errno.h>
#include <inttypes.h>

#include "base/log.h"
#include "raft-io/host_internal.h"

static void set_defaults(struct raft_host_options *o)
{
    o->fs = o->fs ? o->fs : &raft_fs_real;
    o->snapshot_entries = o->snapshot_entries ? o->snapshot_entries : 8192;
    o->snapshot_bytes = o->snapshot_bytes ? o->snapshot_bytes : UINT64_C(64) << 20;
    o->trailing_entries = o->trailing_entries ? o->trailing_entries : 10240;
    o->inflight_bytes = o->inflight_bytes ? o->inflight_bytes : 32u << 20;
    o->inflight_entries = o->inflight_entries ? o->inflight_entries : 4096;
    o->free_space_min = o->free_space_min ? o->free_space_min : UINT64_C(64) << 20;
}

static int load_snapshot(struct raft_host *h, struct raft_boot *boot, struct err *err)
{
    struct raft_source *s = NULL;
    int r = raft_source_open(h->o.fs, h->dir, boot->snap_index, boot->snap_term, RAFT_SNAPSHOT_KEPT,
                             &boot->snap_config, &s, err);
    void *image = r < 0 ? NULL : h->cb.image_read(s, err);
    raft_source_free(s);
    if (r >= 0 && !image)
        r = -EBADMSG;
    if (image)
        h->cb.image_install(h->ctx, boot->snap_index, boot->snap_term, image);
    return r;
}

static int read_disk(struct raft_host *h, struct raft_boot *boot, struct err *err)
{
    h->id = h->o.id;
    if (!h->dir) {
        if (uuid_is_zero(&h->id))
            uuid_random(&h->id);
        return 0;
    }
    struct wal_options wo = {
        .fs = h->o.fs, .dir = h->dir, .id = h->o.id, .segment_bytes = h->o.segment_bytes};
    int r = wal_open(&wo, boot, &h->id, &h->wal, err);
    return r >= 0 && boot->snap_index ? load_snapshot(h, boot, err) : r;
}

static int make_raft(struct raft_host *h, struct err *err)
{
    struct raft_boot boot = {0};
    int r = read_disk(h, &boot, err);
    if (r >= 0) {
        struct uuid seed;
        uuid_random(&seed);
        struct raft_options ro = {.id = h->id,
                                  .election_timeout = h->o.election_timeout,
                                  .heartbeat = h->o.heartbeat,
                                  .memory_bytes = h->o.memory_bytes};
        memcpy(&ro.seed, seed.b, sizeof(ro.seed));
        h->snap_index = h->applied = boot.snap_index;
        h->snap_term = h->applied_term = boot.snap_term;
        h->stored_commit = boot.commit;
        raft_host_measure_snapshot(h);
        r = raft_new(&ro, &boot, now_mono(), &h->raft);
        if (r < 0)
            err_errno(err, r, "log");
    }
    if (r < 0) {
        raft_boot_clear(&boot);
        return r;
    }
    free(boot.entries);
    free(boot.runs);
    if (raft_configuration(h->raft)->n > 1 && !h->transport.send)
        return err_set(err, -EINVAL, "the log names other servers, and there is no way to them");
    return 0;
}

static void on_wake(uv_async_t *a)
{
    raft_host_wake(a->data);
}

static int start(struct raft_host *h, struct err *err)
{
    int r = uv_async_init(h->loop, &h->wake, on_wake);
    if (r < 0)
        return err_errno(err, r, "loop");
    uv_timer_init(h->loop, &h->timer);
    uv_timer_init(h->loop, &h->x.timer);
    uv_idle_init(h->loop, &h->flush);
    h->wake.data = h->flush.data = h->timer.data = h->x.timer.data = h;
    h->handles = 4;
    r = h->dir ? log_thread_start(&h->log, h->wal, &h->wake) : 0;
    if (r < 0)
        return err_errno(err, r, "log thread");
    h->log_running = h->dir;
    /* The first step also sets the timer. */
    struct raft_event ev = {.type = RAFT_EV_TICK};
    r = h->o.bootstrap.n ? raft_host_bootstrap(h, &h->o.bootstrap) : raft_host_step(h, &ev);
    if (r == -EEXIST)
        r = raft_host_step(h, &ev);
    return r < 0 ? err_errno(err, r, "starting") : 0;
}

int raft_host_bootstrap(struct raft_host *h, const struct raft_config *c)
{
    struct raft_config own = *c;
    struct raft_event ev = {.type = RAFT_EV_BOOTSTRAP, .config = &own};
    for (size_t i = 0; i < own.n; i++)
        if (uuid_is_zero(&own.servers[i].id))
            own.servers[i].id = h->id;
    return raft_host_step(h, &ev);
}

int raft_host_open(uv_loop_t *loop, const struct raft_host_options *o,
                   const struct raft_host_callbacks *cb, void *ctx, struct raft_host **ret,
                   struct err *err)
{
    struct raft_host *h = calloc(1, sizeof(*h));
    if (!h)
        return err_errno(err, -ENOMEM, "raft");
    h->loop = loop;
    h->o = *o;
    h->cb = *cb;
    h->ctx = ctx;
    if (o->transport)
        h->transport = *o->transport;
    set_defaults(&h->o);
    assert(o->dir || !o->transport);
    h->dir = o->dir ? strdup(o->dir) : NULL;
    raft_host_exchange_init(h);
    int r = o->dir && !h->dir ? err_errno(err, -ENOMEM, "raft") : make_raft(h, err);
    if (r >= 0)
        r = start(h, err);
    if (r < 0) {
        h->closing = true;
        raft_host_finish_close(h);
        return r;
    }
    *ret = h;
    return 0;
}
