// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the responses of CSI plugins. The first byte selects the method, and the rest is used as
 * its message, as a gRPC body and as an error text. */
#include "base/text.h"
#include "csi/codec.h"
#include "csi/error_text.h"
#include "csi/grpc_response.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(const char *text)
{
    if (text && utf8_bad(str_of(text)) != strlen(text))
        abort();
}

static void check_id(const char *id)
{
    check_text(id);
    if (isempty(id))
        abort();
}

static void check_map(const struct smap *map)
{
    for (size_t i = 0; i < map->n; i++) {
        check_text(map->items[i].key);
        check_text(map->items[i].value);
        if (i && strcmp(map->items[i - 1].key, map->items[i].key) >= 0)
            abort();
    }
}

static void fuzz_message(enum csi_method method, struct str bytes)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct csi_response r;
    if (!a || csi_decode_response(a, method, bytes, &r, NULL) < 0)
        return;
    check_text(r.message);
    check_text(r.next_token);
    check_map(&r.publish_context);
    if (method == CSI_GET_PLUGIN_INFO)
        check_id(r.instance->provider);
    if (method == CSI_NODE_GET_INFO)
        check_id(r.instance->node->id);
    OBJS_FOR (const struct csi_external_volume, v, r.volumes) {
        check_id(v->external_id);
        check_text(v->status);
        check_map(&v->context);
    }
    OBJS_FOR (const struct csi_snapshot, s, r.snapshots)
        check_id(s->id);
}

static void fuzz_grpc_response(const char *status, struct str bytes)
{
    cleanup_with(grpc_response_clear) struct grpc_response r = {.http_status = 200};
    cleanup_buf struct buf text = {0};
    const char *secret = "snap";
    grpc_response_add_header(&r, str_of("grpc-status"), str_of(status));
    grpc_response_add_header(&r, str_of("grpc-message"), bytes);
    (void)grpc_response_add_data(&r, bytes, NULL);
    csi_format_error_text(&text, grpc_response_finish(&r).bytes, &(struct strs){&secret, 1});
    check_text(text.p);
    if (text.n > CSI_ERROR_TEXT_MAX + 16 || strstr(nonull(text.p), secret))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    const struct str bytes = str_n((const char *)data + 1, size - 1);
    fuzz_message(data[0] % CSI_METHODS, bytes);
    fuzz_grpc_response(data[0] % 2 ? "2" : "0", bytes);
    return 0;
}
