// SPDX-License-Identifier: Apache-2.0
#include "http/answers.h"

#include "acl/acl.h"
#include "base/hash.h"

void answer_unref(void *answer)
{
    struct kept_answer *a = answer;
    if (!a || __atomic_sub_fetch(&a->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    acl_unref(a->key.acl);
    buf_free(&a->plain);
    buf_free(&a->packed);
    free(a);
}

static struct kept_answer *answer_ref(struct kept_answer *a)
{
    __atomic_add_fetch(&a->refs, 1, __ATOMIC_RELAXED);
    return a;
}

static size_t bytes_of(const struct kept_answer *a)
{
    return a ? a->plain.cap + a->packed.n : 0;
}

static struct kept_answer **slot_of(struct answers *all, const struct answer_key *k)
{
    uint64_t who = hash_bytes(nonull(k->token), strlen(nonull(k->token)), k->coding);
    return &all->slots[hash_bytes(k->uri, strlen(k->uri), who) % ANSWERS_SLOTS];
}

static bool is_for(const struct kept_answer *a, const struct answer_key *k)
{
    return a && a->key.acl == k->acl && a->key.coding == k->coding && streq(a->key.uri, k->uri) &&
           streq(a->key.token, nonull(k->token));
}

/* Returns the one that was there. */
static struct kept_answer *replace(struct answers *all, struct kept_answer **slot,
                                   struct kept_answer *a)
{
    pthread_mutex_lock(&all->lock);
    struct kept_answer *old = *slot;
    all->bytes -= bytes_of(old);
    *slot = a && all->bytes + bytes_of(a) <= ANSWERS_BYTES ? answer_ref(a) : NULL;
    all->bytes += bytes_of(*slot);
    pthread_mutex_unlock(&all->lock);
    return old;
}

struct kept_answer *answers_find(struct answers *all, const struct answer_key *key,
                                 uint64_t version)
{
    struct kept_answer **slot = slot_of(all, key);
    pthread_mutex_lock(&all->lock);
    struct kept_answer *a =
        is_for(*slot, key) && (*slot)->version == version ? answer_ref(*slot) : NULL;
    pthread_mutex_unlock(&all->lock);
    return a;
}

static struct kept_answer *answer_new(const struct answer_key *key)
{
    size_t uri_n = strlen(key->uri) + 1, token_n = strlen(nonull(key->token)) + 1;
    struct kept_answer *a = malloc(sizeof(*a) + uri_n + token_n);
    if (!a)
        return NULL;
    char *texts = (char *)(a + 1);
    *a = (struct kept_answer){.refs = 1,
                              .key = {texts, texts + uri_n, acl_ref(key->acl), key->coding}};
    memcpy(texts, key->uri, uri_n);
    memcpy(texts + uri_n, nonull(key->token), token_n);
    return a;
}

struct kept_answer *answers_begin(struct answers *all, const struct answer_key *key,
                                  uint64_t version)
{
    struct kept_answer *a = replace(all, slot_of(all, key), NULL);
    if (!is_for(a, key) || __atomic_load_n(&a->refs, __ATOMIC_ACQUIRE) > 1) {
        answer_unref(a);
        a = answer_new(key);
    }
    if (!a)
        return NULL;
    a->version = version;
    buf_reset(&a->plain);
    buf_reset(&a->packed);
    return a;
}

void answers_keep(struct answers *all, struct kept_answer *a)
{
    answer_unref(replace(all, slot_of(all, &a->key), a));
}

void answers_clear(struct answers *all)
{
    for (size_t i = 0; i < ANSWERS_SLOTS; i++)
        answer_unref(replace(all, &all->slots[i], NULL));
}
