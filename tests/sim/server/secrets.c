// SPDX-License-Identifier: Apache-2.0
/* Simulates users who write and lock variables and rotate keys, and checks the stored variables. */
#include "rpc/messages_access.h"
#include "rpc/messages_keyring.h"
#include "rpc/messages_object.h"
#include "rpc/messages_variable.h"
#include "server/keys/keyring.h"
#include "state/enrollment.h"
#include "tests/sim/server/world.h"

static const char *const paths[] = {"a", "a/b", "nomad/jobs/web", "z"};

static void free_call(struct rpc_call *call)
{
    rpc_call_free(call);
}

static void rotate_key(struct world *w)
{
    struct rpc_call *call = world_call("Keyring.Rotate");
    ((struct key_rotate_args *)call->args)->full = !venv_roll(&w->v, 2);
    call->done = free_call;
    world_send(w, call);
}

static void change_access(struct world *w)
{
    struct rpc_call *call = world_call("ACL.UpsertPolicies");
    struct acl_policy *p = model_new(&acl_policy_schema, call->arena);
    p->name = "people";
    p->rules = venv_roll(&w->v, 2) ? "node { policy = \"read\" }" : "agent { policy = \"read\" }";
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, p);
    call->done = free_call;
    world_send(w, call);
    call = world_call("ACL.UpsertTokens");
    struct acl_token *t = model_new(&acl_token_schema, call->arena);
    t->type = "client";
    strs_add(call->arena, &t->policies, "people");
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, t);
    call->done = free_call;
    world_send(w, call);
}

static void create_one_time_token(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ACL_TOKENS);
    const struct acl_token *t = state_next(&it);
    if (!t) {
        change_access(w);
        return;
    }
    struct rpc_call *call = world_call("ACL.UpsertOneTimeToken");
    rpc_common_of(call)->auth_token = arena_strdup(call->arena, UUID_Z(&t->secret_id));
    call->done = free_call;
    world_send(w, call);
}

/* Each variable's value is its own path, which check_secrets() verifies. */
void people_keep_secrets(struct world *w)
{
    static const char *const ops[] = {"set",    "set",        "set",          "cas",
                                      "delete", "delete-cas", "lock-acquire", "lock-release"};
    if (!venv_roll(&w->v, 10)) {
        static void (*const rare[])(struct world * w) = {rotate_key, change_access,
                                                         create_one_time_token};
        rare[world_decide(w, "key or token action", ARRAY_LEN(rare))](w);
        return;
    }
    struct rpc_call *call = world_call("Variables.Apply");
    struct variable_apply_args *args = call->args;
    struct variable *v = args->var = model_new(&variable_schema, call->arena);
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    args->op = ops[world_decide(w, "variable operation", ARRAY_LEN(ops))];
    v->path = paths[world_decide(w, "variable", ARRAY_LEN(paths))];
    const struct variable *old = state_get_variable(snap, "default", v->path);
    v->modify_index = old && venv_roll(&w->v, 4) ? old->modify_index : 0;
    if (old && old->lock && venv_roll(&w->v, 2)) { /* the holder */
        v->lock = arena_new_of(call->arena, struct variable_lock);
        v->lock->id = arena_strdup(call->arena, old->lock->id);
    }
    if (has_prefix(args->op, "set") || streq(args->op, "cas"))
        smap_set(call->arena, &v->items, "path", v->path);
    call->done = free_call;
    world_send(w, call);
}

static void check_enrollments(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_JOIN_TOKENS);
    for (const struct join_token *t; (t = state_next(&it));) {
        if ((int64_t)t->used_by.n > t->max_uses)
            world_fail(w, "a join token for %lld machines has admitted %zu", (long long)t->max_uses,
                       t->used_by.n);
        for (size_t i = 0; !t->server && i < t->used_by.n; i++)
            if (!state_get_client_certificate(snap, &t->used_by.items[i]))
                world_fail(w, "a client has joined without a record of its certificate");
    }
}

/* After any key rotations, every variable must decrypt to the value that was written. */
void check_secrets(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    const struct variable *v;
    struct err err;
    size_t active = 0;
    const struct root_key *k;
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)))
        active += k->state == ROOT_KEY_ACTIVE;
    check_enrollments(w, snap);
    if (active > 1)
        world_fail(w, "%zu root keys are active", active);
    state_iter_all(&it, snap, TABLE_VARIABLES);
    while ((v = state_next(&it))) {
        cleanup_arena struct arena *a = arena_new(0);
        struct variable open = *v;
        if (keyring_decrypt_variable(world_keys(), snap, a, &open, &err) < 0)
            world_fail(w, "%s", err.text);
        else if (open.items.n && !streq(smap_get(&open.items, "path"), v->path))
            world_fail(w, "variable %s says something else", v->path);
    }
}
