// SPDX-License-Identifier: Apache-2.0
/* What is inside the envelope: arguments and replies. */
#include <errno.h>

#include "model/json.h"
#include "rpc/messages_table.h"
#include "rpc/wire_impl.h"

int rpc_take_args(struct rpc_call *call, struct rpc_peer *peer, struct reader *r, struct err *err)
{
    int e = model_from_msgpack_within(call->method->args, call->arena, r, RPC_VALUES_MAX,
                                      &call->args, err);
    if (e < 0)
        return err_wrap(err, e, "msgpack decode error");
    call->from = peer;
    return 0;
}

/* What a bare reply consists of. */
static struct schema only_field(const struct schema *s)
{
    struct schema one = *s;
    one.n_fields = 1;
    while (one.fields->num >= RPC_SHARED_FROM)
        one.fields++;
    return one;
}

/* As a map of one entry: its head and its key. */
static void bare_head(const struct schema *one, struct buf *b)
{
    msgpack_map(b, 1);
    msgpack_text(b, one->fields->name);
}

void rpc_reply_out(const struct rpc_call *call, struct buf *b)
{
    const struct schema *s = call->method->reply;
    if (call->code || !call->reply) {
        msgpack_map(b, 0);
    } else if (call->method->flags & RPC_SECRETS) {
        model_msgpack_secrets(s, call->reply, call->shared, b);
    } else if (!(call->method->flags & RPC_BARE)) {
        model_msgpack_shared(s, call->reply, call->shared, b);
    } else {
        cleanup_buf struct buf whole = {0}, head = {0};
        struct schema one = only_field(s);
        bare_head(&one, &head);
        model_msgpack(&one, call->reply, &whole);
        b->failed |= whole.failed || head.failed;
        if (!b->failed)
            buf_add(b, whole.p + head.n, whole.n - head.n);
    }
}

static int bare_in(struct rpc_call *call, struct reader *r, struct err *err)
{
    cleanup_buf struct buf whole = {0};
    struct schema one = only_field(call->method->reply);
    const unsigned char *start = r->p;
    int e = msgpack_skip(r);
    if (e < 0)
        return e;
    bare_head(&one, &whole);
    buf_add(&whole, start, (size_t)(r->p - start));
    struct reader map = reader_of(whole.p, whole.n);
    return whole.failed
               ? -ENOMEM
               : model_from_msgpack(call->method->reply, call->arena, &map, &call->reply, err);
}

int rpc_reply_in(struct rpc_call *call, struct reader *r, uint64_t steps, struct err *err)
{
    int e = call->method->flags & RPC_BARE
                ? bare_in(call, r, err)
                : model_from_msgpack_within(call->method->reply, call->arena, r, steps,
                                            &call->reply, err);
    return e < 0 ? err_wrap(err, e, "the reply of %s cannot be read", call->method->name) : 0;
}

int rpc_input_out(const struct rpc_input *input, const void *json, size_t n, struct buf *b)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    void *message;
    int e = a ? model_from_json(input->json, a, str_n(json, n), "", 0, &message, &err) : -ENOMEM;
    if (e == 0)
        model_msgpack(input->wire, message, b);
    return e;
}

int rpc_input_in(const struct rpc_input *input, struct reader *r, struct buf *json)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    void *message;
    int e = a ? model_from_msgpack(input->wire, a, r, &message, &err) : -ENOMEM;
    if (e == 0)
        model_json(input->json, message, json, 0);
    return e;
}
