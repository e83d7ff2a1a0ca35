// SPDX-License-Identifier: Apache-2.0
#include "http/answers.h"

#include <microhttpd.h>

#include "acl/acl.h"
#include "base/hash.h"

static void drop_response(struct kept_answer *a)
{
    if (a->response)
        MHD_destroy_response(a->response);
    a->response = NULL;
}

void answer_unref(struct kept_answer *a)
{
    if (!a || __atomic_sub_fetch(&a->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    drop_response(a);
    acl_unref(a->key.acl);
    buf_free(&a->plain);
    buf_free(&a->packed);
    rows_free(&a->rows);
    free(a);
}

static struct kept_answer *answer_ref(struct kept_answer *a)
{
    __atomic_add_fetch(&a->refs, 1, __ATOMIC_RELAXED);
    return a;
}

static size_t bytes_of(const struct kept_answer *a)
{
    return a ? a->plain.cap + a->packed.n + a->rows.items.cap : 0;
}

static bool is_for(const struct kept_answer *a, const struct answer_key *k)
{
    return a && a->key.acl == k->acl && a->key.coding == k->coding && streq(a->key.uri, k->uri) &&
           streq(a->key.token, nonull(k->token));
}

static uint64_t hash_of(const struct answer_key *k)
{
    uint64_t who = hash_bytes(nonull(k->token), strlen(nonull(k->token)), k->coding);
    return hash_bytes(k->uri, strlen(k->uri), who);
}

/* Returns the slot with this key, or else the candidate slot with the smallest response. The caller
 * holds the lock. */
static struct answer_slot *slot_of(struct answers *all, const struct answer_key *k)
{
    enum { CHOICES = 4 };
    uint64_t hash = hash_of(k);
    struct answer_slot *first = &all->slots[hash % (ANSWERS_SLOTS - CHOICES + 1)], *least = first;
    for (struct answer_slot *s = first; s < first + CHOICES; s++)
        if (s->hash == hash && is_for(s->answer, k))
            return s;
    for (struct answer_slot *s = first; s < first + CHOICES; s++)
        if (bytes_of(s->answer) < bytes_of(least->answer))
            least = s;
    return least;
}

/* The caller holds the lock. */
static void forget(struct answers *all, struct answer_slot *slot)
{
    all->bytes -= bytes_of(slot->answer);
    answer_unref(take_ptr(slot->answer));
}

struct kept_answer *answers_find(struct answers *all, const struct answer_key *key)
{
    pthread_mutex_lock(&all->lock);
    struct answer_slot *slot = slot_of(all, key);
    struct kept_answer *a = is_for(slot->answer, key) ? answer_ref(slot->answer) : NULL;
    if (a)
        slot->asked = all->sweeps;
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
                                  struct kept_answer *old)
{
    pthread_mutex_lock(&all->lock);
    struct answer_slot *slot = slot_of(all, key);
    bool is_free = old && slot->answer == old && __atomic_load_n(&old->refs, __ATOMIC_ACQUIRE) == 2;
    if (is_free)
        forget(all, slot);
    pthread_mutex_unlock(&all->lock);
    if (is_free)
        drop_response(old);
    return is_free ? answer_ref(old) : answer_new(key);
}

static struct answer_slot *least_asked(struct answers *all)
{
    struct answer_slot *least = NULL;
    for (struct answer_slot *s = all->slots; s < all->slots + ANSWERS_SLOTS; s++)
        if (s->answer && (!least || s->asked < least->asked))
            least = s;
    return least;
}

void answers_keep(struct answers *all, struct kept_answer *a)
{
    pthread_mutex_lock(&all->lock);
    struct answer_slot *slot = slot_of(all, &a->key);
    if (!is_for(slot->answer, &a->key) || slot->answer->version < a->version)
        forget(all, slot);
    if (!slot->answer && bytes_of(a) <= ANSWERS_BYTES) {
        while (all->bytes + bytes_of(a) > ANSWERS_BYTES)
            forget(all, least_asked(all));
        *slot = (struct answer_slot){answer_ref(a), hash_of(&a->key), all->sweeps};
        all->bytes += bytes_of(a);
    }
    pthread_mutex_unlock(&all->lock);
}

static void forget_before(struct answers *all, uint64_t sweeps)
{
    for (struct answer_slot *s = all->slots; s < all->slots + ANSWERS_SLOTS; s++)
        if (s->asked < sweeps)
            forget(all, s);
}

void answers_sweep(struct answers *all)
{
    pthread_mutex_lock(&all->lock);
    if (++all->sweeps > ANSWERS_SWEEPS)
        forget_before(all, all->sweeps - ANSWERS_SWEEPS);
    pthread_mutex_unlock(&all->lock);
}

void answers_clear(struct answers *all)
{
    pthread_mutex_lock(&all->lock);
    forget_before(all, UINT64_MAX);
    pthread_mutex_unlock(&all->lock);
}
