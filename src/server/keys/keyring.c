// SPDX-License-Identifier: Apache-2.0
#include "server/keys/keyring.h"

#include <errno.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <pthread.h>
#include <stdio.h>

#include "base/vec.h"
#include "server/keys/aead.h"

enum { CACHED_MAX = 64, MATERIAL_VERSION = 1 };

struct kek {
    struct uuid id;
    uint8_t secret[KEY_SIZE];
};
struct region_keys {
    bool rsa;
    pthread_mutex_t lock; /* Guards the following members. */
    VEC(struct kek) keks;
    struct uuid default_kek; /* The ID of one of `keks`, or zero. */
    VEC(struct ring_key *) cache;
};

/* --- the cache of decrypted root keys --- */

struct ring_key *ring_key_unref(struct ring_key *k)
{
    if (!k || atomic_fetch_sub(&k->refs, 1) != 1)
        return NULL;
    EVP_PKEY_free(k->ed25519);
    EVP_PKEY_free(k->rsa);
    OPENSSL_cleanse(k, sizeof(*k));
    free(k);
    return NULL;
}

static struct ring_key *find_cached_key(struct region_keys *r, const struct uuid *id)
{
    struct ring_key *found = NULL;
    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < r->cache.n && !found; i++)
        if (uuid_eq(&r->cache.items[i]->id, id))
            found = r->cache.items[i];
    if (found)
        atomic_fetch_add(&found->refs, 1);
    pthread_mutex_unlock(&r->lock);
    return found;
}

/* The cache takes its own reference. When it is full, the oldest key is evicted. */
static void cache_key(struct region_keys *r, struct ring_key *k)
{
    struct ring_key *old = NULL;
    pthread_mutex_lock(&r->lock);
    if (r->cache.n == CACHED_MAX) {
        old = r->cache.items[0];
        memmove(r->cache.items, r->cache.items + 1, --r->cache.n * sizeof(old));
    }
    if (vec_push(&r->cache, k) == 0)
        atomic_fetch_add(&k->refs, 1);
    pthread_mutex_unlock(&r->lock);
    ring_key_unref(old);
}

/* A root key's material is a version byte, the secret, and the length-prefixed private keys (PKCS
 * #8, DER). */

static void write_private_key(struct buf *b, EVP_PKEY *key)
{
    PKCS8_PRIV_KEY_INFO *info = key ? EVP_PKEY2PKCS8(key) : NULL;
    unsigned char *der = NULL;
    int n = info ? i2d_PKCS8_PRIV_KEY_INFO(info, &der) : 0;
    b->failed |= n < 0 || (key && !info);
    buf_add_be16(b, (uint16_t)MAX(n, 0));
    buf_add(b, der, (size_t)MAX(n, 0));
    OPENSSL_clear_free(der, (size_t)MAX(n, 0));
    PKCS8_PRIV_KEY_INFO_free(info);
}

static int read_private_key(struct reader *r, EVP_PKEY **ret)
{
    uint16_t n;
    struct str der;
    if (reader_be16(r, &n) < 0 || reader_bytes(r, n, &der) < 0)
        return -EBADMSG;
    const unsigned char *p = (const unsigned char *)der.p;
    *ret = n ? d2i_AutoPrivateKey(NULL, &p, n) : NULL;
    return !n || *ret ? 0 : -EBADMSG;
}

static struct ring_key *read_material(const struct root_key *root, struct str material)
{
    struct reader r = reader_of(material.p, material.n);
    struct ring_key *k = calloc(1, sizeof(*k));
    uint8_t version;
    struct str secret;
    if (!k)
        return NULL;
    atomic_init(&k->refs, 1);
    k->id = root->id;
    k->create_time = root->create_time;
    if (reader_u8(&r, &version) < 0 || version != MATERIAL_VERSION ||
        reader_bytes(&r, KEY_SIZE, &secret) < 0 || read_private_key(&r, &k->ed25519) < 0 ||
        read_private_key(&r, &k->rsa) < 0 || !k->ed25519)
        return ring_key_unref(k);
    memcpy(k->secret, secret.p, KEY_SIZE);
    return k;
}

static int generate_material(bool rsa, struct buf *out)
{
    uint8_t secret[KEY_SIZE];
    EVP_PKEY *ed25519 = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"),
             *old = rsa ? EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)2048) : NULL;
    bool ok = ed25519 && (old || !rsa) && RAND_bytes(secret, KEY_SIZE) == 1;
    buf_addc(out, MATERIAL_VERSION);
    buf_add(out, secret, KEY_SIZE);
    OPENSSL_cleanse(secret, sizeof(secret));
    if (ok) {
        write_private_key(out, ed25519);
        write_private_key(out, old);
    }
    EVP_PKEY_free(ed25519);
    EVP_PKEY_free(old);
    return ok && !out->failed ? 0 : -ENOMEM;
}

/* --- KEKs --- */

struct uuid kek_id_of(const uint8_t secret[KEY_SIZE])
{
    static const char aad[] = "nomad outer key";
    unsigned char digest[EVP_MAX_MD_SIZE], text[sizeof(aad) + KEY_SIZE];
    struct uuid id = {0};
    memcpy(text, aad, sizeof(aad));
    memcpy(text + sizeof(aad), secret, KEY_SIZE);
    if (EVP_Digest(text, sizeof(text), digest, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* Hashing is not expected to fail. */
    OPENSSL_cleanse(text, sizeof(text));
    memcpy(id.b, digest, sizeof(id.b));
    return id;
}

bool keyring_get_kek(struct region_keys *r, const struct uuid *id, uint8_t ret_secret[KEY_SIZE])
{
    bool found = false;
    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < r->keks.n && !found; i++) {
        found = uuid_eq(&r->keks.items[i].id, id);
        if (found && ret_secret)
            memcpy(ret_secret, r->keks.items[i].secret, KEY_SIZE);
    }
    pthread_mutex_unlock(&r->lock);
    return found;
}

int keyring_add_kek(struct region_keys *r, const uint8_t secret[KEY_SIZE])
{
    struct kek k = {.id = kek_id_of(secret)};
    int q = 0;
    memcpy(k.secret, secret, KEY_SIZE);
    bool known = keyring_get_kek(r, &k.id, NULL);
    pthread_mutex_lock(&r->lock);
    if (!known)
        q = vec_push(&r->keks, k);
    if (q == 0 && uuid_is_zero(&r->default_kek))
        r->default_kek = k.id;
    pthread_mutex_unlock(&r->lock);
    OPENSSL_cleanse(&k, sizeof(k));
    return q;
}

void keyring_set_default_kek(struct region_keys *r, const struct uuid *kek)
{
    pthread_mutex_lock(&r->lock);
    r->default_kek = *kek;
    pthread_mutex_unlock(&r->lock);
}

bool keyring_region_kek(struct region_keys *r, const struct snap *snap, struct uuid *ret)
{
    const struct root_key *active = state_active_root_key(snap);
    if (active && keyring_get_kek(r, &active->kek_id, NULL)) {
        *ret = active->kek_id;
        return true;
    }
    pthread_mutex_lock(&r->lock);
    *ret = r->default_kek;
    pthread_mutex_unlock(&r->lock);
    return !uuid_is_zero(ret);
}

int keyring_wrap(struct region_keys *r, struct arena *a, const struct uuid *kek, struct str aad,
                 struct str material, struct str *ret, struct err *err)
{
    uint8_t secret[KEY_SIZE];
    cleanup_buf struct buf b = {0};
    if (!keyring_get_kek(r, kek, secret))
        return err_set(err, -ENOKEY, "this server has no key-encryption key yet");
    int q = aead_encrypt(secret, aad, material, &b);
    OPENSSL_cleanse(secret, KEY_SIZE);
    const char *p = q == 0 ? arena_memdup(a, b.p, b.n) : NULL;
    if (!p)
        return err_set(err, -ENOMEM, "out of memory");
    *ret = str_n(p, b.n);
    return 0;
}

int keyring_unwrap(struct region_keys *r, const struct wrapped_key *k, struct buf *out,
                   struct err *err)
{
    uint8_t secret[KEY_SIZE];
    if (!k->sealed.n)
        return err_set(err, -ENOKEY,
                       "%s is from a redacted snapshot, so nothing can be decrypted with it",
                       k->name);
    if (!keyring_get_kek(r, &k->kek_id, secret))
        return err_set(
            err, -ENOKEY,
            "%s is encrypted with key-encryption key %s, which this server does not have: "
            "`nomad operator root keyring import` adds it",
            k->name, UUID_Z(&k->kek_id));
    int q = aead_decrypt(secret, k->aad, k->sealed, out);
    OPENSSL_cleanse(secret, KEY_SIZE);
    return q < 0 ? err_set(err, q, "%s cannot be decrypted: %s", k->name,
                           q == -ENOMEM ? "out of memory" : "it is damaged")
                 : 0;
}

/* --- root keys --- */

static int wrap_material(struct region_keys *r, struct arena *a, struct str material,
                         const struct uuid *kek, struct root_key *k, struct err *err)
{
    k->kek_id = *kek;
    return keyring_wrap(r, a, kek, uuid_key(&k->id), material, &k->sealed, err);
}

static int unwrap_material(struct region_keys *r, const struct root_key *k, struct buf *out,
                           struct err *err)
{
    char name[sizeof("root key ") + UUID_TEXT_LEN];
    snprintf(name, sizeof(name), "root key %s", UUID_Z(&k->id));
    const struct wrapped_key wrapped = {name, k->kek_id, uuid_key(&k->id), k->sealed};
    return keyring_unwrap(r, &wrapped, out, err);
}

int keyring_generate(struct region_keys *r, struct arena *a, const struct uuid *id,
                     const struct uuid *kek, struct root_key *ret, struct err *err)
{
    cleanup_secret struct buf material = {0};
    struct root_key k = {.id = *id, .algorithm = ROOT_KEY_ALGORITHM};
    int q = generate_material(r->rsa, &material);
    if (q < 0)
        return err_set(err, q, "making a key failed");
    if ((q = wrap_material(r, a, buf_str(&material), kek, &k, err)) == 0)
        *ret = k;
    return q;
}

static bool is_stray(struct region_keys *r, const struct root_key *active, const struct root_key *k)
{
    return !uuid_eq(&k->kek_id, &active->kek_id) && keyring_get_kek(r, &k->kek_id, NULL);
}

const struct root_key *keyring_find_stray(struct region_keys *r, const struct snap *snap)
{
    const struct root_key *k, *active = state_active_root_key(snap);
    struct state_iter it;
    if (!active || !keyring_get_kek(r, &active->kek_id, NULL))
        return NULL;
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)) && !is_stray(r, active, k))
        ;
    return k;
}

int keyring_rewrap(struct region_keys *r, const struct snap *snap, struct arena *a,
                   struct objs *ret)
{
    const struct root_key *k, *active = state_active_root_key(snap);
    struct state_iter it;
    int q = 0;
    if (!keyring_find_stray(r, snap))
        return 0;
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    while (q != -ENOMEM && (k = state_next(&it))) {
        cleanup_secret struct buf material = {0};
        struct err err;
        struct root_key *now;
        if (!is_stray(r, active, k) || (q = unwrap_material(r, k, &material, &err)) < 0)
            continue; /* A corrupt key is left unchanged. */
        now = arena_memdup(a, k, sizeof(*k));
        q = now ? wrap_material(r, a, buf_str(&material), &active->kek_id, now, &err) : -ENOMEM;
        if (q == 0)
            q = objs_add(a, ret, now);
    }
    return q == -ENOMEM ? q : 0;
}

static int get_key(struct region_keys *r, const struct root_key *root, struct ring_key **ret,
                   struct err *err)
{
    cleanup_secret struct buf material = {0};
    if ((*ret = find_cached_key(r, &root->id)))
        return 0;
    int q = unwrap_material(r, root, &material, err);
    if (q < 0)
        return q;
    struct ring_key *k = read_material(root, buf_str(&material));
    if (!k)
        return err_set(err, -EBADMSG, "root key %s is damaged", UUID_Z(&root->id));
    cache_key(r, k);
    *ret = k;
    return 0;
}

int keyring_active(struct region_keys *r, const struct snap *snap, struct ring_key **ret,
                   struct err *err)
{
    const struct root_key *k = state_active_root_key(snap);
    return k ? get_key(r, k, ret, err)
             : err_set(err, -ENOENT, "the region has no root key yet: its leader makes it");
}

int keyring_find(struct region_keys *r, const struct snap *snap, const struct uuid *id,
                 struct ring_key **ret, struct err *err)
{
    const struct root_key *k = state_get_root_key(snap, id);
    return k ? get_key(r, k, ret, err)
             : err_set(err, -ENOENT, "there is no root key %s", UUID_Z(id));
}

/* --- maps of strings --- */

static void add_text(struct buf *b, const char *z)
{
    buf_add_varint(b, strlen(nonull(z)));
    buf_addz(b, nonull(z));
}

int ring_key_encrypt(const struct ring_key *k, struct arena *a, struct str aad,
                     const struct smap *texts, struct str *ret)
{
    cleanup_secret struct buf text = {0};
    cleanup_buf struct buf out = {0};
    for (size_t i = 0; i < texts->n; i++) {
        add_text(&text, texts->items[i].key);
        add_text(&text, texts->items[i].value);
    }
    bool ok = !text.failed && aead_encrypt(k->secret, aad, buf_str(&text), &out) == 0;
    const char *p = ok ? arena_memdup(a, out.p, out.n) : NULL;
    if (p)
        *ret = str_n(p, out.n);
    return p ? 0 : -ENOMEM;
}

static int read_text(struct reader *r, struct arena *a, const char **ret)
{
    uint64_t n;
    struct str s;
    if (reader_varint(r, &n) < 0 || reader_bytes(r, n, &s) < 0)
        return -EBADMSG;
    *ret = arena_str(a, s);
    return *ret ? 0 : -ENOMEM;
}

int ring_key_decrypt(const struct ring_key *k, struct arena *a, struct str aad, struct str sealed,
                     struct smap *ret)
{
    cleanup_secret struct buf text = {0};
    int q = aead_decrypt(k->secret, aad, sealed, &text);
    struct reader r = reader_of(text.p, text.n);
    struct smap texts = {0};
    while (q == 0 && reader_left(&r)) {
        const char *key, *value;
        q = read_text(&r, a, &key);
        if (q == 0 && (q = read_text(&r, a, &value)) == 0)
            q = smap_push(a, &texts, key, value); /* They were encrypted in sorted order. */
    }
    if (q == 0)
        *ret = texts;
    return q;
}

/* --- variables --- */

/* Builds the associated data, which binds the ciphertext to the variable's namespace and path. */
static void variable_aad(struct buf *b, const struct variable *v)
{
    buf_add(b, v->ns, strlen(v->ns) + 1);
    buf_addz(b, v->path);
}

static int encrypt_items(const struct ring_key *k, struct arena *a, struct variable *v,
                         struct err *err)
{
    cleanup_buf struct buf name = {0};
    variable_aad(&name, v);
    if (name.failed || ring_key_encrypt(k, a, buf_str(&name), &v->items, &v->sealed) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    v->key_id = k->id;
    return 0;
}

int keyring_encrypt_variable(struct region_keys *r, const struct snap *snap, struct arena *a,
                             struct variable *v, struct err *err)
{
    cleanup_ring_key struct ring_key *k = NULL;
    int q = keyring_active(r, snap, &k, err);
    return q < 0 ? q : encrypt_items(k, a, v, err);
}

int keyring_encrypt_variable_with(struct region_keys *r, const struct snap *snap, struct arena *a,
                                  const struct uuid *key_id, struct variable *v, struct err *err)
{
    cleanup_ring_key struct ring_key *k = NULL;
    int q = keyring_find(r, snap, key_id, &k, err);
    return q < 0 ? q : encrypt_items(k, a, v, err);
}

int keyring_decrypt_variable(struct region_keys *r, const struct snap *snap, struct arena *a,
                             struct variable *v, struct err *err)
{
    cleanup_ring_key struct ring_key *k = NULL;
    cleanup_buf struct buf name = {0};
    if (!v->sealed.n)
        return 0; /* The variable has only a lock. */
    int q = keyring_find(r, snap, &v->key_id, &k, err);
    if (q < 0)
        return q;
    variable_aad(&name, v);
    q = name.failed ? -ENOMEM : ring_key_decrypt(k, a, buf_str(&name), v->sealed, &v->items);
    return q < 0 ? err_set(err, q, "variable %s cannot be decrypted: %s", v->path,
                           q == -ENOMEM ? "out of memory" : "it is damaged")
                 : 0;
}

/* --- lifecycle --- */

struct region_keys *keyring_new(bool rsa)
{
    struct region_keys *r = calloc(1, sizeof(*r));
    if (!r)
        return NULL;
    r->rsa = rsa;
    pthread_mutex_init(&r->lock, NULL);
    return r;
}

struct region_keys *keyring_free(struct region_keys *r)
{
    if (!r)
        return NULL;
    for (size_t i = 0; i < r->cache.n; i++)
        ring_key_unref(r->cache.items[i]);
    vec_free(&r->cache);
    if (r->keks.n)
        OPENSSL_cleanse(r->keks.items, r->keks.cap * sizeof(*r->keks.items));
    vec_free(&r->keks);
    pthread_mutex_destroy(&r->lock);
    free(r);
    return NULL;
}
