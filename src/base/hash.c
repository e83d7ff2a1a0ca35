// SPDX-License-Identifier: Apache-2.0
#include "base/hash.h"

#include <errno.h>

#include "base/uuid.h"
#include "base/zalloc.h"

static uint64_t rotl(uint64_t x, int r)
{
    return x << r | x >> (64 - r);
}

static uint64_t load64(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, 8);
    return v;
}

static uint64_t mix(uint64_t h, uint64_t v)
{
    return rotl(h ^ (rotl(v * 0xc2b2ae3d27d4eb4f, 31) * 0x9e3779b185ebca87), 27) *
               0x9e3779b185ebca87 +
           0x85ebca77c2b2ae63;
}

uint64_t hash_bytes(const void *data, size_t n, uint64_t seed)
{
    const uint8_t *p = data;
    uint64_t h = seed + 0x27d4eb2f165667c5 + n;
    for (; n >= 8; p += 8, n -= 8)
        h = mix(h, load64(p));
    uint64_t tail = 0;
    for (size_t i = 0; i < n; i++)
        tail = tail << 8 | p[i];
    h = mix(h, tail);
    h = (h ^ (h >> 33)) * 0xc2b2ae3d27d4eb4f;
    h = (h ^ (h >> 29)) * 0x165667b19e3779f9;
    return h ^ (h >> 32);
}

static uint32_t crc_table[256];

__attribute__((constructor)) static void crc_init(void)
{
    for (uint32_t i = 0; i < 256; i++) {
        uint32_t c = i;
        for (int k = 0; k < 8; k++)
            c = c & 1 ? c >> 1 ^ 0x82f63b78 : c >> 1;
        crc_table[i] = c;
    }
}

static uint32_t crc_soft(uint32_t c, const uint8_t *p, size_t n)
{
    while (n--)
        c = crc_table[(c ^ *p++) & 0xff] ^ c >> 8;
    return c;
}

#ifdef __x86_64__
__attribute__((target("sse4.2"))) static uint32_t crc_hard(uint32_t c, const uint8_t *p, size_t n)
{
    uint64_t c64 = c;
    for (; n >= 8; p += 8, n -= 8)
        c64 = __builtin_ia32_crc32di(c64, load64(p));
    c = (uint32_t)c64;
    while (n--)
        c = __builtin_ia32_crc32qi(c, *p++);
    return c;
}
#endif

uint32_t crc32c(uint32_t crc, const void *p, size_t n)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("sse4.2"))
        return ~crc_hard(~crc, p, n);
#endif
    return ~crc_soft(~crc, p, n);
}

void map_free(struct map *m)
{
    if (!m)
        return;
    free(m->slots);
    *m = (struct map){0};
}

static void sip_round(uint64_t v[4])
{
    v[0] += v[1];
    v[2] += v[3];
    v[1] = rotl(v[1], 13) ^ v[0];
    v[3] = rotl(v[3], 16) ^ v[2];
    v[0] = rotl(v[0], 32) + v[3];
    v[2] += v[1];
    v[1] = rotl(v[1], 17) ^ v[2];
    v[3] = rotl(v[3], 21) ^ v[0];
    v[2] = rotl(v[2], 32);
}

static void sip_absorb(uint64_t v[4], uint64_t word)
{
    v[3] ^= word;
    sip_round(v);
    v[0] ^= word;
}

/* SipHash-1-3. Unlike hash_bytes(), it has no collisions that can be found without the secret. */
static uint64_t keyed_hash(struct str key, uint64_t secret)
{
    uint64_t v[4] = {secret ^ 0x736f6d6570736575, ~secret ^ 0x646f72616e646f6d,
                     secret ^ 0x6c7967656e657261, ~secret ^ 0x7465646279746573};
    const uint8_t *p = (const uint8_t *)key.p;
    uint64_t last = (uint64_t)key.n << 56;
    size_t n = key.n;
    for (; n >= 8; p += 8, n -= 8)
        sip_absorb(v, load64(p));
    for (size_t i = 0; i < n; i++)
        last |= (uint64_t)p[i] << 8 * i;
    sip_absorb(v, last);
    v[2] ^= 0xff;
    for (int i = 0; i < 3; i++)
        sip_round(v);
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

static size_t home_of(const struct map *m, struct str key)
{
    return m->secret ? keyed_hash(key, m->secret) : hash_bytes(key.p, key.n, 0);
}

/* The key's slot, or the first slot where it may be put. */
static struct map_slot *find(const struct map *m, struct str key, size_t home)
{
    struct map_slot *hole = NULL;
    for (size_t i = home;; i++) {
        struct map_slot *s = &m->slots[i & (m->cap - 1)];
        if (!s->value && !s->key.p)
            return hole ? hole : s;
        if (!s->value)
            hole = hole ? hole : s;
        else if (str_eq(s->key, key))
            return s;
    }
}

void *map_get(const struct map *m, struct str key)
{
    return m->cap ? find(m, key, home_of(m, key))->value : NULL;
}

static int rebuild(struct map *m, uint64_t secret)
{
    struct map bigger = {.cap = MAX((size_t)16, m->n * 2), .secret = secret};
    while (bigger.cap & (bigger.cap - 1))
        bigger.cap += bigger.cap & -bigger.cap;
    bigger.slots = zalloc(bigger.cap * sizeof(*bigger.slots));
    if (!bigger.slots)
        return -ENOMEM;
    for (size_t i = 0; i < m->cap; i++)
        if (m->slots[i].value)
            *find(&bigger, m->slots[i].key, home_of(&bigger, m->slots[i].key)) = m->slots[i];
    bigger.n = bigger.used = m->n;
    free(m->slots);
    *m = bigger;
    return 0;
}

/* Chance does not put a key this far from its home slot; keys that were chosen to collide do. */
enum { DISPLACEMENT_MAX = 512 };

/* If memory is short the map stays as it is, and the next insertion tries again. */
static void switch_to_keyed_hash(struct map *m)
{
    struct uuid random;
    uuid_random(&random);
    (void)rebuild(m, load64(random.b) | 1);
}

int map_put(struct map *m, struct str key, void *value, void **ret_old)
{
    assert(value);
    if (key.p == NULL)
        key.p = "";
    if (m->used * 4 >= m->cap * 3 && rebuild(m, m->secret) < 0)
        return -ENOMEM;
    size_t home = home_of(m, key);
    struct map_slot *s = find(m, key, home);
    if (ret_old)
        *ret_old = s->value;
    if (!s->value) {
        m->n++;
        m->used += !s->key.p;
    }
    *s = (struct map_slot){key, value};
    if (!m->secret && (((size_t)(s - m->slots) - home) & (m->cap - 1)) > DISPLACEMENT_MAX)
        switch_to_keyed_hash(m);
    return 0;
}

void *map_del(struct map *m, struct str key)
{
    if (!m->cap)
        return NULL;
    struct map_slot *s = find(m, key, home_of(m, key));
    void *old = s->value;
    if (old) {
        s->key = (struct str){"", 0};
        s->value = NULL;
        m->n--;
    }
    return old;
}

struct map_slot *map_next(const struct map *m, size_t *it)
{
    while (*it < m->cap) {
        struct map_slot *s = &m->slots[(*it)++];
        if (s->value)
            return s;
    }
    return NULL;
}

void *map_get_or_create_str(struct map *m, struct str key, size_t size)
{
    char *value = map_get(m, key);
    if (value || !(value = calloc(1, size + key.n + 1)))
        return value;
    if (map_put(m, str_n(memcpy(value + size, key.p, key.n), key.n), value, NULL) == 0)
        return value;
    free(value);
    return NULL;
}

void *map_get_or_create(struct map *m, const char *key, size_t size)
{
    return map_get_or_create_str(m, str_n(key, strlen(key)), size);
}

void map_free_with_values(struct map *m)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(m, &i));)
        free(slot->value);
    map_free(m);
}
