// SPDX-License-Identifier: Apache-2.0
/* Simulates the records and directories of allocations. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/plain_file.h"
#include "client/env/secrets.h"
#include "client/env/records.h"
#include "tests/sim/host/box.h"

#define LAZY_WRITE_DELAY (100 * NSEC_MSEC)

/* ---- client/env/record_store.c ---- */

struct write {
    struct list node; /* record_store.writes */
    struct record_store *store;
    struct env_timer *timer;
    nsec_t at;
    struct uuid alloc;
    struct buf bytes;
    record_encode_cb encode; /* If set, `bytes` has yet to be encoded. */
    void *owner;
    bool remove, sync, is_retry;
    record_saved_cb cb;
    void *user;
};

struct record_store {
    struct box *b;
    struct list writes; /* Each allocation's writes are ordered by time. */
};

static struct box_record *find_record(struct box *b, const struct uuid *alloc)
{
    for (size_t i = 0; i < b->records.n; i++)
        if (uuid_eq(&b->records.items[i].alloc, alloc))
            return &b->records.items[i];
    return NULL;
}

static void drop_record(struct box *b, struct box_record *r)
{
    buf_free(&r->written);
    buf_free(&r->durable);
    vec_swap_del(&b->records, (size_t)(r - b->records.items));
}

static void copy_buf(struct buf *to, const struct buf *from)
{
    buf_free(to);
    buf_add(to, from->p, from->n);
}

static void apply_write(struct box *b, struct write *w)
{
    struct box_record *r = find_record(b, &w->alloc);
    if (w->remove) {
        if (r)
            drop_record(b, r);
        return;
    }
    if (!r && vec_push(&b->records, (struct box_record){.alloc = w->alloc}) < 0)
        abort();
    r = find_record(b, &w->alloc);
    copy_buf(&r->written, &w->bytes);
    if (w->sync)
        copy_buf(&r->durable, &w->bytes);
}

bool box_record_has_missed_write(struct box *b, const struct uuid *alloc)
{
    const struct box_record *r = find_record(b, alloc);
    return r && r->has_missed_write;
}

static void drop_write(struct write *w)
{
    list_del(&w->node);
    buf_free(&w->bytes);
    free(w);
}

static void encode_now(struct write *w)
{
    if (w->encode)
        w->encode(w->owner, &w->bytes);
    w->encode = NULL;
}

static bool has_later_write(const struct write *w)
{
    list_for_each (it, &w->store->writes) {
        const struct write *other = list_item(it, struct write, node);
        if (other != w && uuid_eq(&other->alloc, &w->alloc))
            return true;
    }
    return false;
}

static void on_written(void *ctx)
{
    struct write *w = ctx;
    struct box *b = w->store->b;
    record_saved_cb cb = w->cb;
    void *user = w->user;
    bool refused = !w->remove && box_should_fail(b);
    encode_now(w);
    struct box_record *r = find_record(b, &w->alloc);
    if (!refused)
        apply_write(b, w);
    else if (r)
        r->has_missed_write = true;
    if (refused && !has_later_write(w)) {
        w->cb = NULL;
        w->is_retry = true;
        w->timer = box_later(b, NSEC_SEC, on_written, w);
    } else {
        drop_write(w);
    }
    box_enter(b);
    if (cb)
        cb(user, refused ? -ENOSPC : 0);
}

/* Returns a time after the allocation's pending writes. Drops those that nobody waits for. */
static nsec_t schedule_write(struct record_store *s, struct write *new)
{
    nsec_t now = s->b->world->mono(s->b->world),
           at = now + (new->cb ? box_latency(s->b) : LAZY_WRITE_DELAY);
    list_for_each_safe (it, &s->writes) {
        struct write *w = list_item(it, struct write, node);
        if (!uuid_eq(&w->alloc, &new->alloc))
            continue;
        if (w->cb || w->remove) {
            at = MAX(at, w->at + 1);
            continue;
        }
        new->sync |= w->sync;
        s->b->world->cancel(s->b->world, w->timer);
        drop_write(w);
    }
    return at;
}

static int queue_write(struct record_store *s, struct write new)
{
    struct write *w = malloc(sizeof(*w));
    nsec_t now = s->b->world->mono(s->b->world);
    if (s->b->ops->requested)
        s->b->ops->requested(s->b);
    new.store = s;
    new.at = schedule_write(s, &new);
    *w = new;
    list_init(&w->node);
    list_add_tail(&s->writes, &w->node);
    w->timer = box_later(s->b, new.at - now, on_written, w);
    return 0;
}

int record_store_save(struct record_store *s, const struct uuid *alloc, struct buf *bytes,
                      bool sync, record_saved_cb cb, void *user)
{
    struct buf taken = *bytes;
    *bytes = (struct buf){0};
    return queue_write(
        s, (struct write){.alloc = *alloc, .bytes = taken, .sync = sync, .cb = cb, .user = user});
}

/* A write with a callback is encoded at once, and any other when it is due. */
int record_store_save_latest(struct record_store *s, const struct uuid *alloc,
                             record_encode_cb encode, void *owner, bool sync, record_saved_cb cb,
                             void *user)
{
    struct write w = {
        .alloc = *alloc, .encode = encode, .owner = owner, .sync = sync, .cb = cb, .user = user};
    if (cb)
        encode_now(&w);
    return queue_write(s, w);
}

int record_store_remove(struct record_store *s, const struct uuid *alloc)
{
    return queue_write(s, (struct write){.alloc = *alloc, .remove = true});
}

bool record_store_is_behind(struct record_store *s, const struct uuid *alloc)
{
    list_for_each (it, &s->writes) {
        const struct write *w = list_item(it, struct write, node);
        if (uuid_eq(&w->alloc, alloc) && !w->is_retry)
            return true;
    }
    return false;
}

void record_store_cancel(struct record_store *s, void *user)
{
    list_for_each (it, &s->writes) {
        struct write *w = list_item(it, struct write, node);
        if (w->owner == user)
            encode_now(w);
        if (w->user == user)
            w->cb = NULL;
    }
}

int record_store_create(uv_loop_t *loop, const char *dir, struct record_store **ret,
                        struct err *err)
{
    struct record_store *s = calloc(1, sizeof(*s));
    s->b = box_current();
    list_init(&s->writes);
    *ret = s;
    return 0;
}

/* The agent was killed, so only the first few pending writes take effect. */
struct record_store *record_store_free(struct record_store *s)
{
    if (!s)
        return NULL;
    uint64_t done = box_random(s->b, 3);
    list_for_each_safe (it, &s->writes) {
        struct write *w = list_item(it, struct write, node);
        s->b->world->cancel(s->b->world, w->timer);
        if (done && done--)
            apply_write(s->b, w);
        drop_write(w);
    }
    free(s);
    return NULL;
}

/* ---- client/env/record_files.c ---- */

int records_load(const char *dir, records_load_cb cb, void *user, struct err *err)
{
    struct box *b = box_current();
    for (size_t i = 0; i < b->records.n; i++) {
        struct arena *a = arena_new(0);
        struct alloc_record *rec;
        int r = records_decode(a, buf_str(&b->records.items[i].written), &rec, err);
        if (r < 0) {
            arena_free(a);
            return r;
        }
        cb(user, a, rec);
    }
    return 0;
}

void box_remove_dir(struct box *b, const struct uuid *alloc)
{
    for (size_t i = 0; i < b->dirs.n; i++)
        if (uuid_eq(&b->dirs.items[i], alloc)) {
            vec_swap_del(&b->dirs, i);
            return;
        }
}

void box_forget_records(struct box *b, bool all)
{
    for (size_t i = b->records.n; i-- > 0;) {
        struct box_record *r = &b->records.items[i];
        if (!all && r->durable.n) {
            copy_buf(&r->written, &r->durable);
            continue;
        }
        box_remove_dir(b, &r->alloc);
        drop_record(b, r);
    }
}

/* ---- ephemeral disk data ---- */

static size_t find_data(const struct box *b, const struct uuid *alloc, bool staged)
{
    size_t i = 0;
    while (i < b->data.n &&
           !(uuid_eq(&b->data.items[i].alloc, alloc) && b->data.items[i].staged == staged))
        i++;
    return i;
}

uint64_t box_read_token(const struct box *b, const struct uuid *alloc, bool staged)
{
    const size_t i = find_data(b, alloc, staged);
    return i < b->data.n ? b->data.items[i].token : 0;
}

void box_write_token(struct box *b, const struct uuid *alloc, bool staged, uint64_t token)
{
    const struct box_data d = {*alloc, token, staged};
    const size_t i = find_data(b, alloc, staged);
    if (i < b->data.n)
        vec_swap_del(&b->data, i);
    if (token && vec_push(&b->data, d) < 0)
        abort();
}

bool box_parse_staging(const char *path, struct uuid *ret)
{
    const char *end = strstr(path, "/.nomad-moved-");
    return end && end - path > UUID_TEXT_LEN &&
           uuid_parse(str_n(end - UUID_TEXT_LEN, UUID_TEXT_LEN), ret) == 0;
}

/* Finds the allocation whose data the directory holds. */
static bool parse_dir(const struct alloc_dir *d, struct uuid *ret, bool *ret_aside)
{
    const char *name = strrchr(d->path, '/');
    *ret_aside = box_parse_staging(d->path, ret);
    return *ret_aside || (name && alloc_dir_parse_name(name + 1, ret) == 0);
}

/* ---- client/env/alloc_dir.c ---- */

int alloc_dir_parse_name(const char *name, struct uuid *ret)
{
    return strlen(name) == UUID_TEXT_LEN ? uuid_parse(str_of(name), ret) : -EINVAL;
}

int alloc_dir_of(const char *base, const char *run_dir, const struct uuid *alloc,
                 struct alloc_dir *ret)
{
    return asprintf(&ret->path, "%s/%s", base, UUID_Z(alloc)) < 0 ? -ENOMEM : 0;
}

void alloc_dir_free(struct alloc_dir *d)
{
    free(take_ptr(d->path));
}

static size_t find_dir_index(const struct alloc_dir *d)
{
    const struct box *b = box_current();
    struct uuid id = {0};
    size_t i = 0;
    const char *name = strrchr(d->path, '/');
    if (!name || alloc_dir_parse_name(name + 1, &id) < 0)
        return SIZE_MAX;
    while (i < b->dirs.n && !uuid_eq(&b->dirs.items[i], &id))
        i++;
    return i < b->dirs.n ? i : SIZE_MAX;
}

bool alloc_dir_exists(const struct alloc_dir *d)
{
    return find_dir_index(d) != SIZE_MAX;
}

static int fail_no_space(struct err *err, const char *what)
{
    return err_errno(err, -ENOSPC, "%s", what);
}

int alloc_dir_make(const struct alloc_dir *d, struct err *err)
{
    struct uuid id;
    if (box_should_fail(box_current()))
        return fail_no_space(err, "cannot make the directory of an allocation");
    if (find_dir_index(d) == SIZE_MAX &&
        alloc_dir_parse_name(strrchr(d->path, '/') + 1, &id) == 0 &&
        vec_push(&box_current()->dirs, id) < 0)
        abort();
    return 0;
}

int alloc_dir_make_task(const struct alloc_dir *d, const char *task, uid_t uid, gid_t gid,
                        struct err *err)
{
    if (find_dir_index(d) == SIZE_MAX)
        return err_errno(err, -ENOENT, "%s", d->path);
    return box_should_fail(box_current())
               ? fail_no_space(err, "cannot make the directory of a task")
               : 0;
}

int alloc_dir_close_task(const struct alloc_dir *d, const char *task, struct err *err)
{
    return 0;
}

int alloc_dir_check_task_name(const char *task, struct err *err)
{
    return 0;
}

int alloc_dir_open(const struct alloc_dir *d, const char *rel, int flags, mode_t mode,
                   struct err *err)
{
    return err_errno(err, -ENOENT, "%s", rel);
}

int alloc_dir_open_confined(const struct alloc_dir *d, const char *rel, int flags, struct err *err)
{
    return alloc_dir_open(d, rel, flags, 0, err);
}

int alloc_dir_open_in(const struct alloc_dir *d, const char *dir, const char *rel, int flags,
                      struct err *err)
{
    struct uuid id;
    bool staged;
    if (streq(rel, "data") && parse_dir(d, &id, &staged) &&
        box_read_token(box_current(), &id, staged))
        return open("/", flags | O_CLOEXEC); /* Any non-empty directory will do. */
    return err_errno(err, -ENOENT, "%s/%s", dir, rel);
}

int plain_file_open(int path_fd, struct stat *ret)
{
    return -EINVAL;
}

int alloc_dir_make_path(const struct alloc_dir *d, const char *rel, struct err *err)
{
    return 0;
}

int alloc_dir_open_or_make(const struct alloc_dir *d, const char *rel, struct err *err)
{
    return alloc_dir_open(d, rel, 0, 0, err);
}

int alloc_dir_move(const struct alloc_dir *from, const struct alloc_dir *to, const char *dir,
                   const char *name, struct err *err)
{
    struct box *b = box_current();
    struct uuid old, new;
    bool staged, unused;
    if (!streq(name, "data") || !parse_dir(from, &old, &staged) || !parse_dir(to, &new, &unused) ||
        !box_read_token(b, &old, staged) || box_read_token(b, &new, false))
        return 0;
    box_write_token(b, &new, false, box_read_token(b, &old, staged));
    box_write_token(b, &old, staged, 0);
    return 0;
}

int alloc_dir_destroy(const struct alloc_dir *d, struct err *err)
{
    size_t i = find_dir_index(d);
    struct uuid id;
    bool staged;
    if (parse_dir(d, &id, &staged))
        box_write_token(box_current(), &id, staged, 0);
    if (i != SIZE_MAX && box_should_fail(box_current()))
        return fail_no_space(err, "cannot remove the directory of an allocation");
    if (i != SIZE_MAX)
        vec_swap_del(&box_current()->dirs, i);
    return 0;
}

/* ---- client/env/secrets.c: all tasks use the node's tmpfs ---- */

bool secrets_tmpfs_mounted(const struct client_env *env)
{
    return true;
}

bool secrets_tmpfs_in_use(const struct client_env *env)
{
    return false;
}

void secrets_remove_mountpoint(const struct client_env *env)
{
}

int secrets_tmpfs_request(struct client_env *env, enum helper_verb verb, void *user,
                          void (*done)(struct client_env *env, struct helper_op *op))
{
    return -ENOTSUP;
}

int secrets_link(const struct alloc_dir *d, const char *task, const struct user_ids *user,
                 bool for_all, struct err *err)
{
    return box_should_fail(box_current()) ? fail_no_space(err, "cannot make the secrets of a task")
                                          : 0;
}

bool secrets_exist(const struct alloc_dir *d, const char *task)
{
    return false;
}

bool secrets_exceed(const struct alloc_dir *d, const char *task, int64_t mb, int64_t more_bytes)
{
    return false;
}

const char *secrets_base_dir(const struct alloc_dir *d, const char *rel)
{
    return d->path;
}

struct helper_directory *secrets_add(struct helper_op *op, const char *top, const char *task)
{
    return NULL;
}

bool secrets_can_be_mounted(const struct alloc_dir *dir, const char *task)
{
    return false;
}

bool secrets_are_mounted(const struct alloc_dir *dir, const char *task)
{
    return false;
}
