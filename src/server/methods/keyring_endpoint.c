// SPDX-License-Identifier: Apache-2.0
/* Implements the Keyring.* methods, which manage the region's root keys and its key-encryption key
 * (KEK). They never return the secret part of a root key. */
#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/x509.h>

#include "rpc/messages_keyring.h"
#include "server/apply/references.h"
#include "server/keys/kek_sharing.h"
#include "server/keys/rotation.h"
#include "server/keys/signing.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

/* --- public keys for verifying identities --- */

/* Uses Nomad's encoding: 32 raw bytes for Ed25519, and PKCS #1 for RSA. */
static struct str encode_public_key(struct arena *a, EVP_PKEY *key)
{
    unsigned char raw[32], *der = NULL;
    size_t n = sizeof(raw);
    if (EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519)
        return EVP_PKEY_get_raw_public_key(key, raw, &n) == 1 ? str_n(arena_memdup(a, raw, n), n)
                                                              : str_of(NULL);
    int size = i2d_PublicKey(key, &der);
    struct str s = size > 0 ? str_n(arena_memdup(a, der, (size_t)size), (size_t)size) : str_of("");
    OPENSSL_free(der);
    return s;
}

static int add_public_key(struct rpc_call *call, const struct ring_key *k, EVP_PKEY *key,
                          const char *algorithm)
{
    struct public_keys_reply *reply = call->reply;
    struct public_key *p = key ? model_new(&public_key_schema, call->arena) : NULL;
    if (!key)
        return 0;
    if (!p || objs_add(call->arena, &reply->keys, p) < 0)
        return -ENOMEM;
    p->id = signing_key_id(k, key == k->ed25519);
    p->algorithm = algorithm;
    p->use = "sig";
    p->create_time = k->create_time;
    p->key = encode_public_key(call->arena, key);
    return p->key.p ? 0 : -ENOMEM;
}

static int read_public(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    struct public_keys_reply *reply = call->reply;
    struct state_iter it;
    const struct root_key *root;
    *ret_key = state_key_table(TABLE_ROOT_KEYS);
    reply->rotation_threshold = s->key_rotation->rotate_after;
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    while ((root = state_next(&it))) {
        cleanup_ring_key struct ring_key *k = NULL;
        struct err err;
        int r = keyring_find(s->keys, snap, &root->id, &k, &err);
        if (r == -ENOKEY && root->state != ROOT_KEY_ACTIVE)
            continue; /* Its KEK may be lost, which must not hide the other keys. */
        if (r < 0)
            return read_error(call, 500, "%s", err.text);
        if (add_public_key(call, k, k->rsa, "RS256") < 0 ||
            (!(root->publishes_rsa_only && k->rsa) &&
             add_public_key(call, k, k->ed25519, "EdDSA") < 0))
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

/* --- root keys --- */

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct root_keys_reply *reply = call->reply;
    struct state_iter it;
    const struct root_key *k;
    *ret_key = state_key_table(TABLE_ROOT_KEYS);
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)))
        if (objs_add(call->arena, &reply->keys, (void *)k) < 0)
            return read_error(call, 503, "out of memory");
    return 0;
}

struct rotation {
    struct server *s;
    struct rpc_call *call;
    struct uuid id, kek;
    struct uuid lost; /* See root_keys.lost in struct command. */
    struct root_key *key;
    int r;
    struct err err;
};

static void on_rotated(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct root_key *k = ((struct root_key_reply *)call->reply)->key;
    k->create_index = k->modify_index = res->index;
}

static void generate_key(void *ctx)
{
    struct rotation *t = ctx;
    t->r = keyring_generate(t->s->keys, t->call->arena, &t->id, &t->kek, t->key, &t->err);
}

static void on_key_generated(void *ctx)
{
    struct rotation t = *(struct rotation *)ctx;
    const struct key_rotate_args *args = t.call->args;
    free(ctx);
    if (t.r < 0) {
        rpc_fail(t.call, 500, "%s", t.err.text);
        return;
    }
    struct command *c = server_command(t.s, t.call, CMD_ROOT_KEYS);
    if (!c)
        return;
    cleanup_snap struct snap *snap = state_pin(t.s->state);
    const struct root_key *active = state_active_root_key(snap);
    t.key->publishes_rsa_only = active && active->publishes_rsa_only;
    t.key->create_time = c->now;
    t.key->publish_time = args->publish_time;
    t.key->state = args->publish_time ? ROOT_KEY_PREPUBLISHED : ROOT_KEY_ACTIVE;
    c->root_keys.rekey = args->full;
    c->root_keys.lost = t.lost;
    ((struct root_key_reply *)t.call->reply)->key = t.key;
    if (objs_add(t.call->arena, &c->root_keys.stored, t.key) < 0)
        rpc_fail(t.call, 503, "out of memory");
    else
        server_write_derived(t.s, t.call, c, on_rotated);
}

/* Only a key that becomes active at once can replace one whose KEK is lost. */
static bool choose_kek(struct server *s, struct rpc_call *call, struct rotation *t)
{
    const struct key_rotate_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    cleanup_ring_key struct ring_key *k = NULL;
    struct err err;
    int r = keyring_active(s->keys, snap, &k, &err);
    if (r == -ENOENT || (r == -ENOKEY && args->publish_time)) {
        rpc_fail(call, 500, "%s", err.text);
        return false;
    }
    if (r == -ENOKEY)
        t->lost = state_active_root_key(snap)->kek_id;
    if (keyring_region_kek(s->keys, snap, &t->kek))
        return true;
    rpc_fail(call, 500,
             "the leader must create a key-encryption key first: try again in half a minute");
    return false;
}

static void handle_rotate(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct key_rotate_args *args = call->args;
    if (!isempty(args->algorithm) && !streq(args->algorithm, ROOT_KEY_ALGORITHM)) {
        rpc_fail(call, 400, "unknown algorithm \"%s\": there is " ROOT_KEY_ALGORITHM,
                 args->algorithm);
        return;
    }
    if (args->full && args->publish_time) {
        rpc_fail(call, 400, "keyring cannot be prepublished and full rotated at the same time");
        return;
    }
    struct rotation *t = calloc(1, sizeof(*t));
    struct root_key *k = t ? model_new(&root_key_schema, call->arena) : NULL;
    if (!k) {
        free(t);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    *t = (struct rotation){.s = s, .call = call, .key = k};
    if (!choose_kek(s, call, t)) {
        free(t);
        return;
    }
    env_uuid(s->env, &t->id);
    s->env->work(s->env, generate_key, on_key_generated, t);
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    const struct key_delete_args *args = call->args;
    struct command *c = server_command(impl, call, CMD_ROOT_KEYS);
    if (!c)
        return;
    cleanup_snap struct snap *snap = state_pin(((struct server *)impl)->state);
    const struct root_key *k = state_get_root_key(snap, &args->id);
    struct err why;
    c->root_keys.force = args->force;
    if (uuid_is_zero(&args->id))
        rpc_fail(call, 400, "root key ID is required");
    else if (!args->force && k && k->state != ROOT_KEY_ACTIVE &&
             is_referenced(snap, TABLE_ROOT_KEYS, k, COMMAND_VERSION, &why))
        rpc_fail(call, 400, "root key in use, cannot delete: %s", why.text);
    else if (uuids_add(call->arena, &c->root_keys.deleted, &args->id) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        server_write(impl, call, c, NULL);
}

/* --- exporting and importing the KEK --- */

/* Exports the KEK of the active root key, which a restore may just have changed. */
static void handle_export(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct kek_reply *reply = rpc_reply(call);
    uint8_t secret[KEY_SIZE];
    cleanup_snap struct snap *snap = state_pin(s->state);
    cleanup_ring_key struct ring_key *k = NULL;
    struct err err;
    if (!reply) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (keyring_active(s->keys, snap, &k, &err) < 0) {
        rpc_fail(call, 404, "%s", err.text);
        return;
    }
    reply->id = state_active_root_key(snap)->kek_id;
    if (keyring_get_kek(s->keys, &reply->id, secret))
        reply->key = str_n(arena_memdup(call->arena, secret, KEY_SIZE), KEY_SIZE);
    OPENSSL_cleanse(secret, sizeof(secret));
    if (reply->key.p)
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

static void handle_import(void *impl, struct rpc_call *call)
{
    const struct kek_args *args = call->args;
    if (args->key.n != KEY_SIZE)
        rpc_fail(call, 400, "a key-encryption key is 32 bytes in base64, 44 characters");
    else
        server_import_kek(impl, call, (const uint8_t *)args->key.p);
}

/* A server calls this before it restores a snapshot. */
static void handle_find_kek(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct key_delete_args *args = call->args;
    if (!keyring_get_kek(s->keys, &args->id, NULL))
        rpc_fail(call, 404, "there is no key-encryption key %s", UUID_Z(&args->id));
    else if (rpc_reply(call))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

#define READ(FN)                                                                                   \
    static void handle_##FN(void *impl, struct rpc_call *call)                                     \
    {                                                                                              \
        server_read(impl, call, FN);                                                               \
    }
READ(read_public)
READ(read_list)

static const struct rpc_method methods[] = {
    {"Keyring.ListPublic", &empty_args_schema, &public_keys_reply_schema, RPC_READ, CAP_NONE,
     handle_read_public, ON(CLUSTER)},
    {"Keyring.List", &empty_args_schema, &root_keys_reply_schema, RPC_READ, CAP_KEYRING_READ,
     handle_read_list, ON(CLUSTER)},
    {"Keyring.Rotate", &key_rotate_args_schema, &root_key_reply_schema, RPC_WRITE,
     CAP_KEYRING_ROTATE, handle_rotate, ON(CLUSTER)},
    {"Keyring.Delete", &key_delete_args_schema, &index_reply_schema, RPC_WRITE, CAP_KEYRING_DELETE,
     handle_delete, ON(CLUSTER)},
    {"Keyring.FindOuter", &key_delete_args_schema, &empty_reply_schema, RPC_WRITE, CAP_SERVER,
     handle_find_kek, ON(CLUSTER)},
    /* The export changes nothing, but must be restricted like a write. */
    {"Keyring.ExportOuter", &empty_args_schema, &kek_reply_schema, RPC_WRITE | RPC_SECRETS,
     CAP_MANAGEMENT, handle_export, ON(CLUSTER)},
    {"Keyring.ImportOuter", &kek_args_schema, &empty_reply_schema, RPC_WRITE, CAP_MANAGEMENT,
     handle_import, ON(CLUSTER)},
};
const struct rpc_endpoint keyring_endpoint = {methods, ARRAY_LEN(methods)};
