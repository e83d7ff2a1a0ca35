// SPDX-License-Identifier: Apache-2.0
/* Tests when the record store encodes and writes, and that freeing it completes its writes. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/env/record_store.h"
#include "tests/unit/cmocka_all.h"

static char dir[64];
static uv_loop_t loop;
static struct record_store *store;
static int callbacks;

static int setup(void **state)
{
    snprintf(dir, sizeof(dir), "/tmp/nomad-test-XXXXXX");
    callbacks = 0;
    if (!mkdtemp(dir) || uv_loop_init(&loop) < 0)
        return -1;
    return record_store_create(&loop, dir, &store, NULL);
}

static int teardown(void **state)
{
    char command[128];
    snprintf(command, sizeof(command), "rm -rf %s", dir);
    return uv_loop_close(&loop) < 0 ? -1 : system(command);
}

static void on_saved(void *user, int r)
{
    callbacks++;
}

static void on_timer(uv_timer_t *timer)
{
    callbacks++;
}

static void save(uint8_t n, const char *text, record_saved_cb cb)
{
    struct buf bytes = {0};
    buf_addz(&bytes, text);
    assert_int_equal(record_store_save(store, &(struct uuid){{n}}, &bytes, false, cb, NULL), 0);
}

static const char *stored(uint8_t n)
{
    static char text[32];
    char path[128];
    struct uuid id = {{n}};
    snprintf(path, sizeof(path), "%s/%s", dir, UUID_Z(&id));
    FILE *f = fopen(path, "r");
    if (!f)
        return "(no file)";
    text[fread(text, 1, sizeof(text) - 1, f)] = 0;
    fclose(f);
    return text;
}

/* Leaves a write in progress, one queued behind another, a delayed one and a queued removal. */
static void begin_writes(void)
{
    save(1, "only", on_saved);
    save(2, "old", on_saved);
    save(2, "new", on_saved);
    save(3, "delayed", NULL);
    save(4, "removed", on_saved);
    assert_int_equal(record_store_remove(store, &(struct uuid){{4}}), 0);
}

static void assert_all_written(void)
{
    assert_string_equal(stored(1), "only");
    assert_string_equal(stored(2), "new");
    assert_string_equal(stored(3), "delayed");
    assert_string_equal(stored(4), "(no file)");
}

/* The store's owner is half freed by then, so its timers must not fire. */
static void freeing_completes_the_writes_and_runs_no_callback(void **state)
{
    uv_timer_t timer;
    assert_int_equal(uv_timer_init(&loop, &timer), 0);
    assert_int_equal(uv_timer_start(&timer, on_timer, 0, 0), 0);
    begin_writes();
    store = record_store_free(store);
    assert_all_written();
    uv_close((uv_handle_t *)&timer, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(callbacks, 0);
}

static uv_sem_t pool_released;

static void occupy_pool(uv_work_t *work)
{
    uv_sem_wait(&pool_released);
}

static void a_write_that_the_pool_reaches_late_is_not_repeated(void **state)
{
    uv_work_t work;
    assert_int_equal(uv_sem_init(&pool_released, 0), 0);
    assert_int_equal(uv_queue_work(&loop, &work, occupy_pool, NULL), 0);
    begin_writes();
    store = record_store_free(store);
    assert_all_written();
    uv_sem_post(&pool_released);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_all_written();
    assert_int_equal(callbacks, 0);
    uv_sem_destroy(&pool_released);
}

struct owner {
    int value, encodings;
    int width; /* The record is padded to this size. */
};

static void encode(void *owner, struct buf *out)
{
    struct owner *o = owner;
    o->encodings++;
    buf_printf(out, "%-*d", o->width, o->value);
}

static void save_latest(uint8_t n, struct owner *o, record_saved_cb cb)
{
    assert_int_equal(
        record_store_save_latest(store, &(struct uuid){{n}}, encode, o, false, cb, NULL), 0);
}

static void run_and_free(void)
{
    uv_run(&loop, UV_RUN_DEFAULT);
    store = record_store_free(store);
    uv_run(&loop, UV_RUN_DEFAULT);
}

static void changes_during_a_write_are_encoded_once(void **state)
{
    struct owner o = {0};
    while (o.value < 1000) {
        o.value++;
        save_latest(1, &o, on_saved);
    }
    run_and_free();
    assert_int_equal(o.encodings, 2);
    assert_int_equal(callbacks, 1000);
    assert_string_equal(stored(1), "1000");
}

static void a_record_waits_for_room_before_it_is_encoded(void **state)
{
    struct owner large = {.width = 16 << 20}, next = {.value = 7};
    save_latest(1, &large, on_saved);
    save_latest(2, &next, on_saved);
    assert_int_equal(next.encodings, 0);
    run_and_free();
    assert_int_equal(callbacks, 2);
    assert_string_equal(stored(2), "7");
}

static void the_record_of_an_owner_that_leaves_is_still_written(void **state)
{
    struct owner large = {.width = 16 << 20}, leaves = {.value = 7};
    save_latest(1, &large, on_saved);
    save_latest(2, &leaves, NULL);
    record_store_cancel(store, &leaves);
    leaves.value = -1;
    store = record_store_free(store);
    assert_string_equal(stored(2), "7");
    uv_run(&loop, UV_RUN_DEFAULT);
}

/* Saves a record and waits for it. Returns whether the file was written. */
static bool is_written(const char *text, bool sync)
{
    const struct uuid id = {{1}};
    const struct timespec long_ago[2] = {{1}, {1}};
    struct buf bytes = {0};
    struct stat file;
    char path[128];
    snprintf(path, sizeof(path), "%s/%s", dir, UUID_Z(&id));
    utimensat(AT_FDCWD, path, long_ago, 0);
    buf_addz(&bytes, text);
    callbacks = 0;
    assert_int_equal(record_store_save(store, &id, &bytes, sync, on_saved, NULL), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(callbacks, 1);
    assert_string_equal(stored(1), text);
    return stat(path, &file) == 0 && file.st_mtime != 1;
}

static void only_a_record_that_is_synced_already_is_not_written_again(void **state)
{
    assert_true(is_written("first", false));
    assert_true(is_written("first", true));
    assert_false(is_written("first", true));
    assert_true(is_written("second", false));
    assert_true(is_written("first", true));
    assert_int_equal(record_store_remove(store, &(struct uuid){{1}}), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_true(is_written("first", true));
    store = record_store_free(store);
    uv_run(&loop, UV_RUN_DEFAULT);
}

static void a_failed_write_is_repeated_until_it_succeeds(void **state)
{
    uv_timer_t wake;
    assert_int_equal(rmdir(dir), 0);
    save(1, "ended", NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_false(record_store_is_behind(store, &(struct uuid){{1}}));
    assert_int_equal(mkdir(dir, 0700), 0);
    uv_timer_init(&loop, &wake);
    uv_timer_start(&wake, on_timer, 50, 50);
    while (!streq(stored(1), "ended") && callbacks < 1200)
        uv_run(&loop, UV_RUN_ONCE);
    assert_string_equal(stored(1), "ended");
    uv_close((uv_handle_t *)&wake, NULL);
    store = record_store_free(store);
    uv_run(&loop, UV_RUN_DEFAULT);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(freeing_completes_the_writes_and_runs_no_callback),
        T(changes_during_a_write_are_encoded_once),
        T(a_record_waits_for_room_before_it_is_encoded),
        T(the_record_of_an_owner_that_leaves_is_still_written),
        T(a_write_that_the_pool_reaches_late_is_not_repeated),
        T(a_failed_write_is_repeated_until_it_succeeds),
        T(only_a_record_that_is_synced_already_is_not_written_again),
    };
    /* With one thread, one blocked work item holds up all writes. */
    setenv("UV_THREADPOOL_SIZE", "1", 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
