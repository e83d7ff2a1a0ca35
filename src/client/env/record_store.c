// SPDX-License-Identifier: Apache-2.0
#include "client/env/record_store.h"

#include <errno.h>
#include <pthread.h>
#include <sys/stat.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/log.h"
#include "base/vec.h"
#include "client/env/records.h"

/* What nobody waits for may wait for more of its kind. */
#define LAZY_MS 100
#define RETRY_MS 1000
#define WRITING_MAX (16 << 20) /* Further records wait while this many bytes are being written. */

struct waiter {
    record_saved_cb cb;
    void *user;
};
struct waiters {
    struct waiter *items;
    size_t n, cap;
};

/* With neither bytes nor an encoder, the record is removed. */
struct content {
    struct buf *bytes;
    record_encode_cb encode;
    void *owner;
};

/* One allocation with a write under way or waiting. */
struct entry {
    struct record_store *store; /* NULL: the store is gone */
    struct list node, due_node;
    struct uuid id;
    const char *dir;
    struct buf next;         /* waits for the write under way */
    record_encode_cb encode; /* If it is set, it has yet to fill `next`. */
    void *owner;
    bool has_next, remove_next, sync_next;
    bool busy;     /* a write is under way */
    bool is_retry; /* Its only bytes are those of a write that has failed. */
    struct waiters next_waiters;
    uv_work_t work;
    pthread_mutex_t lock; /* held during the write */
    bool performed;       /* the queued work has nothing left to do */
    struct buf bytes;     /* being written */
    uint64_t hash;        /* of `bytes` */
    bool remove, sync;
    struct waiters waiters;
    int result;
    struct err err;
};

struct record_store {
    uv_loop_t *loop;
    uv_timer_t *lazy, *retry;
    char *dir;
    struct list entries;
    struct list due; /* These entries wait only for room. */
    size_t writing;  /* bytes */
    /* These are hashes of recently synced records, by the first byte of the ID, or 0. The end of an
     * allocation is often saved again unchanged after the end of its last task. */
    uint64_t synced[UINT8_MAX + 1];
};

static int make_dirs(const char *dir)
{
    char *path = strdup(dir);
    int r = path ? 0 : -ENOMEM;
    for (char *p = path ? path + 1 : NULL; r == 0 && p && (p = strchr(p, '/')); *p++ = '/') {
        *p = 0;
        if (mkdir(path, 0700) < 0 && errno != EEXIST)
            r = -errno;
    }
    if (r == 0 && mkdir(dir, 0700) < 0 && errno != EEXIST)
        r = -errno;
    free(path);
    return r;
}

int record_store_create(uv_loop_t *loop, const char *dir, struct record_store **ret,
                        struct err *err)
{
    int r = make_dirs(dir);
    if (r < 0)
        return err_errno(err, r, "cannot make %s", dir);
    struct record_store *s = calloc(1, sizeof(*s));
    if (!s || !(s->dir = strdup(dir)) || !(s->lazy = calloc(1, sizeof(*s->lazy))) ||
        !(s->retry = calloc(1, sizeof(*s->retry)))) {
        if (s) {
            free(s->dir);
            free(s->lazy);
        }
        free(s);
        return -ENOMEM;
    }
    s->loop = loop;
    uv_timer_init(loop, s->lazy);
    uv_timer_init(loop, s->retry);
    uv_unref((uv_handle_t *)s->retry); /* A full disk must not keep the agent from ending. */
    s->lazy->data = s->retry->data = s;
    list_init(&s->entries);
    list_init(&s->due);
    *ret = s;
    return 0;
}

static void entry_free(struct entry *e)
{
    list_del(&e->node);
    buf_free(&e->next);
    buf_free(&e->bytes);
    vec_free(&e->next_waiters);
    vec_free(&e->waiters);
    pthread_mutex_destroy(&e->lock);
    free(e);
}

static void perform(struct entry *e)
{
    if (e->remove)
        e->result = records_remove(e->dir, &e->id, &e->err);
    else if (e->bytes.failed)
        e->result = err_errno(&e->err, -ENOMEM, "record %s", UUID_Z(&e->id));
    else
        e->result = records_write(e->dir, &e->id, buf_str(&e->bytes), e->sync, &e->err);
}

/* Runs on the pool. record_store_free() calls it too, and whichever comes first does the write. */
static void on_work(uv_work_t *w)
{
    struct entry *e = container_of(w, struct entry, work);
    pthread_mutex_lock(&e->lock);
    if (!e->performed)
        perform(e);
    e->performed = true;
    pthread_mutex_unlock(&e->lock);
}

static void log_failure(const struct entry *e)
{
    if (e->result < 0 && !e->is_retry)
        log_error("client", "%s", e->err.text);
}

static void encode_next(struct entry *e)
{
    if (e->encode)
        e->encode(e->owner, &e->next);
    e->encode = NULL;
}

static void take_next(struct entry *e)
{
    encode_next(e);
    buf_free(&e->bytes);
    vec_free(&e->waiters);
    e->bytes = e->next;
    e->waiters = e->next_waiters;
    e->remove = e->remove_next;
    e->sync = e->sync_next;
    e->next = (struct buf){0};
    memset(&e->next_waiters, 0, sizeof(e->next_waiters));
    e->has_next = e->remove_next = e->sync_next = false;
}

static void on_done(uv_work_t *w, int status);

static int begin(struct entry *e)
{
    list_del(&e->due_node);
    take_next(e);
    e->store->writing += e->bytes.n;
    e->busy = true;
    e->hash = hash_bytes(e->bytes.p, e->bytes.n, hash_bytes(e->id.b, sizeof(e->id.b), 0)) | 1;
    e->performed = !e->remove && !e->bytes.failed && e->store->synced[e->id.b[0]] == e->hash;
    e->result = 0;
    return uv_queue_work(e->store->loop, &e->work, on_work, on_done);
}

static int begin_if_room(struct entry *e)
{
    struct record_store *s = e->store;
    if (s->writing < WRITING_MAX && list_empty(&s->due))
        return begin(e);
    if (list_empty(&e->due_node))
        list_add_tail(&s->due, &e->due_node);
    return 0;
}

static void begin_due(struct record_store *s, size_t writing_max)
{
    while (s->writing < writing_max && !list_empty(&s->due)) {
        struct entry *e = list_item(s->due.next, struct entry, due_node);
        if (begin(e) < 0)
            entry_free(e);
    }
}

static bool is_urgent(const struct entry *e)
{
    return e->remove_next || e->next_waiters.n > 0;
}

static void on_lazy(uv_timer_t *t)
{
    struct record_store *s = t->data;
    list_for_each_safe (it, &s->entries) {
        struct entry *e = list_item(it, struct entry, node);
        if (!e->busy && begin_if_room(e) < 0)
            entry_free(e);
    }
}

static int begin_or_wait(struct entry *e)
{
    uv_timer_t *lazy = e->store->lazy;
    if (is_urgent(e))
        return begin_if_room(e);
    return uv_is_active((uv_handle_t *)lazy) ? 0 : uv_timer_start(lazy, on_lazy, LAZY_MS, 0);
}

/* The next agent would take an outdated record for the truth. */
static void retry_later(struct entry *e)
{
    e->next = e->bytes;
    e->bytes = (struct buf){0};
    e->sync_next = e->sync;
    e->has_next = e->is_retry = true;
    if (!uv_is_active((uv_handle_t *)e->store->retry))
        uv_timer_start(e->store->retry, on_lazy, RETRY_MS, 0);
}

static void on_done(uv_work_t *w, int status unused_arg)
{
    struct entry *e = container_of(w, struct entry, work);
    if (!e->store) {
        entry_free(e);
        return;
    }
    log_failure(e);
    struct waiters waiters = e->waiters;
    memset(&e->waiters, 0, sizeof(e->waiters));
    int result = e->result;
    e->store->synced[e->id.b[0]] = result == 0 && e->sync && !e->remove ? e->hash : 0;
    e->busy = false;
    e->store->writing -= e->bytes.n;
    const bool retries = result < 0 && !e->has_next && !e->remove && !e->bytes.failed;
    if (retries)
        retry_later(e);
    buf_free(&e->bytes);
    begin_due(e->store, WRITING_MAX);
    if (!retries && (!e->has_next || begin_or_wait(e) < 0))
        entry_free(e);
    for (size_t i = 0; i < waiters.n; i++)
        if (waiters.items[i].cb)
            waiters.items[i].cb(waiters.items[i].user, result);
    vec_free(&waiters);
}

static struct entry *find(struct record_store *s, const struct uuid *id)
{
    list_for_each (it, &s->entries) {
        struct entry *e = list_item(it, struct entry, node);
        if (uuid_eq(&e->id, id))
            return e;
    }
    return NULL;
}

bool record_store_is_behind(struct record_store *s, const struct uuid *alloc)
{
    const struct entry *e = find(s, alloc);
    return e && !e->is_retry;
}

static int put(struct record_store *s, const struct uuid *id, struct content c, bool sync,
               record_saved_cb cb, void *user)
{
    struct entry *e = find(s, id);
    bool fresh = !e;
    if (fresh) {
        e = calloc(1, sizeof(*e));
        if (!e)
            return -ENOMEM;
        e->store = s;
        e->id = *id;
        e->dir = s->dir;
        list_init(&e->due_node);
        pthread_mutex_init(&e->lock, NULL);
        list_add_tail(&s->entries, &e->node);
    }
    int r = cb ? vec_push(&e->next_waiters, ((struct waiter){cb, user})) : 0;
    if (r == 0) {
        buf_free(&e->next);
        if (c.bytes) {
            e->next = *c.bytes;
            *c.bytes = (struct buf){0};
        }
        e->encode = c.encode;
        e->owner = c.owner;
        e->remove_next = !c.bytes && !c.encode;
        e->has_next = true;
        e->is_retry = false;
        e->sync_next |= sync;
        r = e->busy ? 0 : begin_or_wait(e);
    }
    if (r < 0 && fresh)
        entry_free(e);
    return r;
}

int record_store_save(struct record_store *s, const struct uuid *alloc, struct buf *bytes,
                      bool sync, record_saved_cb cb, void *user)
{
    return bytes->failed ? -ENOMEM
                         : put(s, alloc, (struct content){.bytes = bytes}, sync, cb, user);
}

int record_store_save_latest(struct record_store *s, const struct uuid *alloc,
                             record_encode_cb encode, void *owner, bool sync, record_saved_cb cb,
                             void *user)
{
    return put(s, alloc, (struct content){.encode = encode, .owner = owner}, sync, cb, user);
}

int record_store_remove(struct record_store *s, const struct uuid *alloc)
{
    return put(s, alloc, (struct content){0}, false, NULL, NULL);
}

static void cancel_in(struct waiters *w, void *user)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->items[i].user == user)
            w->items[i].cb = NULL;
}

void record_store_cancel(struct record_store *s, void *user)
{
    list_for_each (it, &s->entries) {
        struct entry *e = list_item(it, struct entry, node);
        if (e->owner == user)
            encode_next(e);
        cancel_in(&e->waiters, user);
        cancel_in(&e->next_waiters, user);
    }
}

static void free_timer(uv_handle_t *h)
{
    free(h);
}

/* Completes the entry's writes on this thread, and leaves the entry for on_done() to free. */
static void finish_and_detach(struct entry *e)
{
    on_work(&e->work);
    log_failure(e);
    if (e->has_next) {
        take_next(e);
        perform(e);
        log_failure(e);
    }
    list_del(&e->node);
    e->store = NULL;
}

/* This must not run the loop: the owner is half freed, and its timers and requests would run. */
struct record_store *record_store_free(struct record_store *s)
{
    if (!s)
        return NULL;
    on_lazy(s->lazy);
    begin_due(s, SIZE_MAX); /* Afterwards every entry has work in the pool. */
    list_for_each_safe (it, &s->entries)
        finish_and_detach(list_item(it, struct entry, node));
    uv_close((uv_handle_t *)s->lazy, free_timer);
    uv_close((uv_handle_t *)s->retry, free_timer);
    free(s->dir);
    free(s);
    return NULL;
}
