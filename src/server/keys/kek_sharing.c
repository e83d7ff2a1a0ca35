// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <openssl/crypto.h>

#include "server/keys/kek_sharing.h"
#include "raft-io/raft_host.h"
#include "rpc/messages_keyring.h"
#include "server/keys/kek_store.h"
#include "server/keys/rotation.h"
#include "server/server_internal.h"
#include "server/write.h"

struct kek_sharing {
    struct uuid kek_id;
    struct uuid refused; /* The last server that was logged for lacking a certificate. */
    /* The request in flight, the server that it goes to, and the key that it carries. */
    struct rpc_ask *ask;
    struct rpc_call *call;
    struct uuid recipient, sent_id;
};

struct kek_sharing *kek_sharing_new(struct arena *a)
{
    return arena_new_of(a, struct kek_sharing);
}

#define PEER_MAX_AGE (5 * NSEC_SEC)

/* The KEKs that the root keys in the state require. */
struct kek_needs {
    struct uuid active; /* The KEK of the active root key, or zero. */
    /* Another KEK that wraps some root keys and that this server has, or zero. */
    struct uuid stray;
    bool has_active; /* This server has `active`, or no KEK is needed yet. */
};

static struct kek_needs find_kek_needs(struct server *s)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct root_key *active = state_active_root_key(snap),
                          *stray = keyring_find_stray(s->keys, snap);
    (void)keyring_region_kek(s->keys, snap, &s->kek_sharing->kek_id);
    struct kek_needs need = {
        .has_active = !active || keyring_get_kek(s->keys, &active->kek_id, NULL),
    };
    if (active)
        need.active = active->kek_id;
    if (stray)
        need.stray = stray->kek_id;
    return need;
}

/* --- sending --- */

static void on_kek_sent(void *ctx, int r unused_arg)
{
    struct rpc_call *call = ctx;
    struct server *s = call->ctx;
    struct kek_args *args = call->args;
    if (!call->code && uuid_eq(&s->kek_sharing->sent_id, &s->kek_sharing->kek_id))
        peers_note_key(s->peers, &s->kek_sharing->recipient, &s->kek_sharing->kek_id);
    else if (call->code)
        log_warn("server", "another server did not accept the region's key-encryption key: %s",
                 call->err.text);
    OPENSSL_cleanse((void *)(uintptr_t)args->key.p, args->key.n);
    s->kek_sharing->ask = NULL;
    s->kek_sharing->call = rpc_call_free(call);
}

static void send_kek(struct server *s, const struct server_intro *to, const struct uuid *key)
{
    uint8_t secret[KEY_SIZE];
    if (s->kek_sharing->ask)
        return;
    if (!rpc_wire_proves_server(s->o->wire, rpc_wire_peer_at(s->o->wire, to->rpc_addr),
                                s->o->region)) {
        if (!uuid_eq(&s->kek_sharing->refused, &to->id))
            log_warn("server",
                     "%s has no certificate for server.%s.nomad: until it shows one, it does not "
                     "get the region's key-encryption key and cannot read variables",
                     to->name, s->o->region);
        s->kek_sharing->refused = to->id;
        return;
    }
    struct rpc_call *call = rpc_call_new(s->rpc, "Server.TakeKey");
    struct kek_args *args = call ? call->args : NULL;
    if (args && keyring_get_kek(s->keys, key, secret))
        args->key = str_n(arena_memdup(call->arena, secret, KEY_SIZE), KEY_SIZE);
    OPENSSL_cleanse(secret, sizeof(secret));
    if (!args || !args->key.p) {
        rpc_call_free(call);
        return;
    }
    args->c.allow_stale = true; /* The recipient must not forward the call to the leader. */
    call->ctx = s;
    s->kek_sharing->recipient = to->id;
    s->kek_sharing->sent_id = *key;
    s->kek_sharing->ask =
        rpc_wire_ask(s->o->wire, to->rpc_addr, s->o->region, call, on_kek_sent, call);
    s->kek_sharing->call = s->kek_sharing->ask ? call : rpc_call_free(call);
}

static const struct server_intro *find_recent_peer(const struct peer *seen, size_t n,
                                                   const struct uuid *id, nsec_t now)
{
    for (size_t i = 0; i < n; i++)
        if (uuid_eq(&seen[i].said->id, id) && now - seen[i].heard < PEER_MAX_AGE)
            return seen[i].said;
    return NULL;
}

/* The leader sends the region's KEK to all servers. Followers send it to a leader that lacks it,
 * and then any stray KEK. */
static void share_with_peer(struct server *s, const struct server_intro *to, bool leads,
                            const struct kek_needs *need)
{
    bool same = uuid_eq(&to->kek_id, &s->kek_sharing->kek_id);
    if (to->command_version < 5 || !need->has_active)
        return;
    if (!same && (s->leader || (leads && !uuid_is_zero(&need->active))))
        send_kek(s, to, &s->kek_sharing->kek_id);
    else if (same && leads && !uuid_is_zero(&need->stray))
        send_kek(s, to, &need->stray);
}

void server_share_kek(struct server *s, const char *leader, const struct peer *seen, size_t n)
{
    const struct raft_config *c = raft_host_configuration(s->raft);
    const struct kek_needs need = find_kek_needs(s);
    size_t voters = 0, have = 1;
    for (size_t i = 0; i < c->n; i++) {
        const struct server_intro *said =
            find_recent_peer(seen, n, &c->servers[i].id, s->env->mono(s->env));
        voters += c->servers[i].voter;
        if (!said || uuid_is_zero(&s->kek_sharing->kek_id))
            continue;
        have += c->servers[i].voter && uuid_eq(&said->kek_id, &s->kek_sharing->kek_id);
        share_with_peer(s, said, streq(said->rpc_addr, leader), &need);
    }
    s->key_rotation->may_publish_rsa_only = s->env->command_version >= 6;
    s->key_rotation->ready = s->env->command_version >= 5 && have * 2 > voters;
}

void server_stop_kek_sharing(struct server *s)
{
    if (s->kek_sharing->ask)
        rpc_ask_cancel(take_ptr(s->kek_sharing->ask));
    s->kek_sharing->call = rpc_call_free(s->kek_sharing->call);
}

/* --- receiving --- */

struct kek_import {
    struct server *s;
    struct rpc_call *call;
    uint8_t secret[KEY_SIZE];
    int r;
    struct err err;
};

static void save_kek(void *ctx)
{
    struct kek_import *t = ctx;
    t->r =
        t->s->key_rotation->dir ? kek_store_save(t->s->key_rotation->dir, t->secret, &t->err) : 0;
}

/* Rewraps the recovered root keys with the region's KEK before the call ends, so that a snapshot
 * and a key export made afterwards are complete. */
static void rewrap_strays(struct server *s, struct rpc_call *call)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct command *c = NULL;
    struct objs strays = {0};
    if (keyring_rewrap(s->keys, snap, call->arena, &strays) < 0) {
        rpc_fail(call, 503, "out of memory");
    } else if (!strays.n) {
        rpc_finish(call);
    } else if ((c = server_command(s, call, CMD_ROOT_KEYS))) {
        c->root_keys.stored = strays;
        server_write_derived(s, call, c, NULL);
    }
}

/* Until there are root keys, all servers use the leader's KEK. */
static void adopt_leader_kek(struct server *s, struct rpc_call *call,
                             const uint8_t secret[KEY_SIZE])
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct uuid id = kek_id_of(secret);
    if (!state_active_root_key(snap))
        keyring_set_default_kek(s->keys, &id);
    rpc_finish(call);
}

static void on_kek_saved(void *ctx)
{
    struct kek_import *t = ctx;
    if (t->r == 0 && (t->r = keyring_add_kek(t->s->keys, t->secret)) < 0)
        err_set(&t->err, t->r, "out of memory");
    if (t->r < 0)
        rpc_fail(t->call, 500, "%s", t->err.text);
    else if (t->s->leader)
        rewrap_strays(t->s, t->call);
    else
        adopt_leader_kek(t->s, t->call, t->secret);
    OPENSSL_cleanse(t, sizeof(*t));
    free(t);
}

void server_import_kek(struct server *s, struct rpc_call *call, const uint8_t secret[KEY_SIZE])
{
    struct kek_import *t = calloc(1, sizeof(*t));
    if (!t || !rpc_reply(call)) {
        free(t);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    t->s = s;
    t->call = call;
    memcpy(t->secret, secret, KEY_SIZE);
    s->env->blocking_work(s->env, save_kek, on_kek_saved, t);
}

/* A KEK is wanted if it wraps a root key, or if the leader is about to create the first root
 * key. */
static bool is_kek_wanted(struct server *s, const struct uuid *id)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct state_iter it;
    const struct root_key *k;
    size_t n = 0;
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    for (; (k = state_next(&it)); n++)
        if (uuid_eq(&k->kek_id, id))
            return true;
    return n == 0 && !s->leader;
}

void server_receive_kek(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct kek_args *args = call->args;
    uint8_t secret[KEY_SIZE];
    if (!call->from ||
        !rpc_wire_proves_server(s->o->wire, rpc_peer_net(call->from), s->o->region)) {
        rpc_fail(call, 403, "Permission denied");
        return;
    }
    if (args->key.n != KEY_SIZE) {
        rpc_fail(call, 400, "no key");
        return;
    }
    memcpy(secret, args->key.p, KEY_SIZE);
    struct uuid id = kek_id_of(secret);
    if (is_kek_wanted(s, &id))
        server_import_kek(s, call, secret);
    else
        rpc_fail(call, 400, "no root key here is encrypted with key-encryption key %s",
                 UUID_Z(&id));
    OPENSSL_cleanse(secret, sizeof(secret));
}

struct uuid server_kek_id(const struct server *s)
{
    return s->kek_sharing->kek_id;
}
