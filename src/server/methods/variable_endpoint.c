// SPDX-License-Identifier: Apache-2.0
/* Implements the Variables.* methods. A variable is encrypted before it is proposed, and decrypted
 * for each response. */
#include <errno.h>

#include "rpc/authorize.h"
#include "server/await.h"
#include "server/controllers/locks.h"
#include "server/keys/keyring.h"
#include "server/keys/variable_forward.h"
#include "server/variable_rules.h"
#include "server/write.h"

/* Only management tokens see the lock, because its ID is enough to release it. */
static struct variable *copy_for_reply(struct rpc_call *call, const struct variable *stored)
{
    struct variable *v = arena_memdup(call->arena, stored, sizeof(*stored));
    if (v && !caller_may(call, CAP_MANAGEMENT, NULL, NULL))
        v->lock = NULL;
    return v;
}

/* --- changes --- */

/* Returns the conflicting variable. A caller without read permission gets only its metadata. For a
 * lock conflict, the result shows only that it is locked. */
static struct variable *find_conflict(struct server *s, struct rpc_call *call,
                                      const struct variable *wanted, bool locked)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct variable *stored = state_get_variable(snap, wanted->ns, wanted->path);
    struct variable *v = arena_new_of(call->arena, struct variable);
    struct err err;
    if (!v)
        return NULL;
    *v = (struct variable){.ns = wanted->ns, .path = wanted->path};
    if (locked)
        v->lock = arena_new_of(call->arena, struct variable_lock);
    if (locked || !stored || !(v = model_copy(&variable_schema, call->arena, stored)))
        return v;
    v->lock = NULL;
    if (caller_may(call, CAP_READ_VARIABLE, v->ns, v->path) &&
        keyring_decrypt_variable(s->keys, snap, call->arena, v, &err) < 0)
        log_warn("server", "%s", err.text);
    if (variable_prepare_reply(s, call, snap, v, &err) < 0)
        log_warn("server", "%s", err.text);
    return v;
}

static void reply_conflict(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct variable_apply_reply *reply = call->reply;
    const struct variable *wanted = take_ptr(reply->output);
    reply->conflict = find_conflict(s, call, wanted, res->variable == VARIABLE_IS_LOCKED);
    if (!reply->conflict)
        return;
    reply->result = caller_may(call, CAP_READ_VARIABLE, reply->conflict->ns, reply->conflict->path)
                        ? "conflict"
                        : "conflict-redacted";
    rpc_meta_of(call)->index = reply->conflict->modify_index;
}

/* Returns the stored lock only if the caller holds it. */
static struct variable_lock *callers_lock(struct server *s, struct rpc_call *call,
                                          const struct variable *v)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct variable *stored = state_get_variable(snap, v->ns, v->path);
    return stored && stored->lock && v->lock && streq(stored->lock->id, v->lock->id)
               ? model_copy(&variable_lock_schema, call->arena, stored->lock)
               : NULL;
}

static void prepare_output(struct server *s, struct rpc_call *call, struct variable *v)
{
    struct err err;
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (variable_prepare_reply(s, call, snap, v, &err) < 0)
        log_warn("server", "%s", err.text); /* The write itself has succeeded. */
}

static void on_applied(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    const struct variable_apply_args *args = call->args;
    struct variable_apply_reply *reply = call->reply;
    int op = variable_op(args->op);
    reply->op = args->op;
    reply->result = "ok";
    if (res->variable != VARIABLE_DONE) {
        reply_conflict(s, call, res);
        return;
    }
    struct variable *v = reply->output;
    if (op == VARIABLE_DELETE || op == VARIABLE_DELETE_CAS) {
        reply->output = NULL;
        return;
    }
    prepare_output(s, call, v);
    v->create_index = res->create_index;
    v->create_time = res->create_time;
    v->modify_index = res->index;
    v->modify_time = res->modify_time;
    v->lock = callers_lock(s, call, v);
}

/* Returns a plaintext copy of the request's variable. On error, fails the call and returns NULL. */
static struct variable *copy_submitted(struct server *s, struct rpc_call *call)
{
    const struct variable *sent = ((struct variable_apply_args *)call->args)->var;
    struct err err;
    if (!sent) {
        rpc_fail(call, 400, "variable must not be nil");
        return NULL;
    }
    struct variable *v = arena_memdup(call->arena, sent, sizeof(*v));
    if (!v) {
        rpc_fail(call, 503, "out of memory");
        return NULL;
    }
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (!isempty(v->path) && keyring_decrypt_variable(s->keys, snap, call->arena, v, &err) < 0) {
        rpc_fail(call, 500, "%s", err.text);
        return NULL;
    }
    variable_clear_ciphertext(v);
    return v;
}

static bool reject_invalid(struct server *s, struct rpc_call *call, int op, struct variable *v)
{
    const struct variable_apply_args *args = call->args;
    struct uuid id;
    struct err err;
    if (op < 0) {
        rpc_fail(call, 400, "unknown operation \"%s\"", nonull(args->op));
        return true;
    }
    env_uuid(s->env, &id);
    int r = variable_check(call->arena, (enum variable_op)op, v, &id, &err);
    if (r < 0)
        rpc_fail(call, r == -EINVAL ? 400 : 503, "%s", err.text);
    return r < 0;
}

static int encrypt_items(struct server *s, struct rpc_call *call, struct variable *v,
                         struct err *err)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    return keyring_encrypt_variable(s->keys, snap, call->arena, v, err);
}

static void handle_apply(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    int op = variable_op(((const struct variable_apply_args *)call->args)->op);
    struct err err;
    struct variable *v = copy_submitted(s, call);
    struct command *c =
        !v || reject_invalid(s, call, op, v) ? NULL : server_command(s, call, CMD_VARIABLE);
    if (!c)
        return;
    int r = v->items.n ? encrypt_items(s, call, v, &err) : 0;
    if (r == -ENOENT)
        server_await_root_key(s, call, handle_apply);
    else if (r < 0)
        rpc_fail(call, 500, "%s", err.text);
    if (r < 0)
        return;
    c->variable.op = op;
    c->variable.object = v;
    c->variable.region = s->o->region;
    ((struct variable_apply_reply *)call->reply)->output = v;
    server_write_derived(s, call, c, on_applied); /* The root key may be deleted meanwhile. */
}

static void on_renewal_confirmed(void *call, int r)
{
    if (r < 0)
        server_refuse(call, r);
    else
        rpc_finish(call);
}

/* A leader that was paused or cut off may have a successor, whose timer for the lock is already
 * running. The holder must not be told that it has a full TTL then. */
static void confirm_renewal(struct server *s, struct rpc_call *call)
{
    const int r = s->env->confirm ? s->env->confirm(s->env, on_renewal_confirmed, call) : 0;
    if (r < 0 || !s->env->confirm)
        on_renewal_confirmed(call, r);
}

/* A renewal needs no log entry, because only the leader's timer expires a lock. */
static void handle_renew(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct variable_renew_args *args = call->args;
    struct variable_reply *reply = rpc_reply(call);
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct variable *v = state_get_variable(snap, args->c.ns, nonull(args->path));
    if (isempty(args->path) || isempty(args->lock_id))
        rpc_fail(call, 400, isempty(args->path) ? "missing path" : "missing lock ID");
    else if (!v)
        rpc_fail(call, 404, "variable doesn't exist");
    else if (!v->lock)
        rpc_fail(call, 409, "variable doesn't hold a lock");
    else if (!streq(v->lock->id, args->lock_id) || !locks_renew(s->locks, v))
        rpc_fail(call, 409, "attempting to modify locked variable");
    else if (!reply || !(reply->data = model_copy(&variable_schema, call->arena, v)))
        rpc_fail(call, 503, "out of memory");
    else {
        rpc_meta_of(call)->index = v->modify_index;
        confirm_renewal(s, call);
    }
}

/* --- reads --- */

static int read_variable(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct state_key *ret_key)
{
    const struct variable_read_args *args = call->args;
    struct variable_reply *reply = call->reply;
    struct err err;
    const struct variable *stored = state_get_variable(snap, args->c.ns, nonull(args->path));
    *ret_key = state_key_text(TABLE_VARIABLES, STATE_BY_ID, args->c.ns, nonull(args->path));
    if (!stored)
        return 0;
    if (!(reply->data = copy_for_reply(call, stored)))
        return read_error(call, 503, "out of memory");
    if (keyring_decrypt_variable(s->keys, snap, call->arena, reply->data, &err) < 0 ||
        variable_prepare_reply(s, call, snap, reply->data, &err) < 0)
        return read_error(call, 500, "%s", err.text);
    return 0;
}

/* Re-encryption keeps the modify index, and so wakes no blocking query. */
static uint64_t digest_variable(const struct rpc_call *call, const struct snap *snap)
{
    const struct variable_read_args *args = call->args;
    const struct variable *v = state_get_variable(snap, args->c.ns, nonull(args->path));
    return v ? v->modify_index : 0;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct rpc_common *c = call->args;
    struct variables_reply *reply = call->reply;
    const struct variable *v;
    struct state_iter it;
    bool everywhere = streq(c->ns, "*");
    *ret_key = state_key_table(TABLE_VARIABLES);
    if (everywhere)
        state_iter_all(&it, snap, TABLE_VARIABLES);
    else
        state_iter_id_prefix(&it, snap, TABLE_VARIABLES, c->ns, c->prefix);
    read_skip_unchanged(call, snap, ret_key, &it);
    while ((v = state_next(&it))) {
        if (!has_prefix(v->path, nonull(c->prefix)))
            continue;
        if (v->lock && !(v = copy_for_reply(call, v)))
            return read_error(call, 503, "out of memory");
        if (objs_add(call->arena, &reply->data, (void *)v) < 0)
            return read_error(call, 503, "out of memory");
    }
    return read_page(call, &variable_schema, PAGE_BY_NAMESPACE, &reply->data);
}

static void handle_read(void *impl, struct rpc_call *call)
{
    server_read_digest(impl, call, read_variable, digest_variable);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static const struct rpc_method methods[] = {
    {"Variables.Apply", &variable_apply_args_schema, &variable_apply_reply_schema, RPC_WRITE,
     CAP_WRITE_VARIABLE, handle_apply, ON(SUBMITTED, "Var")},
    {"Variables.RenewLock", &variable_renew_args_schema, &variable_renew_reply_schema, RPC_WRITE,
     CAP_WRITE_VARIABLE, handle_renew, ON(VARIABLE, "Path")},
    {"Variables.Read", &variable_read_args_schema, &variable_reply_schema, RPC_READ,
     CAP_READ_VARIABLE, handle_read, ON(VARIABLE, "Path")},
    {"Variables.List", &empty_args_schema, &variables_reply_schema, RPC_READ, CAP_LIST_VARIABLE,
     handle_list, ON(ROWS)},
};
const struct rpc_endpoint variable_endpoint = {methods, ARRAY_LEN(methods)};
