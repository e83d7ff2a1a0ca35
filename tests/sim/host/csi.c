// SPDX-License-Identifier: Apache-2.0
/* Simulates the files of client/csi and the connections to CSI plugins. */
#include <errno.h>
#include <stdio.h>

#include "client/csi/files.h"
#include "csi/connection.h"
#include "net/blocking.h"
#include "tests/sim/host/box.h"

#define RECORDS "csi/mounts/"

struct box_mount *box_find_mount(const struct box *b, const char *path)
{
    for (size_t i = 0; i < b->mounts.n; i++)
        if (streq(b->mounts.items[i].path, path))
            return &b->mounts.items[i];
    return NULL;
}

/* ---- client/csi/files.c ---- */

static struct box_file *make_file(const char *path)
{
    return map_get_or_create(&box_current()->files, path, offsetof(struct box_file, path));
}

static struct box_file *write_record(const struct csi_file_work *w)
{
    struct box_file *f =
        make_file(arena_printf(w->arena, RECORDS "%s", UUID_Z(&w->record->claim->id)));
    buf_reset(&f->content);
    record_serialize(&csi_mount_record_kind, w->record, &f->content);
    return f;
}

static const struct box_mount *mount_at(const struct csi_file_work *w, const char *path)
{
    return box_find_mount(box_current(),
                          csi_host_path(w->arena, w->state_dir, w->record->claim, path, true));
}

static void run_work(void *ctx)
{
    struct csi_file_work *w = ctx;
    const struct box_mount *target = mount_at(w, csi_target_path(w->arena, w->record->claim)),
                           *staging = mount_at(w, csi_staging_path(w->arena, w->record->claim));
    if (w->action == CSI_FILES_PREPARE && box_should_fail(box_current())) {
        w->result = err_set(&w->err, -EIO, "the disk is full");
    } else if (w->action == CSI_FILES_CHECK && (!target || target->is_dead)) {
        w->result = err_set(&w->err, -ENOTCONN, "the mount is dead");
        w->is_staging_dead = staging && staging->is_dead;
    } else if (w->action == CSI_FILES_PREPARE || w->action == CSI_FILES_CHECK) {
        w->may_be_fuse = streq(w->record->claim->plugin_id, "fuse");
        w->record->is_published = w->action == CSI_FILES_CHECK;
        write_record(w);
    } else if (w->action == CSI_FILES_FORGET) {
        box_remove_file(box_current(), write_record(w));
    } else if (w->action == CSI_FILES_REMOVE_STAGING ? staging : target) {
        w->result = err_set(&w->err, -EBUSY, "it is still mounted");
    }
}

static void free_work(void *ctx)
{
    arena_free(((struct csi_file_work *)ctx)->arena);
}

static void finish_work(void *ctx)
{
    const struct csi_file_work *w = ctx;
    w->done_cb(w->ctx, w);
    free_work(ctx);
}

int csi_files_start(struct client_env *env, struct csi_file_work *w)
{
    static const struct blocking_ops ops = {run_work, finish_work, free_work};
    w->handle = blocking_call_start(env->loop, &ops, w);
    return 0;
}

struct csi_file_work *csi_files_abandon(struct csi_file_work *w)
{
    if (w)
        blocking_call_abandon(w->handle);
    return NULL;
}

const char *csi_files_boot_id(struct arena *a)
{
    return arena_printf(a, "%u", box_current()->boots);
}

size_t box_count_mount_records(const struct box *b)
{
    const struct map_slot *slot;
    size_t n = 0;
    for (size_t i = 0; (slot = map_next(&b->files, &i));)
        n += has_prefix(((const struct box_file *)slot->value)->path, RECORDS);
    return n;
}

int csi_files_load(const char *state_dir, record_visit_cb cb, void *user, struct err *err)
{
    const struct map_slot *slot;
    struct uuid id;
    for (size_t i = 0; (slot = map_next(&box_current()->files, &i));) {
        const struct box_file *f = slot->value;
        if (has_prefix(f->path, RECORDS) &&
            (uuid_parse(str_of(f->path + strlen(RECORDS)), &id) < 0 ||
             cb(user, &id, buf_str(&f->content), err) < 0))
            return -EBADMSG;
    }
    return map_get(&box_current()->files, str_of("csi")) != NULL;
}

int csi_files_prepare_plugin(const char *base_dir, const char *socket_dir, struct err *err)
{
    return make_file("csi") ? 0 : -ENOMEM;
}

void csi_files_remove_socket(const char *socket_dir)
{
}

/* ---- csi/connection.c ---- */

struct csi_connection {
    struct box *b;
    struct uuid alloc;
};

/* A call takes effect at its end, even if its caller has died meanwhile. */
struct plugin_call {
    struct list node;
    struct arena *arena;
    struct csi_connection to;
    const struct csi_connection *caller; /* It is NULL once that has been freed. */
    struct csi_request *request;
    unsigned boots;
    bool overlaps;
    csi_response_cb cb;
    void *ctx;
};

struct csi_connection *csi_connection_new(uv_loop_t *loop, const char *socket_path)
{
    struct csi_connection *c = calloc(1, sizeof(*c));
    if (!c || uuid_parse(str_n(strstr(socket_path, "/csi/") + strlen("/csi/"), UUID_TEXT_LEN),
                         &c->alloc) < 0)
        abort();
    c->b = box_current();
    return c;
}

struct csi_connection *csi_connection_free(struct csi_connection *c)
{
    if (c)
        list_for_each (it, &c->b->plugin_calls)
            if (list_item(it, struct plugin_call, node)->caller == c)
                list_item(it, struct plugin_call, node)->caller = NULL;
    free(c);
    return NULL;
}

static bool goes_wrong(struct box *b)
{
    return box_random(b, 100) < b->plugin_failure_rate;
}

static void finish_call(void *ctx)
{
    struct plugin_call *call = ctx;
    struct box *b = call->to.b;
    struct csi_response r = {.message = "the simulated plugin fails"};
    box_enter(b);
    list_del(&call->node);
    if (call->boots != b->boots || !box_runs_alloc(b, &call->to.alloc))
        r.code = GRPC_UNAVAILABLE;
    else if (call->overlaps)
        r.code = GRPC_ABORTED;
    else if (goes_wrong(b))
        r.code = box_random(b, 2) ? GRPC_INTERNAL : GRPC_FAILED_PRECONDITION;
    else if (!(r.code = b->ops->call_plugin(b, &call->to.alloc, call->request, call->arena, &r)) &&
             goes_wrong(b))
        r.code = box_random(b, 2) ? GRPC_INTERNAL : GRPC_DEADLINE_EXCEEDED;
    if (call->caller)
        call->cb(call->ctx, &r);
    arena_free(call->arena);
}

int csi_connection_call(struct csi_connection *c, const struct csi_request *request, nsec_t timeout,
                        csi_response_cb cb, void *ctx)
{
    struct arena *a = arena_new(0);
    struct plugin_call *call = arena_new_of(a, struct plugin_call);
    struct box *b = c->b;
    *call = (struct plugin_call){
        .arena = a, *c, c, model_copy(&csi_request_schema, a, request), b->boots, false, cb, ctx};
    list_for_each (it, &b->plugin_calls) {
        const struct plugin_call *other = list_item(it, struct plugin_call, node);
        if (isempty(request->volume_id) || !streq(other->request->volume_id, request->volume_id) ||
            !uuid_eq(&other->to.alloc, &c->alloc))
            continue;
        assert(other->caller != c); /* The specification allows one call for each volume. */
        call->overlaps = true;
    }
    if (b->ops->requested)
        b->ops->requested(b);
    list_add_tail(&b->plugin_calls, &call->node);
    box_later(b, goes_wrong(b) ? (nsec_t)box_random(b, 5000) * NSEC_MSEC : box_latency(b),
              finish_call, call);
    return 0;
}
