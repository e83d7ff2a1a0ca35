// SPDX-License-Identifier: Apache-2.0
#include "csi/connection.h"

#include <errno.h>

#include "base/list.h"
#include "csi/codec.h"
#include "csi/error_text.h"
#include "csi/grpc.h"

struct csi_connection {
    struct grpc_channel *channel;
    struct list calls;
};

struct pending_call {
    struct list link;
    struct arena *arena; /* It holds this struct and the response. */
    enum csi_method method;
    struct strs secrets;
    csi_response_cb cb;
    void *ctx;
};

static void on_result(void *ctx, const struct grpc_result *result)
{
    struct pending_call *call = ctx;
    cleanup_arena struct arena *a = call->arena;
    cleanup_buf struct buf text = {0};
    struct csi_response response = {.code = (int32_t)result->code};
    struct err err;
    list_del(&call->link);
    if (result->code != GRPC_OK) {
        /* Redacting a local text would reveal a secret that equals one of its words. */
        csi_format_error_text(&text, result->bytes,
                              result->is_from_peer ? &call->secrets : &(struct strs){0});
        response.message = nonull(text.p);
    } else if (csi_decode_response(a, call->method, result->bytes, &response, &err) < 0) {
        response.code = GRPC_INTERNAL;
        response.message = err.text;
    } else if (response.message) {
        csi_format_error_text(&text, str_of(response.message), &call->secrets);
        response.message = text.p;
    }
    call->cb(call->ctx, &response);
}

struct csi_connection *csi_connection_new(uv_loop_t *loop, const char *socket_path)
{
    struct csi_connection *c = calloc(1, sizeof(*c));
    if (!c)
        return NULL;
    list_init(&c->calls);
    c->channel = grpc_channel_new(loop, socket_path);
    return c->channel ? c : csi_connection_free(c);
}

struct csi_connection *csi_connection_free(struct csi_connection *c)
{
    if (!c)
        return NULL;
    grpc_channel_free(c->channel);
    list_for_each_safe (it, &c->calls)
        arena_free(list_item(it, struct pending_call, link)->arena);
    free(c);
    return NULL;
}

int csi_connection_call(struct csi_connection *c, const struct csi_request *request, nsec_t timeout,
                        csi_response_cb cb, void *ctx)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct pending_call *call = a ? arena_new_of(a, struct pending_call) : NULL;
    if (!call)
        return -ENOMEM;
    *call = (struct pending_call){.method = (enum csi_method)request->method, .cb = cb, .ctx = ctx};
    const char *path = csi_method_path(a, call->method);
    struct str message;
    if (!path || csi_encode_request(a, request, &message) < 0 ||
        csi_collect_secrets(a, request, &call->secrets) < 0 ||
        grpc_channel_call(c->channel, path, message, timeout, on_result, call) < 0)
        return -ENOMEM;
    call->arena = take_ptr(a);
    list_add_tail(&c->calls, &call->link);
    return 0;
}
