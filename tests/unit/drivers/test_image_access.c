// SPDX-License-Identifier: Apache-2.0
/* Tests who may use an image when dockerd gives unusual responses, and who pulls it. */
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "drivers/docker/image_access.h"
#include "drivers/docker/image_lock.h"
#include "drivers/docker/image_names.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

/* dockerd's responses for one image and for the image list. NULL stands for an internal error. */
static const char *one_image, *all_images;

__typeof__(engine_open) __wrap_engine_open;
int __wrap_engine_open(struct engine *e, const struct engine_request *q, struct engine_stream *ret,
                       struct err *err)
{
    const char *text = streq(q->path, "/images/json") ? all_images : one_image;
    *ret = (struct engine_stream){.fd = -1, .left = str_of(nonull(text))};
    return text ? 200 : 500;
}

/* Delivers one byte at a time. */
__typeof__(engine_read) __wrap_engine_read;
int __wrap_engine_read(struct engine *e, struct engine_stream *s, struct str *ret)
{
    if (!s->left.n)
        return 0;
    *ret = str_n(s->left.p++, 1);
    s->left.n--;
    return 1;
}

/* Leaves the announcement of a pull whose process has died. */
static int set_up(void **state)
{
    char *dir = strdup("/tmp/nomad-image-access-XXXXXX");
    *state = dir;
    assert_non_null(mkdtemp(dir));
    one_image = NULL;
    all_images = "[{\"Id\":\"sha256:old\"}]";
    return close(image_access_announce(NULL, dir, "private:1", NULL));
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
    return remove(path);
}

static int tear_down(void **state)
{
    cleanup_free char *dir = *state;
    return nftw(dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

static void new_images_become_private_if_the_pulled_one_is_unknown(void **state)
{
    all_images = "[{\"Id\":\"sha256:old\"},{\"Id\":\"sha256:new\"}]";
    assert_int_equal(image_access_check(NULL, *state, "sha256:new", "other", NULL), 0);
    assert_int_equal(image_access_check(NULL, *state, "sha256:old", "other", NULL), 1);
}

static void an_announcement_stays_until_dockerd_answers(void **state)
{
    all_images = NULL;
    assert_int_equal(image_access_check(NULL, *state, "sha256:old", "other", NULL), 1);
    one_image = "{\"Id\":\"sha256:new\"}";
    assert_int_equal(image_access_check(NULL, *state, "sha256:new", "other", NULL), 0);
}

static void an_unknown_list_is_not_taken_for_an_empty_one(void **state)
{
    const char *list = take_ptr(all_images);
    assert_int_equal(close(image_access_announce(NULL, *state, "private:2", NULL)), 0);
    all_images = list;
    assert_int_equal(image_access_check(NULL, *state, "sha256:old", "other", NULL), 1);
    one_image = "{\"Id\":\"sha256:new\"}";
    assert_int_equal(image_access_check(NULL, *state, "sha256:new", "other", NULL), 0);
}

static void the_metadata_of_an_image_affects_no_other(void **state)
{
    cleanup_buf struct buf huge = {0};
    buf_printf(&huge, "{\"Env\":[\"%*s\\\"]}\\\\\"],", 17 << 20, "");
    buf_addz(
        &huge,
        "\"Labels\":{\"Id\":\"sha256:built\"},\"Id\": \"sha256:new\",\"Parent\":\"sha256:built\"}");
    one_image = huge.p;
    all_images = "[{\"Id\":\"sha256:built\"},{\"Id\":\"sha256:new\"}]";
    assert_int_equal(image_access_check(NULL, *state, "sha256:built", "other", NULL), 1);
    assert_int_equal(image_access_check(NULL, *state, "sha256:new", "other", NULL), 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void a_lock_is_removed_only_when_nobody_holds_it(void **state)
{
    struct stat st;
    cleanup_fd int held = image_lock_try(*state, "team/a:1", NULL),
                   released = image_lock_try(*state, "team+a:1", NULL);
    assert_true(held >= 0);
    assert_int_equal(flock(released, LOCK_UN), 0);
    image_locks_prune(*state);
    assert_int_equal(image_lock_try(*state, "team/a:1", NULL), -EAGAIN);
    assert_int_equal(fstat(released, &st), 0);
    assert_int_equal(st.st_nlink, 0);
}

/* ---- the names of images ---- */

#define NAME "127.0.0.1:5000/app:1"
static const char *tagged; /* The ID of the image that has NAME in the engine, or NULL. */

__typeof__(engine_get_json) __wrap_engine_get_json;
int __wrap_engine_get_json(struct engine *e, const char *path, struct arena *a, struct val *ret,
                           struct err *err)
{
    const char *id = streq(path, "/images/" NAME "/json")     ? tagged
                     : streq(path, "/images/sha256:own/json") ? "sha256:own"
                                                              : NULL;
    const char *text = arena_printf(a, "{\"Id\":\"%s\",\"RepoDigests\":[%s]}", nonull(id),
                                    streq(id, "sha256:built") ? "" : "\"app@sha256:0\"");
    return id ? val_from_json(a, str_of(text), ret, err) : -ENOENT;
}

__typeof__(engine_call) __wrap_engine_call;
int __wrap_engine_call(struct engine *e, const char *method, const char *path, struct str body,
                       struct buf *answer, struct err *err)
{
    if (streq(method, "DELETE"))
        tagged = NULL;
    else if (strstr(path, "own/tag?"))
        tagged = "sha256:own";
    return 200;
}

/* The engine may finish a pull after the shim has been killed. */
static void an_abandoned_pull_changes_no_name(void **state)
{
    static const char *const before[] = {"sha256:own", NULL};
    cleanup_arena struct arena *a = arena_new(0);
    struct engine e = {.socket = "/run/docker.sock"};
    for (size_t i = 0; i < ARRAY_LEN(before); i++) {
        const char *dir = arena_printf(a, "%s/%zu", (const char *)*state, i);
        const struct image_names tenant = {&e, a, dir, "a"}, other = {&e, a, dir, "b"};
        struct name_change change = {.image = {NAME}, .is_restored = !before[i]};
        struct found_image found = {0};
        tagged = before[i];
        assert_int_equal(image_names_begin_pull(&tenant, &change, NULL), 0);
        assert_int_equal(image_names_end_pull(&tenant, &change, -ETIMEDOUT, false, NULL), 0);
        image_names_prune(&other, *state);
        tagged = "sha256:tenant";
        assert_int_equal(image_names_find(&other, &(struct image_ref){NAME}, &found, NULL),
                         before[i] != NULL);
        assert_true(!before[i] || streq(found.id, before[i]));
        image_names_prune(&other, *state);
        assert_true(streq(tagged, before[i]));
    }
}

static void an_image_that_is_built_after_an_abandoned_pull_is_the_operators(void **state)
{
    static const char *const before[] = {"sha256:own", NULL};
    cleanup_arena struct arena *a = arena_new(0);
    struct engine e = {.socket = "/run/docker.sock"};
    for (size_t i = 0; i < ARRAY_LEN(before); i++) {
        const char *dir = arena_printf(a, "%s/%zu", (const char *)*state, i);
        const struct image_names tenant = {&e, a, dir, "a"}, other = {&e, a, dir, "b"};
        struct name_change change = {.image = {NAME}};
        struct found_image found;
        tagged = before[i];
        assert_int_equal(image_names_begin_pull(&tenant, &change, NULL), 0);
        tagged = "sha256:built";
        image_names_prune(&other, *state);
        assert_int_equal(image_names_find(&other, &change.image, &found, NULL), 1);
        assert_string_equal(found.id, "sha256:built");
    }
}

static void a_name_that_a_job_has_pulled_means_nothing_to_other_namespaces(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct engine e = {.socket = "/run/docker.sock"};
    const struct image_names tenant = {&e, a, *state, "a"}, other = {&e, a, *state, "b"};
    struct name_change change = {.image = {NAME}, .pulled = NAME};
    struct found_image found;
    tagged = NULL;
    assert_int_equal(image_names_begin_pull(&tenant, &change, NULL), 0);
    tagged = "sha256:tenant";
    assert_int_equal(image_names_find(&other, &change.image, &found, NULL), 0);
    assert_int_equal(image_names_end_pull(&tenant, &change, 0, true, NULL), 0);
    assert_int_equal(image_names_find(&other, &change.image, &found, NULL), 0);

    tagged = "sha256:own"; /* The operator takes the name. */
    assert_int_equal(image_names_find(&other, &change.image, &found, NULL), 1);
    change.was_downloaded = true;
    assert_int_equal(image_names_begin_pull(&tenant, &change, NULL), 0);
    assert_true(change.is_restored);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_lock_is_removed_only_when_nobody_holds_it, set_up,
                                        tear_down),
        T(new_images_become_private_if_the_pulled_one_is_unknown),
        T(an_abandoned_pull_changes_no_name),
        T(an_image_that_is_built_after_an_abandoned_pull_is_the_operators),
        T(a_name_that_a_job_has_pulled_means_nothing_to_other_namespaces),
        T(an_unknown_list_is_not_taken_for_an_empty_one),
        T(the_metadata_of_an_image_affects_no_other),
        T(an_announcement_stays_until_dockerd_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
