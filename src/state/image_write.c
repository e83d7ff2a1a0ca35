// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/hash.h"
#include "model/csi.h"
#include "model/diagnosis.h"
#include "model/job_wait.h"
#include "state/enrollment.h"
#include "state/image.h"
#include "state/tables.h"
#include "state/image_format.h"
#include "model/instance.h"
#include "state/instances.h"

enum { PIECE = 64 * 1024 };

struct writer {
    struct buf out, body;
    uint32_t crc;
    uint64_t records;
    state_sink_cb sink;
    void *arg;
    struct map lost_jobs; /* the versions written as IMAGE_JOB; the keys are in `keys` */
    struct arena *keys;
};

static int flush(struct writer *w, size_t least)
{
    if (w->out.failed || w->body.failed)
        return -ENOMEM;
    if (w->out.n < least || w->out.n == 0)
        return 0;
    w->crc = crc32c(w->crc, w->out.p, w->out.n);
    int r = w->sink(w->arg, w->out.p, w->out.n);
    buf_reset(&w->out);
    return r < 0 ? r : 0;
}

static struct buf *start(struct writer *w, int kind)
{
    buf_reset(&w->body);
    buf_addc(&w->body, (char)kind);
    return &w->body;
}

static int finish(struct writer *w)
{
    buf_add_varint(&w->out, w->body.n);
    buf_add(&w->out, w->body.p, w->body.n);
    w->records++;
    return flush(w, PIECE);
}

static int numbers(struct writer *w, int kind, size_t n, const uint64_t *v)
{
    struct buf *b = start(w, kind);
    for (size_t i = 0; i < n; i++)
        buf_add_varint(b, v[i]);
    return finish(w);
}

/* Returns 1 on the first call for a version of a job, 0 on later calls, or -ENOMEM. */
static int remember_lost_job(struct writer *w, const struct job *j)
{
    struct key version = key_of_version(j->ns, j->id, j->version);
    struct buf *key = &w->body;
    buf_reset(key);
    buf_add_varint(key, j->create_index);
    buf_add_str(key, key_str(&version));
    if (key->failed)
        return -ENOMEM;
    if (map_get(&w->lost_jobs, str_n(key->p, key->n)))
        return 0;
    char *copy = arena_memdup(w->keys, key->p, key->n);
    return !copy || map_put(&w->lost_jobs, str_n(copy, key->n), copy, NULL) < 0 ? -ENOMEM : 1;
}

/* Writes the allocation's job if the table of versions no longer has it.
 *
 * Four fields change during the life of a version. An allocation holds the record that was current
 * when it was placed, or when this server last read an image, so servers differ in these fields.
 * No decision depends on that copy of them, and fixed values make all servers' images equal. */
static int write_lost_job(struct writer *w, const struct snap *v, const struct allocation *a)
{
    const struct job *kept = state_get_job_version(v, a->ns, a->job_id, a->job->version);
    if (kept && kept->create_index == a->job->create_index)
        return 0;
    int r = remember_lost_job(w, a->job);
    if (r <= 0)
        return r;
    struct job j = *a->job;
    j.status = JOB_RUNNING;
    j.modify_index = j.job_modify_index;
    j.stable = false;
    j.tag = NULL;
    model_encode(&job_schema, &j, start(w, IMAGE_JOB));
    return finish(w);
}

static int write_object(struct writer *w, const struct snap *v, enum state_table t,
                        const struct obj *o)
{
    int r = t == TABLE_ALLOCS ? write_lost_job(w, v, state_data(o)) : 0;
    if (r < 0)
        return r;
    struct buf *b = start(w, IMAGE_OBJECT);
    buf_add_varint(b, t);
    buf_add_varint(b, o->index);
    model_encode(table_defs[t].schema, state_data(o), b);
    return finish(w);
}

static int write_keys(struct writer *w, const struct snap *v, enum state_table t, unsigned index)
{
    struct key_iter it;
    struct str key;
    uint64_t raft_index;
    int r = numbers(w, IMAGE_FLOOR, 3, (uint64_t[]){t, index, snap_floor(v, t, index)});
    snap_iter_keys(&it, v, t, index);
    while (r == 0 && key_iter_next(&it, &key, &raft_index)) {
        struct buf *b = start(w, IMAGE_KEY);
        buf_add_varint(b, t);
        buf_add_varint(b, index);
        buf_add_varint(b, raft_index);
        buf_add_str(b, key);
        r = finish(w);
    }
    return r;
}

static int write_table(struct writer *w, const struct snap *v, enum state_table t)
{
    struct trie_iter it;
    int r = numbers(w, IMAGE_TABLE, 2, (uint64_t[]){t, snap_table_index(v, t)});
    snap_iter(&it, v, t, str_of(""));
    for (struct obj *o; r == 0 && (o = trie_next(&it));)
        r = write_object(w, v, t, o);
    for (unsigned i = 0; r == 0 && i <= state_tables[t].n_indexes; i++)
        r = write_keys(w, v, t, i);
    return r;
}

static int write_end(struct writer *w)
{
    uint64_t records = w->records;
    int r = flush(w, 0);
    if (r < 0)
        return r;
    struct buf *b = start(w, IMAGE_END);
    buf_add_varint(b, records);
    buf_add_be32(b, w->crc);
    r = finish(w);
    return r < 0 ? r : flush(w, 0);
}

/* What is derived is counted again, and old servers know no others than the listed ones. A restore
 * changes all tables, also those whose numbers nobody uses. */
static bool is_written(const struct snap *v, size_t i)
{
    enum state_table t = image_table(i);
    const unsigned since = t >= TABLE_CSI_OWNERS         ? CSI_OWNER_FORMAT
                           : t >= TABLE_CSI_PLUGINS      ? CSI_FORMAT
                           : t >= TABLE_JOB_DEPENDENCIES ? JOB_WAIT_FORMAT
                           : t >= TABLE_CAUSE_RECORDS    ? DIAGNOSIS_FORMAT
                                                         : ENROLLMENT_FORMAT;
    if (t >= TABLE_CLUSTER_CA && snap_entry_version(v) < since && !snap_count(v, t))
        return false;
    return table_defs[t].schema && !table_defs[t].derived && !state_table_is_local_guess(v, t) &&
           (i < IMAGE_LISTED || snap_table_index(v, t));
}

int state_write(const struct snap *v, state_sink_cb sink, void *arg)
{
    struct writer w = {.sink = sink, .arg = arg, .keys = arena_new(0)};
    if (!w.keys)
        return -ENOMEM;
    buf_addz(&w.out, IMAGE_MAGIC);
    int r = numbers(
        &w, IMAGE_META, snap_entry_version(v) < INSTANCE_FORMAT ? 3 : 4,
        (uint64_t[]){snap_index(v), snap_restored(v), snap_entry_version(v), snap_stamp(v)});
    for (size_t i = 0; r == 0 && i < IMAGE_TABLES; i++)
        if (is_written(v, i))
            r = write_table(&w, v, image_table(i));
    if (r == 0)
        r = write_end(&w);
    buf_free(&w.out);
    buf_free(&w.body);
    map_free(&w.lost_jobs);
    arena_free(w.keys);
    return r;
}

uint64_t state_hash(const struct snap *v)
{
    cleanup_buf struct buf b = {0};
    uint64_t h = snap_index(v);
    for (size_t i = 0; i < IMAGE_TABLES; i++) {
        enum state_table t = image_table(i);
        struct trie_iter it;
        if (!table_defs[t].schema || table_defs[t].derived || state_table_is_local_guess(v, t) ||
            !snap_table_index(v, t)) /* a table of a later release changes nothing */
            continue;
        snap_iter(&it, v, t, str_of(""));
        for (struct obj *o; (o = trie_next(&it));) {
            buf_reset(&b);
            buf_add_varint(&b, o->index);
            model_encode(table_defs[t].schema, state_data(o), &b);
            h = hash_bytes(b.p, b.n, h);
        }
        h = hash_bytes((uint64_t[]){t, snap_table_index(v, t)}, 2 * sizeof(uint64_t), h);
    }
    must(b.failed ? -ENOMEM : 0, "hashing the state");
    return h;
}
