// SPDX-License-Identifier: Apache-2.0
#include "server/keys/variable_forward.h"
#include "server/keys/keyring.h"

void variable_clear_ciphertext(struct variable *v)
{
    v->key_id = (struct uuid){{0}};
    v->sealed = (struct str){0};
}

/* Returns the field that names the response's key, or NULL if the call involves no variable
 * items. */
static struct uuid *reply_key(struct rpc_call *call)
{
    if (call->method->reply == &variable_reply_schema)
        return &((struct variable_read_args *)call->args)->key_id;
    struct variable *v = call->method->args == &variable_apply_args_schema
                             ? ((struct variable_apply_args *)call->args)->var
                             : NULL;
    return v ? &v->key_id : NULL;
}

/* --- the forwarding server --- */

void server_encrypt_call(void *ctx, struct rpc_call *call)
{
    struct server *s = ctx;
    struct uuid *key = reply_key(call);
    cleanup_ring_key struct ring_key *k = NULL;
    struct err err;
    if (!key || !uuid_is_zero(key))
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (keyring_active(s->keys, snap, &k, &err) < 0)
        return;
    if (call->method->args == &variable_apply_args_schema) {
        struct variable *v = ((struct variable_apply_args *)call->args)->var;
        if (v->items.n && !isempty(v->path)) {
            if (keyring_encrypt_variable_with(s->keys, snap, call->arena, &k->id, v, &err) < 0)
                return;
            v->items = (struct smap){0};
        }
    }
    *key = k->id;
}

static void decrypt_in_place(struct server *s, struct rpc_call *call, struct variable *v)
{
    struct err err;
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (v && keyring_decrypt_variable(s->keys, snap, call->arena, v, &err) < 0) {
        call->code = 500;
        call->err = err;
    } else if (v) {
        variable_clear_ciphertext(v);
    }
}

void server_decrypt_call(struct server *s, struct rpc_call *call)
{
    struct uuid *key = reply_key(call);
    if (!key || uuid_is_zero(key) || (call->from && rpc_common_of(call)->forwarded))
        return;
    if (call->method->args == &variable_apply_args_schema)
        decrypt_in_place(s, call, ((struct variable_apply_args *)call->args)->var);
    *key = (struct uuid){{0}};
}

void server_decrypt_reply(void *ctx, struct rpc_call *call)
{
    const struct uuid *key = reply_key(call);
    if (!key || uuid_is_zero(key) || !call->reply)
        return;
    if (call->method->reply == &variable_reply_schema) {
        decrypt_in_place(ctx, call, ((struct variable_reply *)call->reply)->data);
        return;
    }
    struct variable_apply_reply *reply = call->reply;
    decrypt_in_place(ctx, call, reply->conflict);
    decrypt_in_place(ctx, call, reply->output);
}

/* --- the responding server --- */

int variable_prepare_reply(struct server *s, struct rpc_call *call, const struct snap *snap,
                           struct variable *v, struct err *err)
{
    const struct uuid *key = reply_key(call);
    variable_clear_ciphertext(v);
    if (!key || uuid_is_zero(key) || !v->items.n)
        return 0;
    int r = keyring_encrypt_variable_with(s->keys, snap, call->arena, key, v, err);
    v->items = (struct smap){0};
    return r;
}
