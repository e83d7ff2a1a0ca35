// SPDX-License-Identifier: Apache-2.0
/* Defines the /.well-known routes, with which third parties verify workload identities. */
#include <errno.h>

#include "http/endpoints.h"
#include "jwt/jwt.h"
#include "rpc/messages_identity.h"
#include "rpc/messages_keyring.h"

static int add_key(struct jwt_keys *l, const struct public_key *k)
{
    struct jwt_key *key;
    int r = jwt_key_from_public(k->key, k->algorithm, UUID_Z(&k->id), &key, NULL);
    if (r < 0) /* Skips a key type that only other servers support. */
        return r == -ENOMEM ? r : 0;
    r = vec_push(l, key);
    if (r < 0)
        jwt_key_unref(key);
    return r;
}

/* A JSON Web Key Set. */
static void print_keys(struct json_writer *w, const void *reply)
{
    const struct public_keys_reply *r = reply;
    cleanup_jwt_keys struct jwt_keys keys = {0};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf text = {0};
    struct val set;
    int code = a ? 0 : -ENOMEM;
    OBJS_FOR (const struct public_key, k, r->keys)
        code = code == 0 ? add_key(&keys, k) : code;
    if (code == 0)
        code = jwt_keys_write(&keys, &text);
    if (code == 0 && val_from_json(a, buf_str(&text), &set, NULL) == 0)
        jw_val(w, set);
    else
        w->out->failed = true;
}

static void print_texts(struct json_writer *w, const char *key, const struct strs *l)
{
    jw_key(w, key);
    jw_arr_begin(w);
    for (size_t i = 0; i < l->n; i++)
        jw_str(w, l->items[i]);
    jw_arr_end(w);
}

static void print_discovery(struct json_writer *w, const void *reply)
{
    const struct oidc_discovery *d = ((const struct keyring_config_reply *)reply)->discovery;
    jw_obj_begin(w);
    jw_key(w, "issuer");
    jw_str(w, d->issuer);
    jw_key(w, "jwks_uri");
    jw_str(w, d->jwks);
    print_texts(w, "id_token_signing_alg_values_supported", &d->algorithms);
    print_texts(w, "response_types_supported", &d->response_types);
    print_texts(w, "subject_types_supported", &d->subjects);
    jw_obj_end(w);
}

const struct http_route http_keyring_routes[] = {
    {HTTP_GET, "/.well-known/jwks.json", "Keyring.ListPublic", .print = print_keys},
    {HTTP_GET, "/.well-known/openid-configuration", "Keyring.GetConfig", .show = "OIDCDiscovery",
     .missing = "OIDC Discovery endpoint disabled", .print = print_discovery},
    {0},
};
