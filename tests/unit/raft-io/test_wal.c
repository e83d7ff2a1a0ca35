// SPDX-License-Identifier: Apache-2.0
/* What the log makes of files that were cut, damaged or lost. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <inttypes.h>

#include "base/hash.h"
#include "base/log.h"
#include "raft-io/raft_host.h"
#include "raft-io/recover.h"
#include "raft-io/segment.h"
#include "raft-io/snapshot.h"
#include "raft-io/wal.h"
#include "tests/support/raft/memfs.h"

#define FIRST "/r/wal-0000000000000001"

struct rig {
    struct memfs m;
    struct wal *w;
    struct raft_boot boot;
    struct err err;
    uint64_t segment_bytes;
};

static int rig_open(struct rig *g)
{
    struct wal_options o = {.fs = &g->m.fs, .dir = "/r", .segment_bytes = g->segment_bytes};
    struct uuid id;
    g->err.text[0] = '\0';
    return wal_open(&o, &g->boot, &id, &g->w, &g->err);
}

static void rig_start(struct rig *g)
{
    *g = (struct rig){.segment_bytes = 65536};
    log_set_level(LOGL_ERROR);
    memfs_init(&g->m, 7);
    assert_int_equal(rig_open(g), 0);
}

static void rig_close(struct rig *g)
{
    g->w = wal_close(g->w);
    raft_boot_clear(&g->boot);
    memfs_exit(&g->m);
}

static void rig_end(struct rig *g)
{
    rig_close(g);
    memfs_free(&g->m);
}

static int put(struct rig *g, uint64_t index, uint64_t term, uint64_t truncate_from, size_t n)
{
    static char data[40000];
    memset(data, 'x', sizeof(data));
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_COMMAND, data, n);
    e->index = index;
    e->term = term;
    struct raft_persist p = {.hard = {.term = term},
                             .hard_changed = true,
                             .truncate_from = truncate_from,
                             .entries = &e,
                             .n_entries = 1};
    const struct raft_persist *one = &p;
    int r = wal_append(g->w, &one, 1, &g->err);
    raft_entry_unref(e);
    return r;
}

static void fill(struct rig *g, uint64_t from, uint64_t to, size_t n)
{
    for (uint64_t i = from; i <= to; i++)
        assert_int_equal(put(g, i, 1, 0, n), 0);
}

static void expect_refusal(struct rig *g, const char *file, const char *what)
{
    rig_close(g);
    assert_true(rig_open(g) < 0);
    if (!strstr(g->err.text, file) || !strstr(g->err.text, what))
        fail_msg("unclear: %s", g->err.text);
}

static void entries_and_hard_state_come_back(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 5, 100);
    assert_int_equal(put(&g, 4, 3, 4, 10), 0);
    rig_close(&g);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.n_entries, 4);
    assert_int_equal(g.boot.hard.term, 3);
    assert_int_equal(g.boot.entries[3]->term, 3);
    assert_int_equal(g.boot.entries[3]->n, 10);
    rig_end(&g);
}

/* ---- new blocks ---- */

static int (*plain_pwrite)(void *ctx, int fd, const void *p, size_t n, uint64_t at);
static uint64_t written_to;
static int grown; /* writes to where nothing had been written */

static int counting_pwrite(void *ctx, int fd, const void *p, size_t n, uint64_t at)
{
    grown += at + n > written_to;
    written_to = MAX(written_to, at + n);
    return plain_pwrite(ctx, fd, p, n, at);
}

static uint64_t commit_after_power_cut(struct rig *g)
{
    rig_close(g);
    memfs_power_cut(&g->m);
    assert_int_equal(rig_open(g), 0);
    return g->boot.commit;
}

static void a_stored_commit_index_counts_only_if_the_log_has_its_entry(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 5, 10);
    assert_int_equal(commit_after_power_cut(&g), 0);
    const struct {
        uint64_t index, term, expected;
    } cases[] = {{3, 1, 3}, {5, 1, 5}, {5, 2, 0}, {6, 1, 0}, {4, 1, 4}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_int_equal(wal_store_commit(g.w, cases[i].index, cases[i].term, &g.err), 0);
        assert_int_equal(commit_after_power_cut(&g), cases[i].expected);
    }
    size_t n;
    memfs_content(&g.m, "/r/COMMITTED", &n)[23] = 5; /* This is the index's last byte. */
    rig_close(&g);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.commit, 0);
    rig_end(&g);
}

static void only_a_full_disk_is_tolerated_when_the_commit_index_is_stored(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 2, 10);
    g.m.fault = MEMFS_ENOSPC;
    g.m.fault_at = g.m.ops + 1;
    assert_int_equal(wal_store_commit(g.w, 1, 1, &g.err), 0);
    assert_true(g.m.fault_hit);
    g.m.fault = MEMFS_EIO;
    g.m.fault_at = g.m.ops + 1;
    assert_int_equal(wal_store_commit(g.w, 2, 1, &g.err), -EIO);
    assert_non_null(strstr(g.err.text, "/r/COMMITTED"));
    rig_end(&g);
}

static void most_batches_meet_no_new_blocks(void **state)
{
    struct rig g;
    rig_start(&g);
    plain_pwrite = g.m.fs.pwrite;
    g.m.fs.pwrite = counting_pwrite;
    written_to = 0;
    grown = 0;
    fill(&g, 1, 50, 1000);
    assert_in_range(grown, 1, 2); /* the first one, and the zeros behind it */
    rig_close(&g);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.n_entries, 50);
    rig_end(&g);
}

static void an_unfinished_last_batch_is_cut_and_overwritten(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 2, 100);
    size_t n, at;
    rig_close(&g);
    uint8_t *p = memfs_content(&g.m, FIRST, &n);
    for (at = n; p[at - 1] == 0;)
        at--;
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(put(&g, 3, 1, 0, 20000), 0);
    rig_close(&g);
    /* Its first sectors never arrived, the later ones did. */
    p = memfs_content(&g.m, FIRST, &n);
    memset(p + at, 0, 512 + (512 - at % 512));
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.n_entries, 2);
    assert_int_equal(put(&g, 3, 1, 0, 10), 0);
    rig_close(&g);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.n_entries, 3);
    assert_int_equal(g.boot.entries[2]->n, 10);
    rig_end(&g);
}

static void a_damaged_last_batch_is_not_taken_for_an_unfinished_one(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 2, 1000);
    size_t n, at;
    uint8_t *p = memfs_content(&g.m, FIRST, &n);
    for (at = n; p[at - 1] == 0;)
        at--;
    p[at - 200] ^= 1;
    expect_refusal(&g, FIRST ": offset ", "checksum of batch 2");
    rig_end(&g);
}

static void damage_before_sound_batches_refuses_to_start(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 9, 1000);
    size_t n;
    uint8_t *p = memfs_content(&g.m, FIRST, &n);
    memset(p + WAL_HEADER + 1024, 0, 1024); /* a zero sector alone does not make it unfinished */
    expect_refusal(&g, FIRST ": offset ", "later ones are sound");
    rig_end(&g);
}

static void every_flipped_bit_is_noticed(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 3, 30);
    rig_close(&g);
    size_t n, end;
    uint8_t *p = memfs_content(&g.m, FIRST, &n);
    for (end = n; p[end - 1] == 0;)
        end--;
    for (size_t bit = WAL_HEADER * 8; bit < end * 8; bit++) {
        p = memfs_content(&g.m, FIRST, &n);
        p[bit / 8] ^= (uint8_t)(1u << bit % 8);
        if (rig_open(&g) == 0)
            fail_msg("bit %zu of byte %zu went unnoticed", bit % 8, bit / 8);
        rig_close(&g);
        p[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    rig_end(&g);
}

static void files_without_their_manifest_are_not_a_new_log(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 2, 10);
    assert_int_equal(g.m.fs.unlink(g.m.fs.ctx, "/r/MANIFEST"), 0);
    expect_refusal(&g, "/r", "MANIFEST is missing");
    rig_end(&g);
}

static void a_lost_segment_refuses_to_start(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 200, 1000);
    assert_int_equal(g.m.fs.unlink(g.m.fs.ctx, "/r/wal-0000000000000002"), 0);
    expect_refusal(&g, "wal-0000000000000002", "No such file");
    rig_end(&g);
}

static void write_snapshot(struct rig *g, uint64_t index, uint64_t term)
{
    struct raft_sink *s = NULL;
    struct raft_config c = {0};
    uint64_t bytes;
    assert_int_equal(raft_sink_open(&g->m.fs, "/r", index, term, &c, &s, &g->err), 0);
    for (int i = 0; i < 3; i++) {
        static char chunk[700000];
        assert_int_equal(raft_sink_write(s, chunk, sizeof(chunk)), 0);
    }
    assert_int_equal(raft_sink_finish(s, &bytes, &g->err), 0);
    raft_sink_free(s);
}

static void take(struct rig *g, uint64_t index, uint64_t log_index)
{
    write_snapshot(g, index, 1);
    assert_int_equal(wal_adopt_snapshot(g->w, index, 1, log_index, 1, &g->err), 0);
}

static bool exists(struct rig *g, const char *path)
{
    size_t n;
    return memfs_content(&g->m, path, &n) != NULL;
}

static void snapshots_free_segments_and_two_are_kept(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 300, 1000);
    for (uint64_t i = 1; i <= 3; i++)
        take(&g, i * 100, i * 100 - 5);
    assert_false(exists(&g, FIRST));
    assert_false(exists(&g, "/r/snap-0000000000000064-0000000000000001"));
    assert_true(exists(&g, "/r/snap-00000000000000c8-0000000000000001"));
    assert_true(exists(&g, "/r/snap-000000000000012c-0000000000000001"));
    rig_close(&g);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.log_index, 295);
    assert_int_equal(g.boot.snap_index, 300);
    assert_int_equal(g.boot.n_runs, 1);
    assert_int_equal(g.boot.runs[0].first, 296);
    assert_int_equal(g.boot.n_entries, 0);
    rig_end(&g);
}

#define LOG_MAX 4000
struct model { /* what the log should say */
    uint64_t rng, first, last, term;
    uint64_t terms[LOG_MAX];
    size_t sizes[LOG_MAX];
};

static uint64_t draw(struct model *m, uint64_t n)
{
    m->rng = m->rng * 6364136223846793005u + 1442695040888963407u;
    return (m->rng >> 33) % n;
}

/* Up to four steps' work in one batch: some entries, now and then in the place of others. */
static void write_group(struct rig *g, struct model *m)
{
    static char data[9000];
    struct raft_entry *entries[64];
    struct raft_persist p[4] = {0};
    const struct raft_persist *all[4];
    size_t n = 0, parts = 1 + draw(m, 4);
    for (size_t i = 0; i < parts; i++) {
        all[i] = &p[i];
        m->term += draw(m, 8) == 0;
        p[i] = (struct raft_persist){
            .hard = {.term = m->term}, .hard_changed = true, .entries = entries + n};
        if (draw(m, 4) == 0 && m->last > m->first) {
            m->last -= 1 + draw(m, MIN(m->last - m->first, (uint64_t)30));
            p[i].truncate_from = m->last + 1;
        }
        for (size_t k = draw(m, 16); k > 0 && m->last + 1 < LOG_MAX; k--) {
            size_t size = draw(m, 20) ? draw(m, 90) : draw(m, sizeof(data));
            struct raft_entry *e = raft_entry_new(RAFT_ENTRY_COMMAND, data, size);
            m->sizes[++m->last] = size;
            m->terms[m->last] = e->term = m->term;
            e->index = m->last;
            entries[n++] = e;
            p[i].n_entries++;
        }
    }
    assert_int_equal(wal_append(g->w, all, parts, &g->err), 0);
    while (n)
        raft_entry_unref(entries[--n]);
}

static void read_some(struct rig *g, struct model *m)
{
    uint64_t from = m->first + 1 + draw(m, m->last - m->first);
    size_t n, max = 1 + draw(m, 200), bytes = 0, max_bytes = draw(m, 20000);
    struct raft_entry **e;
    assert_int_equal(wal_read(g->w, from, max_bytes, max, &e, &n, &g->err), 0);
    assert_in_range(n, 1, max);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(e[i]->index, from + i);
        assert_int_equal(e[i]->term, m->terms[from + i]);
        assert_int_equal(e[i]->n, m->sizes[from + i]);
        bytes += e[i]->n;
        raft_entry_unref(e[i]);
    }
    assert_true(n == 1 || bytes <= max_bytes);
    bool all = from + n > m->last, full = n == max || bytes + m->sizes[from + n] > max_bytes;
    assert_true(all || full);
    free(e);
}

/* Another server's snapshot in the place of all of it. */
static void install(struct rig *g, struct model *m)
{
    m->first = m->last -= draw(m, m->last - m->first);
    write_snapshot(g, m->last, m->term);
    struct raft_path from = raft_snapshot_path("/r", m->last, m->term, RAFT_SNAPSHOT_WRITTEN);
    struct raft_path to = raft_snapshot_path("/r", m->last, m->term, RAFT_SNAPSHOT_FETCHED);
    assert_int_equal(g->m.fs.rename(&g->m, from.z, to.z), 0);
    assert_int_equal(wal_install_snapshot(g->w, m->last, m->term, &g->err), 0);
}

static void entries_are_read_back_while_the_log_grows(void **state)
{
    for (uint64_t seed = 1; seed < 12; seed++) {
        struct rig g;
        struct model m = {.rng = seed, .term = 1};
        struct raft_entry **e;
        size_t n;
        rig_start(&g);
        while (m.last < LOG_MAX - 70) {
            write_group(&g, &m);
            if (m.last > m.first)
                read_some(&g, &m);
            if (draw(&m, 80) == 0) {
                rig_close(&g);
                assert_int_equal(rig_open(&g), 0);
            }
            if (draw(&m, 80) == 0 && m.last > m.first + 50) {
                install(&g, &m);
            } else if (draw(&m, 80) == 0 && m.last > m.first + 50) {
                m.first += 40;
                take(&g, m.first, m.first);
                assert_int_equal(wal_read(g.w, m.last + 1, 1, 1, &e, &n, &g.err), -ENOENT);
            }
        }
        rig_end(&g);
    }
}

static ssize_t read_all(struct rig *g, uint64_t index)
{
    struct raft_source *s = NULL;
    struct raft_config c;
    char room[4096];
    ssize_t total = 0,
            n = raft_source_open(&g->m.fs, "/r", index, 1, RAFT_SNAPSHOT_KEPT, &c, &s, &g->err);
    while (n >= 0 && (n = raft_source_read(s, room, sizeof(room), &g->err)) > 0)
        total += n;
    raft_source_free(s);
    return n < 0 ? n : total;
}

static void a_damaged_or_short_snapshot_is_refused(void **state)
{
    struct rig g;
    size_t n;
    rig_start(&g);
    fill(&g, 1, 9, 10);
    take(&g, 9, 9);
    assert_int_equal(read_all(&g, 9), 2100000);
    uint8_t *p = memfs_content(&g.m, "/r/snap-0000000000000009-0000000000000001", &n);
    for (size_t at = 0; at < n; at += at < 100 || at > n - 100 ? 1 : 9973) {
        p[at] ^= 1;
        assert_true(read_all(&g, 9) < 0);
        assert_non_null(strstr(g.err.text, "/r/snap-0000000000000009-0000000000000001: offset"));
        p[at] ^= 1;
    }
    int fd = g.m.fs.open(&g.m, "/r/snap-0000000000000009-0000000000000001", O_RDWR);
    g.m.fs.truncate(&g.m, fd, n - 16);
    assert_int_equal(read_all(&g, 9), -EBADMSG);
    rig_end(&g);
}

static void left_overs_of_a_crash_are_removed(void **state)
{
    struct rig g;
    rig_start(&g);
    fill(&g, 1, 3, 10);
    rig_close(&g);
    static const char *const names[] = {"/r/wal-0000000000000002", "/r/snap-1-1.tmp",
                                        "/r/MANIFEST.tmp", "/r/snap-2-1"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        g.m.fs.open(&g.m, names[i], O_RDWR | O_CREAT);
    memfs_exit(&g.m);
    assert_int_equal(rig_open(&g), 0);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        assert_false(exists(&g, names[i]));
    assert_int_equal(g.boot.n_entries, 3);
    rig_end(&g);
}

/* ---- a lost majority ---- */

static void put_config(struct rig *g, uint64_t index, size_t n)
{
    cleanup_buf struct buf b = {0};
    struct raft_config c = {.n = n};
    for (size_t i = 0; i < n; i++)
        c.servers[i] = (struct raft_server){.id.b[0] = (uint8_t)(i + 1), .voter = true};
    raft_config_encode(&c, &b);
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_CONFIG, b.p, b.n);
    e->index = index;
    e->term = 1;
    const struct raft_persist p = {.entries = &e, .n_entries = 1}, *one = &p;
    assert_int_equal(wal_append(g->w, &one, 1, &g->err), 0);
    raft_entry_unref(e);
}

static void a_recovered_server_is_alone_in_a_term_of_its_own(void **state)
{
    struct rig g;
    struct raft_recovered found;
    struct raft_config c;
    rig_start(&g);
    assert_int_equal(raft_recover(&g.m.fs, "/r", false, &found, &g.err), -EBUSY); /* it runs */
    rig_close(&g);
    assert_int_equal(raft_recover(&g.m.fs, "/r", true, &found, &g.err), -ENODATA);
    assert_int_equal(rig_open(&g), 0);
    fill(&g, 1, 3, 10);
    put_config(&g, 4, 3);
    fill(&g, 5, 5, 10);
    for (int change = 0; change < 2; change++) {
        rig_close(&g);
        assert_int_equal(raft_recover(&g.m.fs, "/r", change, &found, &g.err), 0);
        assert_int_equal(found.last_index, 5);
        assert_int_equal(found.last_term, 1);
        assert_int_equal(rig_open(&g), 0);
        assert_int_equal(g.boot.n_entries, 5 + change);
    }
    const struct raft_entry *e = g.boot.entries[5];
    assert_int_equal(e->type, RAFT_ENTRY_CONFIG);
    assert_int_equal(raft_config_decode(e->data, e->n, &c), 0);
    assert_int_equal(c.n, 1);
    assert_true(c.servers[0].voter && uuid_eq(&c.servers[0].id, &found.id));
    assert_true(e->term > 100 && g.boot.hard.term == e->term);
    rig_end(&g);
}

/* ---- entries that nobody can apply ---- */

static int bad_if_marked(const void *entry, size_t n)
{
    return memchr(entry, '!', n) ? -EBADMSG : memchr(entry, '?', n) ? -EPROTONOSUPPORT : 0;
}

static void note_index(void *ctx, const struct raft_entry *e)
{
    uint64_t *sum = ctx;
    *sum = *sum * 100 + e->index;
}

static void put_text(struct rig *g, uint64_t index, const char *text)
{
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_COMMAND, text, strlen(text));
    e->index = index;
    e->term = 1;
    const struct raft_persist p = {
        .hard = {.term = 1}, .hard_changed = true, .entries = &e, .n_entries = 1};
    const struct raft_persist *one = &p;
    assert_int_equal(wal_append(g->w, &one, 1, &g->err), 0);
    raft_entry_unref(e);
}

static int leave_out(struct rig *g, bool change, uint64_t *ret_found)
{
    *ret_found = 0;
    return raft_leave_out(&g->m.fs, "/r", change, bad_if_marked, note_index, ret_found, &g->err);
}

static void an_entry_that_nobody_can_apply_is_lost_alone(void **state)
{
    static const char *const texts[] = {"one", "two!", "three", "four!", "five"};
    struct rig g;
    uint64_t found;
    rig_start(&g);
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        put_text(&g, i + 1, texts[i]);
    for (int change = 0; change < 2; change++) {
        rig_close(&g);
        assert_int_equal(leave_out(&g, change, &found), 2);
        assert_int_equal(found, 204);
    }
    assert_int_equal(leave_out(&g, true, &found), 0);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.n_entries, ARRAY_LEN(texts));
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        const struct raft_entry *e = g.boot.entries[i];
        bool bad = strchr(texts[i], '!');
        assert_int_equal(e->index, i + 1);
        assert_int_equal(e->term, 1);
        assert_int_equal(e->type, bad ? RAFT_ENTRY_NOOP : RAFT_ENTRY_COMMAND);
        assert_int_equal(e->n, bad ? 0 : strlen(texts[i]));
        assert_memory_equal(e->data, texts[i], e->n);
    }
    put_text(&g, 6, "of a newer version?");
    rig_close(&g);
    assert_int_equal(leave_out(&g, true, &found), -EPROTONOSUPPORT);
    assert_int_equal(rig_open(&g), 0);
    assert_int_equal(g.boot.entries[5]->type, RAFT_ENTRY_COMMAND);
    rig_end(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_and_hard_state_come_back),
        cmocka_unit_test(a_stored_commit_index_counts_only_if_the_log_has_its_entry),
        cmocka_unit_test(only_a_full_disk_is_tolerated_when_the_commit_index_is_stored),
        cmocka_unit_test(most_batches_meet_no_new_blocks),
        cmocka_unit_test(an_unfinished_last_batch_is_cut_and_overwritten),
        cmocka_unit_test(a_damaged_last_batch_is_not_taken_for_an_unfinished_one),
        cmocka_unit_test(damage_before_sound_batches_refuses_to_start),
        cmocka_unit_test(every_flipped_bit_is_noticed),
        cmocka_unit_test(files_without_their_manifest_are_not_a_new_log),
        cmocka_unit_test(a_lost_segment_refuses_to_start),
        cmocka_unit_test(snapshots_free_segments_and_two_are_kept),
        cmocka_unit_test(entries_are_read_back_while_the_log_grows),
        cmocka_unit_test(a_damaged_or_short_snapshot_is_refused),
        cmocka_unit_test(left_overs_of_a_crash_are_removed),
        cmocka_unit_test(a_recovered_server_is_alone_in_a_term_of_its_own),
        cmocka_unit_test(an_entry_that_nobody_can_apply_is_lost_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
